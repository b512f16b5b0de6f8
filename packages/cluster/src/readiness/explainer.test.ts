import type { CallReply } from '@windlass/interfaces/caller'
import type { IPod } from 'kubernetes-models/v1'
import { expect, onTestFinished, test, vi } from 'vitest'
import { MemoryApi } from '../../testing/memory-api.ts'
import type { Live, LiveEvent } from '../api/live/live-object.ts'
import { Explainer } from './explainer.ts'

const unready = {
  metadata: { name: 'node-0', uid: 'uid-0', resourceVersion: '1', creationTimestamp: '2026-01-01T00:00:00Z' },
  spec: {
    containers: [
      {
        name: 'node',
        ports: [{ name: 'http', containerPort: 8080 }],
        readinessProbe: { httpGet: { path: '/health/ready', port: 'http' } },
      },
    ],
  },
  status: { containerStatuses: [{ name: 'node', ready: false, restartCount: 0, state: { running: {} } }] },
} as unknown as Live<IPod>

const password = 'correct horse'
const secrets = { valuesOf: async () => [password] }

/** The explanation of a pod that sent this reply. */
async function explanationOf(pod: Live<IPod>, more: Partial<Asked> = {}) {
  const { reply = { status: 404, body: '' }, events = [], secrets: known = secrets } = more
  const scope = { connection: new MemoryApi().connect(), namespace: 'tested', stack: 'tested' }
  const explainer = new Explainer(scope, known, async () => reply)
  await explainer.ask({ pods: [pod], events })
  return explainer.explanations.get('uid-0')
}

interface Asked {
  readonly reply: CallReply
  readonly events: readonly LiveEvent[]
  readonly secrets: typeof secrets
}

const check = (name: string, state: 'pass' | 'fail', reason: string) => ({ name, state, reason })
const report = (state: 'pass' | 'fail', ...checks: readonly ReturnType<typeof check>[]) =>
  JSON.stringify({ state, checks })

test.each([
  [
    'the failed checks',
    { status: 503, body: report('fail', check('lag', 'pass', '0 blocks'), check('peers', 'fail', '0 of 1')) },
    'peers: 0 of 1',
  ],
  [
    'that it passes, without its checks',
    { status: 200, body: report('pass', check('peers', 'pass', '2 of 1')) },
    '/health/ready passes now; the next probe follows soon',
  ],
  ['the response of other programs', { status: 500, body: 'no database\n' }, '/health/ready answers 500: no database'],
  ['a status without a body', { status: 404, body: '' }, '/health/ready answers 404'],
])('the probe result of an unready pod is %s', async (_what, reply, expected) => {
  expect((await explanationOf(unready, { reply }))?.probe).toBe(expected)
})

const said = `cannot connect to postgres://user:${password}@store`
const masked = 'cannot connect to postgres://user:***@store'

/** The pod after its program ended with this message. */
function endedWith(message: string): Live<IPod> {
  const terminated = { exitCode: 1, message }
  const status = { name: 'node', ready: false, restartCount: 0, state: { terminated } }
  return { ...unready, status: { containerStatuses: [status] } } as unknown as Live<IPod>
}

/** The pod with a command as its readiness probe. */
const probedByCommand = {
  ...unready,
  spec: { containers: [{ name: 'node', readinessProbe: { exec: { command: ['is-ready'] } } }] },
} as unknown as Live<IPod>

test('values of its secrets are masked in all output of a pod', async () => {
  const events = [{ reason: 'Unhealthy', message: said, involvedObject: { uid: 'uid-0' }, metadata: unready.metadata }]
  const reply = { status: 500, body: said }
  expect((await explanationOf(unready, { reply }))?.probe).toBe(`/health/ready answers 500: ${masked}`)
  expect((await explanationOf(probedByCommand, { events: events as unknown as readonly LiveEvent[] }))?.probe).toBe(
    masked,
  )
  expect((await explanationOf(endedWith(said)))?.lastLines).toEqual({ node: masked })
})

test('output of a pod is omitted if its secrets are unknown', async () => {
  const secrets = { valuesOf: () => Promise.reject(new Error('forbidden')) }
  expect((await explanationOf(endedWith(said), { secrets }))?.lastLines).toEqual({
    node: '(not shown, because the secrets that it may contain cannot be read)',
  })
})

test('the last output of a pod is shown as soon as its secrets can be read', async () => {
  vi.useFakeTimers({ toFake: ['performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const valuesOf = vi.fn(secrets.valuesOf).mockRejectedValueOnce(new Error('too slow'))
  const scope = { connection: new MemoryApi().connect(), namespace: 'tested', stack: 'tested' }
  const explainer = new Explainer(scope, { valuesOf }, () => Promise.reject(new Error('it has ended')))
  const seen = { pods: [endedWith(said)], events: [] }
  await explainer.ask(seen)
  expect(await explainer.ask(seen)).toBe(false)
  vi.advanceTimersByTime(5_000)
  expect(await explainer.ask(seen)).toBe(true)
  expect(explainer.explanations.get('uid-0')?.lastLines).toEqual({ node: masked })
  vi.advanceTimersByTime(5_000)
  expect(await explainer.ask(seen)).toBe(false)
})

test('secrets are not read for a pod without output', async () => {
  const valuesOf = vi.fn(secrets.valuesOf)
  await explanationOf(unready, { secrets: { valuesOf }, reply: { status: 503, body: '' } })
  await explanationOf(unready, { secrets: { valuesOf }, reply: { status: 200, body: 'well' } })
  expect(valuesOf).not.toHaveBeenCalled()
})
