import type { Resource } from '@windlass/target/resource'
import type { ILimitRange, IPodSpec, IResourceQuota, IResourceQuotaSpec } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import type { Live } from '../../../api/live/live-object.ts'
import { type Counted, countedRelease } from '../quota-usage.ts'
import { podGroups } from '../rendered-pods.ts'
import { judgeQuota } from './quota.ts'

const resources = { requests: { cpu: '100m', memory: '32Mi' }, limits: { memory: '64Mi' } }
const container = { name: 'main', resources }

function resource(body: { kind: string; metadata: { name: string } }): Resource {
  const id = `v1/${body.kind}/${body.metadata.name}`
  return { id, component: 'api', phase: 'core', needs: [], digest: '', body }
}

function deployment(replicas?: number): Resource {
  const strategy = { type: 'RollingUpdate', rollingUpdate: { maxSurge: 1 } }
  const spec = {
    ...(replicas !== undefined && { replicas }),
    strategy,
    template: { spec: { containers: [container] } },
  }
  return resource({ ...{ kind: 'Deployment', metadata: { name: 'api' } }, ...{ spec } })
}

const live = { uid: '', resourceVersion: '', creationTimestamp: '' }

function quota(hard: Record<string, string>, used: Record<string, string> = {}): Live<IResourceQuota> {
  return {
    apiVersion: 'v1',
    kind: 'ResourceQuota',
    metadata: { ...live, name: 'team' },
    spec: { hard },
    status: { used },
  }
}

const pod: IPodSpec = { containers: [container] }
const nothing: Counted = { pods: [], claims: [], services: [] }

function judgedOf(
  resources: readonly Resource[],
  spec: IResourceQuotaSpec,
  { used = {}, present = {} }: { used?: Record<string, string>; present?: Partial<Counted> } = {},
) {
  const wanted = countedRelease({ resources }, 'standard')
  const quotas = [{ ...quota({}, used), spec }]
  return judgeQuota({ quotas, ranges: [], present: { ...nothing, ...present }, wanted, groups: [] })
}

function judged(hard: Record<string, string>, used: Record<string, string> = {}, present: Partial<Counted> = {}) {
  return judgedOf([deployment(2)], { hard }, { used, present })
}

test('two replicas and an additional one during an update fit into the remaining quota', () => {
  expect(judged({ 'requests.memory': '96Mi', pods: '3', 'requests.cpu': '300m', 'limits.memory': '192Mi' }).state).toBe(
    'pass',
  )
  expect(judged({ 'requests.memory': '95Mi' })).toMatchObject({
    state: 'fail',
    detail: 'The quota team allows 95Mi of requests.memory, of which 0 are used; the release needs 96Mi more.',
  })
  expect(judged({ pods: '2' }).state).toBe('fail')
  expect(judged({ cpu: '0.2' }).state).toBe('fail')
  expect(judged({ 'requests.memory': '200Mi' }, { 'requests.memory': '120Mi' }).state).toBe('fail')
})

test('resources already used by the release are not counted twice', () => {
  expect(judged({ 'requests.memory': '96Mi' }, { 'requests.memory': '64Mi' }, { pods: [pod, pod] }).state).toBe('pass')
})

test('an exceeded quota does not matter to a release that needs nothing more', () => {
  const overused = { 'requests.memory': '200Mi' }
  expect(judged({ 'requests.memory': '96Mi' }, overused, { pods: [pod, pod, pod] }).state).toBe('pass')
  expect(judged({ 'requests.memory': '96Mi' }, overused, { pods: [pod, pod] }).state).toBe('fail')
})

test('an autoscaler sets the replicas, and its possible growth is a warning', () => {
  const spec = { scaleTargetRef: { kind: 'Deployment', name: 'api' }, minReplicas: 3, maxReplicas: 5 }
  const scaled = [deployment(), resource({ kind: 'HorizontalPodAutoscaler', metadata: { name: 'api' }, ...{ spec } })]
  expect(judgedOf(scaled, { hard: { pods: '6' } }).state).toBe('pass')
  expect(judgedOf(scaled, { hard: { pods: '5' } })).toMatchObject({
    state: 'warn',
    detail: expect.stringContaining('with all replicas that autoscalers may add, the release needs 6 more'),
  })
  expect(judgedOf(scaled, { hard: { pods: '3' } })).toMatchObject({
    state: 'fail',
    detail: expect.stringContaining('the release needs 4 more'),
  })
})

