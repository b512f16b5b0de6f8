import type { IPod } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import type { Live, LiveObject } from '../api/live/live-object.ts'
import { componentAnnotation, digestAnnotation, neverServesGate, probeLabel, testPodLabel } from '../api/ownership.ts'
import { isTestPod, type TestPodSource, testPodOf, withoutReadinessGate } from './test-pod.ts'

const objectOf = (metadata: object) => ({ metadata }) as LiveObject
const podFor = (name: string, template: TestPodSource['template'] = {}) =>
  testPodOf({
    stack: 'shop',
    component: 'backend',
    digest: 'new',
    deployment: objectOf({ name, uid: 'owner' }),
    template,
    lifetimeMs: 90_500,
  })

test('a test pod has the next template, never serves, ends by itself and belongs to its Deployment', () => {
  const spec = { containers: [{ name: 'api' }], readinessGates: [{ conditionType: 'balancer' }] }
  expect(podFor('api', { metadata: { labels: { app: 'api' }, annotations: { team: 'web' } }, spec })).toEqual({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: expect.stringMatching(/^api-test-\w{5}$/),
      labels: {
        app: 'api',
        'pod-template-hash': expect.stringMatching(/^test\w{5}$/),
        [probeLabel]: 'version',
        [testPodLabel]: 'shop',
      },
      annotations: { team: 'web', [componentAnnotation]: 'backend', [digestAnnotation]: 'new' },
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'api', uid: 'owner', controller: true }],
    },
    spec: {
      containers: spec.containers,
      activeDeadlineSeconds: 91,
      readinessGates: [{ conditionType: 'balancer' }, { conditionType: neverServesGate }],
    },
  })
  expect(podFor('api').spec.readinessGates).toEqual([{ conditionType: neverServesGate }])
})

test.each([
  [{ sleep: { seconds: 5 } }, false],
  [{ exec: { command: ['/bin/sleep', '30'] } }, false],
  [{ exec: { command: ['sh', '-c', 'sleep 5 && unlock'] } }, true],
])('the preStop %j stays: %s', (preStop, stays) => {
  const { containers } = podFor('api', { spec: { containers: [{ name: 'api', lifecycle: { preStop } }] } }).spec
  expect(containers[0]?.lifecycle?.preStop).toEqual(stays ? preStop : undefined)
})

test('a long name is cut to a valid host name', () => {
  expect(podFor(`my-${'a'.repeat(47)}.-suffix`).metadata.name).toMatch(/^my-a{47}-test-\w{5}$/)
})

test('only its label marks a test pod', () => {
  const pods = [podFor('api').metadata, { labels: { app: 'api' } }, {}].map(objectOf)
  expect(pods.map(isTestPod)).toEqual([true, false, false])
})

const started = { type: 'ContainersReady', status: 'True' }
const gated = { type: 'Ready', status: 'False', reason: 'ReadinessGatesNotReady' }
const podWith = (...conditions: object[]) => ({ status: { phase: 'Running', conditions } }) as Live<IPod>

test('a test pod counts as ready once its containers are', () => {
  expect(withoutReadinessGate(podWith(gated, started))).toEqual(podWith(started, { type: 'Ready', status: 'True' }))
})

test.each([
  ['on a lost machine', podWith(started, { type: 'Ready', status: 'False' })],
  ['whose containers have no condition yet', podWith(gated)],
  ['whose readiness is not reported yet', podWith(started)],
])('a test pod %s stays unready', (_, pod) => {
  expect(withoutReadinessGate(pod)).toEqual(pod)
})
