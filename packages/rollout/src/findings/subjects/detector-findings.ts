import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import { callReplica, jsonBody } from '@windlass/facts/replica-call'
import { alertBounds } from '@windlass/interfaces/alert-bounds'
import type { CallReply } from '@windlass/interfaces/caller'
import type { AddressLimits } from '@windlass/interfaces/daily-limit'
import {
  type DetectorCondition,
  type MonitorStatus,
  type StreamStatus,
  streamStatusPath,
  streamStatusSchema,
} from '@windlass/interfaces/stream-status'
import type { Observation } from '@windlass/target/observation'
import { serves } from '../../plan/replica-state.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { type ConsumerReading, lagFindings, topicLines } from '../consumer-lag.ts'
import { type Finding, findingFor } from '../finding.ts'
import type { AskedRelease } from './network-findings.ts'

/** The number of look-ups that suffice to judge a hit rate. */
const enoughLookUps = 200

interface Detectors {
  readonly detectors: readonly DetectorReading[]
  readonly observation: Observation
}

/** Problems that detectors report about their cache, their sources and the topics that they read. */
export function detectorFindings(view: Detectors): readonly Finding[] {
  const { detectors } = view
  return [...lostCaches(view), ...lostSources(detectors), ...lagFindings(detectors), ...lowHitRates(detectors)]
}

/** Reports detectors that have lost their cache. They need it to count shared anomalies, so they report `anomalies: null`. */
function lostCaches({ detectors, observation }: Detectors): readonly Finding[] {
  const without = detectors.filter(({ status, cache }) => cache !== undefined && status?.anomalies === null)
  return byComponent(without).map(([component, readings]): Finding => {
    const cache = readings[0]?.cache ?? ''
    const replicas = observation.resources
      .filter((resource) => resource.component === cache)
      .flatMap((resource) => resource.replicas)
    const ready = replicas.filter(serves).length
    return findingFor('cache-lost', {
      component,
      subject: cache,
      facts: `${names(readings)} cannot reach the cache ${cache}, of which ${ready} of ${replicas.length} replicas are ready; they continue without it, slower, and do not share their anomalies`,
      likely:
        ready > 0
          ? 'The cache runs, so the connection or the password is wrong: a policy, a Service, or a password that only one side has.'
          : 'The cache itself is down.',
    })
  })
}

/** Reports lost sources, except those with blind monitors, which {@link askDetectors} reports. */
function lostSources(detectors: readonly DetectorReading[]): readonly Finding[] {
  // A replica of the API only repeats the sources of the consumers.
  const readers = detectors.filter(({ status }) => status?.consumers === undefined)
  const lost = readers.flatMap(({ component, replica, status }) =>
    (status?.sources ?? []).flatMap((source) =>
      source.blind === undefined && (source.phase === 'away' || source.phase === 'failed')
        ? [{ component, replica, source }]
        : [],
    ),
  )
  return lost.map(({ component, replica, source }) => ({
    cause: 'source-away',
    state: 'healthy',
    component,
    replica,
    subject: source.name,
    facts: `${replica} does not read ${source.name}: it is ${source.phase}${source.lastError ? ` (${source.lastError.message})` : ''}`,
  }))
}

function lowHitRates(detectors: readonly DetectorReading[]): readonly Finding[] {
  return byComponent(detectors).flatMap(([component, readings]) => {
    const caches = new Set(readings.flatMap(({ lookUps }) => Object.keys(lookUps)))
    return [...caches].flatMap((cache): readonly Finding[] => {
      const sum = (result: keyof LookUps) => readings.reduce((all, one) => all + (one.lookUps[cache]?.[result] ?? 0), 0)
      const [hit, miss, error] = [sum('hit'), sum('miss'), sum('error')]
      const answered = hit + miss
      if (answered < enoughLookUps || hit / answered >= alertBounds.leastHitRate) return []
      const percent = Math.round((hit / answered) * 100)
      const errors = error === 0 ? '' : `; ${error} more look-ups failed`
      return [
        findingFor('hit-rate-low', {
          component,
          subject: cache,
          facts: `${percent} % of ${answered} look-ups of ${component} in the cache of ${cache} were hits, since its replicas started; 40 % is the aim${errors}`,
        }),
      ]
    })
  })
}

