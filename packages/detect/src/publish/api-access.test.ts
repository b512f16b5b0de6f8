import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { request as httpRequest } from 'node:http'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { runDetector, type TestedDetector } from '../../testing/running-detector.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'

const roles = ['reader', 'labeller', 'admin'] as const
const sample = { kind: 'blocks', path: 'mainnet-sample' } as const
let directory: Awaited<ReturnType<typeof temporaryDirectory>>
let detector: TestedDetector

beforeAll(async () => {
  directory = await temporaryDirectory()
  const keyFile = (role: string) => join(directory.path, `${role}.key`)
  for (const role of roles) await writeFile(keyFile(role), `key of the ${role}\n`)
  const apiKeys = roles.map((role) => ({ name: role, role, keyFile: keyFile(role) }))
  const settings = { sources: [sample], alertsPerDay: 10_000, apiKeys, allowedHosts: ['alerts.example.com'] }
  detector = await runDetector({ dataDir: directory.path, settings })
  await detector.finished
})
afterAll(async () => {
  await detector[Symbol.asyncDispose]()
  await directory[Symbol.asyncDispose]()
})

const request = (path: string, options: { role?: string; method?: string; body?: object; headers?: object } = {}) => {
  const { role, method = 'GET', body, headers } = options
  return fetch(`${detector.url}${path}`, {
    method,
    headers: {
      ...(role !== undefined && { authorization: `Bearer key of the ${role}` }),
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...headers,
    },
    ...(body !== undefined && { body: JSON.stringify(body) }),
  })
}

test('a request needs a key of a sufficient role; probes, metrics and status need none', async () => {
  const status = async (...options: Parameters<typeof request>) => (await request(...options)).status
  expect(await status('/api/v1/anomalies')).toBe(401)
  expect(await status('/api/v1/anomalies', { role: 'stranger' })).toBe(401)
  expect(await status('/api/v1/anomalies', { headers: { 'x-api-key': 'key of the reader' } })).toBe(200)
  expect(await status('/api/v1/labels', { role: 'reader', method: 'POST', body: {} })).toBe(403)
  expect(await status('/api/v1/labels', { role: 'labeller', method: 'POST', body: {} })).toBe(400)
  expect(await status('/api/v1/anomalies', { role: 'labeller', method: 'DELETE' })).toBe(403)
  for (const path of ['/health/ready', '/api/metrics', '/api/v1/stream/status']) expect(await status(path)).toBe(200)
})

test('a proxy on this machine may pass on the names in allowedHosts', async () => {
  const statusAs = async (host: string) => {
    const [answer] = await once(httpRequest(`${detector.url}/health/ready`, { headers: { host } }).end(), 'response')
    answer.resume()
    return answer.statusCode
  }
  expect([await statusAs('alerts.example.com'), await statusAs('other.example.com')]).toEqual([200, 421])
})

test('the OpenAPI document describes every route with its fields and role', async () => {
  const document = await (await request('/api/v1/openapi.json', { role: 'reader' })).json()
  expect(document).toMatchObject({
    openapi: '3.1.0',
    paths: {
      '/api/v1/anomalies': {
        get: {
          'x-role': 'reader',
          parameters: ['severity', 'monitor', 'address', 'since', 'until', 'list', 'order', 'limit', 'skip'].map(
            (name) => ({
              name,
              in: 'query',
            }),
          ),
        },
        delete: { 'x-role': 'admin' },
      },
      '/api/v1/predict': {
        post: {
          requestBody: { content: { 'application/json': { schema: { required: expect.arrayContaining(['gas']) } } } },
        },
      },
      '/api/v1/models/{id}/activate': { post: { parameters: [{ name: 'id', in: 'path', required: true }] } },
    },
  })
})

test('a label is stored with its transaction, and labelled transactions are no longer suggested', async () => {
  // This transaction raised no alert, so only the score log contains it once it is no longer recent.
  const hash = '0xff7d2ced34992fe57eb40bcba5b3b9ba145a9b52945a1ce8ebc26df021f964bd'
  const label = (body: object) => request('/api/v1/labels', { role: 'labeller', method: 'POST', body })
  expect(await (await label({ hash, label: 'benign', note: 'our own payment' })).json()).toMatchObject({
    hash,
    transaction: { value: '399999700000000000000' },
  })
  expect((await label({ hash: `0x${'0'.repeat(64)}`, label: 'attack' })).status).toBe(404)
  const inSeconds = await label({ hash, label: 'attack', expiresAtMs: 2_000_000_000 })
  expect([inSeconds.status, await inSeconds.text()]).toEqual([400, expect.stringContaining('in milliseconds')])
  const suggested = async () => {
    const reply = await request('/api/v1/labels/suggestions?limit=100', { role: 'reader' })
    return ((await reply.json()) as { transactions: { hash: string }[] }).transactions.map((one) => one.hash)
  }
  const [first, ...others] = await suggested()
  await label({ hash: first, label: 'attack' })
  expect(new Set(await suggested())).toEqual(new Set(others))
  expect(await (await request('/api/v1/labels', { role: 'reader' })).json()).toMatchObject({
    labels: [{ hash }, { hash: first, label: 'attack' }],
  })
})

test('a client that reconnects receives the alerts after the last one that it received', async () => {
  const { anomalies } = (await (await request('/api/v1/anomalies', { role: 'reader' })).json()) as {
    anomalies: { hash: string }[]
  }
  const hashes = anomalies.map(({ hash }) => hash).reverse()
  const disconnect = new AbortController()
  const reply = await fetch(`${detector.url}/api/v1/alerts/stream`, {
    headers: { authorization: 'Bearer key of the reader', 'last-event-id': hashes[0] ?? '' },
    signal: disconnect.signal,
  })
  expect(reply.headers.get('content-type')).toContain('text/event-stream')
  let text = ''
  const expected = hashes.slice(1)
  for await (const chunk of reply.body ?? []) {
    text += Buffer.from(chunk).toString('utf8')
    if (text.includes('\n:\n')) break
  }
  disconnect.abort()
  expect([...text.matchAll(/^id: (.+)$/gm)].map(([, hash]) => hash)).toEqual(expected)
})

test.each([
  ['', 401],
  ['generated', 200],
])('the generated key "%s" gets status %d, and no request without a key passes', async (key, status) => {
  await using own = await temporaryDirectory()
  const readerKeyFile = join(own.path, 'generated.key')
  await writeFile(readerKeyFile, key)
  const apiKeys = [{ name: 'admin', role: 'admin' as const, keyFile: join(directory.path, 'admin.key') }]
  const settings = { sources: [sample], forest: { trees: 2 }, apiKeys, readerKeyFile }
  await using keyed = await runDetector({ dataDir: own.path, settings })
  const reply = await fetch(`${keyed.url}/api/v1/anomalies`, { headers: { 'x-api-key': key, connection: 'close' } })
  expect([reply.status, (await keyed.get('/api/v1/anomalies')).status]).toEqual([status, 401])
})
