import type { RolloutEvent } from '@windlass/rollout/rollout-event'
import { failed, verified, withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { ofNode } from '../../../testing/of-node.ts'
import { recordedTerminal } from '../../../testing/recorded-terminal.ts'
import { failureLines, successLines } from '../outcome-lines.ts'
import { rolloutReporter } from './rollout-reporter.ts'
import { stepReporter } from './step-reporter.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

const started: RolloutEvent = { type: 'operation-started', ...ofNode, reason: 'node must be ready' }

test('a pipe gets a sign of life while something is awaited', () => {
  const { terminal, stderr } = recordedTerminal()
  using reporter = rolloutReporter({ terminal })
  reporter.emit(started)
  vi.advanceTimersByTime(40_000)
  reporter.emit({ type: 'operation-finished', ...ofNode, tookMs: 0 })
  vi.advanceTimersByTime(60_000)
  expect(stderr()).toBe([10, 24, 38].map((s) => `  waiting for node (${s} s): node must be ready\n`).join(''))
})

test.each([
  ['has served', true, '  node  rolled back, down for up to 2 s\n'],
  ['has never been ready', false, '  node  rolled back, down for up to 22 s\n'],
])('the downtime of a rollback after a version that %s', (_, hasServed, line) => {
  const { terminal, stderr } = recordedTerminal()
  using reporter = rolloutReporter({ terminal })
  const components = [{ component: 'node', effect: 'updated', operations: 1, hasOutage: true }] as const
  const replace = (stage: 'release' | 'rollback', atMs: number, isFinished: boolean) => {
    reporter.emit({ type: 'plan-started', stage, operations: 1, components, warnings: [], atMs })
    reporter.emit({ type: 'operation-started', ...ofNode, kind: 'apply', stage, reason: 'node changes', atMs })
    if (isFinished) reporter.emit({ type: 'operation-finished', ...ofNode, stage, tookMs: 2_000, atMs: atMs + 2_000 })
  }
  replace('release', 0, hasServed)
  replace('rollback', 20_000, true)
  expect(stderr()).toContain(line)
})

test('the downtime begins after the wait for a proposal', () => {
  const { terminal, stderr } = recordedTerminal()
  using reporter = rolloutReporter({ terminal })
  const components = [{ component: 'node', effect: 'updated', operations: 1, hasOutage: true }] as const
  const verdict = { state: 'waiting', reason: 'node changes' } as const
  reporter.emit({ type: 'plan-started', stage: 'release', operations: 1, components, warnings: [], atMs: 0 })
  reporter.emit({ type: 'operation-started', ...ofNode, kind: 'apply', reason: 'node changes', atMs: 0 })
  reporter.emit({ type: 'operation-progress', ...ofNode, verdict, endsDelay: true, atMs: 60_000 })
  reporter.emit({ type: 'operation-finished', ...ofNode, tookMs: 100_000, atMs: 100_000 })
  expect(stderr()).toContain('down for up to 40 s')
})

test('a terminal gets one line, which makes room for a warning', () => {
  const { terminal, stderr } = recordedTerminal()
  using reporter = rolloutReporter({ terminal: { ...terminal, stderr: { ...terminal.stderr, isTerminal: true } } })
  reporter.emit(started)
  vi.advanceTimersByTime(2_000)
  expect(stderr()).toMatch(/^[^\n]*waiting for node \(2 s\)[^\n]*$/)
  reporter.emit({ type: 'plan-started', stage: 'rollback', operations: 1, warnings: ['A key stays.'], atMs: 0 })
  expect(stderr().split('\r\u001b[2K').at(-1)).toBe('warning: A key stays.\n')
})

test('trouble that does not fail the release is not called a failure with --verbose either', () => {
  const { terminal, stderr } = recordedTerminal()
  using reporter = rolloutReporter({ terminal, isVerbose: true })
  const failure = { cause: 'gate-failed' as const, detail: 'it hangs', ordinals: [], atMs: 0 }
  reporter.emit({ type: 'operation-failed', ...ofNode, tookMs: 0, failure, isExcused: true })
  expect(stderr()).toBe('core           node: in trouble, which does not fail this release: it hangs\n')
})

test.each([rolloutReporter, stepReporter])('a record that cannot be stored is a warning of %o', (reporterOf) => {
  const { terminal, stderr } = recordedTerminal()
  const context = { terminal, format: 'text' } as const
  using reporter = reporterOf(context)
  reporter.emit({ type: 'record-lost', what: 'the verdict', detail: 'the disk is full', atMs: 0 })
  expect(stderr()).toBe('warning: cannot store the verdict: the disk is full\n')
})

test('the log gives way to notes, but keeps its decisive line', () => {
  const logLines = ['one', 'two', 'Error: no key', '  at main']
  const parts = { summary: 'api-0 crashes.', quote: 'Error: no key' }
  const verdict = { ...failed, cause: { kind: 'crash', what: 'api-0 crashes: Error: no key.', parts }, logLines }
  const notes = Array.from({ length: 12 }, (_, index) => `Volume ${index} is kept.`)
  expect(failureLines('Release 2', verdict, { notes })).toEqual([
    'Release 2 failed: api-0 crashes.',
    '  Error: no key',
    'It is unknown what serves now.',
    ...notes,
  ])
})

test.each([
  ['unknown', 'is complete, but not verified'],
  ['route', 'is complete, but not verified'],
  ['first-start', 'is ready'],
  ['kept-documents', 'is otherwise verified'],
] as const)('with a doubt of the kind %s, a release %s', (kind, words) => {
  const verdict = withUnverifiedChecks(verified, [{ what: 'something was not seen', command: 'windlass verify', kind }])
  expect(successLines('Release 2', verdict, { tookMs: 1_000 }).at(-1)).toBe(`Release 2 ${words} (1 s).`)
})
