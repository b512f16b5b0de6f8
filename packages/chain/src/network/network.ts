import { once, setMaxListeners } from 'node:events'
import { bigIntMax, equalsBytes } from '@ethereumjs/util'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { rulesAt } from '@windlass/interfaces/consensus-rules'
import type { OtherChain } from '@windlass/interfaces/node-status'
import { createWakeup, type Wakeup } from '@windlass/interfaces/wakeup'
import type { Logger } from '@windlass/service/logger'
import { isClique } from '../consensus/clique-engine.ts'
import { weightOf } from '../consensus/engine.ts'
import type { Refusal } from '../ledger/ledger.ts'
import { firstHeight } from '../schemas/fork-changes.ts'
import { type Agreement, agreementWith } from './agreement.ts'
import { type BlockExchange, startBlockExchange } from './block-exchange.ts'
import { startSyncLoop } from './block-sync.ts'
import { startClockWatch } from './clock-watch.ts'
import { createGossip } from './gossip.ts'
import type { NetworkLedger, NetworkPool } from './network-ledger.ts'
import type { NetworkParts } from './network-parts.ts'
import { pause } from './pause.ts'
import { createAddressBook, type DialTarget } from './peers/address-book.ts'
import { createPeerBans } from './peers/peer-bans.ts'
import { createPeerTable, type Peer } from './peers/peer-table.ts'
import { createPoolAnnouncer, servePoolExchange } from './pool-exchange.ts'
import { createRefusedBlocks } from './refused-blocks.ts'
import { createStatusExchange, type PeerRefusalReason, type StatusExchange } from './status-exchange.ts'
import { statusProtocol } from './status-message.ts'
import { createTaskSet } from './task-set.ts'
import type { PeerConnection, Transport } from './transport.ts'

export interface NetworkOptions {
  /** Disposed of with the network. */
  readonly transport: Transport
  readonly ledger: NetworkLedger
  readonly pool: NetworkPool
  /** Multiaddresses, with or without peer ID. */
  readonly bootstrapPeers: readonly string[]
  readonly maxPeers: number
  readonly onPeerRefused: (reason: PeerRefusalReason, peerId: string) => void
  readonly logger: Logger
  /** Milliseconds since the epoch. */
  readonly clock: () => number
  /** Returns a number from 0 to 1, which spreads retries. */
  readonly random?: () => number
}

/** The peers of one node and the exchange of blocks and transactions with them. */
export type Network = Awaited<ReturnType<typeof joinNetwork>>

const statusIntervalMs = 5_000

