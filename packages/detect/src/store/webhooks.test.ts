import { createHmac } from 'node:crypto'
import { readdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createHttpServer } from '@windlass/service/http-server'
import { createLogger } from '@windlass/service/logger'
import { expect, test, vi } from 'vitest'
import { anomaly } from '../../testing/anomaly.ts'
import { temporaryDirectory } from '../../testing/temporary-directory.ts'
import { Outbox } from './outbox.ts'
import { jsonOf } from './scored-transaction.ts'
import { signatureOf, Webhooks } from './webhooks.ts'

const secret = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'
const logger = createLogger({ name: 'test', level: 'error' })

async function whileRunning(webhooks: Webhooks, check: () => void): Promise<void> {
  const stop = new AbortController()
  const running = webhooks.run({ signal: stop.signal })
  await vi.waitFor(check, { timeout: 20_000, interval: 5 })
  stop.abort()
  await running
}

test('an alert is signed and retried, even after a restart, and kept when all attempts have failed', async () => {
  await using directory = await temporaryDirectory()
  await using receiver = createHttpServer({ logger, port: 0, lingerMs: 0 })
  const received: { id: unknown; hash: string }[] = []
  let status = 503
  receiver.app.post('/hook', async ({ headers, body }, reply) => {
    const signed = `${headers['webhook-id']}.${headers['webhook-timestamp']}.${JSON.stringify(body)}`
    const decoded = Buffer.from(secret.replace('whsec_', ''), 'base64')
    expect(headers['webhook-signature']).toBe(`v1,${createHmac('sha256', decoded).update(signed).digest('base64')}`)
    received.push({ id: headers['webhook-id'], hash: (body as { data: { hash: string } }).data.hash })
    return reply.code(status).send({})
  })
  const { url } = await receiver.listen({ signal: new AbortController().signal })
  let nowMs = 1_000_000
  const open = () =>
    Webhooks.open({
      webhooks: [{ url: `${url}/hook?token=hidden`, secret }],
      directory: directory.path,
      logger,
      now: () => nowMs,
    })

  const first = await open()
  await first.add([anomaly(1, 0)])
  await whileRunning(first, () => expect(received).toHaveLength(1))

  status = 200
  nowMs += 1_000
  await whileRunning(await open(), () => expect(received).toHaveLength(2))
  expect(received[1]).toEqual(received[0])

  status = 500
  const last = await open()
  await last.add([anomaly(2, 0)])
  await whileRunning(last, () => {
    nowMs += 60 * 60 * 1000
    void last.add([])
    expect(last.failed).toHaveLength(1)
  })
  const [failed] = (await open()).failed
  expect(failed).toMatchObject({ alert: { hash: '0x2' }, attempts: 18, lastError: 'HTTP status 500' })
  expect(JSON.stringify(failed)).not.toContain('hidden')

  status = 200
  const reopened = await open()
  await reopened.retry(failed?.id ?? '')
  await whileRunning(reopened, () => expect(received.at(-1)).toEqual({ id: failed?.id, hash: '0x2' }))
  expect(reopened.failed).toEqual([])
})

test.each([
  ['a secret of the receiver', /^v1,[A-Za-z0-9+/]+=$/],
  // The official library gives this signature for the same id, time and body.
  ['MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw', /^v1,MCE8\+M7A\/NqGWO96pWYUgSjaBr58V9StxMqy6kzxJlo=$/],
])('signs with the secret %j', (secret, expected) => {
  expect(signatureOf(secret, 'id.1000000000.body')).toMatch(expected)
})

test('retries even if the failure of a request cannot be stored', async () => {
  await using directory = await temporaryDirectory()
  await using receiver = createHttpServer({ logger, port: 0, lingerMs: 0 })
  const { signal } = new AbortController()
  let requests = 0
  receiver.app.post('/', async (_request, reply) => reply.code(requests++ === 0 ? 500 : 200).send({}))
  const { url } = await receiver.listen({ signal })
  let nowMs = 0
  const webhooks = await Webhooks.open({
    webhooks: [{ url, secret }],
    directory: directory.path,
    logger,
    now: () => nowMs,
  })
  await webhooks.add([anomaly(1, 0)])
  await rm(directory.path, { recursive: true })
  const stop = new AbortController()
  const running = webhooks.run({ signal: stop.signal })
  const isRepeated = () => {
    nowMs += 1_000
    void webhooks.add([])
    expect(requests).toBe(2)
  }
  await vi.waitFor(isRepeated, { timeout: 20_000, interval: 5 })
  stop.abort()
  await running
})

