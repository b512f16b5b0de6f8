import type { Block, BlockHeader } from '@ethereumjs/block'
import { equalsBytes } from '@ethereumjs/util'
import { isCodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Wakeup } from '@windlass/interfaces/wakeup'
import { type ChainWeight, type ConsensusEngine, weightOf } from '../consensus/engine.ts'
import { checkBody } from '../ledger/execution-rules.ts'
import type { Ledger, Refusal } from '../ledger/ledger.ts'
import { BlockOfOtherForks } from './block-codec.ts'
import type { BlockExchange } from './block-exchange.ts'
import { type BlocksRequest, maxBlocksPerRequest, maxHeadersPerRequest } from './block-messages.ts'
import type { NetworkLedger } from './network-ledger.ts'
import type { NetworkParts } from './network-parts.ts'
import { pause } from './pause.ts'
import type { PeerBans } from './peers/peer-bans.ts'
import type { Peer } from './peers/peer-table.ts'
import { verifiedHead } from './verified-head.ts'

type SyncOutcome =
  /** All blocks of the peer are imported. `imported` is 0 if there were no new ones. */
  | { readonly state: 'done'; readonly imported: number }
  /** A block of the peer's chain broke our rules. */
  | { readonly state: 'refused'; readonly imported: number; readonly refusal: Refusal }
  /** The transactions of a block do not match its header. */
  | { readonly state: 'altered-block'; readonly imported: number }
  /** The blocks of the peer do not continue the requested chain. */
  | { readonly state: 'disconnected-blocks'; readonly imported: number; readonly detail: string }

/**
 * Imports the canonical chain of one peer, from the last common block to the peer's head.
 *
 * The blocks of a fork are imported as a side branch until fork choice prefers it. Each request continues from the last
 * block of the previous batch, and heights only increase, so that a peer cannot keep us busy forever.
 */
export async function syncFrom(
  ledger: Pick<Ledger, 'head' | 'genesis' | 'blockByNumber' | 'importBlock'>,
  /** Fetches blocks from the peer; rejects if it does not answer. */
  fetchBlocks: (request: BlocksRequest) => Promise<readonly Block[]>,
  signal: AbortSignal,
): Promise<SyncOutcome> {
  let imported = 0
  let last: Block | undefined
  while (true) {
    const locator = await locatorOf(ledger)
    signal.throwIfAborted()
    const batch = await fetchBlocks({
      locator: last === undefined ? locator : [last.hash(), ...locator],
      maxBlocks: maxBlocksPerRequest,
    })
    const first = batch[0]
    if (first === undefined) return { state: 'done', imported }
    if (last !== undefined && first.header.number <= last.header.number)
      return { state: 'disconnected-blocks', imported, detail: 'the chain of the peer changed during the sync' }
    for (const block of batch) {
      signal.throwIfAborted()
      if (block !== first && last !== undefined && !equalsBytes(block.header.parentHash, last.hash()))
        return {
          state: 'disconnected-blocks',
          imported,
          detail: `block ${block.header.number} does not follow its predecessor`,
        }
      const result = await ledger.importBlock({ block, source: 'sync' })
      if (result.state === 'refused')
        return checkBody(block) === undefined
          ? { state: 'refused', imported, refusal: result.refusal }
          : { state: 'altered-block', imported }
      if (result.state === 'orphan')
        return { state: 'disconnected-blocks', imported, detail: `the parent of ${block.header.number} is missing` }
      if (result.state === 'imported') imported++
      last = block
    }
  }
}

const consecutiveHashes = 10

/**
 * Returns hashes of the canonical chain from the head back to genesis: the latest ten, then with increasing gaps, so
 * that a peer finds the common ancestor with one message at any height.
 */
async function locatorOf(ledger: Pick<Ledger, 'head' | 'genesis' | 'blockByNumber'>): Promise<Uint8Array[]> {
  const { head, genesis } = ledger
  const hashes = [head.hash()]
  let step = 1n
  let height = head.header.number - step
  while (height > 0n) {
    const block = await ledger.blockByNumber(height)
    if (block !== undefined) hashes.push(block.hash())
    if (hashes.length >= consecutiveHashes) step *= 2n
    height -= step
  }
  if (head.header.number > 0n) hashes.push(genesis.hash())
  return hashes
}

interface SyncLoopOptions extends Pick<NetworkParts, 'peers' | 'refusedBlocks' | 'logger' | 'now' | 'signal'> {
  readonly ledger: Pick<
    NetworkLedger,
    'engine' | 'head' | 'genesis' | 'blockByNumber' | 'importBlock' | 'totalDifficulty'
  >
  readonly peerBans: Pick<PeerBans, 'report'>
  /** Woken when a peer may have a better chain, because a status or an orphan arrived. */
  readonly wakeup: Wakeup
  readonly exchange: BlockExchange
  /** Requests the status of a peer and records it in the peer table. */
  readonly refreshStatus: (peerId: string) => Promise<void>
  /** Called after blocks of a peer were imported. */
  readonly onSynced: () => void
}

