import type { Observation } from '@windlass/target/observation'
import { expect, test } from 'vitest'
import { goodBody, simulatedResource } from '../../../testing/simulated-body.ts'
import { whyNotHeld } from './rollout-hold.ts'

const id = 'apps/v1/Deployment/api'
const rolling = (rollingUpdate: object) => ({ strategy: { rollingUpdate } })

test.each([
  [{ replicas: 1 }, {}, undefined],
  [{ replicas: 10, minReadySeconds: 5, progressDeadlineSeconds: 60 }, {}, undefined],
  [{ replicas: 2, ...rolling({ maxSurge: 0, maxUnavailable: 1 }) }, {}, undefined],
  [{ strategy: { type: 'Recreate' } }, {}, 'its strategy is Recreate'],
  [{ replicas: 1, ...rolling({ maxUnavailable: 1 }) }, {}, 'its strategy lets all pods go at once'],
  [{ replicas: 1, ...rolling({ maxSurge: '0%' }) }, {}, 'its strategy lets all pods go at once'],
  [{ replicas: 3 }, { minReadySeconds: 10 }, 'others have set its `minReadySeconds`'],
])('the obstacle to holding %j, to which others have added %j, is: %s', (spec, added, reason) => {
  const resource = { ...simulatedResource({ id, body: goodBody }), body: { spec } }
  const observation = { resources: [], differences: [{ id, to: { spec: { ...spec, ...added } } }] }
  expect(whyNotHeld(resource, observation as unknown as Observation)).toBe(reason)
})

test('a Deployment whose replicas an autoscaler sets is judged by their present number', () => {
  const resource = { ...simulatedResource({ id, body: goodBody }), body: { spec: rolling({ maxUnavailable: 1 }) } }
  const reasonWith = (desiredReplicas: number) =>
    whyNotHeld(resource, { resources: [{ id, desiredReplicas }] } as unknown as Observation)
  expect([1, 3].map(reasonWith)).toEqual(['its strategy lets all pods go at once', undefined])
})