test('a changed or returning alert has a new ID, and only a receiver that asks gets withdrawals', async () => {
  await using directory = await temporaryDirectory()
  await using receiver = createHttpServer({ logger, port: 0, lingerMs: 0 })
  const received: { url: string; id: unknown; withdraws: unknown }[] = []
  receiver.app.post('/*', async ({ url, headers, body }) =>
    received.push({ url, id: headers['webhook-id'], withdraws: (body as { withdraws?: string }).withdraws }),
  )
  const { url } = await receiver.listen({ signal: new AbortController().signal })
  const targets = [
    { url: `${url}/plain`, secret },
    { url: `${url}/asking`, secret, withdrawals: true },
  ]
  const deliver = async (total: number, queue: (webhooks: Webhooks) => Promise<void>) => {
    const webhooks = await Webhooks.open({ webhooks: targets, directory: directory.path, logger, now: Date.now })
    await queue(webhooks)
    const stop = new AbortController()
    const running = webhooks.run({ signal: stop.signal })
    await expect.poll(() => received).toHaveLength(total)
    stop.abort()
    await running
  }
  const alert = { ...anomaly(1, 0), blockHash: '0x1', severity: 'high' as const }
  await deliver(2, (webhooks) => webhooks.add([alert]))
  await deliver(3, (webhooks) => webhooks.withdraw(({ blockHash }) => blockHash === '0x1'))
  await deliver(5, (webhooks) => webhooks.add([alert]))
  await deliver(7, (webhooks) => webhooks.add([{ ...alert, severity: 'critical' }]))
  const { '/plain': plain = [], '/asking': asking = [] } = Object.groupBy(received, (one) => one.url)
  expect(plain.map(({ id }) => id === plain[0]?.id)).toEqual([true, true, false])
  expect(asking.map(({ withdraws }) => withdraws)).toEqual([undefined, asking[0]?.id, undefined, undefined])
  expect(new Set(asking.map(({ id }) => id)).size).toBe(4)
})

test('a withdrawal that 0.7.0 has left waiting is sent once', async () => {
  await using directory = await temporaryDirectory()
  const outbox = new Outbox(directory.path)
  const id = 'a'.repeat(32)
  const alert = jsonOf(anomaly(1, 0))
  const delivery = { id, target: 'one', host: 'pager', alert, withdraws: 'b'.repeat(32), attempts: 1, dueAtMs: 0 }
  await writeFile(join(directory.path, `${id}.withdrawal`), JSON.stringify(delivery))
  await outbox.load()
  expect(outbox.deliveries).toMatchObject([{ id, withdraws: delivery.withdraws }])
  outbox.remove(id)
  expect(await readdir(directory.path)).toEqual([])
})

test.each(['a corrected URL', 'the repaired webhook'])(
  'an alert of a monitor waits for hours, and reaches %s',
  async (end) => {
    await using directory = await temporaryDirectory()
    await using receiver = createHttpServer({ logger, port: 0, lingerMs: 0 })
    const accepted: string[] = []
    const ids: unknown[] = []
    let refused = '/first'
    receiver.app.post('/*', async ({ url, headers }, reply) => {
      if (url !== '/other') ids.push(headers['webhook-id'])
      if (url !== refused) accepted.push(url)
      return reply.code(url === refused ? 503 : 200).send({})
    })
    const { url } = await receiver.listen({ signal: new AbortController().signal })
    let nowMs = 0
    const open = (...paths: string[]) => {
      const webhooks = paths.map((path) => ({
        url: url + path,
        secret,
        minSeverity: path === '/pager' ? ('critical' as const) : undefined,
      }))
      return Webhooks.open({ webhooks, directory: directory.path, logger, now: () => nowMs })
    }
    const failing = await open('/first', '/other')
    await failing.add([{ ...anomaly(1, 0), monitors: ['vault'] }])
    expect(failing.undelivered).toEqual([])
    await whileRunning(failing, () => {
      nowMs += 60_000
      void failing.add([])
      expect(failing.failed).toHaveLength(1)
    })
    expect(failing.undelivered).toEqual([expect.stringMatching(/wait for webhook 1 at .*: 1; .* status 503$/)])

    refused = ''
    const path = end === 'a corrected URL' ? '/corrected' : '/first'
    const deployed = await open('/other', '/pager', path)
    await whileRunning(deployed, () => expect(accepted).toContain(path))
    expect([accepted, new Set(ids).size, deployed.undelivered, deployed.failed]).toEqual([['/other', path], 1, [], []])
  },
)

test('a webhook that hangs delays no other', async () => {
  await using directory = await temporaryDirectory()
  await using receiver = createHttpServer({ logger, port: 0, lingerMs: 0 })
  const allArrived = Promise.withResolvers<string>()
  const requests: string[] = []
  receiver.app.post('/*', async ({ url }) => {
    if (requests.push(url) === 4) allArrived.resolve('late')
    return url === '/hangs' ? allArrived.promise : 'at once'
  })
  const { url } = await receiver.listen({ signal: new AbortController().signal })
  const targets = ['/hangs', '/works'].map((path) => ({ url: url + path, secret }))
  const webhooks = await Webhooks.open({ webhooks: targets, directory: directory.path, logger, now: () => 0 })
  await webhooks.add([1, 2, 3].map((id) => anomaly(id, 0)))
  await whileRunning(webhooks, () => expect(requests).toHaveLength(6))
  expect(requests.slice(4)).toEqual(['/hangs', '/hangs'])
})

test('an alert of a file is sent once, also if a later start finds it more severe', async () => {
  await using directory = await temporaryDirectory()
  await using receiver = createHttpServer({ logger, port: 0, lingerMs: 0 })
  const received: string[] = []
  receiver.app.post<{ Body: { data: { hash: string } } }>('/', ({ body }) => received.push(body.data.hash))
  const { url } = await receiver.listen({ signal: new AbortController().signal })
  const options = { webhooks: [{ url, secret }], directory: directory.path, logger, now: () => 0 }
  const open = () => Webhooks.open({ ...options, fileSources: new Set([anomaly(1, 0).source]) })

  const first = await open()
  await first.add([anomaly(1, 0)])
  await whileRunning(first, () => expect(received).toEqual(['0x1']))
  const second = await open()
  await second.add([{ ...anomaly(1, 0), severity: 'critical' }, anomaly(2, 0)])
  await whileRunning(second, () => expect(received).toEqual(['0x1', '0x2']))
})
