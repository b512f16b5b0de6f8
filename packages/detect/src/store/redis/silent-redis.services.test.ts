import { randomBytes } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { beforeEach, test } from 'vitest'
import { faultyLink } from '../../../testing/faulty-link.ts'
import { openRedis } from '../../../testing/open-redis.ts'
import { masterName, noRedisServer, startRedis, startRedisGroup } from '../../../testing/redis-group.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { snapshotFiles } from '../snapshot-store.ts'
import { redisSnapshots } from './redis-snapshots.ts'

beforeEach(({ skip }) => skip(noRedisServer !== undefined, noRedisServer))

const portOf = ({ url }: { url: string }) => Number(new URL(url).port)
const through = ({ port }: { port: number }) => openRedis({ url: `redis://127.0.0.1:${port}`, keyPrefix: '' })

test.concurrent('finds the new master when the old one and the first Sentinel go silent', async ({ expect }) => {
  await using directory = await temporaryDirectory()
  const passwordFile = join(directory.path, 'password')
  await writeFile(passwordFile, 'a password of this test')
  await using group = await startRedisGroup({ password: 'a password of this test' })
  await using other = await startRedis([])
  other.freeze()
  const sentinels = [{ host: '127.0.0.1', port: portOf(other) }, group.sentinel]
  await using connection = await openRedis({
    sentinels,
    masterName,
    keyPrefix: '',
    passwordFile,
    sentinelPasswordFile: passwordFile,
  })
  const count = () => connection.run('count', (redis) => redis.incr('count'))
  await count()
  await expect.poll(() => connection.run('replicate', (redis) => redis.wait(1, 1_000))).toBe(1)

  group.freezeMaster()
  await expect(count()).rejects.toMatchObject({ code: 'DETECT_REDIS_AWAY' })
  await expect.poll(count).toBe(2)
})

test.concurrent('keeps an idle connection, and replaces it without a request once it is silent', async ({ expect }) => {
  await using server = await startRedis([])
  using link = await faultyLink(portOf(server))
  await using connection = await through(link)
  await using observer = await openRedis({ url: server.url, keyPrefix: '' }, { name: 'observer' })
  await expect.poll(() => observer.run('list', (redis) => redis.client('LIST'))).toMatch(/name=test age=\d\d/)
  expect(link.connections()).toBe(1)

  link.silence()
  await expect.poll(link.connections).toBe(2)
  await expect.poll(() => connection.state.phase).toBe('up')
})

test.concurrent('a snapshot that takes longer than the deadline is stored and loaded', async ({ expect }) => {
  await using server = await startRedis([])
  using link = await faultyLink(portOf(server), { bytesPerSecond: 500_000 })
  await using connection = await through(link)
  await using directory = await temporaryDirectory()
  const files = snapshotFiles({ directory: directory.path })
  const snapshots = redisSnapshots(connection, files)
  for (const snapshot of [randomBytes(4_000_000), randomBytes(100_000)]) {
    await snapshots.save('topic', snapshot)
    expect(snapshot.equals((await snapshots.load('topic')) ?? Buffer.alloc(0))).toBe(true)
  }
  expect(await files.load('topic')).toBeUndefined()
  expect(link.connections()).toBe(1)
})

test.concurrent('reconnects with a rotated password, but only once the server has it', async ({ expect }) => {
  await using directory = await temporaryDirectory()
  const passwordFile = join(directory.path, 'password')
  await writeFile(passwordFile, 'first')
  await using server = await startRedis([])
  await using operator = await openRedis({ url: server.url, keyPrefix: '' })
  const setPassword = (password: string) =>
    operator.run('configure', (redis) =>
      redis.multi().config('SET', 'requirepass', password).client('KILL', 'TYPE', 'NORMAL').exec(),
    )
  await setPassword('first')
  await using connection = await openRedis({ url: server.url, keyPrefix: '', passwordFile })
  const clientId = () => connection.run('identify', (redis) => redis.client('ID'))
  await writeFile(passwordFile, 'second')
  for (const password of ['first', 'second']) {
    const before = await clientId()
    await setPassword(password)
    await expect.poll(clientId).toBeGreaterThan(before)
  }
})
