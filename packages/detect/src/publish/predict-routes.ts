import { z } from 'zod'
import { predictionSchema } from '../analyse/record-verdict.ts'
import type { ActiveModel } from '../models/active-model.ts'
import { transactionJsonSchema } from '../read/transactions/transaction-json.ts'
import { type PredictRequest, parsePredictRequest, readLargeNumbersExactly } from './predict-request.ts'
import type { PredictionCache } from './prediction-cache.ts'
import { parseRequest, route, type ServerApp } from './requests.ts'

const requestSchema = transactionJsonSchema.describe(
  'Before a transaction is signed, leave out `hash` and `blockNumber`. It then needs only `from`, `to`, and `value` or `input`. With only `hash`, `value`, `gas` and `gasPrice`, the model alone judges it.',
)
const batchRequestSchema = z.object({ transactions: z.array(requestSchema).min(1).max(1000) })
/** Accepts any items: each transaction is parsed separately, in all formats that a topic may contain. */
const batchSchema = z.object({ transactions: z.array(z.unknown()).min(1).max(1000) })
export const predictBatchResponseSchema = z.object({ predictions: z.array(predictionSchema) })

interface PredictRoutesOptions {
  readonly predictions: PredictionCache
  readonly now: () => number
}

/** Adds the routes that score transactions in a request. These are not added to the anomalies. */
export function addPredictRoutes(app: ServerApp, model: ActiveModel, { predictions, now }: PredictRoutesOptions): void {
  const answer = async (requests: readonly PredictRequest[]) => {
    const transactions = requests.map(({ transaction }) => transaction)
    return (await predictions.predict(model.ready(), transactions)).map((prediction, index) => {
      const hash = requests[index]?.hash
      return hash === prediction.hash ? prediction : { ...prediction, hash }
    })
  }
  const one = route(['reader', 'announcer'], 'Judges one transaction by the model, the rules and the monitors', {
    body: requestSchema,
    answer: predictionSchema,
  })
  const batch = route(['reader', 'announcer'], 'Judges up to 1,000 transactions', {
    body: batchRequestSchema,
    answer: predictBatchResponseSchema,
  })
  app.register(async (scope) => {
    readLargeNumbersExactly(scope)
    scope.post('/api/v1/predict', one, async ({ body }) => (await answer([parsePredictRequest(body, now())]))[0])
    scope.post('/api/v1/predict/batch', batch, async ({ body }) => {
      const { transactions } = parseRequest(batchSchema, body)
      const requests = transactions.map((json, index) => parsePredictRequest(json, now(), `transactions.${index}`))
      return { predictions: await answer(requests) }
    })
  })
}
