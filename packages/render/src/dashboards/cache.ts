import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import { redisExporterMetrics as redis } from '@windlass/interfaces/foreign-metrics'
import { type Matcher, select } from '../promql/select.ts'
import { type Panel, query, type Row, stat, timeseries } from './panel.ts'
import { type PanelBounds, panelBounds } from './panel-bounds.ts'
import { by, perPod, rate, ratio, sumBy } from './queries.ts'
import { resourcePanels, volumePanels } from './resource-panels.ts'
import { claimNamesOf, podNamesOf, type Subjects } from './subject.ts'
import { inNamespace, inPods } from './variables.ts'

/** Rows about the caches: availability, hit rate, memory and keys, persistence, resources. */
export function cacheRows(subjects: Subjects): Row[] {
  const bounds = panelBounds(subjects)
  return [
    { title: 'Redis', panels: serverPanels(bounds) },
    { title: 'Usage', panels: [...usePanels(subjects, bounds), ...commandPanels()] },
    { title: 'Memory and keys', panels: memoryPanels() },
    { title: 'Persistence and replicas', panels: persistencePanels() },
    {
      title: 'Resources',
      panels: [...resourcePanels(bounds), ...volumePanels(bounds, { matches: claimNamesOf(subjects.caches) })],
    },
  ]
}

function serverPanels(bounds: PanelBounds): Panel[] {
  return [
    stat('Up', 'Whether each Redis answers. If none does, the stack continues without a cache, more slowly.', {
      words: { 0: 'down', 1: 'up' },
      bounds: bounds.cacheUp,
      width: 8,
      queries: [perPod(redis.up)],
    }),
    stat('Connections', 'Open connections of each Redis.', { width: 8, queries: [perPod(redis.connectedClients)] }),
    stat('Connections rejected', 'Connections per second rejected because of the connection limit.', {
      unit: 'cps',
      width: 8,
      queries: [query(`sum (${rate(redis.rejectedConnections)})`)],
    }),
  ]
}

/** Hit rate of the detectors' look-ups, and of those of all clients. */
function usePanels({ namespace, detectors }: Subjects, bounds: PanelBounds): Panel[] {
  const hits = rate(redis.keyspaceHits)
  const misses = rate(redis.keyspaceMisses)
  return [
    ...(detectors.length > 0 ? hitRatePanels(podNamesOf(namespace, detectors), bounds) : []),
    timeseries('Server hit rate', 'Percentage of lookups by all clients that find their key.', {
      max: 1,
      queries: [ratio(['pod'], hits, `(${hits} + ${misses})`)],
    }),
  ]
}

/** Look-ups of the detectors, by kind of cached data. */
function hitRatePanels(detectorPods: string, bounds: PanelBounds): Panel[] {
  const detectorLabels = { ...inNamespace, pod: { matches: detectorPods } } as const
  const inHalfAnHour = (result: Matcher) =>
    `sum by (cache) (rate(${select(detectorMetrics.cacheRequests, { ...detectorLabels, result })}[30m]))`
  const lookups = rate(detectorMetrics.cacheRequests, detectorLabels)
  return [
    timeseries(
      'Hit rate',
      'Percentage of lookups answered by the cache over half an hour, by kind of data. 40 % or more is good; ' +
        'below 20 % the cache costs more than it saves.',
      {
        max: 1,
        bounds: bounds.hitRate,
        queries: [ratio(['cache'], inHalfAnHour('hit'), inHalfAnHour({ matches: 'hit|miss' }))],
      },
    ),
    timeseries(
      'Lookups',
      'Cache lookups of the detectors per second, by kind of data and result; error means the cache was unreachable.',
      { unit: 'cps', queries: [sumBy(['cache', 'result'], lookups)] },
    ),
  ]
}

function commandPanels(): Panel[] {
  const commands = `sum by (cmd) (${rate(redis.commands)})`
  const seconds = `sum by (cmd) (${rate(redis.commandSeconds)})`
  return [
    timeseries('Commands', 'Commands processed by each Redis per second.', {
      unit: 'cps',
      queries: [by(['pod'], rate(redis.commandsProcessed))],
    }),
    timeseries('Command duration', 'Average time that Redis spends on a command.', {
      unit: 's',
      queries: [by(['cmd'], `${seconds} / ${commands}`)],
    }),
  ]
}

function memoryPanels(): Panel[] {
  const used = select(redis.memoryUsed, inPods)
  const most = select(redis.memoryMax, inPods)
  return [
    timeseries('Memory', 'Memory used by each Redis, and the limit above which it evicts keys.', {
      unit: 'bytes',
      queries: [by(['pod'], used, 'used'), by(['pod'], most, 'most')],
    }),
    timeseries('Memory / limit', 'Memory used, relative to the limit. Close to 100 %, Redis evicts keys early.', {
      max: 1,
      queries: [ratio(['pod'], used, most)],
    }),
    timeseries(
      'Fragmentation',
      'Resident memory per byte used. If Redis is large, a ratio far above 1.5 is memory lost to fragmentation.',
      { queries: [perPod(redis.memoryFragmentation)] },
    ),
    timeseries('Keys', 'Keys in each database.', {
      width: 12,
      queries: [sumBy(['pod', 'db'], select(redis.keys, inPods))],
    }),
    timeseries('Keys removed', 'Keys removed per second: evicted because memory was full, or expired.', {
      unit: 'cps',
      width: 12,
      queries: [by(['pod'], rate(redis.evictedKeys), 'evicted'), by(['pod'], rate(redis.expiredKeys), 'expired')],
    }),
  ]
}

function persistencePanels(): Panel[] {
  return [
    timeseries('Writes to disk', '1 if the last snapshot and the last append-only file write succeeded, otherwise 0.', {
      max: 1,
      queries: [perPod(redis.snapshotSucceeded, 'snapshot'), perPod(redis.logWriteSucceeded, 'log')],
    }),
    timeseries('Since the last snapshot', 'Age of the last snapshot of each Redis.', {
      unit: 's',
      queries: [by(['pod'], `time() - ${select(redis.lastSnapshotTime, inPods)}`)],
    }),
    timeseries('Replicas', 'Connected replicas of each Redis.', { queries: [perPod(redis.connectedReplicas)] }),
  ]
}
