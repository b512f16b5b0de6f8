import { createLogger } from '@windlass/service/logger'
import { expect } from 'vitest'
import { type OpenStoresOptions, openStores } from '../src/open-stores.ts'
import type { Anomaly } from '../src/store/scored-transaction.ts'
import { anomaly } from './anomaly.ts'
import { temporaryDirectory } from './temporary-directory.ts'

const dayMs = 86_400_000

/** Checks that serious alerts outlast the buffer, a crash and a flood about strangers, but not a week or their block. */
export async function expectSeriousKept(redis?: OpenStoresOptions['config']['redis']): Promise<void> {
  await using directory = await temporaryDirectory()
  let nowMs = dayMs
  const config = { name: 'detector', dataDir: directory.path, buffer: { maxSize: 1_000, ttlSeconds: 3_600 }, redis }
  const options = {
    config,
    logger: createLogger({ name: 'test', level: 'error' }),
    now: () => nowMs,
    onEvicted: () => {},
  }
  const alert = (id: number, fields?: Partial<Anomaly>): Anomaly => ({
    ...anomaly(id, nowMs),
    severity: 'high',
    detector: 'sweeper',
    ...fields,
  })
  await using crashed = await openStores(options)
  await expect.poll(() => crashed.redisState()?.phase ?? 'up').toBe('up')
  await crashed.anomalies.add([
    alert(1, { own: ['vault'], blockHash: '0xdead' }),
    alert(2, { own: ['vault'], severity: 'medium' }),
  ])
  await crashed.anomalies.add(Array.from({ length: 600 }, (_, index) => alert(10 + index)))
  await crashed.saveMatches?.()
  nowMs += 6 * dayMs
  await using stores = await openStores(options)
  await expect.poll(() => stores.redisState()?.phase ?? 'up').toBe('up')
  const list = (isSerious: boolean) => stores.anomalies.list({ isSerious, ownFirst: true, limit: 1, skip: 0 })
  expect(await list(false)).toMatchObject({ total: 0 })
  expect(await list(true)).toMatchObject({ total: 501, anomalies: [{ own: ['vault'] }] })
  expect(await stores.anomalies.find('0x1')).toBeDefined()
  await stores.anomalies.dropBlocks(new Set(['0xdead']))
  expect(await list(true)).toMatchObject({ total: 500 })
  nowMs += 2 * dayMs
  expect(await list(true)).toMatchObject({ total: 0 })
}
