import type { Block } from '@ethereumjs/block'
import { RLP } from '@ethereumjs/rlp'
import { isCodedError } from '@windlass/errors/coded-error'
import { maxBlockDepth } from '../check-rlp.ts'
import { weightOf } from '../consensus/engine.ts'
import type { ForkSchedule } from '../consensus/fork-schedule.ts'
import { checkBody } from '../ledger/execution-rules.ts'
import type { Ledger } from '../ledger/ledger.ts'
import { blockFromFields } from './block-codec.ts'
import type { NetworkParts } from './network-parts.ts'
import type { PeerBans } from './peers/peer-bans.ts'
import { readInteger, readList, readMessage } from './rlp-fields.ts'
import type { GossipMessage, GossipVerdict } from './transport.ts'
import { verifiedHead } from './verified-head.ts'

/** A new block and the total difficulty of its chain. */
export interface BlockAnnouncement {
  readonly block: Block
  readonly totalDifficulty: bigint
}

export function encodeBlockAnnouncement({ block, totalDifficulty }: BlockAnnouncement): Uint8Array {
  return RLP.encode([block.raw(), totalDifficulty])
}

/** Decodes an announcement. Throws if the bytes are not a block of our chain. */
function decodeBlockAnnouncement(bytes: Uint8Array, forks: ForkSchedule): BlockAnnouncement {
  const [block, totalDifficulty] = readMessage(bytes, { min: 2, max: 2, levels: maxBlockDepth + 1 })
  return {
    block: blockFromFields(readList(block, { max: 8 }), forks),
    totalDifficulty: readInteger(totalDifficulty),
  }
}

export interface BlockGossipOptions extends Pick<NetworkParts, 'peers' | 'refusedBlocks' | 'logger'> {
  readonly ledger: Pick<Ledger, 'forks' | 'importBlock' | 'totalDifficulty'>
  readonly peerBans: Pick<PeerBans, 'report'>
  /** Called when a peer announced a block that the sync must fetch: its parent is unknown, or it is too early. */
  readonly wakeSync: () => void
}

/**
 * Validates a gossiped block by importing it, so that only blocks that this node accepted are forwarded.
 *
 * Descendants of a refused block are refused without an import, so a fork with other rules costs one lookup per block.
 * A peer with other rules is not at fault: only blocks that no rules allow are rejected.
 */
export async function validateBlock(
  message: GossipMessage,
  { ledger, peers, refusedBlocks, peerBans, wakeSync, logger }: BlockGossipOptions,
): Promise<GossipVerdict> {
  const { from, data } = message
  let announcement: BlockAnnouncement
  try {
    announcement = decodeBlockAnnouncement(data, ledger.forks)
  } catch (error) {
    // A block of a fork that this node does not support is not an offence.
    if (isCodedError(error, 'CHAIN_MESSAGE_MALFORMED')) peerBans.report(from, 'unreadable-message')
    logger.debug({ err: error, peer: from }, 'cannot decode a gossiped block')
    return 'reject'
  }
  const { block, totalDifficulty } = announcement
  const head = weightOf(block, totalDifficulty)
  const { hash } = head
  const refused = refusedBlocks.find(hash) ?? refusedBlocks.find(block.header.parentHash)
  if (refused) {
    refusedBlocks.add(hash, refused.validAtMs)
    peers.announced(from, head, { shared: false })
    peers.refused(from, refused.validAtMs)
    return 'ignore'
  }
  const result = await ledger.importBlock({ block, source: 'gossip' })
  const verified = await verifiedHead(ledger, head)
  peers.announced(from, verified.head, { shared: verified.shared })
  switch (result.state) {
    case 'imported':
      // The same block with another total difficulty is a new message; if forwarded, it could be sent again and again.
      if (verified.head.totalDifficulty === totalDifficulty) return 'accept'
      peerBans.report(from, 'false-difficulty')
      return 'reject'
    case 'known':
      return 'ignore'
    case 'orphan':
      wakeSync()
      return 'ignore'
    case 'refused': {
      const { height, reason, detail, isForged, validAtMs } = result.refusal
      // The hash covers only the header, so other peers may have the genuine transactions of this block.
      if (checkBody(block) !== undefined) {
        peerBans.report(from, 'altered-block')
        return 'reject'
      }
      refusedBlocks.add(hash, validAtMs)
      peers.refused(from, validAtMs)
      logger.warn({ peer: from, height: Number(height), reason, detail }, 'refused a block from a peer')
      if (isForged) {
        peerBans.report(from, 'invalid-seal')
        return 'reject'
      }
      if (validAtMs !== undefined) wakeSync()
      return 'ignore'
    }
  }
}
