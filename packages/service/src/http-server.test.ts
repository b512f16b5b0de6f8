import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { connect } from 'node:net'
import { CodedError } from '@windlass/errors/coded-error'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { createHttpServer, type HttpServerOptions } from './http-server.ts'
import { createLogger } from './logger.ts'

const signal = new AbortController().signal
const cleanUp: AsyncDisposable[] = []
afterEach(async () => {
  for (const made of cleanUp.splice(0)) await made[Symbol.asyncDispose]()
})

function makeServer(options: Partial<HttpServerOptions> = {}) {
  const lines: string[] = []
  const logger = createLogger({ name: 'test', level: 'info', stream: { write: (line) => void lines.push(line) } })
  const server = createHttpServer({ logger, port: 0, ...options })
  cleanUp.push(server)
  return { ...server, lines }
}

/** Status, connection header and body of a GET through an agent that keeps connections. */
async function get(agent: Agent, url: string) {
  const sent = request(url, { agent }).end()
  const [reply] = await once(sent, 'response')
  let body = ''
  for await (const chunk of reply) body += chunk
  return { status: reply.statusCode, connection: reply.headers.connection, body, reused: sent.reusedSocket }
}

test('listens on loopback by default, and reports the port', async () => {
  const { app, listen } = makeServer()
  app.get('/', async () => 'here')
  const { host, port, url } = await listen({ signal })
  expect(host).toBe('127.0.0.1')
  expect(app.addresses()).toMatchObject([{ address: '127.0.0.1', port }])
  expect(await (await fetch(url)).text()).toBe('here')
})

test('a port in use is reported with the address and a remedy', async () => {
  const first = await makeServer().listen({ signal })
  const error: unknown = await makeServer({ port: first.port })
    .listen({ signal })
    .catch((thrown: unknown) => thrown)
  expect(error).toBeInstanceOf(CodedError)
  expect(error).toMatchObject({
    code: 'SERVICE_PORT_TAKEN',
    message: `Cannot listen on 127.0.0.1:${first.port}: another process already uses this port`,
    hint: expect.stringContaining('another port'),
    cause: { code: 'EADDRINUSE' },
  })
})

test('an address that this machine does not have is reported', async () => {
  const error: unknown = await makeServer({ host: '192.0.2.1' })
    .listen({ signal })
    .catch((thrown: unknown) => thrown)
  expect(error).toMatchObject({ code: 'SERVICE_ADDRESS_UNAVAILABLE' })
})

test('does not open a port after it was asked to close', async () => {
  const { app, listen } = makeServer()
  await expect(listen({ signal: AbortSignal.abort() })).rejects.toThrow('aborted')
  expect(app.addresses()).toEqual([])
})

test('closing lets open requests finish, closes idle connections and accepts no new ones', async () => {
  const { app, listen, close } = makeServer({ lingerMs: 20 })
  const { promise: arrived, resolve: arrive } = Promise.withResolvers<void>()
  const { promise: released, resolve: release } = Promise.withResolvers<void>()
  app.get('/', async () => 'quick')
  app.get('/slow', async () => {
    arrive()
    await released
    return 'finished'
  })
  const { url, port } = await listen({ signal })
  const agent = new Agent({ keepAlive: true })
  const unused = connect(port, '127.0.0.1')
  await once(unused, 'connect')
  await get(agent, url)
  const slow = get(agent, `${url}/slow`)
  await arrived

  const closed = close()
  await once(unused, 'close')
  await expect(get(new Agent(), url)).rejects.toThrow('ECONNREFUSED')
  release()

  expect(await slow).toEqual({ status: 200, connection: 'close', body: 'finished', reused: true })
  await closed
})

test('closing still answers requests on open and new connections, and closes each after its answer', async () => {
  const { app, listen, close } = makeServer({ lingerMs: 20_000, drainTimeoutMs: 20_000 })
  app.get('/', async () => 'here')
  const { url } = await listen({ signal })
  const [first, second] = [new Agent({ keepAlive: true }), new Agent({ keepAlive: true })]
  for (const agent of [first, second]) expect(await get(agent, url)).toMatchObject({ connection: 'keep-alive' })

  const closed = close()
  const last = { status: 200, connection: 'close', body: 'here' }
  expect(await get(first, url)).toEqual({ ...last, reused: true })
  expect(await get(first, url)).toEqual({ ...last, reused: false })
  expect(await get(second, url)).toEqual({ ...last, reused: true })
  await closed
  await expect(get(first, url)).rejects.toThrow('ECONNREFUSED')
})

test('closing cuts requests that do not finish in time, and logs it', async () => {
  const { app, listen, close, lines } = makeServer({ drainTimeoutMs: 20 })
  const { promise: arrived, resolve: arrive } = Promise.withResolvers<void>()
  app.get('/never', () => {
    arrive()
    return new Promise(() => {})
  })
  const { url } = await listen({ signal })
  const hanging = get(new Agent(), `${url}/never`)
  hanging.catch(() => {})
  await arrived
  await close()
  await expect(hanging).rejects.toThrow('socket hang up')
  expect(lines.join('')).toContain('"connections":1')
})

test('closing again, or before listening, is no error', async () => {
  const { close } = makeServer()
  await close()
  await close()
})

