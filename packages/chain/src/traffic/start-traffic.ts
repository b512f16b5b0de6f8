import { setTimeout as sleep, setInterval as ticks } from 'node:timers/promises'
import { isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import type { HealthCheck } from '@windlass/interfaces/health'
import type { TrafficConfig } from '@windlass/interfaces/traffic-config'
import { addHealthRoutes, addMetricsRoute } from '@windlass/service/health-routes'
import { createHttpServer } from '@windlass/service/http-server'
import type { Logger } from '@windlass/service/logger'
import { createMetrics, type Metrics } from '@windlass/service/metrics'
import { createChainCommon } from '../consensus/chain-common.ts'
import { trafficMetrics } from '../schemas/traffic-metrics.ts'
import { type ChainState, readChainState } from './chain-state.ts'
import { createNodeRotation, type NodeRotation, type TrafficNode } from './node-rotation.ts'
import { createRandom } from './seeded-random.ts'
import { createSenders, requestTimeoutMs, sendTransfers, type TransferOutcome } from './send-transfers.ts'
import { createTransferMix, type SimulatedAttack, type TransferDraft } from './transfer-mix.ts'

/** Maximum time between two accepted transfers while traffic is healthy, in addition to the configured interval. */
const stallMs = 10_000

/** Starts the generator with its health endpoints and metrics. It runs until disposed of or until `signal` aborts. */
export async function startTraffic(options: {
  readonly config: TrafficConfig
  readonly logger: Logger
  readonly signal: AbortSignal
}) {
  const { config, logger } = options
  const now = Date.now
  const metrics = createMetrics(trafficMetrics)
  const rotation = createNodeRotation(config.urls, now)
  const maxIdleMs = stallMs + 3_000 / config.transfersPerSecond
  const status = createTrafficStatus({ rotation, metrics, logger, now, maxIdleMs })

  const server = createHttpServer({ logger, host: config.listenHost, port: config.metricsPort })
  // A restart does not help if the nodes are unavailable, so only readiness depends on them.
  addHealthRoutes(server.app, { live: () => [], startup: () => [], ready: () => status.ready() })
  addMetricsRoute(server.app, { path: '/metrics', metrics })
  const { url } = await server.listen(options)

  const stop = new AbortController()
  const signal = AbortSignal.any([options.signal, stop.signal])
  const generating = generateTraffic({ config, rotation, status, now, signal }).catch((error: unknown) => {
    if (!signal.aborted) throw error
  })
  return {
    /** URL of the health endpoints and metrics. */
    url,
    async [Symbol.asyncDispose]() {
      stop.abort()
      await generating
      await server.close()
    },
  }
}

interface GenerateTrafficOptions {
  readonly config: Pick<TrafficConfig, 'transfersPerSecond' | 'accounts' | 'seed'>
  readonly rotation: NodeRotation
  readonly status: TrafficStatus
  readonly now: () => number
  readonly signal: AbortSignal
}

/** Nodes accept at least 100 calls per batch; a batch may be preceded by one call per sender and three more. */
const batchSize = 96
const minTickMs = 20
const maxTickMs = 1_000
/** An attack is simulated soon after the start, so that a new user sees it, and then at intervals. */
const firstAttackMs = 45_000
const attackIntervalMs = 10 * 60_000

/**
 * Sends transfers at a steady rate until `signal` aborts.
 *
 * Each account uses one node, so that its nonces arrive in order, and all nodes are used in parallel. If a node is
 * unavailable, its accounts use the next one until it is back.
 */
async function generateTraffic(options: GenerateTrafficOptions): Promise<void> {
  const { config, rotation, status, now, signal } = options
  const { transfersPerSecond } = config
  const { chainId, height } = await firstState(options)
  const common = createChainCommon({ chainId })
  const senders = createSenders(config.accounts)
  const mix = createTransferMix({
    // The height is part of the seed, so that a restart sends other transfers.
    random: createRandom(config.seed, height),
    addresses: senders.map(({ address }) => address),
  })

  const lanes = new Map(rotation.nodes.map((node) => [node, { queue: [] as TransferDraft[], sending: false }]))
  // Transfers that a node cannot accept within a second are dropped.
  const maxQueueLength = Math.max(batchSize, transfersPerSecond)

  const sendQueue = async (node: TrafficNode, queue: TransferDraft[]): Promise<void> => {
    while (queue.length > 0) {
      const drafts = queue.splice(0, batchSize)
      try {
        status.sent(node, await sendTransfers(drafts, { node, senders, common, now, signal }))
      } catch (error) {
        if (signal.aborted) return
        if (!isCodedError(error)) throw error
        status.nodeFailed(node, error, drafts.length + queue.splice(0).length)
      }
    }
  }

  const enqueue = (draft: TransferDraft): void => {
    const node = rotation.nodeOf(draft.sender)
    const lane = node && lanes.get(node)
    if (lane === undefined) status.skipped('no-node')
    else if (lane.queue.length >= maxQueueLength) status.skipped('behind')
    else lane.queue.push(draft)
  }

  let attackAtMs = now() + firstAttackMs
  const pacer = createPacer({ perSecond: transfersPerSecond, nowMs: now() })
  const tickMs = Math.min(maxTickMs, Math.max(minTickMs, 1_000 / transfersPerSecond))
  for await (const _ of ticks(tickMs, undefined, { signal })) {
    for (let due = pacer.due(now()); due > 0; due--) enqueue(mix.next())
    const attack = now() >= attackAtMs ? mix.nextAttack() : undefined
    if (attack !== undefined) {
      enqueue(attack.transfer)
      status.attackSimulated(attack)
      attackAtMs = now() + attackIntervalMs
    }
    for (const [node, lane] of lanes) {
      if (lane.sending || lane.queue.length === 0) continue
      lane.sending = true
      sendQueue(node, lane.queue).finally(() => {
        lane.sending = false
      })
    }
  }
}

/** Returns the state of the chain from the first node that answers. */
async function firstState({ rotation, status, signal }: GenerateTrafficOptions): Promise<ChainState> {
  for (let index = 0; ; index++) {
    const node = rotation.nodeOf(index)
    if (node === undefined) {
      await sleep(minTickMs, undefined, { signal })
      continue
    }
    try {
      const state = await readChainState({ url: node.url, addresses: [], timeoutMs: requestTimeoutMs, signal })
      status.nodeAnswered(node)
      return state
    } catch (error) {
      signal.throwIfAborted()
      if (!isCodedError(error)) throw error
      status.nodeFailed(node, error, 0)
    }
  }
}

/** Returns how many events are due at a rate. After a pause of more than a second, the missed events are skipped. */
export function createPacer(options: { readonly perSecond: number; readonly nowMs: number }): {
  due(nowMs: number): number
} {
  const { perSecond } = options
  let paidUntilMs = options.nowMs
  return {
    due(nowMs) {
      paidUntilMs = Math.max(paidUntilMs, nowMs - 1_000 - 1_000 / perSecond)
      const count = Math.floor(((nowMs - paidUntilMs) * perSecond) / 1_000)
      paidUntilMs += (count * 1_000) / perSecond
      return count
    },
  }
}

type TrafficStatus = ReturnType<typeof createTrafficStatus>

/** Reports the outcome of transfers: in metrics, in the log and as a readiness check. */
function createTrafficStatus(options: {
  readonly rotation: NodeRotation
  readonly metrics: Pick<Metrics<typeof trafficMetrics>, 'metric' | 'onScrape'>
  readonly logger: Logger
  readonly now: () => number
  /** Maximum time since the last accepted transfer while traffic is healthy. */
  readonly maxIdleMs: number
}) {
  const { rotation, metrics, logger, now, maxIdleMs } = options
  const { transfersSent, transferFailures, nodesAvailable } = metrics.metric
  let lastAcceptedAtMs: number | undefined
  let lastRefusal = ''
  metrics.onScrape(() => nodesAvailable.set(rotation.nodes.length - rotation.unavailable().size))

  const nodeAnswered = (node: TrafficNode): void => {
    if (rotation.answered(node)) logger.info({ node: node.name }, 'node is available again')
  }
  return {
    nodeAnswered,
    sent(node: TrafficNode, outcomes: readonly TransferOutcome[]): void {
      nodeAnswered(node)
      const refused = outcomes.filter((outcome) => outcome.state === 'refused')
      for (const { reason, message } of refused) {
        transferFailures.inc({ reason })
        logger.debug({ node: node.name, reason, message }, 'transfer refused')
        lastRefusal = `; ${node.name} refused one: ${message}`
      }
      if (refused.length === 0) lastRefusal = ''
      if (refused.length === outcomes.length) return
      transfersSent.inc({ node: node.name }, outcomes.length - refused.length)
      lastAcceptedAtMs = now()
    },
    /** Records that `node` failed and that its `transfers` were lost. */
    nodeFailed(node: TrafficNode, error: unknown, transfers: number): void {
      if (transfers > 0) transferFailures.inc({ reason: 'unreachable' }, transfers)
      if (rotation.failed(node, describeError(error).message))
        logger.warn({ err: error, node: node.name }, 'node is not used until it answers')
    },
    attackSimulated({ transfer, resembles }: SimulatedAttack): void {
      const fields = { to: transfer.to, resembles, value: `${transfer.valueWei}` }
      logger.info(fields, 'simulated attack: a payment to an address that resembles its intended recipient')
    },
    /** Records a transfer that was not sent. */
    skipped: (reason: 'no-node' | 'behind'): void => transferFailures.inc({ reason }),
    ready(): readonly HealthCheck[] {
      const unavailable = rotation.unavailable()
      const available = rotation.nodes.length - unavailable.size
      const reasons = [...unavailable.values()].map((reason) => `; ${reason}`).join('')
      const idleMs = lastAcceptedAtMs === undefined ? undefined : now() - lastAcceptedAtMs
      const flow = idleMs === undefined ? 'no transfer was accepted yet' : `the last was accepted ${idleMs} ms ago`
      return [
        {
          name: 'nodes',
          state: available > 0 ? 'pass' : 'fail',
          reason: `${available} of ${rotation.nodes.length} nodes are used${reasons}`,
        },
        {
          name: 'transfers',
          state: idleMs !== undefined && idleMs <= maxIdleMs ? 'pass' : 'fail',
          reason: `${flow}${lastRefusal}`,
        },
      ]
    },
  }
}
