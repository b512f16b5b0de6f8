import type { Block } from '@ethereumjs/block'
import { mayFail } from '@windlass/errors/may-fail'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { encodeBlockAnnouncement, validateBlock } from './gossip-blocks.ts'
import { createTransactionGossip } from './gossip-transactions.ts'
import type { NetworkPool } from './network-ledger.ts'
import type { NetworkParts } from './network-parts.ts'
import type { GossipMessage, GossipVerdict } from './transport.ts'

export interface GossipOptions extends Omit<NetworkParts, 'book' | 'maxPeers' | 'now'> {
  readonly pool: NetworkPool
  /** Called when a peer announced a block that the sync must fetch. */
  readonly wakeSync: () => void
}

/** Returns the gossip topics of a chain, which contain its genesis hash. */
export function gossipTopics(genesisHash: Uint8Array) {
  const chain = `/windlass/${bytesToHex(genesisHash)}`
  return { blocks: `${chain}/blocks/1`, transactions: `${chain}/transactions/1` }
}

/** Publishes new blocks and transactions, and validates those of peers. */
export function createGossip(options: GossipOptions) {
  const { transport, ledger, pool, peerBans, tasks, signal } = options
  const topics = gossipTopics(ledger.genesis.hash())

  const transactions = createTransactionGossip({
    ledger,
    pool,
    peerBans,
    publish: (message) => tasks.track(transport.publish(topics.transactions, message), 'publishing transactions'),
  })
  /** A message whose validation fails is ignored. */
  const receive = (topic: string, validate: (message: GossipMessage) => Promise<GossipVerdict>) =>
    transport.subscribe(topic, async (message) => {
      if (signal.aborted) return 'ignore'
      const verdict = validate(message)
      tasks.track(verdict, 'validating gossip')
      return verdict.catch(mayFail({ fallback: 'ignore' }))
    })

  const publishBlock = async (block: Block): Promise<void> => {
    const totalDifficulty = await ledger.totalDifficulty(block.hash())
    if (totalDifficulty === undefined || signal.aborted) return
    await transport.publish(topics.blocks, encodeBlockAnnouncement({ block, totalDifficulty }))
  }
  return {
    /** Starts receiving messages. Call it once the transport listens. */
    subscribe(): void {
      receive(topics.blocks, (message) => validateBlock(message, options))
      receive(topics.transactions, transactions.validate)
    },
    announceBlock: (block: Block): void => tasks.track(publishBlock(block), 'announcing a block'),
    [Symbol.dispose]: (): void => transactions[Symbol.dispose](),
  }
}