function byComponent(readings: readonly DetectorReading[]): readonly (readonly [string, readonly DetectorReading[]])[] {
  return [...Map.groupBy(readings, ({ component }) => component)]
}

function names(readings: readonly DetectorReading[]): string {
  return readings.map(({ replica }) => replica).join(', ')
}

/** A detector of the description, with the cache that it depends on. */
export interface DetectorPlace {
  readonly component: string
  /** Component that serves as its cache. */
  readonly cache?: string | undefined
}

/** Status and metrics of one replica of a detector. */
export interface DetectorReading extends DetectorPlace, ConsumerReading {
  readonly replica: string
  /** Look-ups since the start of the replica, by cache. */
  readonly lookUps: Readonly<Record<string, LookUps>>
}

interface LookUps {
  readonly hit: number
  readonly miss: number
  readonly error: number
}

const port = 'api'
const metricsPath = '/api/metrics'

/** Queries every existing replica of every detector; the reading of one that does not answer is empty. */
export async function readDetectors(
  options: TargetContext & {
    readonly observation: Observation
    readonly detectors: readonly DetectorPlace[]
  },
): Promise<readonly DetectorReading[]> {
  const { observation, detectors } = options
  const replicas = detectors.flatMap((place) =>
    observation.resources
      .filter(({ component }) => component === place.component)
      .flatMap((resource) => resource.replicas.map(({ name, ordinal }) => ({ place, name, ordinal }))),
  )
  return Promise.all(
    replicas.map(async ({ place, name, ordinal }) => {
      const get = (path: string) =>
        callReplica({
          ...options,
          ordinal,
          port,
          component: place.component,
          request: { method: 'GET', path, needsReaderKey: true },
        })
      const [status, metrics] = await Promise.all([get(streamStatusPath), get(metricsPath)])
      return {
        ...place,
        replica: name,
        status: status.state === 'answered' ? statusIn(status.reply) : undefined,
        ...metricsIn(metrics.state === 'answered' ? metrics.reply.body : ''),
      }
    }),
  )
}

/** Paths that identify a detector by its endpoint gate, because detectors have no dedicated gate in a cluster. */
const detectorPaths: readonly string[] = ['/api/v1/anomalies', streamStatusPath]

interface AskedDetector {
  readonly component: string
  readonly replica: string
  /** Whether a gate of the release has seen it score transactions. */
  readonly isGated: boolean
  readonly status: StreamStatus
}

/** Returns the status of each ready detector that answers. */
async function askStatuses(options: AskedRelease): Promise<readonly AskedDetector[]> {
  const { rendered, observation } = options
  const detectors = rendered.workloads.flatMap(({ component, resource, gates }) => {
    const isGated = gates.some(({ kind }) => kind === 'detector-scores')
    const hasApi = gates.some(
      (gate) => gate.kind === 'endpoint-answers' && gate.port === port && detectorPaths.includes(gate.path),
    )
    const replicas = observation.resources.find(({ id }) => id === resource)?.replicas ?? []
    return isGated || hasApi ? replicas.filter(serves).map((replica) => ({ component, replica, isGated })) : []
  })
  const found = await Promise.all(
    detectors.map(async ({ component, replica: { name: replica, ordinal }, isGated }) => {
      const request = { method: 'GET', path: streamStatusPath, needsReaderKey: true } as const
      const answer = await callReplica({ ...options, component, ordinal, port, request })
      const status = answer.state === 'answered' ? statusIn(answer.reply) : undefined
      return status === undefined ? [] : [{ component, replica, isGated, status }]
    }),
  )
  return found.flat()
}

/** The status of a monitor on one replica. */
export type SeenMonitor = MonitorStatus & { readonly replica: string }

