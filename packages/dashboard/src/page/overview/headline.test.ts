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
    sentence: 'Release 1 runs no replicas, and has 1 problem.',
  })
})
