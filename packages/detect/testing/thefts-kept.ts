import { expect } from 'vitest'
import type { AnomalyStore } from '../src/store/anomaly-store.ts'
import type { Anomaly } from '../src/store/scored-transaction.ts'
import { anomaly } from './anomaly.ts'

/** Checks that an empty store for three anomalies drops a theft only for later thefts. */
export async function expectTheftsKept(store: AnomalyStore, nowMs: number): Promise<void> {
  const alert = (id: number, detector: string): Anomaly => ({
    ...anomaly(id, nowMs + id),
    severity: 'critical',
    detector,
  })
  const listed = async () =>
    (await store.list({ limit: 10, skip: 0 })).anomalies.map(({ transaction }) => transaction.hash)
  await store.add([alert(1, 'drained-contract')])
  for (let id = 2; id < 8; id++) await store.add([alert(id, 'monitor')])
  expect(await listed()).toEqual(['0x7', '0x6', '0x1'])
  await store.add([8, 9, 10].map((id) => alert(id, 'token-drain')))
  expect(await listed()).toEqual(['0x10', '0x9', '0x8'])
}
