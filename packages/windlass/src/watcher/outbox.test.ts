import { once } from 'node:events'
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import type { ReceiverConfig } from '@windlass/interfaces/watcher-config'
import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Outbox } from './outbox.ts'
import { receiverOf } from './receivers.ts'
import { SlotFile } from './slot-file.ts'
import { followReceivers } from './start-watcher.ts'

const { signal } = new AbortController()
const problem: WatchEvent = {
  id: 'a-2',
  incident: 'a-1',
  atMs: 0,
  type: 'problem',
  severity: 'critical',
  title: '<!channel> @everyone *db* & [x](y) is down.',
  text: 'Next: windlass logs db',
}
const over: WatchEvent = { ...problem, id: 'a-3', type: 'over', severity: 'info' }
const headline = `[critical] shop (live): ${problem.title}`

type Answer = readonly [status: number, body?: unknown, headers?: Record<string, string>]

/** An outbox with one receiver, whose service gives these answers and then accepts everything. */
async function outboxTo(kind: ReceiverConfig['kind'], ...answers: Answer[]) {
  const requests: { path: string | undefined; body: Record<string, unknown> }[] = []
  const server = createServer(async (request, reply) => {
    requests.push({ path: request.url, body: Object(await json(request)) })
    const [status, body, headers] = answers.shift() ?? [200]
    reply.writeHead(status, headers).end(JSON.stringify(body))
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const secret = kind === 'telegram' || kind === 'pagerduty' ? 's3cret' : `${api}/s3cret`
  const config = { kind, secretFile: '', api, chat: '-100' }
  const receiver = receiverOf({ config, name: kind, secret, sender: { stack: 'shop', environment: 'live' } })
  const [waitsMs, problems]: [number[], string[]] = [[], []]
  const clock = {
    nowMs: () => waitsMs.reduce((sum, ms) => sum + ms, 0),
    sleep: async ({ ms = 0 }) => void waitsMs.push(ms),
  }
  const onProblem = (words: string) => problems.push(words)
  const recoveries: string[] = []
  const onRecovery = (words: string) => recoveries.push(words)
  const outbox = new Outbox({
    receivers: [receiver],
    onRecovery,
    undelivered: {},
    clock,
    save: async () => undefined,
    onProblem,
  })
  const deliver = async (...messages: readonly WatchEvent[]) => {
    for (const message of messages) outbox.add(message)
    await outbox.tasks[0]?.run(signal)
    return requests
  }
  return { outbox, deliver, waitsMs, problems, recoveries }
}

describe('a message', () => {
  it('is plain text for Slack, and mentions no one', async () => {
    const [{ body } = expect.fail()] = await (await outboxTo('slack')).deliver(problem)
    expect(body).toEqual({
      text: '[critical] shop (live): &lt;!channel&gt; @everyone *db* &amp; [x](y) is down.',
      mrkdwn: false,
      unfurl_links: false,
      blocks: [{ type: 'section', text: { type: 'plain_text', text: `${headline}\n${problem.text}`, emoji: false } }],
    })
  })

  it('has no Markdown and no mentions for Discord, within 2,000 characters', async () => {
    const [first, second] = await (await outboxTo('discord')).deliver(problem, { ...over, text: '*😀'.repeat(700) })
    expect(first).toEqual({
      path: '/s3cret?wait=true',
      body: {
        content: `${String.raw`\[critical\] shop (live): \<!channel\> @everyone \*db\* & \[x\](y) is down.`}\n${problem.text}`,
        allowed_mentions: { parse: [] },
        flags: 4,
      },
    })
    expect(String(second?.body['content'])).toSatisfy((text: string) => text.length <= 2_000 && text.isWellFormed())
  })

  it('names its server, and keeps the key of its incident', () => {
    const sender = { stack: 'shop', environment: 'live', machine: 'two' }
    const bodyFor = (kind: 'webhook' | 'pagerduty') =>
      receiverOf({ config: { kind, secretFile: '', api: '' }, name: kind, secret: '', sender }).request(problem)?.body
    expect(bodyFor('webhook')).toMatchObject(sender)
    expect(bodyFor('pagerduty')).toMatchObject({
      dedup_key: 'windlass/shop/live/a-1',
      payload: { summary: `[critical] shop (live) on two: ${problem.title}` },
    })
  })

  it('has no parse mode for Telegram, and keeps to 20 a minute', async () => {
    const { deliver, waitsMs } = await outboxTo('telegram')
    const body = { chat_id: '-100', text: `${headline}\n${problem.text}`, link_preview_options: { is_disabled: true } }
    expect(await deliver(problem)).toEqual([{ path: '/bots3cret/sendMessage', body }])
    expect(waitsMs[0]).toBeGreaterThan(3_000)
  })

  it('triggers and resolves one incident of PagerDuty, and good news pages no one', async () => {
    const release = { ...over, id: 'a-4', type: 'release', incident: undefined } as const
    const event = { routing_key: 's3cret', dedup_key: 'windlass/shop/live/a-1' }
    const payload = { summary: headline, source: 'shop/live', severity: 'critical' }
    expect(await (await outboxTo('pagerduty')).deliver(problem, release, over)).toMatchObject([
      { path: '/v2/enqueue', body: { ...event, event_action: 'trigger', payload } },
      { body: { ...event, event_action: 'resolve' } },
    ])
  })
})

describe('a receiver', () => {
  it('gets its messages in order once it is back, and its secret is never quoted', async () => {
    const { outbox, deliver, waitsMs, problems } = await outboxTo(
      'webhook',
      [503, 's3cret'],
      [404],
      [302, '', { location: '/' }],
    )
    await deliver(problem, over)
    expect(outbox.notes).toEqual([
      'messages that wait for webhook: 2; the last attempt failed: it answers with status 503',
    ])
    await deliver()
    await deliver()
    expect((await deliver()).map(({ body }) => body['id'])).toEqual(['a-2', 'a-2', 'a-2', 'a-2', 'a-3'])
    expect(waitsMs.slice(0, 3)).toEqual([2_000, 4_000, 8_000])
    expect([problems.length, outbox.notes]).toEqual([1, []])
  })

  it.each([
    ['slack', [429, '', { 'retry-after': '17' }]],
    ['discord', [429, { retry_after: 17 }]],
    ['telegram', [429, { ok: false, parameters: { retry_after: 17 } }]],
  ] as const)('of %s is left alone for as long as it asks', async (kind, answer) => {
    const { deliver, waitsMs } = await outboxTo(kind, answer)
    await deliver(problem)
    expect(waitsMs).toEqual([17_000])
  })

  it('that objects to one message still gets the next', async () => {
    const { deliver, problems } = await outboxTo('webhook', [400], [400])
    expect((await deliver(problem, over)).map(({ body }) => body['id'])).toEqual(['a-2', 'a-2', 'a-3'])
    expect(problems).toEqual(['webhook refused a message for good: it answers with status 400.'])
  })

  it('gets a short form of a message that it refuses', async () => {
    const { deliver, outbox } = await outboxTo('webhook', [413])
    const [, short] = await deliver(problem)
    expect(short?.body).toMatchObject({ id: 'a-2', severity: 'critical', title: 'channel everyone db  xy is down.' })
    expect(outbox.notes).toEqual([])
  })

  it.each([
    ['telegram', { description: 'Bad Request: chat not found' }],
    ['pagerduty', 'Invalid routing key'],
    ['webhook', 'no reason'],
  ] as const)('of %s that answers everything with 400 stops the heartbeat, and loses nothing', async (kind, body) => {
    const { deliver, outbox } = await outboxTo(kind, ...Array.from({ length: 90 }, (): Answer => [400, body]))
    await deliver(problem, over)
    for (let attempt = 0; attempt < 20; attempt++) await deliver()
    expect([outbox.isStuck, outbox.notes]).toEqual([true, [expect.stringContaining(`wait for ${kind}: 2`)]])
  })

  it('is followed to the supergroup that its group has become', async () => {
    const { deliver, outbox } = await outboxTo('telegram', [400, { parameters: { migrate_to_chat_id: -1007 } }])
    expect((await deliver(problem, over)).map(({ body }) => body['chat_id'])).toEqual(['-100', '-1007', '-1007'])
    expect(outbox.notes).toEqual([expect.stringContaining('set `chat` to -1007')])
  })

  it('keeps a critical message when too many wait', async () => {
    const { deliver, problems } = await outboxTo('webhook', [200], [503])
    const news = Array.from({ length: 200 }, (_, id): WatchEvent => ({ ...over, type: 'release', id: `b-${id}` }))
    expect((await deliver(problem, ...news)).map(({ body }) => body['id'])).toEqual(['a-2', 'b-1'])
    expect(problems[0]).toContain('Too many messages')
  })

  it('that stays down stops the heartbeat', async () => {
    const { outbox, deliver } = await outboxTo('webhook', [429, { retry_after: 600 }], [429, { retry_after: 600 }])
    await deliver(problem)
    expect(outbox.isStuck).toBe(false)
    await deliver()
    expect(outbox.isStuck).toBe(true)
  })
})

it('the stored state keeps its size, and is that before a torn write', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'windlass-slots-'))
  onTestFinished(() => rm(directory, { recursive: true }))
  const path = join(directory, 'state')
  const file = new SlotFile(path, 4_096)
  for (const value of ['a long first value'.repeat(20), 'second', 'third']) await file.write(value)
  expect([await new SlotFile(path, 4_096).read(), (await stat(`${path}.1`)).size]).toEqual(['third', 4_096])
  await writeFile(`${path}.1`, (await readFile(`${path}.1`)).fill(7, 24, 28))
  expect(await new SlotFile(path, 4_096).read()).toBe('second')
})

