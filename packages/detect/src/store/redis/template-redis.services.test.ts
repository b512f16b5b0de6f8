import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { freePort } from '@windlass/interfaces/testing/free-ports'
import { expect, test } from 'vitest'
import { parse } from 'yaml'
import { anomaly } from '../../../testing/anomaly.ts'
import { openRedis } from '../../../testing/open-redis.ts'
import { noRedisServer } from '../../../testing/redis-group.ts'
import { startServer } from '../../../testing/started-server.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { RedisAnomalies } from './redis-anomalies.ts'

const template = new URL('../../../../../stacks/programs-anomaly.yaml', import.meta.url)
const presentArgs: string[] = parse(await readFile(template, 'utf8')).components.redis.args
/** Those of the template up to 0.7.0. */
const earlierArgs = ['--protected-mode', 'no', '--dir', '/data']

test("the template's Redis keeps its alerts through the upgrade step, and then through a crash", async ({ skip }) => {
  skip(noRedisServer !== undefined, noRedisServer)
  await using directory = await temporaryDirectory()
  const port = String(await freePort())
  const start = (args: readonly string[]) =>
    startServer({
      command: 'redis-server',
      arguments: [
        ...args.map((word) => (word === '/data' ? directory.path : word)),
        '--bind',
        '127.0.0.1',
        '--port',
        port,
      ],
      ready: /Ready to accept connections/,
    })
  const redisCli = async (...words: string[]) => (await promisify(execFile)('redis-cli', ['-p', port, ...words])).stdout
  const countAfterAdding = async (...ids: number[]) => {
    await using connection = await openRedis({ url: `redis://127.0.0.1:${port}`, keyPrefix: 'windlass:' })
    const list = new RedisAnomalies({ connection, maxSize: 10, ttlMs: 3_600_000, now: () => 1, onEvicted: () => {} })
    for (const id of ids) await list.add([anomaly(id, 1)])
    return (await list.list({ limit: 10, skip: 0 })).total
  }

  await using earlier = await start(earlierArgs)
  await countAfterAdding(1)
  // Without this step, Redis would ignore its snapshot, and start with an empty append-only file.
  await redisCli('config', 'set', 'appendonly', 'yes')
  await expect
    .poll(() => redisCli('info', 'persistence'))
    .toMatch(/aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/)
  earlier.process.kill('SIGTERM')
  await once(earlier.process, 'exit')

  await using upgraded = await start(presentArgs)
  expect(await countAfterAdding(2)).toBe(2)
  upgraded.process.kill('SIGKILL')
  await once(upgraded.process, 'exit')

  await using _ = await start(presentArgs)
  expect(await countAfterAdding()).toBe(2)
})
