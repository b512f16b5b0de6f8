import { join } from 'node:path'
import { createLogger } from '@windlass/service/logger'
import { expect, test } from 'vitest'
import { anomaly } from '../../../testing/anomaly.ts'
import { openRedis } from '../../../testing/open-redis.ts'
import { backUp, redisSpace } from '../../../testing/redis-space.ts'
import { servicesOf } from '../../../testing/services.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { LabelStore } from '../label-store.ts'
import { jsonOf } from '../scored-transaction.ts'
import { redisLabels } from './redis-labels.ts'

const { redisUrl, missing } = servicesOf(process.env)
const logger = createLogger({ name: 'test', level: 'error' })
const hashOf = (digit: number) => `0x${String(digit).repeat(64)}` as const

function label(store: LabelStore, digit: number, verdict: 'attack' | 'benign') {
  return store.set({ hash: hashOf(digit), label: verdict, transaction: jsonOf(anomaly(digit, 0)) })
}

test.for([
  { replica: 'keeps running', restarts: false, added: [] },
  { replica: 'restarts', restarts: true, added: [] },
  { replica: 'looks only after others have added labels', restarts: false, added: [4, 5, 6] },
])('a replica that $replica gives its newer labels back to a restored Redis', async ({ restarts, added }, { skip }) => {
  skip(missing !== undefined, missing)
  await using space = redisSpace(redisUrl)
  await using connection = await openRedis(space.config)
  await using directory = await temporaryDirectory()
  const open = (name: string) =>
    LabelStore.open({ directory: join(directory.path, name), shared: redisLabels(connection), now: Date.now, logger })
  const api = await open('api')
  for (const digit of [1, 2]) await label(api, digit, 'attack')
  const restore = await backUp(space.config)
  await label(api, 1, 'benign')
  await api.remove(hashOf(2))
  await label(api, 3, 'attack')

  await restore()
  const newcomer = await open('newcomer')
  for (const digit of added) await label(newcomer, digit, 'attack')
  for (const store of [restarts ? await open('api') : api, newcomer]) {
    await store.exchange()
    expect([1, 2, 3].map((digit) => store.get(hashOf(digit))?.label)).toEqual(['benign', undefined, 'attack'])
    expect(store.list()).toHaveLength(2 + added.length)
  }
})
