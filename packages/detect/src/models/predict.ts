import { z } from 'zod'
import type { FeatureSubject } from '../read/features/feature-subject.ts'
import { hashSchema } from '../read/transactions/hex.ts'
import { contributionSchema } from '../store/scored-transaction.ts'
import { severities, severityOf } from '../store/severity.ts'
import { explain, isScoreOfHabit, reasonOf } from './explain.ts'
import { type Model, scoreTransactions } from './model.ts'
import { unusualScore } from './payment-score.ts'

export const modelPredictionSchema = z.object({
  hash: hashSchema,
  score: z.number().gt(0).lt(1),
  isAnomaly: z.boolean(),
  /** `null` if the transaction is not an anomaly. */
  severity: z.enum(severities).nullable(),
  model: z.string(),
  explanation: z
    .string()
    .optional()
    .describe("Why the score is unusual, or how a payment compares with its payer's past"),
  /** The list is empty if the score is below the threshold. */
  contributions: z.array(contributionSchema),
  /** Features without a value in the request; the model used their medians. */
  unknownFeatures: z.array(z.string()),
})

export type ModelPrediction = z.output<typeof modelPredictionSchema>

/** From this score on, boosted trees take a transaction for an attack. */
const attackScore = 0.5

/** Returns the score from which a model finds a transaction anomalous. The user's setting is on the scale of a forest. */
export function thresholdOf({ kind }: Model, anomalyThreshold = unusualScore): number {
  return kind === 'boosted-trees' ? attackScore : anomalyThreshold
}

/** Returns the model's prediction for each transaction of a request, in order. */
export function predict(options: {
  readonly model: Model
  readonly anomalyThreshold?: number | undefined
  readonly subjects: readonly FeatureSubject[]
}): ModelPrediction[] {
  const { model, anomalyThreshold, subjects } = options
  const { scores, rows } = scoreTransactions(model, subjects)
  return subjects.map(({ transaction: { hash }, payment }, row) => {
    const score = scores[row] as number
    const isAnomaly = score >= thresholdOf(model, anomalyThreshold)
    const values = rows.values.subarray(row * rows.features, (row + 1) * rows.features)
    // Only anomalies get contributions, because these take ten times as long as the score.
    const contributions = isAnomaly ? explain({ model, rows, row }) : []
    const isExplained = isAnomaly || isScoreOfHabit(model, score, payment)
    return {
      hash,
      score,
      isAnomaly,
      severity: isAnomaly ? severityOf(score) : null,
      model: model.id,
      explanation: isExplained ? reasonOf({ model, score, payment }, () => contributions) : undefined,
      contributions,
      unknownFeatures: model.features.filter((_, column) => Number.isNaN(values[column])),
    }
  })
}
