import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { answers, connectionTo, hangsUp, never, opened, scriptedServer } from '../../testing/api-server.ts'
import { hasOpenssl, writeAuthority, writeSigned } from '../../testing/certificates.ts'
import { type ApiRequest, openConnection } from './connection.ts'

const pluginVersion = 'client.authentication.k8s.io/v1'
const get = (changes: Partial<ApiRequest> = {}): ApiRequest => ({
  method: 'GET',
  path: '/api/v1/pods',
  signal: new AbortController().signal,
  ...changes,
})
const create = (changes: Partial<ApiRequest> = {}) =>
  get({ method: 'POST', body: { type: 'application/json', content: { kind: 'Pod' } }, ...changes })
const refuses = (status: number, message: string, rest: object = {}) =>
  answers(status, { kind: 'Status', message, ...rest })

describe('a request', () => {
  test('is sent with its query, over plain HTTP without credentials, and its JSON is parsed', async () => {
    await using to = await opened([answers(200, { items: [] }, { warning: '299 - "old \\"field\\""' })])
    const reply = await to.connection.request(get({ query: { limit: 5, continue: undefined } }))
    expect(reply).toMatchObject({ status: 200, body: { items: [] }, warnings: ['old "field"'] })
    expect(to.server.received).toMatchObject([{ method: 'GET', url: '/api/v1/pods?limit=5' }])
    expect(to.server.received[0]?.headers).not.toHaveProperty('authorization')
  })

  test.each([
    [
      'a login page',
      200,
      { 'content-type': 'text/html' },
      '<!DOCTYPE html><html><title>Sign in</title>',
      /text\/html \(Sign in\)/,
    ],
    ['a redirect', 302, { location: 'https://login.example.com/' }, '', /redirect to https:\/\/login\.example\.com/],
    ['nothing', 200, {}, '', /no content/],
    [
      'no API at all',
      404,
      { 'content-type': 'text/plain' },
      '404 page not found',
      /text\/plain \(404 page not found\)/,
    ],
  ])('that is answered with %s does not reach an API server', async (_what, status, headers, page, message) => {
    await using to = await opened([(_, reply) => reply.writeHead(status, headers).end(page)])
    await expect(
      to.connection.request(get({ path: '/api/v1/namespaces/shop/pods', answers: [404] })),
    ).rejects.toMatchObject({
      code: 'CLUSTER_UNREACHABLE',
      message: expect.stringMatching(message),
    })
  })

  test('reports the title of a web page with which a load balancer answers', async () => {
    const page = '<html><head><title>503 Service Unavailable</title></head><body>No server is available.</body></html>'
    await using to = await opened([(_, reply) => reply.writeHead(503, { 'content-type': 'text/html' }).end(page)], {
      patienceMs: 0,
    })
    await expect(to.connection.request(get())).rejects.toMatchObject({
      code: 'CLUSTER_UNAVAILABLE',
      message: 'The API server rejected GET /api/v1/pods with status 503: 503 Service Unavailable',
    })
  })

  test('reuses an existing connection', async () => {
    await using to = await opened([answers(200, {})])
    for (let number = 0; number < 5; number++) await to.connection.request(get())
    expect(to.server.connections).toBe(1)
    expect(to.connection.requests).toBe(5)
  })

  test.each([
    ['that is overloaded', [refuses(429, 'too many', { details: { retryAfterSeconds: 0 } })]],
    ['that lost its database', [refuses(500, 'etcdserver: request timed out'), refuses(503, 'starting')]],
    ['that closes the connection early', [hangsUp, hangsUp]],
  ])('is sent again to a server %s', async (_what, script) => {
    await using to = await opened([...script, answers(200, { kind: 'PodList' })])
    const { body } = await to.connection.request(get())
    expect(body).toEqual({ kind: 'PodList' })
    expect(to.server.received).toHaveLength(script.length + 1)
  })

  test('that is fenced is sent while the fence is valid, even after several retries', async () => {
    await using to = await opened([answers(200, {})])
    let renewals = 0
    const permit = {
      holds: () => renewals === 3,
      async renew() {
        expect(to.server.received).toEqual([])
        renewals++
      },
    }
    await to.connection.request(create({ permit }))
    expect(to.server.received).toHaveLength(1)
  })

  test('is never sent once its fence is lost', async () => {
    await using to = await opened([answers(200, {})])
    const gone = new Error('another has it')
    const permit = { holds: () => false, renew: () => Promise.reject(gone) }
    await expect(to.connection.request(create({ permit }))).rejects.toMatchObject({ cause: gone })
    expect(to.server.received).toEqual([])
  })

  test('that waits for its fence ends when aborted', async () => {
    await using to = await opened([answers(200, {})])
    const stop = new AbortController()
    const reason = new Error('the operator pressed Ctrl-C')
    const renew = () => {
      stop.abort(reason)
      return new Promise<never>(() => {})
    }
    const reply = to.connection.request(create({ permit: { holds: () => false, renew }, signal: stop.signal }))
    await expect(reply).rejects.toBe(reason)
  })

  test('that creates an object is not repeated if it may have succeeded', async () => {
    await using to = await opened([hangsUp, answers(201, {})])
    await expect(to.connection.request(create())).rejects.toMatchObject({ code: 'CLUSTER_UNREACHABLE' })
    expect(to.server.received).toHaveLength(1)
  })

  test('that creates an object is repeated if it was rejected', async () => {
    await using to = await opened([refuses(429, 'too many'), answers(201, {})])
    expect(await to.connection.request(create())).toMatchObject({ status: 201 })
  })

  test('that creates an object is repeated if a quota has lost a race, and does not take that for an existing object', async () => {
    const conflict = (kind: string) => refuses(409, 'the object has been modified', { details: { kind } })
    await using to = await opened([conflict('resourcequotas'), answers(201, {}), conflict('pods')])
    expect(await to.connection.request(create({ answers: [409] }))).toMatchObject({ status: 201 })
    expect(await to.connection.request(create({ answers: [409] }))).toMatchObject({ status: 409 })
  })

  test('fails if the server stays unreachable', async () => {
    await using to = await opened([answers(200, {}), refuses(503, 'starting')], { patienceMs: 300 })
    await to.connection.request(get())
    // Only the growing delays between the attempts count, however long the attempts take.
    using _clock = vi.spyOn(performance, 'now').mockReturnValue(0)
    await expect(to.connection.request(get())).rejects.toMatchObject({ code: 'CLUSTER_UNAVAILABLE' })
    expect(to.server.received.length).toBeGreaterThan(2)
  })

  test('fails earlier if the server has never answered', async () => {
    await using stack = new AsyncDisposableStack()
    const gone = await scriptedServer()
    await gone[Symbol.asyncDispose]()
    const connection = stack.use(await connectionTo(gone.url, { firstPatienceMs: 200 }, stack))
    await expect(connection.request(get())).rejects.toMatchObject({
      code: 'CLUSTER_UNREACHABLE',
      message: expect.stringContaining('ECONNREFUSED'),
    })
  })

  test('rejects with the reason of its abort, even between retries', async () => {
    await using to = await opened([never])
    const reason = new Error('the operator pressed Ctrl-C')
    await expect(to.connection.request(get({ signal: AbortSignal.abort(reason) }))).rejects.toBe(reason)
    const stop = new AbortController()
    const reply = to.connection.request(get({ signal: stop.signal }))
    await expect.poll(() => to.server.received.length).toBe(1)
    stop.abort(reason)
    await expect(reply).rejects.toBe(reason)

    await using busy = await opened([refuses(503, 'starting', { details: { retryAfterSeconds: 30 } })])
    const later = new AbortController()
    const waiting = busy.connection.request(get({ signal: later.signal }))
    await expect.poll(() => busy.server.received.length).toBe(1)
    later.abort(reason)
    await expect(waiting).rejects.toBe(reason)
  })

  test('in progress ends when the connection is closed', async () => {
    await using to = await opened([never])
    const reply = to.connection.request(get())
    await expect.poll(() => to.server.received.length).toBe(1)
    to.connection[Symbol.dispose]()
    await expect(reply).rejects.toMatchObject({ code: 'CLUSTER_CLOSED' })
  })

  test('reports the clock of the server if it differs', async () => {
    const nowMs = Date.parse('2026-01-01T00:00:00.500Z')
    vi.useFakeTimers({ toFake: ['Date'], now: nowMs })
    onTestFinished(() => void vi.useRealTimers())
    const at = (ms: number) => answers(200, {}, { date: new Date(ms).toUTCString() })
    await using to = await opened([at(nowMs - 1_000), at(nowMs + 3_600_000)])
    await to.connection.request(get())
    expect(to.connection.now()).toBe(nowMs)
    await to.connection.request(get())
    expect(to.connection.now()).toBe(nowMs + 3_600_000)
  })

  test('returns the statuses that its caller expects', async () => {
    await using to = await opened([refuses(404, 'pods "x" not found')])
    expect(await to.connection.request(get({ answers: [404] }))).toMatchObject({ status: 404 })
    await expect(to.connection.request(get())).rejects.toMatchObject({ code: 'CLUSTER_NOT_FOUND' })
  })
})

