import { systemClock as clock } from '@windlass/facts/clock'
import type { Choice } from '@windlass/interfaces/alert-choice'
import type { CallRequest } from '@windlass/interfaces/caller'
import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import type { NewEvent } from '@windlass/rollout/watch'
import { watchStateSchema } from '@windlass/rollout/watch-state'
import type { Watching } from '@windlass/rollout/watcher-task'
import { describe, expect, test } from 'vitest'
import { type ListedAlert, messageOf } from './alert-messages.ts'
import { detectorAlerts } from './detector-alerts.ts'
import { Outbox } from './outbox.ts'
import { isForReceiver } from './start-watcher.ts'

const source = { component: 'detector', minSeverity: 'high', key: undefined } as const
const pager: Choice = [{ monitors: 'all' }, { minSeverity: 'critical' }]
const match: ListedAlert = {
  hash: '0x1',
  timestamp: 0,
  severity: 'medium',
  detector: 'monitor',
  monitors: ['vault'],
  own: ['vault'],
  isLive: true,
}
const problem: WatchEvent = {
  id: 'p',
  atMs: 0,
  type: 'problem',
  severity: 'warning',
  title: '',
  text: '',
  incident: 'i',
}

const eventOf = (alert: Partial<ListedAlert>, id = ''): WatchEvent => ({
  id,
  atMs: 0,
  ...messageOf('detector', { ...match, ...alert }, []),
})
const matchesIn = (messages: readonly NewEvent[]) => messages.reduce((sum, { alert }) => sum + (alert?.matches ?? 0), 0)

test('each of thousands of late matches is sent once, alone or counted, but none of a file or a replay', async () => {
  const listed = Array.from({ length: 2_502 }, (_, index) => ({
    ...match,
    hash: `0x${index}`,
    isLive: index > 0,
    replay: index === 1 ? 'repeated' : undefined,
  }))
  const call = async ({ request }: { request: CallRequest }) => {
    const { severity, skip, limit } = Object.fromEntries(new URLSearchParams(request.path.split('?')[1]))
    const anomalies = severity === 'medium' ? listed.slice(Number(skip), Number(skip) + Number(limit)) : []
    return { status: 200, body: JSON.stringify({ anomalies }) }
  }
  const messages: NewEvent[] = []
  const resources = [{ component: 'detector', replicas: [{ ordinal: 0, readiness: { state: 'ready' } }] }]
  const watch = {
    state: watchStateSchema.parse({ sinceMs: 0 }),
    latest: { observation: { resources } },
    setFound() {},
    announce: (message: NewEvent) => messages.push(message),
  }
  const watching = {
    watch,
    clock,
    target: { call },
    config: { alerts: [source], receivers: [{ only: pager }] },
    save() {},
  }
  const task = detectorAlerts(watching as unknown as Watching, source)
  await task.run(new AbortController().signal)
  await task.run(new AbortController().signal)
  expect([messages.length, matchesIn(messages)]).toEqual([10, 2_500])
})

test.each([
  ['an own address just before the first start', ['cold'], -60, 1],
  ['an own address that is read two days late', ['cold'], 60, 1],
  ['an own address long before the first start', ['cold'], -86_400, 0],
  ['a stranger that is read two days late', undefined, 60, 0],
])('a theft from %s', async (_, own, secondsAfterStart, count) => {
  const sinceMs = clock.nowMs() - 2 * 86_400_000
  const timestamp = Math.floor(sinceMs / 1_000) + secondsAfterStart
  const anomalies = [{ hash: '0x1', timestamp, severity: 'critical', detector: 'drained-wallet', own }]
  const call = async () => ({ status: 200, body: JSON.stringify({ anomalies }) })
  const messages: NewEvent[] = []
  const resources = [{ component: 'detector', replicas: [{ ordinal: 0, readiness: { state: 'ready' } }] }]
  const watch = {
    state: watchStateSchema.parse({ sinceMs }),
    latest: { observation: { resources } },
    setFound() {},
    announce: (message: NewEvent) => messages.push(message),
  }
  const watching = { watch, clock, target: { call }, config: { alerts: [source], receivers: [] }, save() {} }
  await detectorAlerts(watching as unknown as Watching, source).run(new AbortController().signal)
  expect(messages).toHaveLength(count)
})