/** Starts dialing peers and exchanging blocks and transactions with them. Throws the errors of `transport.listen`. */
export async function joinNetwork(options: NetworkOptions) {
  const { transport, ledger, pool, maxPeers, clock: now, random = Math.random } = options
  const logger = options.logger.child({ part: 'network' })
  const stop = new AbortController()
  const { signal } = stop
  setMaxListeners(0, signal)

  const book = createAddressBook({ bootstrap: options.bootstrapPeers, ownPeerId: transport.peerId, now, random })
  const peers = createPeerTable({ now })
  const refusedBlocks = createRefusedBlocks({ now })
  const peerBans = createPeerBans({
    now,
    addressesOf: (peerId) => transport.connectionsTo(peerId).map(({ address }) => address),
    onBanned(peer, { offence, forMs }) {
      logger.warn({ peer, offence, forMinutes: forMs / 60_000 }, 'peer banned: it keeps sending invalid data')
      options.onPeerRefused('banned', peer)
      for (const connection of transport.connectionsTo(peer)) connection.abort('the peer is banned')
    },
  })
  const tasks = createTaskSet({ logger, signal })
  const syncWakeup = createWakeup(signal)
  const dialWakeup = createWakeup(signal)

  let ownTotalDifficulty = 0n
  const readTotalDifficulty = async (): Promise<void> => {
    ownTotalDifficulty = (await ledger.totalDifficulty(ledger.head.hash())) ?? ownTotalDifficulty
  }
  await readTotalDifficulty()
  const unsubscribe = ledger.onHead(() => tasks.track(readTotalDifficulty(), 'reading the total difficulty'))

  const parts = { transport, ledger, peers, peerBans, book, refusedBlocks, tasks, maxPeers, logger, now, signal }
  const { onPeerRefused } = options
  const announcePool = createPoolAnnouncer({ ...parts, pool })
  const statusExchange = createStatusExchange({
    ...parts,
    onPeerRefused,
    onStatus() {
      syncWakeup.wake()
      dialWakeup.wake()
      announcePool()
    },
  })
  const gossip = createGossip({ ...parts, pool, wakeSync: syncWakeup.wake })
  const otherChains = new Map<string, OtherChain>()
  const connections = { ...parts, statusExchange, otherChains, wakeup: dialWakeup }
  const exchange = await startBlockExchange(parts)
  const clockWatch = await startClockWatch(parts)
  await servePoolExchange({ ...parts, pool })
  await acceptConnections(connections)

  const leave = (): void => {
    stop.abort()
    unsubscribe()
    gossip[Symbol.dispose]()
  }
  await transport.listen().catch((error: unknown) => {
    leave()
    throw error
  })
  gossip.subscribe()
  const sync = startSyncLoop({
    ...parts,
    exchange,
    wakeup: syncWakeup,
    refreshStatus: statusExchange.refresh,
    onSynced: () => tasks.track(statusExchange.refreshAll(), 'sending the new head to peers'),
  })
  const dialing = seekConnections(connections)
  const refreshRegularly = async (): Promise<void> => {
    while (true) {
      await pause(statusIntervalMs, signal)
      await statusExchange.refreshAll()
    }
  }
  tasks.track(refreshRegularly(), 'exchanging status with peers')
  logger.info({ addresses: transport.addresses }, 'listening for peers')

  const dispose = async (): Promise<void> => {
    leave()
    await Promise.all([dialing, sync.stopped])
    await tasks.settled()
    await transport.stop()
  }
  let disposed: Promise<void> | undefined
  return {
    /** Multiaddresses of this node, with peer ID. */
    get addresses(): readonly string[] {
      return transport.addresses
    },
    get peers(): readonly Peer[] {
      return peers.list()
    },
    /** Connected peers, and peers that were reached before and have not failed since. */
    get knownPeers(): number {
      return new Set([...peers.list().map(({ id }) => id), ...book.reachedPeers]).size
    },
    /** Whether no bootstrap address leads to another node, so that this node is a network by itself until others dial it. */
    get standalone(): boolean {
      return book.standalone
    },
    /** The bootstrap addresses that led to a node of another chain when they were last dialed. */
    get otherChains(): readonly OtherChain[] {
      return options.bootstrapPeers.flatMap((address) => otherChains.get(address) ?? [])
    },
    get ownTotalDifficulty(): bigint {
      return ownTotalDifficulty
    },
    /** Comparison of our chain with those of the peers. */
    get agreement(): Agreement {
      const own = weightOf(ledger.head, ownTotalDifficulty)
      return agreementWith(peers.list(), {
        own,
        prefers: ledger.engine.prefers,
        isAdvancing: hasFreshHead(ledger, now()),
      })
    },
    /** The last block of a peer that belongs to other forks. */
    get lastUndecodable(): Refusal | undefined {
      return sync.lastUndecodable
    },
    get syncing(): boolean {
      return sync.syncingWith !== undefined
    },
    /** How far this node's clock is ahead of those of its peers; 0 unless at least two peers contradict it. */
    get clockAheadMs(): number {
      return clockWatch.aheadMs
    },
    /** Asks the peers for the highest block of our chain that one of them has. */
    highestHeldHeight: (limit: AbortSignal) => highestHeldHeight({ ledger, peers, exchange }, limit),
    /** Announces a block that this node mined. */
    announceBlock: gossip.announceBlock,
    [Symbol.asyncDispose](): Promise<void> {
      disposed ??= dispose()
      return disposed
    },
  }
}

/** A head is fresh for this many block times, but at least for the minimum. */
const freshBlocks = 5
const minFreshSeconds = 10

function hasFreshHead({ head: { header }, engine, rules }: NetworkLedger, nowMs: number): boolean {
  const blockSeconds = isClique(engine) ? engine.periodSeconds : rulesAt(rules, Number(header.number)).blockTimeSeconds
  const ageSeconds = nowMs / 1_000 - Number(header.timestamp)
  return header.number > 0n && ageSeconds < Math.max(minFreshSeconds, freshBlocks * blockSeconds)
}

interface ConnectionsOptions extends Omit<NetworkParts, 'ledger' | 'refusedBlocks'> {
  readonly statusExchange: StatusExchange
  /** The chains of refused bootstrap peers, by address. */
  readonly otherChains: Map<string, OtherChain>
  /** Woken when there may be a peer to dial. */
  readonly wakeup: Wakeup
}

const maxParallelDials = 8
/** Retry interval for an address that leads to another chain. */
const otherChainRetryMs = 60_000
const noRoomRetryMs = 15_000
/** Time that an inbound peer has to send its status. */
const statusTimeoutMs = 15_000
const dialTimeoutMs = 5_000
/** Failed dials between two log lines, because nodes that start together fail to reach each other a few times. */
const failuresBetweenReports = 20

