import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { isCodedError } from '@windlass/errors/coded-error'
import { type Handover, handoverPaths, handoverWaitMs } from '@windlass/interfaces/block-removal'
import { rulesAt } from '@windlass/interfaces/consensus-rules'
import { type NodeStatus, nodeDetailsHeader, nodeSnapshotPath, nodeStatusPath } from '@windlass/interfaces/node-status'
import { version } from '@windlass/interfaces/version'
import { isLoopback } from '@windlass/service/allowed-callers'
import { addHealthRoutes, addMetricsRoute } from '@windlass/service/health-routes'
import { createHttpServer, type HttpAddress, type HttpServer } from '@windlass/service/http-server'
import type { Logger } from '@windlass/service/logger'
import { createMetrics } from '@windlass/service/metrics'
import { bytesToHex } from './crypto/bytes-to-hex.ts'
import type { HeadChange, ImportObserver, Ledger } from './ledger/ledger.ts'
import type { Network } from './network/network.ts'
import { startNetwork } from './network/start-network.ts'
import { createChainRescue } from './node/chain-rescue.ts'
import {
  countHeadChange,
  countImport,
  countRefusedTransaction,
  openCheckpoints,
  readAtScrape,
} from './node/feed-metrics.ts'
import { type Mining, startMining } from './node/mining.ts'
import { createNodeHealth, lastRefusalOf } from './node/node-health.ts'
import { genesisTextOf, openNodeLedger } from './node/node-ledger.ts'
import type { ProgramSettings } from './node/program-settings.ts'
import { createProductionReader } from './node/recent-blocks.ts'
import { openRemovedData, type RemovedData } from './node/removed-data.ts'
import { serveJsonRpc } from './node/serve-json-rpc.ts'
import { openPoolJournal } from './pool/journal.ts'
import { TransactionPool } from './pool/transaction-pool.ts'
import { nodeMetrics } from './schemas/node-metrics.ts'

/** A running node, which stops when it is disposed of. */
export interface RunningNode extends AsyncDisposable {
  readonly rpc: HttpAddress
  readonly webSocket: HttpAddress
  readonly metrics: HttpAddress
  readonly network: Network
  readonly status: () => Promise<NodeStatus>
}

/**
 * Starts a node: first the metrics port, so that probes are answered while the ledger opens, then the ledger, the pool,
 * the network, JSON-RPC, and mining once the node is synced.
 *
 * Throws the errors of opening the ledger, the ports or the identity, after closing everything that was already open.
 */
