import type { IPod } from 'kubernetes-models/v1'
import { expect, test } from 'vitest'
import { seenOnly } from '../../testing/see-release.ts'
import type { Live, LiveObject } from '../api/live/live-object.ts'
import { ObjectIndex, type ObservedObjects } from '../readiness/object-index.ts'
import { detachedSets, observationOf } from './observation.ts'

const scope = { namespace: 'tests', stack: 'tested' }
const base = { namespace: 'tests', resourceVersion: '1', creationTimestamp: '2026-01-01T00:00:00Z' }
const going = { deletionTimestamp: '2026-01-01T00:01:00Z' }
const annotations = { 'windlass.dev/component': 'api', 'windlass.dev/digest': 'one' }

function ofDeployment(rest: Partial<ObservedObjects>, metadata: Partial<LiveObject['metadata']> = {}): ObservedObjects {
  const kind = { apiVersion: 'apps/v1', kind: 'Deployment' }
  const object = { metadata: { ...base, name: 'api', uid: 'deployment', annotations, ...metadata } }
  const revisions = [{ metadata: { ...owned('api-1', 'deployment'), annotations } }]
  return seenOnly({ applied: [{ kind, object }], revisions, ...rest })
}

function owned(name: string, owner: string): LiveObject['metadata'] {
  return { ...base, name, uid: name, ownerReferences: [{ kind: 'Owner', name: owner, uid: owner }] }
}

function podOn(nodeName: string, metadata: Partial<LiveObject['metadata']> = {}): ObservedObjects['pods'][number] {
  const own = { ...owned(`api-on-${nodeName}`, 'api-1'), ...metadata }
  return { apiVersion: 'v1', kind: 'Pod', metadata: own, spec: { nodeName, containers: [] } }
}

function lost(name: string): ObservedObjects['nodes'][number] {
  const conditions = [{ type: 'Ready', status: 'Unknown', message: 'Kubelet stopped posting node status.' }]
  return { apiVersion: 'v1', kind: 'Node', metadata: { ...base, name, uid: name }, status: { conditions } }
}

test('an object being deleted counts as not applied', () => {
  const [applied] = observationOf(scope, ofDeployment({})).resources
  const [removed] = observationOf(scope, ofDeployment({}, going)).resources
  expect([applied?.digest, removed?.digest]).toEqual(['one', ''])
})

test('a lost node is reported while it has pods of the release, even terminating ones', () => {
  const nodes = [lost('node1'), lost('node2'), lost('node3')]
  const pods = [podOn('node1'), podOn('node2', going)]
  expect(observationOf(scope, ofDeployment({ nodes, pods })).warnings).toEqual([
    'node1 is not ready: Kubelet stopped posting node status.',
    'node2 is not ready: Kubelet stopped posting node status.',
  ])
})

test('machines of the release that run out of something are named', () => {
  const conditions = [
    { type: 'Ready', status: 'True', message: 'kubelet is posting ready status' },
    { type: 'KernelReady', status: 'True', message: 'no problems' },
    { type: 'DiskPressure', status: 'True', message: 'kubelet has disk pressure' },
  ]
  const full = (name: string) => ({ ...lost(name), status: { conditions } })
  const seen = ofDeployment({ nodes: [full('node1'), full('node2')], pods: [podOn('node1')] })
  expect(observationOf(scope, seen)).toMatchObject({
    warnings: [],
    machineProblems: ['node1 has DiskPressure: kubelet has disk pressure'],
  })
})

test('pods that ended do not count as replicas of a Deployment', () => {
  const ready = { conditions: [{ type: 'Ready', status: 'True' }] }
  const running = { ...podOn('node1'), status: ready }
  const evicted = { ...podOn('node2'), status: { phase: 'Failed' as const, reason: 'Evicted' } }
  const completed = { ...podOn('node3'), status: { phase: 'Succeeded' as const } }
  const [found] = observationOf(scope, ofDeployment({ pods: [evicted, completed, running] })).resources
  expect(found?.readiness).toMatchObject({ state: 'ready', detail: '1 of 1 pods are ready' })
  expect(found?.replicas.map(({ name }) => name)).toEqual(['api-on-node1'])
  const [empty] = observationOf(scope, ofDeployment({ pods: [completed] })).resources
  expect(empty?.readiness).toMatchObject({ state: 'progressing', reason: 'Starting' })
})

test('a pod has the only existing template before its controller reports it, unless it is older', () => {
  const digestOf = (generation: number, creationTimestamp = base.creationTimestamp) => {
    const seen = ofDeployment({ pods: [podOn('node1', { creationTimestamp })] }, { generation })
    return observationOf(scope, seen).resources[0]?.replicas[0]?.digest
  }
  expect(digestOf(1)).toBe('one')
  expect(digestOf(2)).not.toBe('one')
  expect(digestOf(1, '2025-12-31T23:59:59Z')).not.toBe('one')
})

const known = { uid: 'u', resourceVersion: '1', creationTimestamp: '2026-01-01T00:00:00Z' }
const ofNode = { 'windlass.dev/component': 'node', 'windlass.dev/digest': 'one' }

function pod(name: string, rest: Partial<Live<IPod>['metadata']> = {}): Live<IPod> {
  const labels = {
    'app.kubernetes.io/name': 'node',
    'app.kubernetes.io/instance': 'tested',
    'statefulset.kubernetes.io/pod-name': name,
    'controller-revision-hash': 'node-1',
  }
  return { apiVersion: 'v1', kind: 'Pod', metadata: { ...known, name, labels, ...rest } }
}

const revisions = [{ metadata: { ...known, name: 'node-1', annotations: ofNode } }]

test('pods without their StatefulSet are its replicas, at the revision in their labels', () => {
  const [set] = detachedSets(
    { stack: 'tested' },
    new ObjectIndex(seenOnly({ pods: [pod('node-1'), pod('node-0')], revisions })),
  )
  expect(set).toMatchObject({
    id: 'apps/v1/StatefulSet/node',
    component: 'node',
    digest: '',
    readiness: { state: 'failed', reason: 'Detached' },
    replicas: [
      { ordinal: 0, name: 'node-0', digest: 'one' },
      { ordinal: 1, name: 'node-1', digest: 'one' },
    ],
  })
})

test.each<readonly [string, Partial<ObservedObjects>]>([
  [
    'that another stack left behind',
    {
      pods: [pod('node-0', { labels: { ...pod('node-0').metadata.labels, 'app.kubernetes.io/instance': 'x' } })],
      revisions,
    },
  ],
  [
    'that have an owner',
    { pods: [pod('node-0', { ownerReferences: [{ kind: 'StatefulSet', name: 'node', uid: 'set' }] })], revisions },
  ],
  [
    'with a revision of another release',
    { pods: [pod('node-0')], revisions: [{ metadata: { ...known, name: 'node-1' } }] },
  ],
  [
    'whose StatefulSet exists again',
    {
      pods: [pod('node-0')],
      revisions,
      applied: [
        { kind: { apiVersion: 'apps/v1', kind: 'StatefulSet' }, object: { metadata: { ...known, name: 'node' } } },
      ],
    },
  ],
])('pods %s are ignored', (_what, seen) => {
  expect(detachedSets({ stack: 'tested' }, new ObjectIndex(seenOnly(seen)))).toEqual([])
})
