import { hostname } from 'node:os'
import { mayFail } from '@windlass/errors/may-fail'
import { askValidatorKeys } from '@windlass/facts/ask-keys'
import type { ChainFacts } from '@windlass/facts/chain-facts'
import { externalNodes } from '@windlass/facts/chain-spec'
import { describeDispute } from '@windlass/facts/disputes'
import type { ExternalChain } from '@windlass/facts/external-chain'
import { followReadiness } from '@windlass/facts/follow-readiness'
import type { ChainReadiness } from '@windlass/facts/readiness'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { gauge } from '@windlass/interfaces/metric'
import { createHttpServer, type HttpServer } from '@windlass/service/http-server'
import { createLogger } from '@windlass/service/logger'
import { createMetrics } from '@windlass/service/metrics'
import { usageError } from '../command.ts'
import { keyCatalogue, setKeyMetrics } from './key-metrics.ts'
import { nodeRows } from './node-rows.ts'
import { peersHint } from './peers-hint.ts'

const catalogue = {
  ready: gauge('windlass_node_ready', 'Whether the node may get requests', 'node'),
  answers: gauge('windlass_node_answers', 'Whether the node answers', 'node'),
  height: gauge('windlass_node_height', 'Height of its newest block', 'node'),
  lagBlocks: gauge('windlass_node_lag_blocks', 'Blocks between its head and the best one', 'node'),
  peers: gauge('windlass_node_peers', 'Number of its peers', 'node'),
  isDisputed: gauge('windlass_node_disputed', 'Whether it disagrees with a reference, and either may be right', 'node'),
  power: gauge('windlass_node_voting_power', 'Its voting power', 'node'),
}

/** Each of these is logged when it begins to apply. */
const warnings: readonly ((facts: ChainFacts, spec: ChainGateSpec) => string | undefined)[] = [
  ({ uncompared }) => uncompared && `The nodes are ${uncompared}`,
  ({ referenceNotes }) => referenceNotes?.join('; '),
  describeDispute,
  peersHint,
]

/** The agent check of HAProxy reads `up` and `down` in the status line, and changes nothing for another word. */
const statusWords = { ready: 'up', 'not-ready': 'down', undecided: 'undecided' } as const

/** Answers for each node whether it may get requests, until the signal aborts. Logs each change. */
export async function serveReadiness(chain: ExternalChain, address: string): Promise<void> {
  const { spec, signal } = chain
  const logger = createLogger({ name: 'judge', level: 'info' })
  await using server = createHttpServer({ logger, ...listenAddress(address), lingerMs: 0 })
  let latest: ChainReadiness | undefined
  addReadyRoute(server, spec, () => latest)
  addMetricsRoute(server, chain, () => latest)
  await server.listen({ signal })
  try {
    for await (const readiness of followReadiness(chain, async () => externalNodes(spec))) {
      for (const [node, { state, reason }] of readiness.nodes)
        if (state !== latest?.nodes.get(node)?.state) logger.info({ node, state }, reason)
      for (const warningOf of warnings) {
        const warning = warningOf(readiness.progress.latest, spec)
        if (warning && !(latest && warningOf(latest.progress.latest, spec))) logger.warn(warning)
      }
      latest = readiness
    }
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

function addReadyRoute({ app }: HttpServer, spec: ChainGateSpec, latest: () => ChainReadiness | undefined): void {
  const names = new Set(externalNodes(spec).map(({ name }) => name))
  app.route<{ Params: { name?: string } }>({
    method: ['GET', 'OPTIONS'],
    // All pods of a StatefulSet have the same probe, and their names as host names.
    url: '/ready/:name?',
    handler({ params: { name = hostname() } }, reply) {
      if (!names.has(name)) return reply.code(404).send(`There is no node ${name}.\n`)
      const { state = 'undecided', reason = `${name} has not been asked yet` } = latest()?.nodes.get(name) ?? {}
      reply.raw.statusMessage = statusWords[state]
      return reply.code(state === 'ready' ? 200 : 503).send(`${reason}\n`)
    },
  })
}

const keysMs = 6_000

function addMetricsRoute({ app }: HttpServer, chain: ExternalChain, latest: () => ChainReadiness | undefined): void {
  const { component, spec } = chain
  const metrics = createMetrics({ ...catalogue, ...keyCatalogue })
  metrics.onScrape(() => {
    const readiness = latest()
    const rows = readiness ? nodeRows(readiness.progress.latest, spec) : []
    for (const key of Object.keys(catalogue) as (keyof typeof catalogue)[]) {
      metrics.metric[key].reset()
      for (const row of rows) {
        const value = key === 'ready' ? readiness?.nodes.get(row.name)?.state === 'ready' : row[key]
        if (value !== undefined) metrics.metric[key].set({ node: row.name }, Number(value))
      }
    }
  })
  app.get('/metrics', async (_, reply) => {
    const facts = latest()?.progress.latest
    const chains = facts ? [{ component, resource: component, spec, facts }] : []
    // The metrics of the nodes must arrive even if one of them hangs.
    const seen = await askValidatorKeys({ ...chain, chains, signal: AbortSignal.timeout(keysMs) }).catch(mayFail())
    setKeyMetrics(metrics.metric, seen?.keys ?? [])
    return reply.type(metrics.contentType).send(await metrics.text())
  })
}

function listenAddress(text: string): { readonly host: string; readonly port: number } {
  const [, host = '127.0.0.1', port] = /^(?:\[?([^\]/]+)\]?:)?(\d+)$/.exec(text) ?? []
  if (port === undefined || Number(port) > 65_535)
    throw usageError('--serve takes PORT or HOST:PORT.', 'Pass 9700 for this machine, or 0.0.0.0:9700 for others too.')
  return { host, port: Number(port) }
}