test.each([
  [401, 'Unauthorized', 'CLUSTER_UNAUTHENTICATED'],
  [403, 'pods is forbidden: User "me" cannot list resource "pods"', 'CLUSTER_FORBIDDEN'],
  [403, 'pods "x" is forbidden: exceeded quota: q, requested: pods=1', 'CLUSTER_QUOTA_EXCEEDED'],
  [403, 'pods "x" is forbidden: violates PodSecurity "restricted:latest"', 'CLUSTER_ADMISSION_REFUSED'],
  [400, 'admission webhook "policy.example.com" denied the request: no', 'CLUSTER_ADMISSION_REFUSED'],
  [
    422,
    "x is forbidden: ValidatingAdmissionPolicy 'p' with binding 'p' denied request: no",
    'CLUSTER_ADMISSION_REFUSED',
  ],
  [500, 'failed to create typed patch object (/x; v1, Kind=Service): .spec.nmae: not declared', 'CLUSTER_INVALID'],
  [500, 'nil pointer dereference', 'CLUSTER_UNAVAILABLE'],
  [409, 'the object has been modified', 'CLUSTER_CONFLICT'],
  [422, 'Pod "x" is invalid: spec.containers: Required value', 'CLUSTER_INVALID'],
])('a rejection with %d (%s) is %s', async (status, message, code) => {
  await using to = await opened([refuses(status, message)])
  await expect(to.connection.request(get())).rejects.toMatchObject({ code, message, hint: expect.any(String) })
})

