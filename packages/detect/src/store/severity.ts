import { severitySchema } from '@windlass/interfaces/severity'

/**
 * Minimum score of each severity. `low` starts at the anomaly threshold (0.6 by default).
 *
 * With 100 trees of 256 rows, 0.8 % of the mainnet sample reaches 0.6, and its highest score is 0.645. A transaction
 * with one extreme amount scores 0.63, with only extreme amounts 0.72.
 */
const severityBounds = { medium: 0.62, high: 0.66, critical: 0.7 } as const

/** Lowest first. */
export const severities = severitySchema.options
export type Severity = (typeof severities)[number]

/** Returns the severity of a model score. The value of the transaction does not matter. */
export function severityOf(score: number): Severity {
  if (score >= severityBounds.critical) return 'critical'
  if (score >= severityBounds.high) return 'high'
  return score >= severityBounds.medium ? 'medium' : 'low'
}
