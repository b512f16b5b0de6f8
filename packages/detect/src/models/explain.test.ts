import { expect, test } from 'vitest'
import { mainnetSample } from '../../testing/mainnet-sample.ts'
import { subjectsOf } from '../read/features/feature-subject.ts'
import { transactionFeatures } from '../read/features/transaction-features.ts'
import { severities, severityOf } from '../store/severity.ts'
import { explain } from './explain.ts'
import { scoreByModel, scoreTransactions } from './model.ts'
import { trainModel } from './train-model.ts'

const subjects = (await mainnetSample()).flatMap(subjectsOf)
const model = {
  id: 'model-000001',
  ...trainModel({ subjects, settings: { trees: 100, sampleSize: 256, seed: 1 }, trainedAtMs: 0 }),
}
const ordinary = subjects.find(({ transaction }) => transaction.type === 2 && transaction.valueWei === 0n)

test('unusual features explain the score of a transaction', () => {
  if (ordinary === undefined) throw new TypeError('the sample has no such transaction')
  const { transaction } = ordinary
  const odd = { ...ordinary, transaction: { ...transaction, authorizations: 60, nonce: 10n ** 9n } }
  const { scores, rows } = scoreTransactions(model, [ordinary, odd])
  expect(scores[1]).toBeGreaterThan(scores[0] as number)
  const [first, second] = explain({ model, rows, row: 1 })
  expect([first?.feature, second?.feature].sort()).toEqual(['authorizations', 'nonce'])
})

test('a contribution is the decrease of the score if the feature is replaced with its median', () => {
  const { scores, rows } = scoreTransactions(model, subjects.slice(0, 50))
  const { features } = rows
  const contributions = [...scores.keys()].flatMap((row) =>
    explain({ model, rows, row }).map((one) => ({ ...one, row })),
  )
  expect(contributions.length).toBeGreaterThan(scores.length)
  for (const { row, feature, contribution, median } of contributions) {
    const column = transactionFeatures.findIndex(({ name }) => name === feature)
    const values = rows.values.slice(row * features, (row + 1) * features)
    values[column] = model.medians[column] as number
    const [replaced] = scoreByModel(model, { values, features })
    expect(median).toBe(model.medians[column])
    expect(contribution).toBeGreaterThan(0)
    expect(contribution).toBeCloseTo(Number(scores[row]) - Number(replaced), 6)
  }
})

test('severity depends only on the score and increases with it', () => {
  expect([0.6, 0.62, 0.66, 0.7, 0.99].map(severityOf)).toEqual(['low', 'medium', 'high', 'critical', 'critical'])
  const ranks = Array.from({ length: 100 }, (_, percent) => severities.indexOf(severityOf(percent / 100)))
  expect(ranks).toEqual(ranks.toSorted((left, right) => left - right))
})
