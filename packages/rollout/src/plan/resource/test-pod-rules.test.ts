import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { expect, test } from 'vitest'
import { stackOf } from '../../../testing/simulated-release.ts'
import type { Plan } from '../plan.ts'
import { untestedPodWarnings } from './test-pod-rules.ts'

const labels = { app: 'api' }
const mount = { name: 'data', mountPath: '/data' }
const claim = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }

interface Chart {
  readonly kind?: string
  readonly spec?: object
  readonly pod?: object
  readonly service?: object
  readonly settings?: object
  /** The ids of the resources that Windlass renders from the stack file. */
  readonly rendered?: readonly string[]
}

function warningsOf({ kind = 'Deployment', spec, pod, service, settings, rendered = [] }: Chart) {
  const template = { metadata: { labels }, spec: { containers: [{ name: 'api' }], ...pod } }
  const objects = {
    [`apps/v1/${kind}/api`]: { kind, metadata: { name: 'api' }, spec: { replicas: 2, template, ...spec } },
    'v1/Service/api': { spec: { selector: labels, ...service } },
  }
  const resources = Object.entries(objects).map(
    ([id, body]): Resource => ({ id, body, component: 'shop', phase: 'core', needs: [], digest: 'new' }),
  )
  const id = resources[0]?.id
  const observed = { id, digest: 'old', replicas: [{ readiness: { state: 'ready' } }] }
  const operations = [{ kind: 'apply', resource: id }]
  const workloads = rendered.map((resource) => ({ resource, gates: [] }))
  const plan = { intent: { kind: 'deploy' }, rendered: { resources, workloads }, operations }
  const description = stackOf({ shop: { kind: 'chart', chart: './chart', ...settings } })
  const observation = { resources: [observed], differences: [{ id: 'v1/Service/api', to: {} }] }
  return untestedPodWarnings(plan as unknown as Plan, description, observation as unknown as Observation)
}

test.each<readonly [string, Chart]>([
  ['it signs', { settings: { signs: { api: true } } }],
  ['it migrates data', { settings: { migrates: { api: true } } }],
  ['it writes to a volume', { pod: { ...claim, containers: [{ volumeMounts: [mount] }] } }],
  ['it uses a port of its machine', { pod: { containers: [{ ports: [{ containerPort: 80, hostPort: 80 }] }] } }],
  ['it uses a port of its machine', { pod: { hostNetwork: true } }],
  ['the Service api publishes unready pods', { service: { publishNotReadyAddresses: true } }],
  ['its `maxSurge` is 0', { spec: { strategy: { rollingUpdate: { maxSurge: '0%', maxUnavailable: 1 } } } }],
])('a plan says that a Deployment gets no test pod, because %s', (reason, chart) => {
  expect(warningsOf(chart)).toEqual([expect.stringContaining(`Deployment api gets no test pod, because ${reason}.`)])
})

test.each<readonly [string, Chart]>([
  ['an ordinary Deployment', {}],
  ['a volume that is only read', { pod: { ...claim, containers: [{ volumeMounts: [{ ...mount, readOnly: true }] }] } }],
  ['a test pod that the user has turned off', { settings: { testPod: false }, pod: { hostNetwork: true } }],
  ['a workload that is not of a chart', { kind: 'StatefulSet', rendered: ['apps/v1/StatefulSet/api'] }],
  ['a Deployment without clients', { spec: { strategy: { type: 'Recreate' } }, service: { selector: { app: 'web' } } }],
])('a plan says nothing of %s', (_, chart) => {
  expect(warningsOf(chart)).toEqual([])
})

test('a plan names a Deployment that cannot be held either, and a StatefulSet', () => {
  expect(warningsOf({ spec: { strategy: { type: 'Recreate' } } })).toEqual([
    'No old pod of Deployment api stays until a new one has passed its test requests, because its strategy is Recreate.',
  ])
  expect(warningsOf({ kind: 'StatefulSet' })).toEqual([
    'The new pods of StatefulSet api are tested only after all old ones are replaced.',
  ])
})
