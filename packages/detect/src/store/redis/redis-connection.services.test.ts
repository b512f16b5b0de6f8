import { randomUUID } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePort } from '@windlass/interfaces/testing/free-ports'
import { Redis } from 'ioredis'
import { beforeEach, expect, test, vi } from 'vitest'
import { anomaly } from '../../../testing/anomaly.ts'
import { openRedis } from '../../../testing/open-redis.ts'
import { masterName, noRedisServer, startRedis, startRedisGroup } from '../../../testing/redis-group.ts'
import { redisSpace } from '../../../testing/redis-space.ts'
import { servicesOf } from '../../../testing/services.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { sizeOf } from '../anomaly-store.ts'
import { snapshotFiles } from '../snapshot-store.ts'
import { RedisAnomalies } from './redis-anomalies.ts'
import { RedisConnection } from './redis-connection.ts'
import { redisLabels } from './redis-labels.ts'
import { redisSnapshots } from './redis-snapshots.ts'

const { redisUrl, missing } = servicesOf(process.env)

beforeEach(({ skip }) => skip(missing !== undefined, missing))

const eventually = <Value>(check: () => Promise<Value>) => vi.waitFor(check, { timeout: 30_000, interval: 20 })

test('reads the password or the whole address from a file, and reports a wrong password', async () => {
  await using space = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  const { keyPrefix } = space.config
  const [user, password] = [`user-${randomUUID()}`, `${randomUUID()}:/@%`]
  const passwordFile = join(directory.path, 'password')
  const urlFile = join(directory.path, 'url')
  await using administrator = await openRedis(space.config)
  await administrator.run('answer', (redis) => redis.acl('SETUSER', user, 'on', `>${password}`, '~*', '+@all'))
  try {
    const withUser = new URL(redisUrl)
    withUser.username = user
    await writeFile(passwordFile, `${password}\n`)
    await using byPassword = await openRedis({ url: `${withUser}`, passwordFile, keyPrefix })
    withUser.password = encodeURIComponent(password)
    await writeFile(urlFile, `${withUser}\n`)
    await using byAddress = await openRedis({ urlFile, keyPrefix })
    for (const connection of [byPassword, byAddress])
      expect(await connection.run('answer', (redis) => redis.acl('WHOAMI'))).toBe(user)

    await writeFile(passwordFile, 'another')
    withUser.password = ''
    const config = { url: `${withUser}`, passwordFile, keyPrefix }
    const [onAway, onRecovery] = [vi.fn(), vi.fn()]
    await using refused = await RedisConnection.open({ config, name: 'test', now: () => 7, onAway, onRecovery })
    await eventually(async () => expect(onAway).toHaveBeenCalledOnce())
    await expect(refused.run('answer', (redis) => redis.ping())).rejects.toMatchObject({
      code: 'DETECT_REDIS_AWAY',
      message: expect.stringContaining('WRONGPASS'),
    })
    expect(refused.state).toMatchObject({ phase: 'away', sinceMs: 7, wasUp: false })
    expect(onRecovery).not.toHaveBeenCalled()
  } finally {
    await administrator.run('answer', (redis) => redis.acl('DELUSER', user))
  }
})

test('sends all commands over one connection with the name of the process', async () => {
  await using space = redisSpace(redisUrl)
  const name = `detector-${randomUUID()}`
  await using connection = await openRedis(space.config, { name })
  await Promise.all(
    Array.from({ length: 200 }, (_, index) => connection.run('answer', (redis) => redis.set(`${index}`, index))),
  )
  const clients = await connection.run('answer', (redis) => redis.client('LIST'))
  expect(String(clients).split(`name=${name} `)).toHaveLength(2)
})

test('finds the new master, with the stored anomalies, when the old one crashes', async ({ skip }) => {
  skip(noRedisServer !== undefined, noRedisServer)
  await using directory = await temporaryDirectory()
  const passwordFile = join(directory.path, 'password')
  await writeFile(passwordFile, 'a password of this test')
  await using group = await startRedisGroup({ password: 'a password of this test' })
  const secrets = { passwordFile, sentinelPasswordFile: passwordFile }
  await using connection = await openRedis({ sentinels: [group.sentinel], masterName, keyPrefix: '', ...secrets })
  await using direct = await openRedis({ url: group.masterUrl, passwordFile, keyPrefix: '' })
  const options = { maxSize: 10, ttlMs: 1000, now: () => 0, onEvicted: () => {} }
  const anomalies = new RedisAnomalies({ connection, ...options })
  await anomalies.add([anomaly(1, 1)])
  // A failover keeps only what was replicated.
  expect(await connection.run('answer', (redis) => redis.wait(1, 4_000))).toBe(1)
  expect(await sizeOf(new RedisAnomalies({ connection: direct, ...options }))).toBe(1)
  group.crashMaster()
  await eventually(() => anomalies.add([anomaly(2, 2)]))
  expect(connection.state).toMatchObject({ phase: 'up' })
  const { anomalies: kept } = await anomalies.list({ limit: 10, skip: 0 })
  expect(kept).toEqual([anomaly(2, 2), anomaly(1, 1)])
})