it('a waiting message follows its receiver through the list, and to a corrected address', () => {
  const state = {
    undelivered: { 'webhook 2': [problem], slack: [over] },
    fingerprints: { webhook: 'a', 'webhook 2': 'b', slack: 'c' },
  }
  const listed = Object.entries({ webhook: 'b', 'webhook 2': 'new', slack: 'corrected' })
  followReceivers(
    state,
    listed.map(([name, fingerprint]) => ({ name, fingerprint })),
    () => true,
  )
  expect(state.undelivered).toEqual({ webhook: [problem], 'webhook 2': [], slack: [over] })
})

it('a message waits after a refusal with the status 200, and until the date in Retry-After', async () => {
  const { deliver, waitsMs } = await outboxTo(
    'telegram',
    [200, { ok: false }],
    [503, {}, { 'retry-after': 'Fri, 01 Jan 2100 00:00:00 GMT' }],
  )
  await deliver(problem)
  expect(await deliver()).toHaveLength(2)
  expect(waitsMs.at(-1)).toBe(3_600_000)
})

it('the messages of a removed receiver go to a new one that chooses them', () => {
  const state = { undelivered: { webhook: [problem, over] }, fingerprints: { webhook: 'a', discord: 'b' } }
  const receivers = [
    { name: 'slack', fingerprint: 'new' },
    { name: 'discord', fingerprint: 'b' },
  ]
  followReceivers(state, receivers, (_, message) => message === problem)
  expect(state.undelivered).toEqual({ slack: [problem], discord: [] })
})

it('a refusal is a problem if it lasts while an alarm waits, and an accepted test ends it', async () => {
  const { outbox, deliver, recoveries } = await outboxTo('webhook', [503], [503], [503])
  await deliver(problem)
  expect(outbox.undelivered).toEqual([])
  await deliver()
  await deliver()
  expect(outbox.undelivered).toEqual([expect.stringContaining('status 503')])
  await outbox.test(problem, signal)
  expect([outbox.undelivered, outbox.notes, recoveries]).toEqual([[], [], ['webhook takes messages again.']])
})
