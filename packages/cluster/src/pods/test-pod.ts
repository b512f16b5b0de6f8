import { randomUUID } from 'node:crypto'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IContainer, IPod } from 'kubernetes-models/v1'
import { listObjects } from '../api/live/collection.ts'
import { conditionOf, isTerminating, type Live, type LiveObject } from '../api/live/live-object.ts'
import {
  componentAnnotation,
  digestAnnotation,
  type NamespaceScope,
  neverServesGate,
  probeLabel,
  testPodLabel,
} from '../api/ownership.ts'
import { podsPath } from './component-pods.ts'

type Template = NonNullable<IDeployment['spec']>['template']

/** The name of a pod is also its host name, which has at most 63 characters. */
const longestPrefix = 52

export interface TestPodSource {
  readonly stack: string
  readonly component: string
  readonly digest: string
  readonly deployment: LiveObject
  readonly template: Template
  readonly lifetimeMs: number
}

/**
 * Returns a pod of a Deployment's next template that no Service sends clients to. The Deployment is its controller, so that disruption
 * budgets and drains can handle it, no ReplicaSet adopts it, and it is deleted together with the Deployment.
 */
export function testPodOf({ stack, component, digest, deployment, template, lifetimeMs }: TestPodSource) {
  const { name, uid } = deployment.metadata
  const { metadata, spec } = template
  const id = randomUUID().slice(0, 5)
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: `${name.slice(0, longestPrefix).replace(/[.-]+$/, '')}-test-${id}`,
      // A ReplicaSet gives its pods this label, from which some programs take the name of their version.
      labels: { ...metadata?.labels, 'pod-template-hash': `test${id}`, [probeLabel]: 'version', [testPodLabel]: stack },
      annotations: { ...metadata?.annotations, [componentAnnotation]: component, [digestAnnotation]: digest },
      ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name, uid, controller: true }],
    },
    spec: {
      ...spec,
      containers: (spec?.containers ?? []).map(withoutDrainDelay),
      activeDeadlineSeconds: Math.ceil(lifetimeMs / 1_000),
      readinessGates: [...(spec?.readinessGates ?? []), { conditionType: neverServesGate }],
    },
  }
}

/** A `preStop` that only sleeps lets clients drain. A test pod has none, and its successor waits for its end. */
function withoutDrainDelay(container: IContainer): IContainer {
  const { preStop, ...others } = container.lifecycle ?? {}
  const onlySleeps = preStop?.sleep !== undefined || preStop?.exec?.command?.[0]?.match(/^(\/.*\/)?sleep$/)
  return onlySleeps ? { ...container, lifecycle: others } : container
}

/** Lists the test pods of a stack that are not being deleted. */
export async function listTestPods(scope: NamespaceScope, signal: AbortSignal): Promise<readonly Live<IPod>[]> {
  const selection = { path: podsPath(scope), labelSelector: `${testPodLabel}=${scope.stack}`, ifAllowed: true }
  const pods = await listObjects<Live<IPod>>({ ...selection, connection: scope.connection, signal })
  return pods.filter((pod) => !isTerminating(pod))
}

export function isTestPod({ metadata }: LiveObject): boolean {
  return metadata.labels?.[testPodLabel] !== undefined
}

/** Returns a test pod as it would be without its readiness gate: ready as soon as its containers are. */
export function withoutReadinessGate(pod: Live<IPod>): Live<IPod> {
  const ofContainers = conditionOf(pod, 'ContainersReady')
  // The node controller marks the pods of a lost machine as unready, and gives no reason.
  if (ofContainers === undefined || !conditionOf(pod, 'Ready')?.reason) return pod
  const others = pod.status?.conditions?.filter(({ type }) => type !== 'Ready') ?? []
  return { ...pod, status: { ...pod.status, conditions: [...others, { ...ofContainers, type: 'Ready' }] } }
}
