import { once } from 'node:events'
import { createServer } from 'node:http'
import type { EntryRoute } from '@windlass/target/entry-route'
import { expect, test } from 'vitest'
import { callRoute } from './call-route.ts'

test('an answer with large headers is an answer', async ({ signal }) => {
  await using server = createServer((_, reply) => reply.setHeader('set-cookie', 'x'.repeat(20_000)).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = { host: '127.0.0.1', port: Object(server.address()).port }
  const route = { host: 'shop.test', path: '/', isSecure: false, isLocal: true, address } as EntryRoute
  expect(await callRoute(route, { method: 'GET', path: '/' }, { timeoutMs: 60_000, signal })).toMatchObject({
    kind: 'answer',
    status: 200,
  })
})
