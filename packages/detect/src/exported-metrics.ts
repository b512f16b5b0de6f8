import { isCodedError } from '@windlass/errors/coded-error'
import type { Logger } from '@windlass/service/logger'
import type { DetectorMetrics } from './analyse/batch-scorer.ts'
import type { Detector } from './analyse/detector.ts'
import type { PredictionCacheOptions } from './publish/prediction-cache.ts'
import type { SourceEvents } from './read/sources/source.ts'
import type { AnomalyStore } from './store/anomaly-store.ts'

/** Updates the number of anomalies at each scrape. While Redis is unavailable, the metric keeps its last value. */
export function exportBufferSize({ metric, onScrape }: DetectorMetrics, anomalies: AnomalyStore): void {
  onScrape(async () => {
    try {
      metric.anomalyBufferSize.set(await anomalies.size())
    } catch (error) {
      if (!isCodedError(error, 'DETECT_REDIS_AWAY')) throw error
    }
  })
}

/** Updates the forecasts of every source at each scrape. */
export function exportForecasts({ metric, onScrape }: DetectorMetrics, detector: Detector): void {
  type Labels = { readonly source: string; readonly value: 'latest' | 'low' | 'high' }
  const setters = {
    'block-time': (labels: Labels, value: number) => metric.blockTime.set(labels, value),
    volume: (labels: Labels, value: number) => metric.transactionVolume.set(labels, value),
    fees: (labels: Labels, value: number) => metric.gasPrice.set(labels, value),
  }
  onScrape(() => {
    for (const source of detector.sources)
      for (const { series, value, expected } of detector.forecastsOf(source)) {
        const set = setters[series]
        set({ source: source.name, value: 'latest' }, value)
        set({ source: source.name, value: 'low' }, expected.low)
        set({ source: source.name, value: 'high' }, expected.high)
      }
  })
}

/** Returns a callback that counts the look-ups in a cache. The metrics get the counts at each scrape, which is cheaper. */
export function countLookUps({ metric, onScrape }: DetectorMetrics, cache: string): PredictionCacheOptions['onLookUp'] {
  const counts = { hit: 0, miss: 0, error: 0 }
  let exported = { ...counts }
  onScrape(() => {
    for (const result of ['hit', 'miss', 'error'] as const)
      if (counts[result] > 0) metric.cacheRequests.inc({ cache, result }, counts[result] - exported[result])
    exported = { ...counts }
    const answered = counts.hit + counts.miss
    if (answered > 0) metric.cacheHitRate.set({ cache }, counts.hit / answered)
  })
  return (result, count) => {
    counts[result] += count
  }
}

/** Returns callbacks that log and count what happens at the sources. */
export function reportSources(
  { metric }: DetectorMetrics,
  logger: Logger,
): SourceEvents & { readonly readsTopic: () => boolean } {
  const lagsOfTopic = new Map<string, ReadonlyMap<number, number>>()
  return {
    readsTopic: () => lagsOfTopic.values().some(({ size }) => size > 0),
    onLag(topic, lags) {
      lagsOfTopic.set(topic, lags)
      // Remove partitions that were reassigned: their new consumer exports the lag.
      metric.consumerLag.reset()
      for (const [topic, lags] of lagsOfTopic)
        for (const [partition, lag] of lags) metric.consumerLag.set({ topic, partition }, lag)
    },
    onFailure(source, error, { isRepeated }) {
      metric.sourceErrors.inc({ source })
      logger[isRepeated ? 'debug' : 'warn']({ err: error, source }, 'cannot read the source at present')
    },
    onRecovery: (source) => logger.info({ source }, 'the source is available again'),
    onGap: (source, gap) => logger.warn({ source, gap }, 'some transactions of the source were not read'),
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