test('claims count by number, size and class, without the existing ones', () => {
  const claim = { metadata: { name: 'data' }, spec: { resources: { requests: { storage: '10Gi' } } } }
  const template = { spec: { containers: [container] } }
  const set = {
    kind: 'StatefulSet',
    metadata: { name: 'node' },
    spec: { replicas: 3, template, volumeClaimTemplates: [claim] },
  }
  const judge = (hard: Record<string, string>, present: Partial<Counted> = {}) =>
    judgedOf([resource(set)], { hard }, { present }).state
  expect(judge({ 'requests.storage': '30Gi', persistentvolumeclaims: '3' })).toBe('pass')
  expect(judge({ 'requests.storage': '29Gi' })).toBe('fail')
  expect(judge({ persistentvolumeclaims: '2' })).toBe('fail')
  expect(judge({ 'standard.storageclass.storage.k8s.io/requests.storage': '29Gi' })).toBe('fail')
  expect(judge({ 'gold.storageclass.storage.k8s.io/requests.storage': '0' })).toBe('pass')
  const there = { name: 'data-node-0', storageClassName: 'standard', size: '10Gi' }
  expect(judge({ 'requests.storage': '20Gi' }, { claims: [there] })).toBe('pass')
})

test('Services count, including load balancers and node ports', () => {
  const service = (name: string, spec: object) =>
    resource({ kind: 'Service', metadata: { name }, ...{ apiVersion: 'v1', spec } })
  const ports = [{ port: 80 }, { port: 443 }]
  const services = [service('inside', { ports }), service('outside', { type: 'LoadBalancer', ports })]
  const judge = (hard: Record<string, string>) => judgedOf(services, { hard }).state
  expect(judge({ services: '2', 'services.loadbalancers': '1', 'services.nodeports': '2' })).toBe('pass')
  expect(judge({ services: '1' })).toBe('fail')
  expect(judge({ 'services.loadbalancers': '0' })).toBe('fail')
  expect(judge({ 'services.nodeports': '1' })).toBe('fail')
})

test('a quota with a scope only counts matching pods', () => {
  const judge = (spec: IResourceQuotaSpec) => judgedOf([deployment(2)], { hard: { pods: '0' }, ...spec }).state
  expect(judge({ scopes: ['BestEffort'] })).toBe('pass')
  expect(judge({ scopes: ['NotBestEffort'] })).toBe('fail')
  expect(judge({ scopes: ['NotBestEffort', 'Terminating'] })).toBe('pass')
  const ofClass = (operator: 'In' | 'DoesNotExist') => ({
    scopeSelector: {
      matchExpressions: [
        { scopeName: 'PriorityClass' as const, operator, ...(operator === 'In' && { values: ['high'] }) },
      ],
    },
  })
  expect(judge(ofClass('In'))).toBe('pass')
  expect(judge(ofClass('DoesNotExist'))).toBe('fail')
})

test('a limit range applies to each container', () => {
  const range = (limit: Record<string, unknown>): Live<ILimitRange> => ({
    apiVersion: 'v1',
    kind: 'LimitRange',
    metadata: { ...live, name: 'bounds' },
    spec: { limits: [{ type: 'Container', ...limit }] },
  })
  const judge = (limit: Record<string, unknown>) =>
    judgeQuota({
      quotas: [],
      ranges: [range(limit)],
      present: nothing,
      wanted: { least: nothing, most: nothing },
      groups: podGroups({ resources: [deployment(1)] }),
    })
  expect(judge({ max: { memory: '64Mi' }, min: { memory: '32Mi' } }).state).toBe('pass')
  expect(judge({ max: { memory: '63Mi' } })).toMatchObject({
    state: 'fail',
    detail: expect.stringContaining('main of api has 64Mi'),
  })
  expect(judge({ min: { cpu: '200m' } })).toMatchObject({
    state: 'fail',
    detail: expect.stringContaining('at least 200m'),
  })
})
