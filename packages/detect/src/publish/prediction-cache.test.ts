import { expect, test } from 'vitest'
import { trainedModel } from '../../testing/trained-model.ts'
import { transactionMessages } from '../../testing/transaction-messages.ts'
import { loadWatches } from '../analyse/monitors/watches.ts'
import { RecordJudge } from '../analyse/record-verdict.ts'
import { transactionJsonSchema } from '../read/transactions/transaction-json.ts'
import { PredictionCache } from './prediction-cache.ts'

const transactions = (await transactionMessages()).map((message) => transactionJsonSchema.parse(message))
const [one, other] = transactions.slice(0, 2) as [(typeof transactions)[0], (typeof transactions)[0]]

const judge = new RecordJudge({ pipeline: { alertsPerDay: 50 } })

test('caches a prediction for the same model and the same fields of the transaction', async () => {
  const lookUps: string[] = []
  const cache = new PredictionCache({
    anomalyThreshold: 0.6,
    judge,
    onLookUp: (result, count) => void lookUps.push(`${count} ${result}`),
  })
  const model = { id: 'model-000001', ...trainedModel(1) }
  const [prediction] = await cache.predict(model, [one])
  expect((await cache.predict(model, [other, one]))[1]).toEqual(prediction)
  expect(lookUps.splice(0)).toEqual(['1 miss', '1 hit', '1 miss'])

  expect((await cache.predict(model, [{ ...one, nonce: 7n }]))[0]?.unknownFeatures).not.toContain('nonce')
  expect((await cache.predict({ ...model, id: 'model-000002' }, [one]))[0]?.model).toBe('model-000002')
  expect(lookUps).toEqual(['1 miss', '1 miss'])
})

test('explains only anomalies', async () => {
  const model = { id: 'model-000001', ...trainedModel(1) }
  const answers = (anomalyThreshold: number) =>
    new PredictionCache({ anomalyThreshold, judge, onLookUp: () => {} }).predict(model, transactions)
  expect((await answers(1)).every(({ contributions }) => contributions.length === 0)).toBe(true)
  expect((await answers(0)).some(({ contributions }) => contributions.length > 0)).toBe(true)
})

test('a shared prediction does not outlive a change of monitors', async () => {
  const model = { id: 'model-000001', ...trainedModel(1) }
  const stored = new Map<string, string>()
  const cache = {
    get: async (keys: readonly string[]) => keys.map((key) => stored.get(key) ?? null),
    set(values: ReadonlyMap<string, string>) {
      for (const [key, value] of values) stored.set(key, value)
    },
  }
  const lookUps: string[] = []
  const failed = { ...one, status: 0, internalTransfers: [{ from: one.from, to: other.from, value: 1n }] }
  for (const name of ['before', 'after']) {
    const watches = await loadWatches([{ name, address: one.from, failed: true }])
    const replica = new PredictionCache({
      anomalyThreshold: 1,
      cache,
      judge: new RecordJudge({ pipeline: { alertsPerDay: 50, watches } }),
      onLookUp: (result) => void lookUps.push(result),
    })
    expect(await replica.predict(model, [failed])).toMatchObject([{ isAnomaly: false, monitors: [{ name }] }])
  }
  expect(lookUps).toEqual(['miss', 'hit'])
})
