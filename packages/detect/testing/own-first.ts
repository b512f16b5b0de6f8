import { expect } from 'vitest'
import type { AnomalyStore } from '../src/store/anomaly-store.ts'
import { anomaly } from './anomaly.ts'

/** Fills an empty store and checks the order of its pages. */
export async function expectOwnFirst(store: AnomalyStore): Promise<void> {
  await store.add(
    [0, 1, 2, 3, 4, 5].map((number) => ({
      ...anomaly(number, number),
      severity: number % 2 === 0 ? 'low' : 'high',
      own: number === 1 || number === 4 ? ['treasury'] : undefined,
    })),
  )
  const list = async (options: Partial<Parameters<AnomalyStore['list']>[0]>) => {
    const { anomalies } = await store.list({ ownFirst: true, limit: 10, skip: 0, ...options })
    return anomalies.map(({ scoredAtMs }) => scoredAtMs)
  }
  expect(await list({})).toEqual([4, 1, 5, 3, 2, 0])
  expect(await Promise.all([0, 3, 6].map((skip) => list({ limit: 3, skip })))).toEqual([[4, 1, 5], [3, 2, 0], []])
  expect(await list({ severity: 'high' })).toEqual([1, 5, 3])
  expect(await list({ ownFirst: false })).toEqual([5, 4, 3, 2, 1, 0])
}
