import { expect, test } from 'vitest'
import { describePayments } from '../analyse/habits/describe-payments.ts'
import { mainnet2017 } from '../evaluate/evaluate.ts'
import { subjectsOf } from '../read/features/feature-subject.ts'
import { BlockFiles } from '../read/sources/block-files.ts'
import { detectorSettingsSchema } from '../schemas/detector-config.ts'
import { scoreTransactions } from './model.ts'
import { trainModel } from './train-model.ts'

test('the most unusual transactions are nearly the same with another seed', async () => {
  const source = new BlockFiles({ path: mainnet2017, name: 'mainnet-2017' })
  const blocks = await Array.fromAsync(source.blocks({ signal: new AbortController().signal }))
  const subjects = describePayments(blocks.flatMap(({ block }) => subjectsOf(block)))
  const { forest } = detectorSettingsSchema.parse({})
  const mostUnusual = (seed: number) => {
    const model = { id: 'model-000001', ...trainModel({ subjects, settings: { ...forest, seed }, trainedAtMs: 0 }) }
    const { scores } = scoreTransactions(model, subjects)
    const order = [...scores.keys()].sort((one, other) => (scores[other] as number) - (scores[one] as number))
    return new Set(order.slice(0, 40))
  }
  const other = mostUnusual(2)
  expect([...mostUnusual(1)].filter((row) => other.has(row)).length).toBeGreaterThanOrEqual(0.85 * 40)
})