export async function startNode(options: {
  readonly config: ProgramSettings
  readonly logger: Logger
  /** Aborts the start of the node. */
  readonly signal: AbortSignal
  /** Returns the time in milliseconds since the epoch. */
  readonly clock?: () => number
  /** Connects the node to its peers, by default over TCP. */
  readonly connect?: typeof startNetwork | undefined
}): Promise<RunningNode> {
  const { config, logger, signal, clock = Date.now, connect = startNetwork } = options
  const { name, dataDir, listenHost } = config
  await using opened = new AsyncDisposableStack()
  const metrics = createMetrics(nodeMetrics)
  const health = createNodeHealth(config, clock)

  const metricsServer = opened.use(createHttpServer({ logger, host: listenHost, port: config.metricsPort }))
  let describe: (() => Promise<NodeStatus>) | undefined
  addHealthRoutes(metricsServer.app, health)
  addMetricsRoute(metricsServer.app, { path: '/metrics', metrics })
  metricsServer.app.get(nodeStatusPath, async (_, reply) => describe?.() ?? reply.code(503).send())
  let streamSnapshot: (() => AsyncGenerator<Uint8Array>) | undefined
  addSnapshotRoute(metricsServer, () => streamSnapshot?.())
  let handover: HandoverParts | undefined
  addHandoverRoutes(metricsServer, () => handover)
  const metricsAddress = await metricsServer.listen({ signal })

  const observer: ImportObserver = {
    onImport(source, result) {
      health.wrote(undefined)
      countImport(metrics, source, result)
    },
    onFailure(error) {
      if (isCodedError(error, 'CHAIN_LEDGER_CLOSED')) return
      // A restart would not bring vanished files back, and would close the last copy of the chain.
      if (!isCodedError(error, 'CHAIN_DATA_VANISHED')) health.wrote(error)
      logger.error({ err: error }, 'cannot import a block')
    },
  }
  const signsAlone = config.signerKeyFile !== undefined && config.mining.enabled && config.bootstrapPeers.length === 0
  const ledger = opened.use(await openNodeLedger({ ...config, clock, observer, signsAlone }))
  const rescue = opened.use(createChainRescue(ledger, config, logger))
  signal.throwIfAborted()
  for (const warning of ledger.genesisWarnings) logger.warn(warning)
  if (ledger.rewind !== undefined) logger.warn({ rewind: ledger.rewind }, 'removed blocks at startup')
  const removedData = opened.use(
    await openRemovedData({ dataDir, genesisText: () => genesisTextOf(config), ledger, logger, clock, signal }),
  )
  const { awaited } = removedData
  streamSnapshot = () => ledger.snapshot()
  const checkpoints = await openCheckpoints(ledger)
  const unsubscribe = ledger.onHead((change) => {
    countHeadChange(metrics, change)
    checkpoints.follow(change)
    logHead(logger, change)
  })
  opened.defer(unsubscribe)
  const pool = opened.use(
    new TransactionPool({
      ledger,
      maxTransactions: config.maxPoolTransactions,
      maxBytes: config.maxPoolBytes,
      lifetimeMs: config.poolLifetimeSeconds * 1_000,
      clock,
      onRefused: (reason) => countRefusedTransaction(metrics, reason),
      onEvicted: (entries) =>
        logger.warn(
          { hashes: entries.map(({ id }) => id) },
          'the pool is full and has dropped transactions; if no peer has them, they must be sent again with the same nonce',
        ),
    }),
  )
  opened.use(
    await openPoolJournal({
      pool,
      file: join(dataDir, 'pool', 'transactions.txt'),
      common: ledger.common,
      onFailure: (error) => logger.error({ err: error }, 'cannot store pending transactions'),
    }),
  )

  const network = opened.use(
    await connect({
      ledger,
      pool,
      dataDir,
      identityKeyFile: config.identityKeyFile,
      listen: { host: config.p2pHost ?? listenHost, port: config.p2pPort },
      bootstrapPeers: config.bootstrapPeers,
      announcedAddresses: config.announcedAddresses,
      maxPeers: config.maxPeers,
      onPeerRefused: (reason) => metrics.metric.peersRefused.inc({ reason }),
      logger,
      clock,
    }),
  )
  signal.throwIfAborted()

  const rpc = opened.use(
    await serveJsonRpc({
      config,
      metrics,
      readiness: health.ready,
      logger,
      signal,
      context: {
        ledger,
        pool,
        clientVersion: `Windlass/v${version}/node-${process.version}`,
        finalizedDepthBlocks: config.finalizedDepthBlocks,
        allowTestBlocks: config.allowTestBlocks && !config.isBehindProxy,
        allowSignerVotes: config.allowSignerVotes && !config.isBehindProxy,
        holdsDevelopmentAccounts: isLoopback(listenHost) && !config.isBehindProxy,
        peerCount: () => network.peers.length,
        sync: () => ({ syncing: network.syncing, lagBlocks: network.agreement.lagBlocks }),
      },
    }),
  )

  const awaitsHead = () => awaited.height !== undefined
  const mining = opened.use(await startMining({ config, ledger, pool, network, awaitsHead, logger, clock }))
  handover = { ledger, network, mining, awaited, giveUp: removedData.giveUp }
  const { maxLagBlocks } = config.readiness
  const hashes = () => mining.hashes
  readAtScrape({ metrics, ledger, pool, network, checkpoints, dataDir, clock, maxLagBlocks, hashes })
  const status = () => describeNode({ name, ledger, pool, network, mining: mining.active })
  const readProduction = createProductionReader(ledger)
  describe = async () => {
    const [basics, production, removals] = await Promise.all([status(), readProduction(), removedData.removals()])
    const history = { removals: removals.length > 0 ? removals : undefined, awaitedHeight: awaited.height }
    const otherChains = [...network.otherChains]
    const signing = { signer: mining.signer, targetGasLimit: config.targetGasLimit }
    return { ...basics, details: { ...production, ...signing, ...history, omitted: pool.mostOmitted(), otherChains } }
  }
  opened.use(health.watch({ ledger, network, listeners: rpc.checks, awaited, rescue }))
  const urls = { rpc: rpc.http.url, webSocket: rpc.webSocket.url, metrics: metricsAddress.url }
  logger.info({ ...urls, height: Number(ledger.head.header.number) }, 'started')

  const running = opened.move()
  return {
    rpc: rpc.http,
    webSocket: rpc.webSocket,
    metrics: metricsAddress,
    network,
    status,
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}

function logHead(logger: Logger, { head, added, dropped }: HeadChange): void {
  const { number, difficulty } = head.header
  const transactions = added.reduce((count, block) => count + block.transactions.length, 0)
  const fields = { height: Number(number), hash: bytesToHex(head.hash()), difficulty: Number(difficulty), transactions }
  if (dropped.length === 0) logger.debug(fields, 'new head')
  else logger.info({ ...fields, dropped: dropped.length }, 'reorg')
}

/** Returns the status of a node, which gates and diagnosis read. */
async function describeNode(options: {
  readonly name: string
  readonly ledger: Ledger
  readonly pool: TransactionPool
  readonly network: Network
  readonly mining: boolean
}): Promise<NodeStatus> {
  const { name, ledger, pool, network, mining } = options
  const { head, genesis, rules, rewind } = ledger
  const lastRefusal = lastRefusalOf(options)
  const { agreement } = network
  return {
    name,
    version,
    chainId: rules.chainId,
    genesisHash: bytesToHex(genesis.hash()),
    height: Number(head.header.number),
    headHash: bytesToHex(head.hash()),
    headTimestampSeconds: Number(head.header.timestamp),
    totalDifficulty: String((await ledger.totalDifficulty(head.hash())) ?? 0n),
    addresses: [...network.addresses],
    peers: network.peers.map((peer) => ({
      id: peer.id,
      address: peer.address,
      height: Number(peer.head.height),
      headHash: bytesToHex(peer.head.hash),
      totalDifficulty: String(peer.head.totalDifficulty),
      chain: peer.chain,
    })),
    knownPeers: network.knownPeers,
    lagBlocks: agreement.lagBlocks,
    syncing: network.syncing,
    outvoted: agreement.outvoted,
    mining,
    poolTransactions: pool.size,
    lastRefusal: lastRefusal && {
      height: Number(lastRefusal.height),
      hash: bytesToHex(lastRefusal.hash),
      reason: lastRefusal.reason,
      detail: lastRefusal.detail,
      atMs: lastRefusal.atMs,
    },
    rewind: rewind && { ...rewind, from: Number(rewind.from), to: Number(rewind.to) },
    rules: rulesAt(rules, Number(head.header.number) + 1),
    upgradeHeights: rules.upgrades.map(({ height }) => height),
  }
}

interface HandoverParts {
  readonly ledger: Ledger
  readonly network: Network
  readonly mining: Mining
  readonly awaited: RemovedData['awaited']
  readonly giveUp: RemovedData['giveUp']
}

/** A node that is not stopped within this time produces blocks again, so that a killed command halts no chain. */
const pauseMs = 30_000
const pollMs = 200

/** Serves the routes with which a resync makes sure that it loses no block. `parts` returns `undefined` until the node has started. */
function addHandoverRoutes({ app }: HttpServer, parts: () => HandoverParts | undefined): void {
  const route = (path: string, answer: (node: HandoverParts) => Promise<Handover>) =>
    app.post(path, async ({ headers, socket }, reply) => {
      // No web page can send this header, and only those who may operate the node reach its loopback address.
      if (!(nodeDetailsHeader in headers) || !isLoopback(socket.remoteAddress ?? '')) return reply.code(403).send()
      const node = parts()
      return node === undefined ? reply.code(503).send() : answer(node)
    })
  route(handoverPaths.check, awaitPeerWithHead)
  route(handoverPaths.pause, async (node) => {
    await node.mining.pause(handoverWaitMs + pauseMs)
    const handover = await awaitPeerWithHead(node)
    if (handover.heldHeight < handover.height) node.mining.resume()
    return handover
  })
  route(handoverPaths.giveUp, async (node) => {
    await node.giveUp()
    return awaitPeerWithHead(node)
  })
}

/** Waits briefly until a peer has the present head, or a later one. */
async function awaitPeerWithHead({ ledger, network, awaited }: HandoverParts): Promise<Handover> {
  const expired = AbortSignal.timeout(handoverWaitMs)
  const first = ledger.head.header.number
  const wait = () => ({ awaitedHeight: awaited.height, hasVanished: awaited.hasVanished || undefined })
  let held = 0n
  while (!expired.aborted) {
    const found = await network.highestHeldHeight(expired)
    if (found >= first) return { height: Number(found), heldHeight: Number(found), ...wait() }
    if (found > held) held = found
    await delay(pollMs)
  }
  return { height: Number(ledger.head.header.number), heldHeight: Number(held), ...wait() }
}

/** Maximum number of snapshots sent at a time. While one is sent, the node does not prune states. */
const maxReaders = 4
/** A client that reads nothing for this long is disconnected. */
const idleTimeoutMs = 60_000

/** Serves a snapshot of the chain at {@link nodeSnapshotPath}. */
export function addSnapshotRoute(
  server: HttpServer,
  /** Starts a snapshot; returns `undefined` until the ledger is open. */
  snapshot: () => AsyncGenerator<Uint8Array> | undefined,
  pauseMs = idleTimeoutMs,
): void {
  let readers = 0
  server.app.get(nodeSnapshotPath, async (_request, reply) => {
    const stream = readers < maxReaders ? snapshot() : undefined
    if (stream === undefined) return reply.code(503).header('retry-after', '60').send()
    readers++
    reply.raw.once('close', () => {
      readers--
    })
    reply.raw.setTimeout(pauseMs, () => reply.raw.destroy())
    return reply.type('application/octet-stream').send(ReadableStream.from(stream))
  })
}