test('an unreachable webhook is distinguished from a failing server', async () => {
  await using to = await opened([refuses(500, 'failed calling webhook "policy.example.com": no endpoints available')])
  await expect(to.connection.request(create())).rejects.toMatchObject({ code: 'CLUSTER_WEBHOOK_AWAY' })
})

test('a hanging webhook is named after one attempt, because a second one would end too late', async () => {
  const hanging = refuses(500, 'failed calling webhook "policy.example.com": context deadline exceeded')
  // A webhook has up to 30 seconds, a command waits for 60: here in a hundredth of the time.
  await using to = await opened([answers(200, {}), (request, reply) => setTimeout(hanging, 310, request, reply)], {
    patienceMs: 600,
  })
  await to.connection.request(get())
  await expect(to.connection.request(get({ method: 'PATCH' }))).rejects.toMatchObject({
    code: 'CLUSTER_WEBHOOK_AWAY',
    message: expect.stringContaining('policy.example.com'),
  })
  expect(to.server.received).toHaveLength(2)
})

test('a server that does not answer in time may wait for a webhook', async () => {
  await using to = await opened([never], { attemptMs: 50, firstPatienceMs: 60 })
  await expect(to.connection.request(get())).rejects.toMatchObject({
    code: 'CLUSTER_UNREACHABLE',
    message: expect.stringMatching(/did not answer within 0.05 s/),
    hint: expect.stringContaining('admission webhook'),
  })
})

test('a terminating namespace is distinguished from a missing permission', async () => {
  const causes = [{ reason: 'NamespaceTerminating', message: 'namespace x is being terminated' }]
  await using to = await opened([refuses(403, 'unable to create new content in namespace x', { details: { causes } })])
  await expect(to.connection.request(get())).rejects.toMatchObject({ code: 'CLUSTER_NAMESPACE_TERMINATING' })
})

test('a replaced certificate authority is read from the kubeconfig again, once that is complete', async ({ skip }) => {
  skip(!hasOpenssl, 'openssl is not installed')
  await using stack = new AsyncDisposableStack()
  const directory = await mkdtemp(join(tmpdir(), 'windlass-authority-'))
  stack.defer(() => rm(directory, { recursive: true }))
  const identity = async (name: string) => {
    const authority = await writeAuthority(directory, name)
    const files = await writeSigned(directory, { authority, name: `${name}-server`, names: 'IP:127.0.0.1' })
    return { authority, cert: await readFile(files.certificate), key: await readFile(files.key) }
  }
  const [old, renewed] = await Promise.all([identity('old'), identity('renewed')])
  const server = createServer(old, (_, reply) => reply.writeHead(200, { 'content-type': 'application/json' }).end('{}'))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  stack.defer(() => void server.close())
  const kubeconfig = join(directory, 'config')
  const trust = async ({ authority }: typeof old) => {
    const cluster = {
      server: `https://127.0.0.1:${(server.address() as AddressInfo).port}`,
      'certificate-authority-data': (await readFile(authority.certificate)).toString('base64'),
    }
    const contexts = [{ name: 'test', context: { cluster: 'one' } }]
    await writeFile(kubeconfig, JSON.stringify({ clusters: [{ name: 'one', cluster }], contexts }))
  }
  await trust(old)
  const connection = stack.use(await openConnection({ kubeconfigs: [kubeconfig], context: 'test', environment: {} }))
  await connection.request(get())
  server.setSecureContext(renewed)
  server.closeAllConnections()
  await writeFile(kubeconfig, '')
  const next = connection.request(get())
  // The second attempt begins after the empty file was read.
  for (const _ of ['first', 'second']) await once(server, 'tlsClientError')
  await trust(renewed)
  expect((await next).status).toBe(200)
})

