import { forecastSeriesSchema } from '@windlass/interfaces/stream-status'
import type { Label } from './label.ts'
import type { Anomaly } from './scored-transaction.ts'

/**
 * Selects the alerts that are most useful to label: first those of the detectors with the fewest labels, and for each
 * detector the latest ones.
 *
 * @param anomalies Latest first.
 */
export function suggestLabels(anomalies: readonly Anomaly[], labels: readonly Label[], limit: number): Anomaly[] {
  const labelled = new Set(labels.map(({ hash }) => hash))
  const counts = new Map<string, number>()
  const count = (detector = '') => {
    const before = counts.get(detector) ?? 0
    counts.set(detector, before + 1)
    return before
  }
  for (const { transaction } of labels) count(transaction.detector)
  // Forecast alerts concern the whole chain, not the transaction that they are listed with.
  return anomalies
    .filter(({ detector }) => !forecastSeriesSchema.safeParse(detector).success)
    .filter(({ transaction, recovery }) => recovery === undefined && !labelled.has(transaction.hash))
    .map((anomaly) => ({ anomaly, priority: count(anomaly.detector) }))
    .sort((left, right) => left.priority - right.priority)
    .slice(0, limit)
    .map(({ anomaly }) => anomaly)
}
