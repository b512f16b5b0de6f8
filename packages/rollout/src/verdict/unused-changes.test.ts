import { expect, test } from 'vitest'
import { quorumRelease } from '../../testing/simulated-release.ts'
import { simulate } from '../../testing/simulation.ts'
import { writeRelease } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import { rolledBackFromMs } from './unused-changes.ts'

test('pods from before the releases that a rollback takes back have its settings, unless they had missed those too', async () => {
  const context = { ...simulate(), signal: new AbortController().signal }
  for (const version of [1, 2]) await context.deploy(quorumRelease({ version }))
  const [first, second] = (await context.releases()) as [Release, Release]
  const operations = second.operations.map((one) => ({ ...one, difference: [{ path: 'data.greeting' }] }))
  const rollback: Release = { ...second, operations, intent: { kind: 'rollback', to: 1 } }
  expect(await rolledBackFromMs(rollback, context)).toBe(second.createdAtMs)
  expect(await rolledBackFromMs({ ...second, operations }, context)).toBe(Number.NEGATIVE_INFINITY)

  const release = {
    ...first,
    paragraph: 'not verified: ConfigMap settings has changed since the start of api-0; run `windlass restart api`',
  }
  await writeRelease({ records: context.target.records, signal: context.signal, release })
  expect(await rolledBackFromMs(rollback, context)).toBe(Number.NEGATIVE_INFINITY)
})
