import { expect, test } from 'vitest'
import type { ProcessExit } from '../state/set-status.ts'
import { judgeEnd } from './judge-end.ts'

const exitAt = (endedAtMs: number, how: Partial<ProcessExit> = {}): ProcessExit => ({
  run: 1,
  digest: 'd',
  revision: 'r',
  pid: 1,
  startedAtMs: 0,
  endedAtMs,
  cause: 'exited',
  code: 1,
  signal: null,
  ...how,
})

const judge = (endsAtMs: readonly number[], how: Partial<ProcessExit> & { policy?: 'always' | 'on-failure' } = {}) => {
  const { policy = 'always', ...exit } = how
  const exits = endsAtMs.map((endedAtMs) => exitAt(endedAtMs, exit))
  const last = exits.at(-1) ?? exitAt(0)
  return judgeEnd({ restart: { policy, budget: 3, windowMs: 60_000 }, exits, exit: last, unwell: undefined })
}

test('the delay before a restart doubles with each exit in the window', () => {
  expect(judge([1_000]).restMs).toBe(250)
  expect(judge([1_000, 2_000]).restMs).toBe(500)
  expect(judge([1_000, 2_000, 3_000]).restMs).toBe(1_000)
})

test('one exit more than the budget is a failure, and final only for a job', () => {
  const detail = 'exited with code 1; exited 4 times within 60 s; at most 3 restarts are allowed'
  expect(judge([1_000, 2_000, 3_000, 4_000], { policy: 'on-failure' })).toEqual({
    finding: { state: 'failed', reason: 'CrashLoop', detail },
    restMs: Number.POSITIVE_INFINITY,
  })
  expect(judge([1_000, 2_000, 3_000, 4_000])).toEqual({
    finding: { state: 'failed', reason: 'CrashLoop', detail: `${detail}; it is tried again in 60 s` },
    restMs: 60_000,
  })
})

test('a job that is stopped at its time limit has failed, also if it then exits with 0', () => {
  const exit = exitAt(5_000, { cause: 'live-probe', code: 0 })
  const restart = { policy: 'on-failure', budget: 0, windowMs: 5_000 } as const
  const { finding } = judgeEnd({ restart, exits: [exit], exit, unwell: 'it ran for more than 5 s' })
  expect(finding.state).toBe('failed')
  expect(finding.detail).toContain('was stopped because it ran for more than 5 s')
})

test('a service that keeps crashing is tried once a minute, until it has run for a while', () => {
  const restOf = (loops: number, ranMs: number) => {
    const exit = exitAt(ranMs)
    const restart = { policy: 'always', budget: 3, windowMs: 60_000 } as const
    return judgeEnd({ restart, exits: [exit], exit, unwell: undefined, loops }).restMs
  }
  expect([1, 50].map((loops) => restOf(loops, 100))).toEqual([60_000, 60_000])
  expect(restOf(4, 61_000)).toBe(250)
})

test('exits before the window do not count', () => {
  expect(judge([1_000, 2_000, 3_000, 63_000]).restMs).toBe(250)
})

test('exit code 0 completes a job, but not a service', () => {
  expect(judge([1_000], { code: 0, policy: 'on-failure' }).finding).toMatchObject({
    state: 'ready',
    reason: 'Completed',
  })
  expect(judge([1_000], { code: 0 }).finding.reason).toBe('BackOff')
})

test('an exit is described by its signal, its code, or as unknown', () => {
  expect(judge([1], { code: null, signal: 'SIGKILL' }).finding.detail).toContain('was killed by SIGKILL')
  expect(judge([1], { code: null }).finding.detail).toContain('exit code is unknown')
})
