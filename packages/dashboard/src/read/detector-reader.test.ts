import { CodedError } from '@windlass/errors/coded-error'
import type { Release } from '@windlass/rollout/release'
import { stackSchema } from '@windlass/stack/stack'
import type { Observation } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { type AskDetector, DetectorReader } from './detector-reader.ts'

const { signal } = new AbortController()
const release = {
  description: stackSchema.parse({
    name: 'local',
    environment: 'local',
    target: 'local',
    preflight: {},
    components: {
      detector: { kind: 'detector', image: 'builtin:detect', sources: [{ kind: 'blocks', path: 'mainnet-sample' }] },
    },
  }),
  rendered: { workloads: [{ component: 'detector', resource: 'detector', replicas: 2 }] },
} as unknown as Release

function alert(hash: string, scoredAtMs = Number(hash)) {
  return { hash, severity: 'low', score: 1, from: '', to: null, value: '0', scoredAtMs }
}

function label(hash: string, labelledAtMs: number, note: string) {
  return { hash, label: 'attack', labelledAtMs, note, transaction: alert(hash) }
}

interface Replica {
  recent?: readonly object[]
  serious?: readonly object[]
  labels?: readonly object[]
  alertsToday?: number
  isStopped?: boolean
  /** Returns the error with which it answers a request. */
  refuses?: (path: string) => Error | undefined
}

/** Reads a detector of two replicas, which a test may change. `asked` collects the requests. */
function detectorOf(...replicas: readonly [Replica, Replica]) {
  const asked: string[] = []
  const ask: AskDetector = async ({ ordinal }, { method, path }) => {
    asked.push(`${ordinal} ${method} ${path}`)
    const { recent = [], serious = [], labels = [], alertsToday, refuses } = replicas[ordinal] ?? {}
    const error = refuses?.(path)
    if (error) throw error
    if (path.includes('labels'))
      return { total: labels.length, labels: path.endsWith('=1') ? labels.slice(-1) : labels }
    const anomalies = path.endsWith('list=serious') ? serious : recent
    if (path.includes('anomalies')) return { total: anomalies.length, anomalies }
    const sources = [{ kind: 'node', name: 'node', phase: 'reading', transactionsScored: 7, alertsToday }]
    return { model: null, sources, transactionsScored: 7, anomalies: 0 }
  }
  const observe = async () => {
    const all = replicas.map((one, ordinal) => ({ ...one, ordinal, name: `detector-${ordinal}`, readiness: {} }))
    const { stopped, running = [] } = Object.groupBy(all, ({ isStopped }) => (isStopped ? 'stopped' : 'running'))
    return { resources: [{ id: 'detector', replicas: running, stopped }] } as unknown as Observation
  }
  const reader = new DetectorReader({ observe }, ask)
  return {
    asked,
    read: async () => (await reader.read(release, signal))[0] ?? expect.fail(),
    confirm: () => reader.label(release, { component: 'detector', hash: '0x1', label: 'attack' }, signal),
  }
}

test('lists the recent and the serious alerts of every replica, each once', async () => {
  const { read } = detectorOf(
    { recent: [alert('0x3')], serious: [alert('0x1')] },
    { recent: [alert('0x3'), alert('0x2')] },
  )
  const { alerts, totalAlerts, silence } = await read()
  expect([alerts.map(({ hash }) => hash), totalAlerts, silence]).toEqual([['0x3', '0x2', '0x1'], 3, undefined])
})

test('names a stopped replica, and lists the alerts of the other', async () => {
  const { read } = detectorOf({ isStopped: true }, { recent: [alert('0x1')] })
  expect(await read()).toMatchObject({ silence: 'detector-0 is stopped.', alerts: [{ hash: '0x1' }] })
})

test('a replica that does not answer keeps what it answered before', async () => {
  const first: Replica = { recent: [alert('0x1')] }
  const { read } = detectorOf(first, {})
  await read()
  first.refuses = () => new Error('connection refused')
  expect(await read()).toMatchObject({ silence: 'connection refused', alerts: [{ hash: '0x1' }] })
})

test('an alert that has left the lists stays with its latest label, but a label alone makes no alert', async () => {
  const ofNoAlert = { ...label('0x2', 3, ''), transaction: { ...alert('0x2'), severity: null } }
  const { read } = detectorOf(
    { labels: [label('0x1', 2, 'later'), ofNoAlert] },
    { labels: [label('0x1', 1, 'earlier')] },
  )
  expect((await read()).alerts).toMatchObject([{ hash: '0x1', label: { label: 'attack', note: 'later' } }])
})

test('reads all labels only when they have changed', async () => {
  const first: Replica = { labels: [label('0x1', 1, 'first')] }
  const { read, asked } = detectorOf(first, {})
  await read()
  await read()
  first.labels = [label('0x1', 2, 'second')]
  expect((await read()).alerts[0]?.label?.note).toBe('second')
  expect(asked.filter((request) => request.includes('skip='))).toHaveLength(2)
})

test('counts the alerts of the day that are no longer listed', async () => {
  const { read } = detectorOf({ recent: [alert('0x1', Date.now())], alertsToday: 12 }, { alertsToday: 11 })
  expect((await read()).alertsToday).toBe(12)
})

test('gives a label to every replica, and fails only if none has stored it', async () => {
  const unknown = new CodedError('DETECT_TRANSACTION_UNKNOWN', '0x1 was not scored recently', { hint: '' })
  const [first, second]: [Replica, Replica] = [{ refuses: () => unknown }, {}]
  const { confirm, asked } = detectorOf(first, second)
  await confirm()
  expect(asked).toEqual(['0 POST /api/v1/labels', '1 POST /api/v1/labels'])
  second.refuses = () => new Error('connection refused')
  await expect(confirm()).rejects.toThrow('connection refused')
  first.isStopped = true
  second.isStopped = true
  await expect(confirm()).rejects.toThrow('no replica of detector runs')
})

test.each([
  [401, 'The request has no valid API key.', expect.stringMatching(/no valid API key\. .* --key-file FILE/)],
  // As a detector answers that only consumes.
  [404, 'There is no route GET /api/v1/anomalies', undefined],
])('after status %i alerts are missing for this reason', async (status, message, why) => {
  const error = new CodedError('DETECT_REFUSED', message, { hint: '', details: { status } })
  const refuses = (path: string) => (path === '/api/v1/stream/status' ? undefined : error)
  const detector = await detectorOf({ refuses }, { refuses }).read()
  expect(detector).toMatchObject({ transactionsScored: 7, alerts: [] })
  expect(detector.alertsProblem).toEqual(why)
})