test('a client above the rate limit learns when to retry, and others are not affected', async () => {
  vi.useFakeTimers({ toFake: ['Date', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const { app, listen } = makeServer({ rateLimitPerSecond: 2, trustedProxies: ['127.0.0.0/8'] })
  app.get('/', async () => 'ok')
  app.get('/probe', { config: { unlimited: true } }, async () => 'ok')
  const { url } = await listen({ signal })
  const from = (client: string, path = '/') => fetch(url + path, { headers: { 'x-forwarded-for': client } })
  const replies = await Promise.all(Array.from({ length: 12 }, () => from('203.0.113.1')))
  const refused = replies.filter((reply) => reply.status === 429)
  expect(refused).toHaveLength(10)
  expect(refused[0]?.headers.get('retry-after')).toBe('1')
  expect(await refused[0]?.json()).toMatchObject({ code: 'SERVICE_RATE_LIMITED', hint: expect.any(String) })
  expect((await from('203.0.113.2')).status).toBe(200)
  expect((await from('203.0.113.1', '/probe')).status).toBe(200)
})

test('a client cannot fake its address without a trusted proxy', async () => {
  const { app, listen } = makeServer()
  app.get('/', async ({ ip }) => ip)
  const { url } = await listen({ signal })
  expect(await (await fetch(url, { headers: { 'x-forwarded-for': '203.0.113.9' } })).text()).toBe('127.0.0.1')
})

test('browsers may call from the allowed origins only', async () => {
  const { app, listen } = makeServer({ allowedOrigins: ['https://panel.example'] })
  app.post('/', async () => ({}))
  const { url } = await listen({ signal })
  const preflight = async (origin: string) => {
    const headers = {
      origin,
      'access-control-request-method': 'POST',
      'access-control-request-headers': 'content-type',
    }
    return (await fetch(url, { method: 'OPTIONS', headers })).headers.get('access-control-allow-origin')
  }
  expect(await preflight('https://panel.example')).toBe('https://panel.example')
  expect(await preflight('https://elsewhere.example')).toBeNull()
})

test('a body that browsers send without a preflight request is rejected', async () => {
  const { app, listen } = makeServer()
  app.post('/', async () => ({}))
  const { url } = await listen({ signal })
  expect((await fetch(url, { method: 'POST', body: '{}', headers: { 'content-type': 'text/plain' } })).status).toBe(415)
})

test('all errors have one form: client errors are explained, internal errors only logged', async () => {
  const { app, listen, lines } = makeServer({ bodyLimitBytes: 10 })
  app.post('/', async () => ({}))
  app.get('/broken', async () => {
    throw new Error('the database password is wrong')
  })
  const { url } = await listen({ signal })
  const post = (body: string) => fetch(url, { method: 'POST', body, headers: { 'content-type': 'application/json' } })

  const broken = await fetch(`${url}/broken`)
  expect([broken.status, await broken.json()]).toEqual([
    500,
    { code: 'SERVICE_INTERNAL', message: 'The server failed to answer; its log contains the reason' },
  ])
  expect(lines.join('')).toContain('the database password is wrong')
  expect((await post('{"a": "too long"}')).status).toBe(413)
  const malformed = await post('{a')
  expect([malformed.status, await malformed.json()]).toMatchObject([400, { code: 'FST_ERR_CTP_INVALID_JSON_BODY' }])
  const missing = await fetch(`${url}/absent?secret=1`)
  expect([missing.status, await missing.json()]).toEqual([
    404,
    { code: 'SERVICE_NO_SUCH_ROUTE', message: 'There is no route GET /absent' },
  ])
})

test('a page from a foreign origin cannot change anything, even without a preflight request', async () => {
  const { app, listen } = makeServer({ allowedOrigins: ['https://panel.example'] })
  let changes = 0
  app.post('/change', async () => {
    changes += 1
    return 'done'
  })
  const { url } = await listen({ signal })
  const post = async (origin?: string) =>
    (await fetch(`${url}/change`, { method: 'POST', headers: origin === undefined ? {} : { origin } })).status
  expect(await post('https://evil.example')).toBe(403)
  expect(changes).toBe(0)
  expect([await post('https://panel.example'), await post(url), await post()]).toEqual([200, 200, 200])
  expect(changes).toBe(3)
})

test('a server on this machine refuses names that belong to others, so that no page can reach it by its own name', async () => {
  const { app, listen } = makeServer({ allowedHosts: ['node.example.com'] })
  app.get('/', async () => 'here')
  const { port } = await listen({ signal })
  const status = async (host: string) => {
    const sent = request({ port, headers: { host } }).end()
    const [reply] = await once(sent, 'response')
    reply.resume()
    return reply.statusCode
  }
  const own = [
    'localhost',
    '127.0.0.1:80',
    '[::1]:80',
    'app.localhost',
    'host.docker.internal',
    'node-0',
    'node.example.com',
  ]
  expect(await Promise.all(own.map(status))).toEqual(own.map(() => 200))
  expect([await status(`evil.example:${port}`), await status('127.0.0.1.evil.example')]).toEqual([421, 421])
})

test('pages of origins that match a pattern may call, and read the answer', async () => {
  const { app, listen } = makeServer({ allowedOrigins: ['https://*.example.com', 'chrome-extension://*'] })
  app.post('/', async () => ({}))
  const { url } = await listen({ signal })
  const post = async (origin: string) => {
    const { status, headers } = await fetch(url, { method: 'POST', headers: { origin } })
    return [status, headers.get('access-control-allow-origin')]
  }
  for (const origin of ['https://app.example.com', 'chrome-extension://abcdef'])
    expect(await post(origin)).toEqual([200, origin])
  expect(await post('https://example.com.evil.example')).toEqual([403, null])
  expect(await post('https://evil.example/.example.com')).toEqual([403, null])
})
