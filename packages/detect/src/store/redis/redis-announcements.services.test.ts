import { expect, test } from 'vitest'
import { openRedis } from '../../../testing/open-redis.ts'
import { redisSpace } from '../../../testing/redis-space.ts'
import { servicesOf } from '../../../testing/services.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { hotWallet, usdc } from '../../../testing/wallet-chain.ts'
import { AnnouncementFile, keptAfterReadSeconds } from '../announcements.ts'
import { redisAnnouncements } from './redis-announcements.ts'

const { redisUrl, missing } = servicesOf(process.env)

test('replicas share announcements and verdicts, which expire only once their nonce is read', async ({ skip }) => {
  skip(missing !== undefined, missing)
  await using space = redisSpace(redisUrl)
  await using one = await openRedis(space.config)
  await using other = await openRedis(space.config)
  const [api, consumer] = [redisAnnouncements(one), redisAnnouncements(other)]
  const ordered = { from: hotWallet, nonce: 7n, to: usdc, valueWei: 1n, input: '0x' }
  const stolen = { ...ordered, valueWei: 2n }
  const lifetimeSeconds = () => one.run('answer', (redis) => redis.ttl(`announcements:${hotWallet}:7`))

  expect(await api.announce(ordered)).toBe(true)
  expect(await lifetimeSeconds()).toBe(-1)
  expect([await consumer.read(stolen), await api.announce(stolen), await api.read(stolen)]).toEqual([
    false,
    false,
    false,
  ])
  expect([await consumer.read(ordered), await api.read(ordered)]).toEqual([true, true])
  expect(await lifetimeSeconds()).toBeGreaterThan(keptAfterReadSeconds - 600)
})

test('a detector that gets a Redis keeps the announcements that still wait for their nonce', async ({ skip }) => {
  skip(missing !== undefined, missing)
  await using space = redisSpace(redisUrl)
  await using connection = await openRedis(space.config)
  await using directory = await temporaryDirectory()
  const ordered = { from: hotWallet, nonce: 7n, to: usdc, valueWei: 1n, input: '0x' }
  await (await AnnouncementFile.open(directory.path, Date.now)).announce(ordered)

  const shared = redisAnnouncements(connection, (await AnnouncementFile.open(directory.path, Date.now)).pending)
  expect([await shared.read(ordered), await shared.read({ ...ordered, nonce: 8n })]).toEqual([true, false])
})