describe('a login plugin', () => {
  beforeEach(({ skip }) => skip(!hasOpenssl, 'openssl is not installed'))

  /** Connects with a plugin whose token counts its runs, to a server that accepts only some tokens. */
  async function loggedIn(stack: AsyncDisposableStack, accepts: (token: string) => boolean, expiry = 'undefined') {
    const directory = await mkdtemp(join(tmpdir(), 'windlass-plugin-'))
    stack.defer(() => rm(directory, { recursive: true }))
    const files = await writeAuthority(directory, 'server')
    const server = createServer(
      { cert: await readFile(files.certificate), key: await readFile(files.key) },
      ({ headers }, reply) => {
        const isAccepted = accepts(headers.authorization ?? '')
        reply.writeHead(isAccepted ? 200 : 401, { 'content-type': 'application/json' }).end('{}')
      },
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    stack.defer(() => {
      server.closeAllConnections()
      server.close()
    })
    const runs = join(directory, 'runs')
    const script = `
      const { appendFileSync, readFileSync } = require('node:fs')
      appendFileSync(${JSON.stringify(runs)}, '.')
      const token = 'run-' + readFileSync(${JSON.stringify(runs)}, 'utf8').length
      const status = { token, expirationTimestamp: ${expiry} }
      console.log(JSON.stringify({ apiVersion: '${pluginVersion}', kind: 'ExecCredential', status }))`
    const exec = {
      apiVersion: pluginVersion,
      command: process.execPath,
      args: ['-e', script],
      interactiveMode: 'Never',
    }
    const { port } = server.address() as AddressInfo
    const connection = await connectionTo(`https://127.0.0.1:${port}`, {}, stack, { exec })
    return { connection: stack.use(connection), runs: () => readFile(runs, 'utf8') }
  }

  test('renews a rejected credential, once for all requests', async () => {
    await using stack = new AsyncDisposableStack()
    const { connection, runs } = await loggedIn(stack, (token) => token === 'Bearer run-2')
    await Promise.all([connection.request(get()), connection.request(get()), connection.request(create())])
    expect(await runs()).toBe('..')
  })

  test('runs again for the next request once its credentials have expired', async () => {
    await using stack = new AsyncDisposableStack()
    const lasting = await loggedIn(stack, () => true, `'2099-01-01T00:00:00Z'`)
    const expired = await loggedIn(stack, () => true, `'2020-01-01T00:00:00Z'`)
    for (const { connection } of [lasting, expired]) {
      await connection.request(get())
      await connection.request(get())
    }
    expect([await lasting.runs(), await expired.runs()]).toEqual(['.', '..'])
  })
})

test('a rejected credential that does not change is reported', async () => {
  await using to = await opened([refuses(401, 'Unauthorized')])
  await expect(to.connection.request(get())).rejects.toMatchObject({ code: 'CLUSTER_UNAUTHENTICATED' })
  expect(to.server.received).toHaveLength(1)
})

describe('a stream', () => {
  test('yields data until it ends', async () => {
    await using to = await opened([(_, reply) => reply.writeHead(200).end('one\ntwo\n')])
    const chunks = await to.connection.stream(get())
    expect(Buffer.concat(await Array.fromAsync(chunks)).toString()).toBe('one\ntwo\n')
  })

  test('ends with an error if no more data arrives', async () => {
    await using to = await opened([(_, reply) => void reply.writeHead(200).write('one\n')])
    const chunks = await to.connection.stream({ ...get(), silenceMs: 50 })
    await expect(Array.fromAsync(chunks)).rejects.toThrow('no data received')
  })

  test('ends with the reason of its abort', async () => {
    await using to = await opened([(_, reply) => void reply.writeHead(200).write('one\n')])
    const stop = new AbortController()
    const reason = new Error('seen enough')
    const chunks = await to.connection.stream(get({ signal: stop.signal }))
    const read = (async () => {
      for await (const _ of chunks) stop.abort(reason)
    })()
    await expect(read).rejects.toBe(reason)
  })
})