/** Answers handshakes and tracks which peers connect and disconnect. Must be called before the transport listens. */
async function acceptConnections(options: ConnectionsOptions): Promise<void> {
  const { transport, statusExchange, peers, peerBans, wakeup, tasks, logger, signal } = options
  await transport.handle(statusProtocol, (exchange) =>
    tasks.track(statusExchange.answer(exchange), 'answering a handshake'),
  )
  const closeIfSilent = async (connection: PeerConnection): Promise<void> => {
    await pause(statusTimeoutMs, signal)
    if (connection.open && peers.get(connection.peerId) === undefined) await connection.close()
  }
  transport.onConnection((connection) => {
    if (peerBans.isBanned(connection)) return connection.abort('the peer is banned')
    if (connection.direction === 'inbound') tasks.track(closeIfSilent(connection), 'waiting for a handshake')
  })
  transport.onPeerGone((id) => {
    if (peers.get(id) === undefined) return
    peers.leave(id)
    logger.info({ peer: id }, 'peer left')
    wakeup.wake()
  })
}

/**
 * Dials the addresses that the address book schedules, as long as there is room for peers. Resolves when all dials have
 * ended, after `signal` aborted.
 */
async function seekConnections(options: ConnectionsOptions): Promise<void> {
  const { transport, statusExchange, peers, book, otherChains, maxPeers, wakeup, logger, now, signal } = options
  const dialing = new Map<string, Promise<void>>()

  const connect = async (address: string, isBootstrap: boolean): Promise<void> => {
    const connection = await transport.connect(address, { timeoutMs: dialTimeoutMs, signal })
    // Bootstrap lists may name every node.
    if (connection === undefined) return book.ownAddress(address)
    const refusal = await statusExchange.handshake(connection)
    const chain = statusExchange.otherChainOf(connection.peerId)
    if (chain && isBootstrap) otherChains.set(address, { address, ...chain })
    else otherChains.delete(address)
    if (refusal === undefined) book.reached(address, connection.peerId)
    else book.postpone(address, refusal === 'no-room' ? noRoomRetryMs : otherChainRetryMs)
  }
  const dial = async ({ address, bootstrap, failures }: DialTarget): Promise<void> => {
    try {
      await connect(address, bootstrap)
    } catch (error) {
      book.failed(address)
      otherChains.delete(address)
      const isReported = bootstrap && (failures === 0 || (failures + 1) % failuresBetweenReports === 0)
      const fields = { address, failures: failures + 1, reason: describeError(error).message }
      if (!signal.aborted) logger[isReported ? 'info' : 'debug'](fields, 'cannot reach peer yet')
    }
    dialing.delete(address)
    wakeup.wake()
  }

  while (!signal.aborted) {
    const connected = new Set(peers.list().map(({ id }) => id))
    const room = Math.min(maxParallelDials, maxPeers - connected.size) - dialing.size
    const due = book.due(connected).filter(({ address }) => !dialing.has(address))
    for (const target of due.slice(0, Math.max(room, 0))) dialing.set(target.address, dial(target))
    const nextMs = book.nextDueMs(connected, (address) => !dialing.has(address))
    await wakeup.wait(room > 0 && nextMs !== undefined ? Math.max(nextMs - now(), 50) : undefined)
  }
  await Promise.all(dialing.values())
}

/**
 * Returns the height of the highest block of our chain that a peer delivers. An announced head would prove nothing. Peers that
 * have not answered when `signal` aborts do not count.
 */
async function highestHeldHeight(
  { ledger, peers, exchange }: Pick<NetworkParts, 'ledger' | 'peers'> & { readonly exchange: BlockExchange },
  signal: AbortSignal,
): Promise<bigint> {
  if (signal.aborted) return 0n
  const top = ledger.head.header.number
  const lacks = async (peer: string, height: bigint): Promise<boolean> => {
    if (height === 0n) return false
    const own = await ledger.blockByNumber(height)
    if (own === undefined) return true
    const [theirs] = await exchange
      .fetchBlocks(peer, { locator: [own.header.parentHash], maxBlocks: 1 })
      .catch(mayFail({ fallback: [] }))
    return theirs === undefined || !equalsBytes(theirs.hash(), own.hash())
  }
  let highest = 0n
  const hasHead = Promise.withResolvers<void>()
  const asked = peers.list().map(async ({ id }) => {
    const held = (await lacks(id, top)) ? (await firstHeight(top, (height) => lacks(id, height))) - 1n : top
    highest = bigIntMax(highest, held)
    if (held === top) hasHead.resolve()
  })
  const ended = new AbortController()
  await Promise.race([Promise.allSettled(asked), hasHead.promise, once(signal, 'abort', { signal: ended.signal })])
  ended.abort()
  return highest
}
