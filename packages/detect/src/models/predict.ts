import { z } from 'zod'
import { subjectOf } from '../read/features/feature-subject.ts'
import { hashSchema } from '../read/transactions/hex.ts'
import type { TransactionJson } from '../read/transactions/transaction-json.ts'
import { contributionSchema } from '../store/scored-transaction.ts'
import { severities, severityOf } from '../store/severity.ts'
import { explain } from './explain.ts'
import { type Model, scoreTransactions } from './model.ts'

export const modelPredictionSchema = z.object({
  hash: hashSchema,
  score: z.number().gt(0).lt(1),
  isAnomaly: z.boolean(),
  /** `null` if the transaction is not an anomaly. */
  severity: z.enum(severities).nullable(),
  model: z.string(),
  /** The list is empty if the score is below the threshold. */
  contributions: z.array(contributionSchema),
  /** Features without a value in the request; the model used their medians. */
  unknownFeatures: z.array(z.string()),
})

export type ModelPrediction = z.output<typeof modelPredictionSchema>

/** Returns the model's prediction for each transaction of a request, in order. */
export function predict(options: {
  readonly model: Model
  readonly anomalyThreshold: number
  readonly transactions: readonly TransactionJson[]
}): ModelPrediction[] {
  const { model, anomalyThreshold, transactions } = options
  const { scores, rows } = scoreTransactions(model, transactions.map(subjectOf))
  return transactions.map(({ hash }, row) => {
    const score = scores[row] as number
    const isAnomaly = score >= anomalyThreshold
    const values = rows.values.subarray(row * rows.features, (row + 1) * rows.features)
    return {
      hash,
      score,
      isAnomaly,
      severity: isAnomaly ? severityOf(score) : null,
      model: model.id,
      // Explain only anomalies, because an explanation takes ten times as long as the score.
      contributions: isAnomaly ? explain({ model, rows, row }) : [],
      unknownFeatures: model.features.filter((_, column) => Number.isNaN(values[column])),
    }
  })
}
