import type { GateFacts } from '@windlass/facts/gate-state'
import type { RolloutEvent } from '@windlass/rollout/rollout-event'
import { afterEach, describe, expect, test, vi } from 'vitest'
import { ofNode } from '../../../testing/of-node.ts'
import { recordedTerminal } from '../../../testing/recorded-terminal.ts'
import { rolloutReporter } from './rollout-reporter.ts'

type Failed = Extract<RolloutEvent, { type: 'operation-failed' }>

function linesOf(events: readonly RolloutEvent[]): readonly string[] {
  const { terminal, stdout, stderr } = recordedTerminal()
  {
    using reporter = rolloutReporter({ terminal, isVerbose: true })
    for (const event of events) reporter.emit(event)
  }
  expect(stdout()).toBe('')
  return stderr().split('\n').slice(0, -1)
}

const started: RolloutEvent = { type: 'operation-started', ...ofNode, reason: 'node must be ready' }
const waiting = (atMs: number, reason: string, facts?: GateFacts): RolloutEvent => ({
  type: 'operation-progress',
  ...ofNode,
  atMs,
  verdict: { state: 'waiting', reason },
  facts,
})

describe('the lines of --verbose', () => {
  afterEach(() => void vi.useRealTimers())

  test('report what a gate waits for after some time, even without new events', () => {
    vi.useFakeTimers()
    const { terminal, stderr } = recordedTerminal()
    using reporter = rolloutReporter({ terminal, isVerbose: true })
    const { atMs } = started
    reporter.emit(started)
    reporter.emit(waiting(atMs + 100, 'node-1 is starting'))
    reporter.emit(waiting(atMs + 200, 'node-2 does not answer'))
    vi.advanceTimersByTime(1_700)
    expect(stderr()).toBe('')
    vi.advanceTimersByTime(200)
    expect(stderr()).toMatch(/^core +node: waiting: node-2 does not answer\n$/)
  })

  test('report each reason for waiting once and briefly, even if two alternate', () => {
    const { atMs } = started
    const error = `api: ErrImagePull: ${'unexpected status from HEAD request '.repeat(20)}500 Internal Server Error`
    const reasons = [error, 'api: ImagePullBackOff', error, 'api: ImagePullBackOff', error]
    const lines = linesOf([started, ...reasons.map((reason, index) => waiting(atMs + (index + 1) * 5_000, reason))])
    expect(lines).toHaveLength(2)
    expect(lines[0]).toMatch(/^core +node: waiting: api: ErrImagePull: .* … .*500 Internal Server Error$/)
    expect(lines[0]?.length).toBeLessThan(250)
  })

  test('show a release from start to end', () => {
    const failure: Failed['failure'] = { ordinals: [0], cause: 'gate-failed', detail: 'node-0 has failed', atMs: 0 }
    expect(
      linesOf([
        { type: 'release-taken-over', release: 2, atMs: 0 },
        { type: 'release-started', release: 3, intent: { kind: 'deploy' }, changes: ['node: image 1 → 2'], atMs: 0 },
        { type: 'plan-started', stage: 'release', operations: 2, warnings: ['Make sure that it is off.'], atMs: 0 },
        { type: 'phase-started', stage: 'release', phase: 'core', atMs: 0 },
        { type: 'operation-started', ...ofNode, kind: 'apply', reason: 'node changes' },
        started,
        { type: 'operation-failed', ...ofNode, tookMs: 900, failure },
        { type: 'operation-stopped', ...ofNode, tookMs: 900, detail: 'something else failed' },
        { type: 'evidence-written', evidence: 'evidence-000003', cause: 'crash', paragraph: 'It crashed.', atMs: 0 },
        { type: 'rollback-started', from: 3, to: 1, cause: 'node-0 has failed.', atMs: 0 },
        {
          type: 'operation-finished',
          ...ofNode,
          tookMs: 20,
          facts: { kind: 'endpoint', ready: 1, answering: 1, wanted: 1 },
        },
        { type: 'phase-finished', stage: 'rollback', phase: 'core', tookMs: 1_200, atMs: 0 },
        { type: 'release-finished', release: 3, status: 'rolled-back', atMs: 0 },
      ]),
    ).toEqual([
      'release 2 was interrupted; continuing from the running state',
      'release 3, changes node: image 1 → 2',
      'warning: Make sure that it is off.',
      'core           node changes',
      'core           node: FAILED: node-0 has failed',
      'rolling back release 3 to release 1: node-0 has failed.',
    ])
  })

  test('show objects of a component that are applied in sequence as one line, unless they differ', () => {
    const apply = (component: string, reason: string): RolloutEvent[] => {
      const operation = { ...ofNode, kind: 'apply', component, operation: `apply:${reason}` } as const
      return [
        { type: 'operation-started', ...operation, reason },
        { type: 'operation-finished', ...operation, tookMs: 5 },
      ]
    }
    expect(
      linesOf([
        ...apply('node', 'NetworkPolicy node is created'),
        ...apply('page', 'page changes'),
        ...apply('node', 'Service node is created'),
        ...apply('node', 'node is created'),
        started,
        waiting(2_000, 'connection refused'),
        ...apply('node', 'Ingress node is created'),
        { type: 'phase-finished', stage: 'release', phase: 'core', tookMs: 1_200, atMs: 0 },
        ...apply('entry', 'entry is created'),
      ]),
    ).toEqual([
      'core           node is created (2 other objects first)',
      'core           node: waiting: connection refused',
      'core           page changes',
      'core           node: Ingress node is created',
      'core           entry is created',
    ])
  })

  test('name the failed probes of a new replica only once its start takes long', () => {
    const refused = 'node-0 is progressing (Starting): connection refused'
    const replicas = [{ name: 'node-0', state: 'progressing', reason: 'Starting', current: true }] as const
    const events = [
      waiting(3_000, refused, { kind: 'replicas', replicas }),
      waiting(6_000, 'no replica of node is ready yet', { kind: 'endpoint', ready: 0, answering: 0, wanted: 1 }),
      waiting(21_000, refused, { kind: 'replicas', replicas }),
    ]
    expect(linesOf([started, ...events])).toEqual([
      'core           node: waiting: node-0 is starting',
      `core           node: waiting: ${refused}`,
    ])
  })

  test('omit short waits', () => {
    expect(linesOf([started, waiting(1_900, 'connection refused')])).toEqual([])
  })

  test('report what a gate waits for again only if it changes, and not at once', () => {
    expect(
      linesOf([
        started,
        waiting(2_000, 'at height 3'),
        waiting(4_500, 'at height 4'),
        waiting(4_600, 'node-1 is missing'),
        waiting(9_000, 'node-2 has 0 of 1 peers'),
        waiting(10_000, 'node-2 lags'),
      ]),
    ).toEqual([
      'core           node: waiting: at height 3',
      'core           node: waiting: node-1 is missing',
      'core           node: waiting: node-2 has 0 of 1 peers',
    ])
  })

  test('leave the final verdict to the failure that follows', () => {
    const final: RolloutEvent = {
      type: 'operation-progress',
      ...ofNode,
      atMs: 5_000,
      verdict: { state: 'fail', reason: 'forked' },
    }
    expect(linesOf([started, final])).toEqual([])
  })
})
