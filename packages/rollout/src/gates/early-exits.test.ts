import { type ObservedReplica, withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { EarlyExits } from './early-exits.ts'

const readiness = withCondition({ state: 'progressing', reason: 'BackOff', detail: '', sinceMs: 0 })
const crashing = { ordinal: 0, name: 'api-0', digest: 'new', readiness, restarts: 0, addresses: {} }
const ready = { ...crashing, readiness: withCondition({ ...readiness, state: 'ready', reason: 'Ready' }) }
const exits = (...codes: number[]) =>
  codes.map((code, atMs) => [
    { ...crashing, restarts: atMs + 1, lastEnd: { atMs, detail: `exited with code ${code}` } },
  ])

function lastVerdict(observations: readonly ObservedReplica[][]) {
  const follower = new EarlyExits('new')
  return observations
    .map((replicas) => follower.judge({ id: '', component: 'api', digest: 'new', readiness, replicas }))
    .at(-1)
}

test('four equal exits fail a version that has never been ready', () => {
  expect(lastVerdict(exits(1, 1, 1, 1))).toBe('api-0 exited with code 1, 4 times, and has never been ready')
})

test.each([
  ['three exits that are seen twice', [...exits(1, 1, 1), ...exits(1, 1, 1)]],
  ['different exits', exits(1, 2, 1, 2)],
  ['exits after it was ready', [[ready], ...exits(1, 1, 1, 1)]],
  ['exits beside a serving replica', exits(1, 1, 1, 1).map((one) => [...one, { ...ready, digest: 'old' }])],
])('%s fail nothing', (_, observations) => {
  expect(lastVerdict(observations)).toBeUndefined()
})