test('refuses a cluster of several masters at the start', async ({ skip }) => {
  skip(noRedisServer !== undefined, noRedisServer)
  // By default a server takes the port 10,000 above its own, which may be in use.
  const start = (busPort: number) => startRedis(['cluster-enabled yes', `cluster-port ${busPort}`, 'save ""'])
  const firstBusPort = await freePort()
  await using first = await start(firstBusPort)
  await using second = await start(await freePort())
  for (const [server, slots] of [
    [first, [0, 8_191]],
    [second, [8_192, 16_383]],
  ] as const) {
    await using redis = new AsyncDisposableStack()
    const client = redis.adopt(new Redis(server.url), (opened) => opened.disconnect())
    await client.cluster('ADDSLOTSRANGE', ...slots)
    await client.cluster('MEET', '127.0.0.1', new URL(first.url).port, firstBusPort)
  }
  const open = async () => {
    const config = { url: first.url, keyPrefix: '' }
    const options = { config, name: 'test', now: Date.now, onAway: () => {}, onRecovery: () => {} }
    await using _ = await RedisConnection.open(options)
  }
  await eventually(() => expect(open()).rejects.toMatchObject({ code: 'DETECT_REDIS_CLUSTER' }))
})

test('sets the eviction policy at each connection, so that a full Redis keeps what does not expire', async ({
  skip,
}) => {
  skip(noRedisServer !== undefined, noRedisServer)
  await using server = await startRedis(['maxmemory 4mb', 'maxmemory-policy allkeys-lru', 'save ""'])
  const config = { url: server.url, keyPrefix: '' }
  await using other = await openRedis(config)
  const events = { onAway: vi.fn(), onRecovery: vi.fn() }
  await using _ = await RedisConnection.open({
    config,
    eviction: 'volatile-lru',
    name: 'detector',
    now: Date.now,
    ...events,
  })
  const policy = () => other.run('answer', (redis) => redis.config('GET', 'maxmemory-policy'))
  await expect.poll(policy).toContain('volatile-lru')
  await other.run('forget', (redis) => redis.config('SET', 'maxmemory-policy', 'allkeys-lru'))
  await other.run('disconnect', (redis) => redis.client('KILL', 'TYPE', 'NORMAL'))
  await expect.poll(policy).toContain('volatile-lru')

  await other.run('store', (redis) => redis.set('label', 'benign'))
  for (let index = 0; index < 200; index++)
    await other.run('store', (redis) => redis.set(`answer ${index}`, Buffer.alloc(50_000), 'EX', 3_600))
  expect(await other.run('answer', (redis) => redis.get('label'))).toBe('benign')
})

test('a snapshot that would push everything else out of Redis is kept in files', async ({ skip }) => {
  skip(noRedisServer !== undefined, noRedisServer)
  await using server = await startRedis(['maxmemory 8mb', 'maxmemory-policy allkeys-lru', 'save ""'])
  await using connection = await openRedis({ url: server.url, keyPrefix: '' })
  await using directory = await temporaryDirectory()
  const labels = redisLabels(connection)
  await labels.read()
  await labels.add(['a label'])
  const snapshots = redisSnapshots(connection, snapshotFiles({ directory: directory.path }))
  for (const [bytes, problems] of [
    [100_000, 0],
    [6_000_000, 1],
    [100_000, 0],
  ] as const) {
    const snapshot = Buffer.alloc(bytes, `${bytes}`)
    await snapshots.save('topic', snapshot)
    expect(snapshot.equals((await snapshots.load('topic')) ?? Buffer.alloc(0))).toBe(true)
    expect(connection.state).toMatchObject({ phase: 'up', refused: { size: problems } })
  }
  expect(await redisLabels(connection).read()).toEqual({ entries: ['a label'], isNew: true })
})
