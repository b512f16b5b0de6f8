import { CodedError } from '@windlass/errors/coded-error'
import { z } from 'zod'
import { predictionSchema } from '../analyse/record-verdict.ts'
import type { ActiveModel } from '../models/active-model.ts'
import { readTransaction } from '../read/transactions/read-transaction.ts'
import { type TransactionJson, transactionJsonSchema } from '../read/transactions/transaction-json.ts'
import type { PredictionCache } from './prediction-cache.ts'
import { badRequest, parseRequest, route, type ServerApp } from './requests.ts'

const batchRequestSchema = z.object({ transactions: z.array(transactionJsonSchema).min(1).max(1000) })
export const predictBatchResponseSchema = z.object({ predictions: z.array(predictionSchema) })

/** Adds the routes that score transactions in a request. These are not added to the anomalies. */
export function addPredictRoutes(app: ServerApp, model: ActiveModel, predictions: PredictionCache): void {
  const answer = (transactions: readonly TransactionJson[]) => {
    const { current } = model
    if (current === undefined)
      throw new CodedError('DETECT_MODEL_NOT_READY', 'no model is trained yet', {
        hint: 'Try again when /health/ready passes; it reports the progress of the training.',
      })
    return predictions.predict(current, transactions)
  }
  const one = route('reader', 'Judges one transaction by the model, the rules and the monitors', {
    body: transactionJsonSchema,
    answer: predictionSchema,
  })
  app.post('/api/v1/predict', one, ({ body }) => {
    const found = answer([parseTransaction(body)])
    return Array.isArray(found) ? found[0] : found.then(([prediction]) => prediction)
  })
  const schemas = { body: batchRequestSchema, answer: predictBatchResponseSchema }
  app.post('/api/v1/predict/batch', route('reader', 'Judges up to 1,000 transactions', schemas), async ({ body }) => {
    const { transactions } = parseRequest(batchSchema, body)
    const parsed = transactions.map((json, index) => parseTransaction(json, `transactions.${index}`))
    return { predictions: await answer(parsed) }
  })
}

/** Accepts any items: each transaction is parsed separately, in all formats that a topic may contain. */
const batchSchema = z.object({ transactions: z.array(z.unknown()).min(1).max(1000) })

function parseTransaction(json: unknown, place?: string): TransactionJson {
  const read = readTransaction(json, { what: 'the request', seenAtSeconds: Date.now() / 1000 })
  if (read.kind === 'transaction') return read.transaction
  const problem = read.kind === 'other' ? `it is a ${read.entity}, not a transaction` : read.problem
  throw badRequest(place === undefined ? problem : `${place}: ${problem}`)
}
