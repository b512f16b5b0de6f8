import { expect, test } from 'vitest'
import { anomaly } from '../../testing/anomaly.ts'
import { AnomalyBuffer } from '../store/anomaly-buffer.ts'
import { newAnomalies } from './alert-routes.ts'

test('after a reorganisation, known anomalies are not emitted again and no new one is missed', async () => {
  const anomalies = new AnomalyBuffer({ maxSize: 100, ttlMs: 100, now: () => 0, onEvicted: () => {} })
  await anomalies.add([anomaly(1, 1), anomaly(2, 2)])
  const emitted = newAnomalies({ anomalies, signal: new AbortController().signal })
  const next = async () => (await emitted.next()).value?.transaction.hash
  expect(await next()).toBeUndefined()
  await anomalies.dropBlocks(new Set(['block 2']))
  expect(await next()).toBeUndefined()
  await anomalies.add([anomaly(4, 3), anomaly(2, 3)])
  expect([await next(), await next(), await next()]).toEqual(['0x4', '0x2', undefined])
  await emitted.return(undefined)
})
