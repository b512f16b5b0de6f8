import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { IngressRoute } from '@windlass/target/ingress-route'
import { expect, test } from 'vitest'
import { callRoute } from './call-route.ts'

test('an answer with large headers is an answer', async ({ signal }) => {
  await using server = createServer((_, reply) => reply.setHeader('set-cookie', 'x'.repeat(20_000)).end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = { host: '127.0.0.1', port: Object(server.address()).port }
  const route = { host: 'shop.test', path: '/', isSecure: false, isLocal: true, address } as IngressRoute
  expect(await callRoute(route, { method: 'GET', path: '/' }, { timeoutMs: 60_000, signal })).toMatchObject({
    kind: 'answer',
    status: 200,
  })
})

const redirect = (headers: Record<string, string>) => (reply: ServerResponse) => reply.writeHead(302, headers).end()
const cutOff = (reply: ServerResponse) => reply.write('{', () => reply.destroy())

test.for<[string, string | undefined, (reply: ServerResponse) => unknown]>([
  ['a short body', 'a truncated body', (reply) => cutOff(reply.setHeader('content-length', 100))],
  ['a missing last chunk', 'a truncated body', cutOff],
  ['a complete body', undefined, (reply) => reply.end('{}')],
  ['an endless body', undefined, (reply) => reply.write('{')],
  ['an event stream', undefined, (reply) => reply.setHeader('content-type', 'text/event-stream').write('data: 1')],
  ['a loop', 'a redirect to itself', redirect({ location: '/api' })],
  ['a redirect to a directory', undefined, redirect({ location: '/api/' })],
  ['a redirect to HTTPS', undefined, redirect({ location: 'https://shop.test/api' })],
  ['a redirect that sets a cookie', undefined, redirect({ location: '/api', 'set-cookie': 'seen=1' })],
])('the defect of %s is %s', async ([, defect, respond], { signal }) => {
  await using server = createServer((_, reply) => respond(reply))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const address = { host: '127.0.0.1', port: Object(server.address()).port }
  const route = { host: 'shop.test', path: '/', isSecure: false, isLocal: true, address } as IngressRoute
  const reply = await callRoute(route, { method: 'GET', path: '/api' }, { timeoutMs: 60_000, signal })
  const location = !defect && Object(reply).status === 302 ? expect.stringContaining('/api') : undefined
  expect(reply).toEqual({ kind: 'answer', status: expect.any(Number), body: '', location, defect })
})