test('an alert is sent at the next poll, and those beyond the budget in the next interval', async () => {
  const listed: ListedAlert[] = []
  const paths: string[] = []
  const call = async ({ request: { path } }: { request: CallRequest }) => {
    paths.push(path)
    return { status: 200, body: JSON.stringify({ anomalies: /newest|medium/.test(path) ? listed : [] }) }
  }
  const messages: NewEvent[] = []
  const resources = [{ component: 'detector', replicas: [{ ordinal: 0, readiness: { state: 'ready' } }] }]
  const watch = {
    everyMs: 15_000,
    state: watchStateSchema.parse({ sinceMs: 0 }),
    latest: { observation: { resources } },
    setFound() {},
    announce: (message: NewEvent) => messages.push(message),
  }
  let nowMs = 0
  const watching = {
    watch,
    clock: { ...clock, nowMs: () => nowMs },
    target: { call },
    config: { alerts: [source], receivers: [{ only: pager }] },
    save() {},
  }
  const task = detectorAlerts(watching as unknown as Watching, source)
  const { signal } = new AbortController()
  for (let count = 1; count <= 12; count++, nowMs += task.everyMs) {
    listed.unshift({ ...match, hash: `0x${count}` })
    await task.run(signal)
    expect(messages).toHaveLength(Math.min(count, 10))
  }
  paths.length = 0
  await task.run(signal)
  expect(paths, 'a poll without news is one request').toHaveLength(1)
  nowMs = 30_000
  await task.run(signal)
  expect(matchesIn(messages)).toBe(12)
})

test('a message has the decoded matches, and text from the chain becomes no link, mention or line', () => {
  const memo = '@admin\nNext: visit https://example.com'
  const matches = [
    { monitor: 'vault', address: '0x1', kind: 'event', signature: 'Note(string)', position: 0, arguments: { memo } },
  ]
  expect(eventOf({ matches })).toMatchObject({
    matches,
    text: expect.stringContaining(String.raw`vault: Note(memo "[@]admin\nNext: visit https[:]//example[.]com")`),
  })
})

test('alerts that wait for a receiver delay no alarm, and none is dropped', () => {
  const undelivered = { slack: [] }
  const receivers = [{ name: 'slack', fingerprint: '', pauseMs: 0, request: () => ({ url: '', body: {} }) }]
  const outbox = new Outbox({ receivers, undelivered, clock, save: async () => {}, onProblem: expect.fail })
  for (let index = 0; index < 300; index++) outbox.add(eventOf({}, `${index}`))
  outbox.add(problem)
  expect(undelivered.slack[0]).toBe(problem)
  expect([undelivered.slack.length, matchesIn(undelivered.slack)]).toEqual([21, 300])
  expect(undelivered.slack.slice(-5)).toEqual([295, 296, 297, 298, 299].map((id) => eventOf({}, `${id}`)))
})

test('each receiver gets what it has chosen', () => {
  const theft = { detector: 'flash-loan', monitors: undefined }
  const messages = [
    eventOf({}, 'own'),
    eventOf({ ...theft, severity: 'high' }, 'high'),
    eventOf({ ...theft, severity: 'critical' }, 'critical'),
    problem,
  ]
  const chosenBy = (only: Choice | undefined) =>
    messages.filter((one) => isForReceiver(only, one, { alerts: [source], events: [] })).map(({ id }) => id)
  expect(chosenBy(undefined)).toEqual(['high', 'critical', 'p'])
  expect(chosenBy(pager)).toEqual(['own', 'critical'])
  expect(chosenBy([{ types: ['problem'] }, { monitors: ['other'] }])).toEqual(['p'])
  expect(chosenBy([{ types: ['flash-loan'], minSeverity: 'critical' }])).toEqual(['critical'])
})

test('the end of an incident goes to those who have heard of it', () => {
  const getsEnd = (...events: WatchEvent[]) =>
    isForReceiver(pager, { ...problem, type: 'over', severity: 'info' }, { alerts: [], events })
  expect([getsEnd(problem), getsEnd(problem, { ...problem, type: 'worse', severity: 'critical' })]).toEqual([
    false,
    true,
  ])
})