/** Wait after a failure of this node, such as a full disk. */
const retryMs = 1_000

/** Syncs from the peer with the best chain, one peer at a time, as long as fork choice prefers that chain to ours. */
export function startSyncLoop(options: SyncLoopOptions) {
  const { ledger, peers, wakeup, now, signal } = options
  let syncingWith: string | undefined
  let lastUndecodable: Refusal | undefined

  const run = async (): Promise<void> => {
    while (!signal.aborted) {
      const comparison = { own: await ownWeight(ledger), prefers: ledger.engine.prefers }
      const peer = peers.best(comparison)
      if (peer === undefined) {
        const nextMs = peers.nextRetryMs(comparison)
        await wakeup.wait(nextMs === undefined ? undefined : Math.max(nextMs - now(), 10))
        continue
      }
      syncingWith = peer.id
      await syncWith(peer, options, (refusal) => {
        lastUndecodable = refusal
      })
      syncingWith = undefined
    }
  }
  return {
    /** ID of the peer whose blocks are being imported. */
    get syncingWith(): string | undefined {
      return syncingWith
    },
    /** The last block of a peer that belongs to other forks, and so never reached the ledger. */
    get lastUndecodable(): Refusal | undefined {
      return lastUndecodable
    },
    /** Resolves when the loop has ended, after `signal` aborted. */
    stopped: run().catch((error: unknown) => {
      if (!signal.aborted) options.logger.error({ err: error }, 'block sync ended')
    }),
  }
}

async function syncWith(
  peer: Peer,
  options: SyncLoopOptions,
  onUndecodable: (refusal: Refusal) => void,
): Promise<void> {
  const { ledger, peers, refusedBlocks, peerBans, logger, signal } = options
  const refusedHead = refusedBlocks.find(peer.head.hash)
  if (refusedHead) return peers.refused(peer.id, refusedHead.validAtMs)
  const fetch = fetcherFor(peer, options)
  let delivered = true
  const fetchBlocks = async (request: BlocksRequest): Promise<readonly Block[]> => {
    delivered = false
    const blocks = await fetch(request)
    delivered = true
    return blocks
  }
  try {
    const outcome = await syncFrom(ledger, fetchBlocks, signal)
    const { state, imported } = outcome
    if (imported > 0) {
      logger.info({ peer: peer.id, imported, height: Number(ledger.head.header.number) }, 'imported blocks from a peer')
      options.onSynced()
    }
    if (state === 'refused') {
      const { height, reason, detail, hash, isForged, validAtMs } = outcome.refusal
      refusedBlocks.add(hash, validAtMs)
      peers.refused(peer.id, validAtMs)
      if (isForged) peerBans.report(peer.id, 'invalid-seal')
      logger.warn({ peer: peer.id, height: Number(height), reason, detail }, 'refused the chain of a peer')
      return
    }
    if (state === 'altered-block') {
      peerBans.report(peer.id, 'altered-block')
      peers.undelivered(peer.id)
      return
    }
    if (state === 'disconnected-blocks') logger.debug({ peer: peer.id, detail: outcome.detail }, 'sync ended early')
    const { head, shared } = await verifiedHead(ledger, peer.head)
    if (shared) return peers.announced(peer.id, head, { shared })
    // The announced head did not arrive: either the peer's chain has changed, or the announcement was false.
    await options.refreshStatus(peer.id)
    const after = peers.get(peer.id)
    const better = after !== undefined && ledger.engine.prefers(after.head, await ownWeight(ledger))
    if (imported === 0 && better) peers.undelivered(peer.id)
  } catch (error) {
    if (signal.aborted) return
    if (delivered) {
      logger.error({ err: error }, 'cannot import blocks of a peer')
      await pause(retryMs, signal)
      return
    }
    if (error instanceof BlockOfOtherForks) {
      // The block is not remembered as refused, because another peer may have its genuine body.
      const { height, reason, detail } = error.refusal
      onUndecodable({ ...error.refusal, atMs: options.now() })
      peers.refused(peer.id)
      logger.warn({ peer: peer.id, height: Number(height), reason, detail }, 'refused the chain of a peer')
      return
    }
    peers.undelivered(peer.id)
    if (isCodedError(error, 'CHAIN_MESSAGE_MALFORMED')) peerBans.report(peer.id, 'unreadable-message')
    logger.debug({ err: error, peer: peer.id }, 'a peer did not deliver blocks')
  }
}

