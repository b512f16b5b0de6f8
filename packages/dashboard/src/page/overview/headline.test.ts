import { expect, test } from 'vitest'
import type { Overview } from '../../dashboard-state.ts'
import { headlineOf } from './headline.ts'

test('does not say that a release serves whose adopted workloads are all scaled to zero', () => {
  const overview: Overview = {
    target: 'simulated',
    allowsChanges: false,
    release: 1,
    state: 'degraded',
    reasons: [{ state: 'degraded', component: 'app', reason: 'apps/v1/Deployment/api was changed by hand' }],
    notes: [],
    checks: [],
    components: [{ name: 'app', phase: 'core', runs: false, canScale: false, links: [], wanted: 0, replicas: [] }],
  }
  expect(headlineOf({ state: { overview }, problems: {} })).toEqual({
    tone: 'warn',
    sentence: 'Degraded. Release 1 runs no replicas, and has 1 problem.',
  })
})

test('names a workload that is down beside one that serves', () => {
  const replica = { name: 'web-0', ordinal: 0, state: 'ready', sinceMs: 0, restarts: 0, addresses: {} } as const
  const app = { name: 'app', phase: 'core', runs: true, canScale: false, links: [], wanted: 2, replicas: [replica] }
  const overview: Overview = {
    target: 'simulated',
    allowsChanges: false,
    release: 1,
    state: 'unhealthy',
    reasons: [{ state: 'unhealthy', component: 'app', reason: '0 of 1 replicas of api serve' }],
    notes: [],
    checks: [],
    components: [{ ...app, downWorkloads: ['api'] }],
  }
  expect(headlineOf({ state: { overview }, problems: {} }).sentence).toBe(
    'Unhealthy. api does not serve; the rest runs.',
  )
})

test('does not call a stack healthy whose state can no longer be read', () => {
  const nothing = { reasons: [], notes: [], checks: [], components: [] }
  const overview: Overview = { target: 'simulated', allowsChanges: false, release: 1, state: 'healthy', ...nothing }
  expect(headlineOf({ state: { overview }, problems: { overview: 'The cluster does not answer.' } })).toEqual({
    tone: 'warn',
    sentence: 'Unknown. The state could not be read.',
  })
})