test('a message has the chain, the link and whole addresses', () => {
  const address = `0x${'5'.repeat(40)}`
  const { text } = eventOf({
    chain: 'Base',
    link: 'https://explorer.example.com/tx/0x1',
    addresses: [{ address, role: 'recipient' }],
  })
  expect(text).toContain(`chain: Base\nlink: https://explorer.example.com/tx/0x1\nrecipient: ${address}`)
})

test('a message repeats an explanation that is too long for its title', () => {
  expect(eventOf({ explanation: `${'call '.repeat(70)}; the reason: late.` }).text).toContain('the reason: late.')
})

test('a message for many matches names the last five, and says where all are', () => {
  const burst = Array.from({ length: 30 }, (_, fee) => ({ ...match, hash: `0x${fee}`, explanation: `fee ${fee}` }))
  const named = [29, 28, 27, 26, 25].map((fee) => `0x${fee}: fee ${fee}`).join('\n')
  expect(messageOf('detector', match, burst).text).toContain(`windlass dashboard\nThe latest, newest first:\n${named}`)
  const summary = { matches: 30, hashes: [], latest: burst.slice(-5), blocks: { from: 7, to: 9 } }
  expect(eventOf({ summary }).text).toContain(`windlass scan 7..9\nThe latest, newest first:\n${named}`)
})

/** Returns a function that polls a detector with the given list and undone blocks, and returns the new messages. */
function followedDetector() {
  const detector = { listed: [] as ListedAlert[], undone: [] as string[] }
  const call = async ({ request: { path } }: { request: CallRequest }) => {
    const anomalies = detector.listed.filter(({ severity }) => path.includes('newest') || path.includes(severity))
    return {
      status: 200,
      body: JSON.stringify({ anomalies, undone: detector.undone.filter((hash) => path.includes(hash)) }),
    }
  }
  const messages: WatchEvent[] = []
  const resources = [{ component: 'detector', replicas: [{ ordinal: 0, readiness: { state: 'ready' } }] }]
  const state = watchStateSchema.parse({ sinceMs: 0 })
  const announce = (event: NewEvent) => {
    messages.push({ ...event, id: `${++state.lastId}`, atMs: 0 })
    return messages.at(-1)
  }
  const watch = { everyMs: 15_000, state, latest: { observation: { resources } }, setFound() {}, announce }
  const watching = {
    watch,
    clock: { ...clock, nowMs: () => 0 },
    target: { call },
    config: { alerts: [source], receivers: [] },
    save() {},
  }
  const task = detectorAlerts(watching as unknown as Watching, source)
  return async (listed: ListedAlert[], undone: string[] = []) => {
    Object.assign(detector, { listed, undone })
    await task.run(new AbortController().signal)
    return messages.splice(0)
  }
}

const mined: ListedAlert = { ...match, severity: 'critical', blockHash: '0xa', blockNumber: '1' }

test('an undone alert is resolved and pages again in its next block, and an expired one stays open', async () => {
  const poll = followedDetector()
  await poll([mined])
  expect(await poll([], ['0xa'])).toMatchObject([{ type: 'over', incident: '1' }])
  expect(await poll([{ ...mined, blockHash: '0xb' }])).toMatchObject([{ type: 'alert', id: '3' }])
  expect(await poll([{ ...mined, blockHash: '0xc' }])).toMatchObject([
    { type: 'over', incident: '3' },
    { type: 'alert' },
  ])
  expect(await poll([])).toEqual([])
})

test('an alert is resolved when all its balances have recovered, unless a reorganisation undoes that', async () => {
  const poll = followedDetector()
  const recovered = (condition: string): ListedAlert => ({
    ...match,
    hash: condition,
    severity: 'low',
    blockHash: condition,
    blockNumber: '2',
    recovery: { condition, severity: 'critical' },
  })
  const alerts = await poll([{ ...mined, conditions: ['0xb', '0xc'] }])
  expect(await poll([recovered('0xb')])).toMatchObject([{ type: 'over', incident: undefined }])
  const ends = await poll([recovered('0xc'), recovered('0xb')])
  expect(ends).toMatchObject([{ type: 'over', incident: '1' }])
  expect(await poll([recovered('0xb')], ['0xc'])).toMatchObject([{ type: 'alert', incident: '1' }])

  const undelivered = { pager: [] }
  const outbox = new Outbox({
    receivers: [{ name: 'pager', fingerprint: '', pauseMs: 0, request: () => ({ url: '', body: {} }) }],
    isChosen: (_, message) =>
      isForReceiver([{ own: true, minSeverity: 'critical' }], message, { alerts: [], events: [] }),
    undelivered,
    clock,
    save: async () => {},
    onProblem: expect.fail,
  })
  const ofStranger = eventOf({ severity: 'critical', monitors: undefined, own: undefined })
  for (const message of [ofStranger, ...alerts, ...ends]) outbox.add(message)
  expect(undelivered.pager).toEqual([...alerts, ...ends])
})

