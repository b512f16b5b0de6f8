import { z } from 'zod'
import { predictionSchema } from '../analyse/record-verdict.ts'
import type { ActiveModel } from '../models/active-model.ts'
import { readTransaction } from '../read/transactions/read-transaction.ts'
import { type TransactionJson, transactionJsonSchema } from '../read/transactions/transaction-json.ts'
import type { PredictionCache } from './prediction-cache.ts'
import { badRequest, parseRequest, route, type ServerApp } from './requests.ts'

const requestSchema = transactionJsonSchema.describe(
  'Before a transaction is signed, leave out `hash` and `blockNumber`. It then needs only `from`, `to`, and `value` or `input`.',
)
const batchRequestSchema = z.object({ transactions: z.array(requestSchema).min(1).max(1000) })
export const predictBatchResponseSchema = z.object({ predictions: z.array(predictionSchema) })

/** Adds the routes that score transactions in a request. These are not added to the anomalies. */
export function addPredictRoutes(app: ServerApp, model: ActiveModel, predictions: PredictionCache): void {
  const answer = (transactions: readonly TransactionJson[]) => predictions.predict(model.ready(), transactions)
  const one = route('reader', 'Judges one transaction by the model, the rules and the monitors', {
    body: requestSchema,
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
  const read = readTransaction(completeUnsigned(json), { what: 'the request', seenAtSeconds: Date.now() / 1000 })
  if (read.kind === 'transaction') return read.transaction
  const problem = read.kind === 'other' ? `it is a ${read.entity}, not a transaction` : read.problem
  throw badRequest(place === undefined ? problem : `${place}: ${problem}`)
}

const noHash = `0x${'0'.repeat(64)}`
/** The fields that wallets and libraries give a transaction before it is signed. */
const unsignedFields: ReadonlySet<string> = new Set([
  ...Object.keys(transactionJsonSchema.omit({ hash: true, blockNumber: true }).shape),
  'data',
  'gasLimit',
])

/** Fills in what a transaction lacks before it is signed. One with any other field is left alone, because that may be a typo. */
function completeUnsigned(json: unknown): unknown {
  if (typeof json !== 'object' || json === null || !('from' in json)) return json
  if (!Object.keys(json).every((name) => unsignedFields.has(name))) return json
  const { data, gasLimit, ...fields }: Record<string, unknown> = { ...json }
  const { input = data, gas = gasLimit ?? 0, maxFeePerGas, gasPrice = maxFeePerGas } = fields
  return {
    hash: noHash,
    blockNumber: null,
    timestamp: Math.floor(Date.now() / 1000),
    value: input === undefined ? undefined : 0,
    ...fields,
    input: input ?? '0x',
    // A limit of 0 marks both numbers as unknown.
    gas: gasPrice === undefined ? 0 : gas,
    gasPrice: gasPrice ?? 0,
  }
}
