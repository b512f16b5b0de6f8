import { RLP } from '@ethereumjs/rlp'
import type { TypedTransaction } from '@ethereumjs/tx'
import { LRUCache } from 'lru-cache'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { addBatch, maxBatchBytes, maxBatchTransactions } from './gossip-transactions.ts'
import type { NetworkPool } from './network-ledger.ts'
import type { NetworkParts } from './network-parts.ts'
import { pause } from './pause.ts'
import { readHash, readMessage } from './rlp-fields.ts'
import type { PeerConnection } from './transport.ts'

/*
 * Gossip sends a transaction once, to the peers of that moment. This exchange delivers what gossip has missed. A peer may reject
 * both protocols, which does not affect its connection.
 */

/** The request lists hashes of pending transactions, and the response lists those that the peer lacks. */
export const poolHashesProtocol = '/windlass/pool-hashes/1'
/** The request lists transactions that the peer has asked for, and the response is an empty list. */
const poolTransactionsProtocol = '/windlass/pool-transactions/1'

const roundMs = 2_000
/** Limits of what one peer is sent in a round. A larger pool takes several rounds. */
const maxHashesPerRound = 2_048
const maxBatchesPerRound = 4
/** Requests of one peer that are served in a round. Delays can move two of the sender's rounds into one of the receiver's. */
export const maxRequestsPerRound = 2 * (1 + maxBatchesPerRound)
/** A refused transaction is not requested again for this long. It may become valid, for example once its sender has funds. */
const refusedForMs = 15_000
const requestLimits = { maxBytes: 2 * maxBatchBytes, timeoutMs: 5_000 }

interface PoolExchangeOptions extends Pick<NetworkParts, 'transport' | 'peers' | 'tasks' | 'now' | 'signal'> {
  readonly ledger: Pick<NetworkParts['ledger'], 'common'>
  readonly peerBans: Pick<NetworkParts['peerBans'], 'report'>
  readonly pool: NetworkPool
}

/** Answers the announcements of peers, and adds the transactions that they then send to the pool. */
export async function servePoolExchange(options: PoolExchangeOptions): Promise<void> {
  const { transport, pool, peers, peerBans, tasks, now, signal } = options
  const refusedUntilMs = new LRUCache<string, number>({ max: 8 * maxHashesPerRound })
  const rounds = new LRUCache<string, { readonly index: number; readonly requests: number }>({ max: 1_000 })

  const admit = (peerId: string): boolean => {
    if (peers.get(peerId) === undefined) return false
    const index = Math.floor(now() / roundMs)
    const last = rounds.get(peerId)
    const requests = last?.index === index ? last.requests + 1 : 1
    rounds.set(peerId, { index, requests })
    return requests <= maxRequestsPerRound
  }
  const serve = (protocol: string, respond: (from: string, data: Uint8Array) => Promise<Uint8Array[]>) =>
    transport.handle(protocol, (exchange) => {
      const { peerId } = exchange.connection
      const encoded = async (data: Uint8Array) => RLP.encode(admit(peerId) ? await respond(peerId, data) : [])
      tasks.track(exchange.answer(encoded, { ...requestLimits, signal }), 'receiving the pool of a peer')
    })
  const isWanted = (hash: Uint8Array) =>
    pool.get(hash) === undefined && (refusedUntilMs.get(bytesToHex(hash)) ?? 0) <= now()
  const add = async (transaction: TypedTransaction) => {
    const { state } = await pool.add(transaction)
    if (state === 'refused') refusedUntilMs.set(bytesToHex(transaction.hash()), now() + refusedForMs)
    return state
  }

  await serve(poolHashesProtocol, async (from, data) => {
    try {
      return decodeHashes(data).filter(isWanted)
    } catch (error) {
      peerBans.report(from, 'unreadable-message')
      throw error
    }
  })
  await serve(poolTransactionsProtocol, async (from, data) => {
    await addBatch({ from, data }, { ...options, add })
    return []
  })
}

/** Returns a function that starts announcing the pool to each new peer: first all of it, then whatever stays pending. */
export function createPoolAnnouncer(options: PoolExchangeOptions): () => void {
  const { transport, pool, peers, tasks, signal } = options
  const announcing = new Set<string>()

  const announceWhileConnected = async (peerId: string): Promise<void> => {
    let backlog = pool.all()
    for (; peers.get(peerId) !== undefined; await pause(roundMs, signal)) {
      if (backlog.length === 0) backlog = pool.pendingFor(roundMs)
      const hashes = backlog
        .slice(0, maxHashesPerRound)
        .map((transaction) => transaction.hash())
        .filter((hash) => pool.get(hash) !== undefined)
      backlog = backlog.slice(maxHashesPerRound)
      const [connection] = transport.connectionsTo(peerId)
      if (connection === undefined || hashes.length === 0) continue
      const round = announce(connection, hashes, options)
      tasks.track(round, 'announcing pending transactions')
      // The next pass over the pool repeats a round that has failed.
      await Promise.allSettled([round])
    }
  }
  return () => {
    for (const { id } of peers.list().filter((peer) => !announcing.has(peer.id))) {
      announcing.add(id)
      const ended = announceWhileConnected(id).finally(() => announcing.delete(id))
      tasks.track(ended, 'announcing the pool')
    }
  }
}

async function announce(
  connection: PeerConnection,
  hashes: Uint8Array[],
  { pool, signal }: PoolExchangeOptions,
): Promise<void> {
  const limits = { ...requestLimits, signal }
  const wanted = decodeHashes(await connection.ask(poolHashesProtocol, RLP.encode(hashes), limits))
  const transactions = wanted.flatMap((hash) => pool.get(hash) ?? [])
  for (const batch of batchesOf(transactions).take(maxBatchesPerRound))
    await connection.ask(poolTransactionsProtocol, RLP.encode(batch), limits)
}

function* batchesOf(transactions: readonly TypedTransaction[]): Generator<Uint8Array[]> {
  let batch: Uint8Array[] = []
  let batchBytes = 0
  for (const transaction of transactions) {
    const bytes = transaction.serialize()
    if (batch.length === maxBatchTransactions || batchBytes + bytes.length > maxBatchBytes) {
      yield batch
      batch = []
      batchBytes = 0
    }
    batch.push(bytes)
    batchBytes += bytes.length
  }
  if (batch.length > 0) yield batch
}

function decodeHashes(message: Uint8Array): Uint8Array[] {
  return readMessage(message, { max: maxHashesPerRound, levels: 1 }).map(readHash)
}
