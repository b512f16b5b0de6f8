import { detectorSettingsSchema } from '@windlass/detect/schemas/detector-config'
import { detectorMetrics } from '@windlass/detect/schemas/detector-metrics'
import { alertBounds } from '@windlass/interfaces/alert-bounds'
import type { ComponentOf } from '@windlass/stack/component'
import { bucketsOf, select } from '../../../promql/select.ts'
import { apiRoutes, type Pods } from '../../../promql/series-labels.ts'
import type { Alert } from './alert.ts'

type Thresholds = ComponentOf<'monitoring'>['thresholds']

/** Look-ups per second above which the hit rate is meaningful. */
const enoughLookups = 1

/** Alerts about a detector, as far as they apply to its role, sources and cache. */
export function detectorAlerts(
  pods: Pods,
  detector: ComponentOf<'detector'>,
  thresholds: Thresholds,
): readonly Alert[] {
  const consumes = detector.role !== 'api' && detector.sources.some(({ kind }) => kind === 'kafka')
  const hasRulesGroup = consumes && detector.config.parallelScoring === true && detector.config.rules !== false
  return [
    ...(detector.role === 'consumer' ? [] : apiAlerts(pods, thresholds)),
    ...(consumes ? consumerAlerts(pods, thresholds.consumerLag) : []),
    ...(hasRulesGroup ? rulesAlerts(pods, thresholds.consumerLag) : []),
    ...((detector.cache ?? detector.redis) === undefined ? [] : [cacheHitRateLow(pods)]),
    bufferFull(pods, detectorSettingsSchema.parse(detector.config).buffer.maxSize),
  ]
}

function apiAlerts(pods: Pods, { apiErrorPercent, apiLatencySeconds }: Thresholds): readonly Alert[] {
  const requests = { ...pods, ...apiRoutes }
  const failed = `sum by (namespace) (rate(${select(detectorMetrics.httpRequests, { ...requests, status: { matches: '5..' } })}[5m]))`
  const all = `sum by (namespace) (rate(${select(detectorMetrics.httpRequests, requests)}[5m]))`
  const buckets = `rate(${bucketsOf(detectorMetrics.httpRequestDuration, requests)}[5m])`
  return [
    {
      name: 'DetectorApiErrors',
      expr: `${failed} / ${all} * 100 > ${apiErrorPercent}`,
      forMinutes: 5,
      severity: 'critical',
      summary: '{{ $value | humanize }} % of the requests to the detector fail',
      description: 'The API answers them with status 5xx.',
    },
    {
      name: 'DetectorApiSlow',
      expr: `histogram_quantile(0.95, sum by (namespace, le) (${buckets})) > ${apiLatencySeconds}`,
      forMinutes: 10,
      summary: 'The slowest 5 % of the requests to the detector take longer than {{ $value | humanizeDuration }}',
      description: `95 % of all requests should take at most ${apiLatencySeconds} s.`,
    },
  ]
}

function consumerAlerts(pods: Pods, messages: number): readonly Alert[] {
  const lag = select(detectorMetrics.consumerLag, pods)
  return [
    {
      name: 'DetectorConsumerLagHigh',
      // During a rebalance, two consumers may report the lag of the same partition.
      expr: `sum by (namespace, topic) (max by (namespace, topic, partition) (${lag})) > ${messages}`,
      forMinutes: 10,
      summary: 'The consumers are {{ $value }} messages behind in {{ $labels.topic }}',
      description: 'Transactions arrive faster than they are scored, so anomalies are reported late.',
    },
    {
      name: 'DetectorNotConsuming',
      expr: `absent(${lag})`,
      forMinutes: 10,
      severity: 'critical',
      summary: 'No consumer has a partition of the topic',
      description: 'New transactions are not scored, and there is no lag metric that would show it.',
    },
  ]
}

function rulesAlerts(pods: Pods, messages: number): readonly Alert[] {
  const lag = select(detectorMetrics.rulesLag, pods)
  const scoringLag = select(detectorMetrics.consumerLag, pods)
  return [
    {
      name: 'DetectorRulesLagHigh',
      expr: `sum by (namespace, topic) (max by (namespace, topic, partition) (${lag})) > ${messages}`,
      forMinutes: 10,
      summary: 'The rules are {{ $value }} messages behind in {{ $labels.topic }}',
      description: 'Alerts come late. One consumer runs the rules of a topic, however many there are.',
    },
    {
      name: 'DetectorRulesNotRunning',
      expr: `count by (namespace, topic) (${scoringLag}) unless count by (namespace, topic) (${lag})`,
      forMinutes: 10,
      severity: 'critical',
      summary: 'No consumer runs the rules of {{ $labels.topic }}',
      description: 'Transactions are scored, but raise no alerts.',
    },
  ]
}

function cacheHitRateLow(pods: Pods): Alert {
  const hits = `sum by (namespace, cache) (rate(${select(detectorMetrics.cacheRequests, { ...pods, result: 'hit' })}[30m]))`
  const answered = { ...pods, result: { matches: 'hit|miss' } }
  const lookups = `sum by (namespace, cache) (rate(${select(detectorMetrics.cacheRequests, answered)}[30m]))`
  return {
    name: 'DetectorCacheHitRateLow',
    expr: `${hits} / ${lookups} < ${alertBounds.leastHitRate} and on (namespace, cache) ${lookups} > ${enoughLookups}`,
    forMinutes: 15,
    summary: 'The cache of {{ $labels.cache }} has a hit rate of {{ $value | humanizePercentage }}',
    description: `Below ${alertBounds.leastHitRate * 100} % the cache costs more than it saves; 40 % or more is expected.`,
  }
}

function bufferFull(pods: Pods, maxSize: number): Alert {
  return {
    name: 'DetectorBufferFull',
    expr: `max by (namespace) (${select(detectorMetrics.anomalyBufferSize, pods)}) >= ${maxSize * alertBounds.bufferFull}`,
    forMinutes: 10,
    summary: `{{ $value }} anomalies in a buffer for ${maxSize}`,
    description: 'The oldest anomalies are dropped early to make room.',
  }
}
