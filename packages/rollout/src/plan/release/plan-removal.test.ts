import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { planRemoval, planRemovals } from './plan-removal.ts'

test('an object that is kept is not described as removed', () => {
  const place: Resource = {
    ...{ id: 'sim/place', component: 'namespace', phase: 'infrastructure', needs: [] },
    ...{ digest: 'p', body: {}, stays: true },
  }
  const app: Resource = {
    ...{ id: 'sim/app', component: 'app', phase: 'application', needs: ['sim/place'] },
    ...{ digest: 'a', body: {} },
  }
  const known = [place, app]
  const observation = { atMs: 0, resources: [], warnings: [] }
  const { operations } = planRemoval({ ids: known.map(({ id }) => id), known, observation, volumes: 'keep' })
  expect(operations.map(({ reason }) => reason)).toEqual([
    'app is removed',
    'namespace is kept, outside of any release',
  ])
})

test('a component is only described as removed if none of its objects is kept', () => {
  const object = (id: string, component: string): Resource => ({
    ...{ id, component, phase: 'core', needs: [], digest: id, body: {} },
  })
  const known = [object('v1/Secret/api-secrets-old', 'api'), object('v1/Secret/gone-secrets', 'gone')]
  const operations = planRemovals({
    ids: known.map(({ id }) => id),
    known,
    rendered: [object('v1/Secret/api-secrets-new', 'api')],
    observation: { atMs: 0, resources: [], warnings: [] },
    after: [],
    volumes: 'keep',
    reason: 'goes',
  })
  expect(operations.map(({ reason }) => reason)).toEqual(['Secret api-secrets-old goes', 'gone goes'])
})
