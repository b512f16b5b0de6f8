import type { Logger } from '@windlass/service/logger'
import { withheldReasons } from './analyse/alert.ts'
import type { DetectorMetrics } from './analyse/batch-scorer.ts'
import type { Detector } from './analyse/detector.ts'
import { ruleNames } from './analyse/next-steps.ts'
import type { PredictionCacheOptions } from './publish/prediction-cache.ts'
import type { PartitionLags } from './read/kafka/group-session.ts'
import type { SourceEvents } from './read/sources/source.ts'
import { otherEntityNames } from './read/transactions/plain-form.ts'
import type { DetectorConfig } from './schemas/detector-config.ts'
import { evictionReasons, sizeOf } from './store/anomaly-store.ts'
import { severities } from './store/severity.ts'

/** Exports counters as zero before their first event, which `increase` and `rate` would otherwise miss. */
export function startCounters({ metric }: DetectorMetrics, detector: Detector, config: DetectorConfig): void {
  for (const reason of evictionReasons) metric.anomalyBufferEvictions.inc({ reason }, 0)
  if (config.role === 'api') return
  for (const severity of severities) metric.anomaliesDetected.inc({ severity }, 0)
  for (const { name: source } of detector.sources)
    for (const counter of [metric.transactionsProcessed, metric.sourceErrors]) counter.inc({ source }, 0)
  for (const { topic } of config.sources.filter((source) => source.kind === 'kafka')) {
    for (const counter of [metric.deadLetters, metric.correctedMessages, metric.lateMessages]) counter.inc({ topic }, 0)
    for (const entity of otherEntityNames) metric.otherMessages.inc({ topic, entity }, 0)
  }
  for (const severity of severities) {
    for (const rule of ruleNames)
      for (const reason of withheldReasons) metric.withheldMatches.inc({ detector: rule, severity, reason }, 0)
    // Monitors withhold only repeats, and a rollout expects a single series of their critical matches.
    metric.withheldMatches.inc({ detector: 'monitor', severity, reason: 'repeat' }, 0)
  }
}

/** Updates the forecasts and the number of anomalies at each scrape. Without Redis, that number keeps its last value. */
export function exportState({ metric, onScrape }: DetectorMetrics, detector: Detector): void {
  type Sample = [labels: { readonly source: string; readonly value: string }, value: number]
  const setters = {
    'block-time': (...sample: Sample) => metric.blockTime.set(...sample),
    volume: (...sample: Sample) => metric.transactionVolume.set(...sample),
    fees: (...sample: Sample) => metric.gasPrice.set(...sample),
  }
  onScrape(async () => {
    for (const source of detector.sources)
      for (const { series, value: latest, expected } of detector.forecastsOf(source))
        for (const [value, number] of Object.entries({ latest, ...expected }))
          setters[series]({ source: source.name, value }, number)
    const live = detector.sources.filter(({ kind }) => kind !== 'blocks')
    // With `parallelScoring`, a topic is two sources of one name.
    for (const [source, readers] of Map.groupBy(live, ({ name }) => name)) {
      metric.blind.set({ source }, Number(readers.some((reader) => detector.blindnessOf(reader) !== undefined)))
      metric.unreadBlocks.inc({ source }, 0)
      const [ageSeconds] = readers.flatMap(({ state }) => state.blockAgeSeconds ?? [])
      if (ageSeconds !== undefined) metric.blockAge.set({ source }, ageSeconds)
    }
    const size = await sizeOf(detector.scorer.anomalies)
    if (size !== null) metric.anomalyBufferSize.set(size)
  })
}

/** Returns a callback that counts the look-ups in a cache. The metrics get the counts at each scrape, which is cheaper. */
export function countLookUps({ metric, onScrape }: DetectorMetrics, cache: string): PredictionCacheOptions['onLookUp'] {
  const counts = { hit: 0, miss: 0, error: 0 }
  let exported = { ...counts }
  onScrape(() => {
    for (const result of ['hit', 'miss', 'error'] as const)
      metric.cacheRequests.inc({ cache, result }, counts[result] - exported[result])
    exported = { ...counts }
    const answered = counts.hit + counts.miss
    if (answered > 0) metric.cacheHitRate.set({ cache }, counts.hit / answered)
  })
  return (result, count) => {
    counts[result] += count
  }
}

/** Returns a callback that replaces the lags of one topic in a gauge. */
function exportLags(gauge: DetectorMetrics['metric']['consumerLag']): (topic: string, lags: PartitionLags) => void {
  const lagsByTopic = new Map<string, PartitionLags>()
  return (changedTopic, changedLags) => {
    lagsByTopic.set(changedTopic, changedLags)
    // Remove partitions that were reassigned: their new consumer exports the lag.
    gauge.reset()
    for (const [topic, lags] of lagsByTopic) for (const [partition, lag] of lags) gauge.set({ topic, partition }, lag)
  }
}

/** Returns callbacks that log and count what happens at the sources. */
export function reportSources({ metric }: DetectorMetrics, logger: Logger): SourceEvents {
  const setConsumerLag = exportLags(metric.consumerLag)
  const setRulesLag = exportLags(metric.rulesLag)
  return {
    onLag: (topic, lags, work) => (work === 'rules' ? setRulesLag : setConsumerLag)(topic, lags),
    onFailure(source, error, { isRepeated }) {
      metric.sourceErrors.inc({ source })
      logger[isRepeated ? 'debug' : 'warn']({ err: error, source }, 'cannot read the source at present')
    },
    onRecovery: (source) => logger.info({ source }, 'the source is available again'),
    onGap: (source, gap) => logger.warn({ source, gap }, 'some transactions of the source were not read'),
    onUnread(source, height, reason) {
      metric.unreadBlocks.inc({ source })
      logger.warn({ source, height, reason }, 'gave up a block that was not read completely')
    },
    onLate: (topic, messages) => metric.lateMessages.inc({ topic }, messages),
    onNote: (source, note) => logger.warn({ source }, note),
    onDeadLetters(topic, problems) {
      metric.deadLetters.inc({ topic }, problems.length)
      const facts = { topic, messages: problems.length, first: problems[0] }
      logger.warn(facts, 'sent invalid messages to the dead-letter topic')
    },
    onUnusual(topic, corrections, others) {
      if (corrections.length > 0) {
        metric.correctedMessages.inc({ topic }, corrections.length)
        logger.warn({ topic, messages: corrections.length, first: corrections[0] }, 'corrected values in messages')
      }
      for (const entity of others) metric.otherMessages.inc({ topic, entity })
      if (others.length > 0) logger.debug({ topic, messages: others.length }, 'skipped messages without transactions')
    },
    onSkippedFiles: (source, files) =>
      logger.warn({ source, files: files.slice(0, 20), count: files.length }, 'skipped files without blocks'),
  }
}