/** Collects the problems that ready detectors report, such as a cache that refuses writes, and what their monitors see. */
export async function askDetectors(options: AskedRelease): Promise<{
  readonly findings: readonly Finding[]
  readonly monitors: readonly SeenMonitor[]
  readonly limits: readonly AddressLimits[]
  readonly topics: readonly string[]
}> {
  const statuses = await askStatuses(options)
  const own = statuses.flatMap((asked) => (asked.status.conditions ?? []).map((one) => conditionFinding(one, asked)))
  // Every replica of an API reports the same about the consumers.
  const streams = statuses.filter(
    (one) =>
      one.status.consumers === undefined ||
      one === statuses.find(({ component, status }) => component === one.component && status.consumers),
  )
  const monitors = streams.flatMap(({ replica, status }) => (status.monitors ?? []).map((one) => ({ ...one, replica })))
  const relayed = streams.flatMap((api) => relayedFindings(api, statuses, options.observation))
  const topics = [...new Set(streams.flatMap(({ status }) => topicLines(status)))]
  const limits = streams.flatMap(({ status }) => status.limits ?? [])
  return { findings: [...own, ...relayed, ...streams.flatMap(skippedRows)], monitors, limits, topics }
}

function skippedRows({ component, replica, status }: AskedDetector): Finding[] {
  return status.sources.flatMap(({ name: subject, damage }) =>
    damage ? findingFor('rows-skipped', { component, replica, subject, facts: `${replica}: ${damage}` }) : [],
  )
}

/** Returns the problems that a replica of the API reports for those consumers that were not asked themselves. */
function relayedFindings(api: AskedDetector, asked: readonly AskedDetector[], { resources }: Observation): Finding[] {
  return (api.status.consumers?.conditions ?? []).flatMap((condition) => {
    const { consumer, text: facts } = condition
    if (consumer === undefined) return findingFor('detector-impaired', { component: api.component, facts })
    if (asked.some(({ replica }) => replica === consumer)) return []
    const { component } = resources.find(({ replicas }) => replicas.some(({ name }) => name === consumer)) ?? api
    return conditionFinding(condition, { ...api, component, replica: consumer, isGated: false })
  })
}

function conditionFinding({ kind, subject = '', text }: DetectorCondition, detector: AskedDetector): Finding {
  const { component, replica, isGated, status } = detector
  const facts = `${replica}: ${text}`
  if (kind === 'receiver-down') return receiverFinding(component, replica, text)
  if (kind === 'impaired') return findingFor('detector-impaired', { component, replica, facts })
  // Only a source that the release has verified can be a reason to roll it back.
  const isAway =
    isGated && kind === 'source-blind' && !status.sources.find(({ name }) => name === subject)?.blind?.isLate
  const suspects = isAway ? [component] : []
  return findingFor(isAway ? 'source-away' : 'monitor-blind', { component, replica, subject, facts, suspects })
}

function statusIn(reply: CallReply): StreamStatus | undefined {
  return streamStatusSchema.safeParse(jsonBody(reply)).data
}

/** Extracts the metrics that are evaluated from all that a detector exports. */
export function metricsIn(text: string): Pick<DetectorReading, 'lag' | 'rulesLag' | 'lookUps'> {
  const lag: Record<string, number> = {}
  const rulesLag: Record<string, number> = {}
  const lookUps: Record<string, { hit: number; miss: number; error: number }> = {}
  for (const line of text.split('\n')) {
    const [, name, labelText = '', value] = /^(\w+)\{(.*)\} (\S+)$/.exec(line) ?? []
    const labels = Object.fromEntries(
      Array.from(labelText.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g), ([, label = '', text = '']) => [label, text]),
    )
    const partition = `${labels['topic']}/${labels['partition']}`
    if (name === detectorMetrics.consumerLag.name) lag[partition] = Number(value)
    if (name === detectorMetrics.rulesLag.name) rulesLag[partition] = Number(value)
    if (name !== detectorMetrics.cacheRequests.name) continue
    const cache = labels['cache'] ?? ''
    const counts = lookUps[cache] ?? { hit: 0, miss: 0, error: 0 }
    lookUps[cache] = counts
    const result = labels['result']
    if (result === 'hit' || result === 'miss' || result === 'error') counts[result] += Number(value)
  }
  return { lag, rulesLag, lookUps }
}

/** Builds the finding for a receiver with undelivered alerts. A rollback would not help, so it has no suspects. */
export function receiverFinding(component: string, replica: string, text: string): Finding {
  return findingFor('receiver-down', { component, replica, facts: `${replica}: ${text}`, suspects: [] })
}
