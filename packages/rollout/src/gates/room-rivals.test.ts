import { type Observation, withCondition } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { RoomRivals } from './replicas-ready.ts'

const id = 'apps/v1/Deployment/api'
const having = (state: 'progressing' | 'failed' | 'ready', reason: string) => ({
  readiness: withCondition({ state, reason, detail: '', sinceMs: 0 }),
})
const unplaced = { id, ...having('failed', 'Unschedulable'), replicas: [having('failed', 'Unschedulable')] }
const other = { id: 'apps/v1/Deployment/web', ...having('progressing', 'Updating') }
const rolling = { ...other, replicas: [having('progressing', 'Updating'), having('progressing', 'Starting')] }
const observation = (atMs: number, ...resources: readonly object[]) => ({ atMs, resources }) as unknown as Observation

test('a workload without room waits while another one rolls out, and until its old pods have ended', () => {
  const rivals = new RoomRivals(id)
  expect(rivals.judge(observation(0, unplaced, rolling))).toMatchObject({ state: 'waiting', isUntimed: true })
  // A rollout that is stuck must not keep the time limit from running.
  expect(rivals.judge(observation(1_000, unplaced, rolling))).toMatchObject({ isUntimed: undefined })
  expect(rivals.judge(observation(20_000, unplaced))).toMatchObject({ state: 'waiting' })
  expect(rivals.judge(observation(40_000, unplaced))).toBeUndefined()
})

test('two workloads without room do not wait for each other', () => {
  const blocked = { ...rolling, replicas: [...rolling.replicas, having('progressing', 'Unschedulable')] }
  expect(new RoomRivals(id).judge(observation(0, unplaced, blocked))).toBeUndefined()
})