/** Uses prefetching only for more than one batch, because it costs a request for headers. */
function fetcherFor(peer: Peer, { ledger, peers, exchange }: SyncLoopOptions) {
  if (peer.head.height <= ledger.head.header.number + BigInt(blocksPerBatch))
    return (request: BlocksRequest) => exchange.fetchBlocks(peer.id, request)
  const helpers = peers
    .list()
    .filter(({ id, chain, undelivered }) => id !== peer.id && chain !== 'refused' && !undelivered)
  const { checkSeal } = ledger.engine
  return readAhead({ exchange, peerId: peer.id, checkSeal, helpers: helpers.map(({ id }) => id) })
}

async function ownWeight(ledger: SyncLoopOptions['ledger']): Promise<ChainWeight> {
  const { head } = ledger
  return weightOf(head, (await ledger.totalDifficulty(head.hash())) ?? 0n)
}

interface ReadAheadOptions extends Pick<ConsensusEngine, 'checkSeal'> {
  readonly exchange: BlockExchange
  /** The peer whose chain is synced. */
  readonly peerId: string
  /** Peers that may have the same blocks. One that does not deliver them is not asked again. */
  readonly helpers: readonly string[]
}

/** A range of blocks whose headers are known, and the parent hash of the first one. */
interface Batch {
  readonly parentHash: Uint8Array
  readonly headers: readonly BlockHeader[]
  blocks?: Promise<readonly Block[]>
}

const blocksPerBatch = 32
const batchesAhead = 4

/**
 * Returns a function that fetches consecutive blocks of one peer with prefetching. It requests the headers first, then
 * the next blocks from several peers in parallel, while the sync imports the previous ones.
 *
 * Each block is checked against its header, so any peer can send it. Older nodes do not send headers, so
 * their blocks are fetched one request at a time.
 */
export function readAhead(options: ReadAheadOptions): (request: BlocksRequest) => Promise<readonly Block[]> {
  const { peerId, helpers, exchange, checkSeal } = options
  const sources = new Set([peerId, ...helpers])
  let sendsHeaders = true
  let batches: Batch[] = []
  let started = 0

  const headersAfter = async (request: BlocksRequest): Promise<readonly BlockHeader[]> => {
    if (!sendsHeaders) return []
    try {
      const headers = await exchange.fetchHeaders(peerId, { ...request, maxBlocks: maxHeadersPerRequest })
      return validHeaders(headers, checkSeal)
    } catch {
      sendsHeaders = false
      return []
    }
  }
  const fetchBatch = async ({ parentHash, headers }: Batch, firstSource: string): Promise<readonly Block[]> => {
    const blocks: Block[] = []
    let source = firstSource
    while (blocks.length < headers.length) {
      const wanted = headers.slice(blocks.length)
      const request = { locator: [blocks.at(-1)?.hash() ?? parentHash], maxBlocks: wanted.length }
      const answer = exchange.fetchBlocks(source, request)
      const received = await (source === peerId ? answer : answer.catch(mayFail({ fallback: [] })))
      const wrong = wanted.findIndex((header, index) => {
        const block = received[index]
        if (block === undefined || !equalsBytes(block.hash(), header.hash())) return true
        return source !== peerId && checkBody(block) !== undefined
      })
      blocks.push(...received.slice(0, wrong < 0 ? wanted.length : wrong))
      if (wrong !== 0) continue
      // The peer itself no longer has these blocks, because its chain has changed.
      if (source === peerId) break
      sources.delete(source)
      source = peerId
    }
    return blocks
  }
  const start = (batch: Batch): Promise<readonly Block[]> => {
    if (batch.blocks === undefined) {
      batch.blocks = fetchBatch(batch, [...sources][started++ % sources.size] ?? peerId)
      // The sync may end before it awaits this promise.
      batch.blocks.catch(mayFail())
    }
    return batch.blocks
  }

  return async (request) => {
    const [last] = request.locator
    let next = batches.shift()
    if (next === undefined || last === undefined || !equalsBytes(next.parentHash, last)) {
      batches = inBatches(await headersAfter(request))
      next = batches.shift()
    }
    if (next === undefined) return exchange.fetchBlocks(peerId, request)
    const blocks = start(next)
    for (const batch of batches.slice(0, batchesAhead)) start(batch)
    return blocks
  }
}

/** Returns the headers up to the first one with an invalid seal or a wrong parent. */
function validHeaders(
  headers: readonly BlockHeader[],
  checkSeal: ConsensusEngine['checkSeal'],
): readonly BlockHeader[] {
  const end = headers.findIndex((header, index) => {
    const parent = headers[index - 1]
    return (parent && !equalsBytes(header.parentHash, parent.hash())) || checkSeal(header) !== undefined
  })
  return end < 0 ? headers : headers.slice(0, end)
}

function inBatches(headers: readonly BlockHeader[]): Batch[] {
  const batches: Batch[] = []
  for (let index = 0; index < headers.length; index += blocksPerBatch) {
    const part = headers.slice(index, index + blocksPerBatch)
    if (part[0]) batches.push({ parentHash: part[0].parentHash, headers: part })
  }
  return batches
}
