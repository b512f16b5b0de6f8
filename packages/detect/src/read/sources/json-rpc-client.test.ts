import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { inspect } from 'node:util'
import { createHttpServer } from '@windlass/service/http-server'
import { createLogger } from '@windlass/service/logger'
import { expect, test } from 'vitest'
import { WebSocketServer } from 'ws'
import { faultyLink } from '../../../testing/faulty-link.ts'
import { JsonRpcClient } from './json-rpc-client.ts'

const { signal } = new AbortController()
const calls = [{ method: 'eth_blockNumber', params: [] }]
type Call = { readonly id: number; readonly params: readonly unknown[] }
const echo = ({ id, params }: Call) => ({ jsonrpc: '2.0', id, result: params[0] })
const manyCalls = Array.from({ length: 16 }, (_, number) => ({ method: 'eth_getBlockByNumber', params: [number] }))
const logger = createLogger({ name: 'node', level: 'error' })

test('sends the user and password in an address to the node', async () => {
  await using server = createHttpServer({ logger, port: 0, lingerMs: 0 })
  server.app.post('/v1', async ({ headers }) => ({ jsonrpc: '2.0', id: 0, result: headers.authorization }))
  const { port } = await server.listen({ signal })
  const url = `http://ada:p%40ss@127.0.0.1:${port}/v1`
  const client = new JsonRpcClient({ urls: [url], timeoutMs: 5_000, onFailure: () => {} })
  expect(await client.batch(calls, signal)).toEqual([`Basic ${btoa('ada:p@ss')}`])
})

test('errors never contain the user and password in an address', async () => {
  const failures: unknown[] = []
  const onFailure = (error: unknown) => failures.push(error)
  // fetch refuses port 1 without connecting.
  const client = new JsonRpcClient({ urls: ['http://ada:hunter2@127.0.0.1:1/v1'], timeoutMs: 5_000, onFailure })
  const away = await client.batch(calls, signal).catch((error: unknown) => error)
  expect(away).toMatchObject({ code: 'DETECT_NODE_AWAY', message: expect.stringContaining('127.0.0.1:1 ') })
  const errors = failures.concat(away).map((error) => inspect(error, { depth: null }))
  expect(errors.join()).not.toMatch(/ada|hunter2/)
})

const refusal = (code: number, message: string) => ({ jsonrpc: '2.0', id: null, error: { code, message } })

test.each<[string, number, object]>([
  ['/v2/0123456789abcdef', 200, refusal(-32000, 'Monthly capacity exceeded on mainnet for 0123456789abcdef')],
  ['/mainnet?key=0123456789abcdef', 401, { message: 'No access to mainnet for 0123456789abcdef' }],
])('masks the key of %s if the provider quotes it', async (path, status, body) => {
  await using server = createHttpServer({ logger, port: 0, lingerMs: 0 })
  server.app.post('/*', async (_, reply) => reply.code(status).send(body))
  const { url } = await server.listen({ signal })
  using client = new JsonRpcClient({ urls: [new URL(path, url).href], timeoutMs: 5_000, onFailure: () => {} })
  const away = inspect(await client.batch(calls, signal).catch((error: unknown) => error), { depth: null })
  expect(away).toContain('mainnet for ***')
  expect(away).not.toContain('0123456789abcdef')
})

test.each<[string, number, object | undefined]>([
  ['geth', 200, [{ ...refusal(-32600, 'batch too large'), id: 0 }]],
  ['Besu', 200, refusal(-32005, 'Number of requests in batch exceeds limit')],
  ['a provider', 400, refusal(-32602, 'max 10 calls per batch')],
  ['a proxy', 413, undefined],
])('sends smaller batches if %s rejects one as too large', async (_, status, body) => {
  const sizes: number[] = []
  await using server = createHttpServer({ logger, port: 0, lingerMs: 0 })
  server.app.post('/', async (request, reply) => {
    const asked = request.body as Call[]
    sizes.push(asked.length)
    return asked.length > 10 ? reply.code(status).send(body) : asked.map(echo)
  })
  const { url } = await server.listen({ signal })
  using client = new JsonRpcClient({ urls: [url], timeoutMs: 5_000, onFailure: () => {} })
  for (const _ of [1, 2]) expect(await client.batch(manyCalls, signal)).toEqual([...manyCalls.keys()])
  expect(sizes).toEqual([16, 8, 8, 8, 8])
})

test.each<[string, number, object | string]>([
  ['an error', 200, refusal(-32600, 'batch requests are not supported')],
  ['a status', 400, 'Bad Request'],
])('sends single calls if a node rejects batches with %s', async (_, status, body) => {
  await using server = createHttpServer({ logger, port: 0, lingerMs: 0 })
  let refused = 0
  server.app.post('/', async (request, reply) => {
    if (!Array.isArray(request.body)) return echo(request.body as Call)
    refused++
    return reply.code(status).send(body)
  })
  const { url } = await server.listen({ signal })
  using client = new JsonRpcClient({ urls: [url], timeoutMs: 5_000, onFailure: () => {} })
  for (const _ of [1, 2]) expect(await client.batch(manyCalls, signal)).toEqual([...manyCalls.keys()])
  expect(refused).toBe(4)
})

test.each<[string, number, object, string]>([
  ['a text', 200, { error: 'project ID is required' }, 'an error (project ID is required)'],
  [
    'a code in quotes',
    200,
    { id: 0, error: { code: '-32000', message: 'no' } },
    'error -32000 (no) to eth_blockNumber',
  ],
  ['no code', 403, { error: { message: 'key disabled' } }, 'an error (key disabled)'],
  ['a status and a message', 401, { message: 'invalid key' }, 'HTTP status 401 (invalid key)'],
])('reports an error that a gateway returns as %s', async (_, status, body, reason) => {
  await using server = createHttpServer({ logger, port: 0, lingerMs: 0 })
  server.app.post('/', async (_request, reply) => reply.code(status).send(body))
  const { url } = await server.listen({ signal })
  using client = new JsonRpcClient({ urls: [url], timeoutMs: 5_000, onFailure: () => {} })
  await expect(client.batch(calls, signal)).rejects.toMatchObject({ message: expect.stringContaining(reason) })
})

