import { nodeSnapshotPath } from '@windlass/interfaces/node-status'
import { createHttpServer } from '@windlass/service/http-server'
import { createLogger } from '@windlass/service/logger'
import { expect, test } from 'vitest'
import { addSnapshotRoute } from './node.ts'

test('serves four snapshots at a time, and disconnects clients that stop reading', async () => {
  const stop = new AbortController()
  await using server = createHttpServer({ logger: createLogger({ name: 'test', level: 'error' }), port: 0 })
  let ended = 0
  async function* endless(): AsyncGenerator<Uint8Array> {
    try {
      while (true) yield new Uint8Array(2 ** 20)
    } finally {
      ended++
    }
  }
  addSnapshotRoute(server, endless, 1_000)
  const { url } = await server.listen({ signal: stop.signal })
  const request = () => fetch(new URL(nodeSnapshotPath, url), { signal: stop.signal })
  const readers = await Promise.all([1, 2, 3, 4].map(request))
  expect(readers.map(({ status }) => status)).toEqual([200, 200, 200, 200])
  const refused = await request()
  expect([refused.status, refused.headers.get('retry-after')]).toEqual([503, '60'])

  await expect.poll(() => ended).toBe(4)
  expect((await request()).status).toBe(200)
  stop.abort()
})
