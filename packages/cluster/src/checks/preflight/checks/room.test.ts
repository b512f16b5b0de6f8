import type { INode, IPod, IPodSpec } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import type { Live } from '../../../api/live/live-object.ts'
import type { PodGroup } from '../rendered-pods.ts'
import { judgeRoom } from './room.ts'

const live = { uid: '', resourceVersion: '', creationTimestamp: '' }

function node(name: string, rest: Partial<INode['spec']> = {}): Live<INode> {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { ...live, name, labels: { disk: name } },
    spec: rest,
    status: {
      allocatable: { cpu: '2', memory: '4Gi' },
      conditions: [
        { type: 'Ready', status: 'True', lastHeartbeatTime: '', lastTransitionTime: '', reason: '', message: '' },
      ],
    },
  } as Live<INode>
}

function group(options: {
  memory: string
  replicas: number
  surge?: number
  growth?: number
  spec?: Partial<IPodSpec>
}): PodGroup {
  const { memory, replicas, surge = 0, growth = 0, spec } = options
  const containers = [{ name: 'main', resources: { requests: { cpu: '100m', memory } } }]
  const template = { metadata: { labels: {}, annotations: {} }, spec: { containers, ...spec } }
  const names = { resource: 'a', component: 'api', kind: 'Deployment', name: 'api' }
  return { ...names, template, replicas, surge, growth, claims: [] }
}

const three = [node('one'), node('two'), node('three')]
const judged = (groups: readonly PodGroup[], nodes = three, others: readonly Live<IPod>[] = []) =>
  judgeRoom(nodes, others, groups).state

test('pods must fit individually, not only in total', () => {
  expect(judged([group({ memory: '3Gi', replicas: 3 })])).toBe('pass')
  expect(judged([group({ memory: '3Gi', replicas: 4 })])).toBe('fail')
  expect(judged([group({ memory: '2Gi', replicas: 6 })])).toBe('pass')
  expect(judged([group({ memory: '5Gi', replicas: 1 })])).toBe('fail')
})

test('missing room for additional pods during an update is a warning', () => {
  expect(judged([group({ memory: '4Gi', replicas: 3, surge: 1 })])).toBe('warn')
  expect(judged([group({ memory: '4Gi', replicas: 2, surge: 1 })])).toBe('pass')
})

test('missing room for autoscalers is a warning', () => {
  expect(judged([group({ memory: '4Gi', replicas: 1, growth: 2 })])).toBe('pass')
  expect(judged([group({ memory: '4Gi', replicas: 1, growth: 3 })])).toBe('warn')
})

test('resources requested by other pods are not available', () => {
  const other = {
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { ...live, name: 'other' } },
    spec: { nodeName: 'one', containers: [{ name: 'main', resources: { requests: { memory: '2Gi' } } }] },
  } as Live<IPod>
  expect(judged([group({ memory: '3Gi', replicas: 3 })], three, [other])).toBe('fail')
})

test('a machine accepts no more pods than its kubelet allows', () => {
  const small = {
    ...node('one'),
    status: { ...node('one').status, allocatable: { cpu: '2', memory: '4Gi', pods: '3' } },
  }
  const other = {
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { ...live, name: 'other' } },
    spec: { nodeName: 'one', containers: [{ name: 'main' }] },
  } as Live<IPod>
  expect(judged([group({ memory: '1Mi', replicas: 2 })], [small], [other])).toBe('pass')
  expect(judged([group({ memory: '1Mi', replicas: 3 })], [small], [other])).toBe('fail')
})

test('only machines that a pod may run on count', () => {
  const one = group({ memory: '1Gi', replicas: 1, spec: { nodeSelector: { disk: 'one' } } })
  expect(judged([one])).toBe('pass')
  expect(judged([one], [node('two')])).toBe('fail')
  const taints = [{ key: 'gpu', value: 'yes', effect: 'NoSchedule' as const }]
  const tainted = [node('one', { taints })]
  expect(judged([group({ memory: '1Gi', replicas: 1 })], tainted)).toBe('fail')
  const tolerations = [{ key: 'gpu', operator: 'Exists' as const }]
  expect(judged([group({ memory: '1Gi', replicas: 1, spec: { tolerations } })], tainted)).toBe('pass')
  expect(judged([group({ memory: '1Gi', replicas: 1 })], [node('one', { unschedulable: true })])).toBe('fail')
})

test('pods with anti-affinity need separate machines', () => {
  const rules = [{ topologyKey: 'kubernetes.io/hostname', labelSelector: {} }]
  const spec = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: rules } } }
  expect(judged([group({ memory: '1Mi', replicas: 3, spec })])).toBe('pass')
  expect(judged([group({ memory: '1Mi', replicas: 4, spec })])).toBe('fail')
})

test('missing room is only a warning where machines may be added', () => {
  const large = [group({ memory: '5Gi', replicas: 1 })]
  expect(judged(large, [node('one', { providerID: 'aws:///eu-west-1a/i-1' })])).toBe('warn')
  expect(judged(large, [])).toBe('warn')
  expect(judged(large, [node('one', { providerID: 'kind://docker/kind/one' })])).toBe('fail')
})