const limit = (code: number, message: string) => ({ jsonrpc: '2.0', id: 0, error: { code, message } })
const alchemy =
  'Your app has exceeded its compute units per second capacity. If you have retries enabled, you can safely ignore this message.'

// As the providers document them.
test.each<[string, number, object | string, Record<string, string>, number]>([
  ['Alchemy', 429, limit(429, alchemy), { 'retry-after': '2' }, 2_000],
  ['Alchemy over WebSocket', 200, limit(429, alchemy), {}, 1_000],
  ['Infura', 429, limit(-32005, 'Too Many Requests'), {}, 1_000],
  [
    'QuickNode',
    429,
    limit(-32007, '15/second request limit reached - reduce calls per second or upgrade your account'),
    {},
    1_000,
  ],
  ['EIP-1474', 200, limit(-32005, 'Limit exceeded'), {}, 1_000],
  ['a proxy', 429, 'slow down', { 'retry-after': '7' }, 7_000],
])('waits as long as %s asks for, and then gets all answers', async (_, status, body, headers, expectedMs) => {
  await using server = createHttpServer({ logger, port: 0, lingerMs: 0 })
  let refusals = 3
  server.app.post('/', async (request, reply) => {
    if (refusals-- > 0) return reply.code(status).headers(headers).send(body)
    return Array.isArray(request.body) ? request.body.map(echo) : echo(request.body as Call)
  })
  const { url } = await server.listen({ signal })
  const pausesMs: number[] = []
  const wait = async (ms: number) => void pausesMs.push(ms)
  using client = new JsonRpcClient({ urls: [url], timeoutMs: 5_000, onFailure: () => {}, wait })
  expect(await client.batch(manyCalls, signal)).toEqual([...manyCalls.keys()])
  expect(pausesMs).toHaveLength(3)
  expect(pausesMs[0]).toBeGreaterThan(expectedMs - 2_000)
  expect(pausesMs[0]).toBeLessThanOrEqual(expectedMs)
})

test.each<[string, number, object]>([
  ['Infura', 402, { ...limit(402, 'Payment Required'), details: 'You have reached your daily credit limit.' }],
  ['Alchemy', 429, limit(429, 'Monthly capacity limit exceeded. Visit your dashboard to upgrade your scaling policy.')],
  ['Etherscan', 200, { id: 0, error: 'Max daily rate limit reached. 100000 of 100000 day/limit' }],
])('uses another address while the quota at %s is used up, and reports it without one', async (_, status, body) => {
  await using limited = createHttpServer({ logger, port: 0, lingerMs: 0 })
  limited.app.post('/', async (_request, reply) => reply.code(status).send(body))
  await using server = createHttpServer({ logger, port: 0, lingerMs: 0 })
  server.app.post('/', async (request) => (request.body as Call[]).map(echo))
  const urls = [(await limited.listen({ signal })).url, (await server.listen({ signal })).url]
  const failures: unknown[] = []
  const onFailure = (error: unknown) => failures.push(error)
  using client = new JsonRpcClient({ urls, timeoutMs: 5_000, onFailure })
  expect(await client.batch(manyCalls, signal)).toEqual([...manyCalls.keys()])
  expect(failures).toMatchObject([{ code: 'DETECT_NODE_LIMIT' }])
  expect(client.pausedMs).toBe(0)
  using alone = new JsonRpcClient({ urls: urls.slice(0, 1), timeoutMs: 5_000, onFailure })
  await expect(alone.batch(manyCalls, signal)).rejects.toMatchObject({ code: 'DETECT_NODE_AWAY' })
  expect(alone.pausedMs).toBeGreaterThan(50_000)
})

test('reports the error if a node rejects every request', async () => {
  await using server = createHttpServer({ logger, port: 0, lingerMs: 0 })
  server.app.post('/', async () => refusal(-32005, 'daily request count exceeded'))
  const { url } = await server.listen({ signal })
  using client = new JsonRpcClient({ urls: [url], timeoutMs: 5_000, onFailure: () => {} })
  await expect(client.batch(manyCalls, signal)).rejects.toMatchObject({
    code: 'DETECT_NODE_AWAY',
    message: expect.stringContaining('error -32005 (daily request count exceeded)'),
  })
})

test('sends calls over a WebSocket and reconnects after the connection was lost or went silent', async () => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 })
  await once(server, 'listening')
  server.on('connection', (socket) =>
    socket.on('message', (data) => {
      socket.send(JSON.stringify({ jsonrpc: '2.0', method: 'eth_subscription', params: {} }))
      socket.send(JSON.stringify((JSON.parse(String(data)) as Call[]).map(echo)))
    }),
  )
  const { port } = server.address() as AddressInfo
  {
    using link = await faultyLink(port)
    using client = new JsonRpcClient({ urls: [`ws://127.0.0.1:${link.port}`], timeoutMs: 5_000, onFailure: () => {} })
    expect(await client.batch(manyCalls, signal)).toEqual([...manyCalls.keys()])
    for (const socket of server.clients) socket.terminate()
    await expect.poll(() => client.batch(manyCalls, signal).catch(() => [])).toHaveLength(16)
    link.silence()
    await expect.poll(() => client.batch(manyCalls, signal).catch(() => [])).toHaveLength(16)
    expect(link.connections()).toBe(3)
  }
  server.close()
  await once(server, 'close')
})