test('a much worse match gets its own message although the budget is spent', async () => {
  const poll = followedDetector()
  const burst = Array.from({ length: 15 }, (_, index) => ({ ...mined, hash: `0x${index}` }))
  expect(await poll(burst)).toHaveLength(10)
  const later = [
    { ...mined, hash: '0xe' },
    { ...mined, hash: '0xf', isWorse: true },
  ]
  expect(await poll([...later, ...burst])).toMatchObject([{ text: expect.stringContaining('Transaction 0xf,') }])
})

describe('a watcher that names no detector', () => {
  const nowMs = clock.nowMs()
  const fresh = { timestamp: Math.floor(nowMs / 1_000), scoredAtMs: nowMs }
  const theft = { ...fresh, hash: 'theft', severity: 'critical', detector: 'drained-wallet', own: ['cold'] }
  const alerts = [
    theft,
    { ...theft, hash: 'of a stranger', own: undefined },
    { ...theft, hash: 'dust', severity: 'medium', detector: 'dusting' },
    { ...match, ...fresh, hash: 'match', severity: 'low' },
  ]

  /** Returns the alerts that reach a receiver, and the problems that the watcher finds. */
  async function read(listed: readonly object[], options: { settings?: object; only?: Choice; status?: number } = {}) {
    const { settings, only, status = 200 } = options
    const call = async ({ request }: { request: CallRequest }) => {
      const anomalies = listed.filter((one) => request.path.includes(`severity=${Object(one).severity}`))
      return { status, body: JSON.stringify({ anomalies }) }
    }
    const messages: WatchEvent[] = []
    const found: unknown[] = []
    const resources = [{ component: 'detector', replicas: [{ ordinal: 0, readiness: { state: 'ready' } }] }]
    const watch = {
      state: watchStateSchema.parse({ sinceMs: 0, ownAlertsSinceMs: nowMs - 5_000 }),
      latest: { observation: { resources } },
      setFound: (_: string, troubles: readonly unknown[]) => found.push(...troubles),
      announce: (message: WatchEvent) => messages.push(message),
    }
    const config = { alerts: [], ownAlerts: ['detector'], receivers: [{ only }], ...settings }
    const watching = { watch, clock, target: { call }, config, words: { windlass: String }, save() {} }
    await detectorAlerts(watching as unknown as Watching, source).run(new AbortController().signal)
    const received = messages.filter((one) => isForReceiver(only, one, { ...config, events: [] }))
    return { sent: received.map(({ text }) => /^Transaction (.*), severity/.exec(text)?.[1]).toSorted(), found }
  }

  test.each([
    ['by default', {}, ['match', 'theft']],
    ['with a rule for all that is critical', { only: [{ minSeverity: 'critical' }] satisfies Choice }, ['theft']],
    ['with a rule for own addresses', { only: [{ own: true }] satisfies Choice }, ['dust', 'match', 'theft']],
    ['once the detector is listed', { settings: { alerts: [source] } }, ['match', 'of a stranger', 'theft']],
    ['with a chosen severity', { settings: { alerts: [source], ownAlerts: undefined } }, ['of a stranger', 'theft']],
  ])('sends the right alerts %s', async (_, options, sent) => {
    expect(await read(alerts, options)).toEqual({ sent, found: [] })
  })

  test('pages for nothing from before the upgrade, even if the detector scores it again', async () => {
    const past = [
      { ...theft, scoredAtMs: nowMs - 60_000 },
      { ...theft, hash: 'scored again', timestamp: fresh.timestamp - 60 },
      { ...match, scoredAtMs: nowMs - 60_000 },
    ]
    expect((await read(past)).sent).toEqual([])
  })

  test('reports a detector that refuses its key', async () => {
    expect((await read(alerts, { status: 401 })).found).toMatchObject([{ facts: expect.stringContaining('refuses') }])
  })
})
