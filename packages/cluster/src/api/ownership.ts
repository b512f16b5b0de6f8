import type { Connection } from './connection.ts'
import { type LiveObject, timeMs } from './live/live-object.ts'

/** Field manager by which the API server knows the fields that Windlass owns. */
export const fieldManager = 'windlass'

/** Field manager of a replica count that is left to an autoscaler. */
export const replicasManager = 'windlass-replicas'

/** Annotation on the target of an autoscaler: the minimum number of replicas that the autoscaler keeps. */
export const leastReplicasAnnotation = 'windlass.dev/least-replicas'

/** Label on every applied object: the stack whose release it belongs to. Unlike other labels, it is ours alone. */
export const stackLabel = 'windlass.dev/stack'
/** Annotation: the component an object belongs to. */
export const componentAnnotation = 'windlass.dev/component'
/** Annotation: digest of the last applied resource. Controllers copy it to the revisions that they create. */
export const digestAnnotation = 'windlass.dev/digest'
/** Annotation on cluster-scoped objects: the namespace of their release. */
export const namespaceAnnotation = 'windlass.dev/namespace'
/**
 * Annotation on adopted objects: their state before the adoption. Kept until a release with the object has succeeded,
 * or the object is restored.
 */
export const formerStateAnnotation = 'windlass.dev/former-state'
/** Annotation on adopted nodes: the type of update strategy to which they return once their pods are replaced. */
export const strategyAnnotation = 'windlass.dev/update-strategy'
/** Annotation: number of restarts of one container above which a replica has failed. */
export const restartBudgetAnnotation = 'windlass.dev/restart-budget'
/** Label on probe pods, which test the connections of a component in its place and are not among its replicas. */
export const probeLabel = 'windlass.dev/probe'
/** Label on the pods that test the next version of a Deployment, beside {@link probeLabel}: their stack. */
export const testPodLabel = 'windlass.dev/test-pod'
/** A readiness gate that nothing ever sets, so that no Service sends clients to its pod. */
export const neverServesGate = 'windlass.dev/never-serves'
/** Label on a pod that runs without the objects of its release, and on what it needs: the name of the run. */
export const temporaryLabel = 'windlass.dev/temporary'
/** Label on volume claims: the StatefulSet whose template they were created from, which may no longer exist. */
export const claimOwnerLabel = 'windlass.dev/stateful-set'

export function stackSelector({ stack }: NamespaceScope): string {
  return `${stackLabel}=${stack}`
}

/**
 * Whether an object with the label of a stack belongs to the stack's release in this namespace. An object without a
 * digest was left behind by the release, and a cluster-scoped object may belong to the same stack in another namespace.
 */
export function isIn({ namespace }: Pick<NamespaceScope, 'namespace'>, { metadata }: LiveObject): boolean {
  const { [digestAnnotation]: digest, [namespaceAnnotation]: releaseNamespace } = metadata.annotations ?? {}
  return digest !== undefined && (metadata.namespace ?? releaseNamespace) === namespace
}

const appliedAt = new WeakMap<LiveObject, number>()

/**
 * When Windlass last changed an object. Cached, since every observation needs it for each object, and a live object
 * never changes in memory.
 */
export function appliedAtMs(object: LiveObject): number {
  const known = appliedAt.get(object)
  if (known !== undefined) return known
  const { creationTimestamp, managedFields = [] } = object.metadata
  const ours = managedFields.filter(({ manager }) => manager === fieldManager)
  const atMs = Math.max(timeMs(creationTimestamp), ...ours.map(({ time }) => timeMs(time)))
  appliedAt.set(object, atMs)
  return atMs
}

/** The namespace of a release, and the connection to its cluster. */
export interface NamespaceScope {
  readonly connection: Connection
  readonly namespace: string
  /** The stack of the release; several stacks may share a namespace. */
  readonly stack: string
  /** Whether this process is the watcher of the release: it runs in the namespace, and has few rights there. */
  readonly isWatcher?: boolean | undefined
}

/** Marks a Deployment whose rollout Windlass holds, with the digest of the revision whose first pod it checks. */
export const holdAnnotation = 'windlass.dev/held-revision'

/** Lists the keys of a Secret whose values another tool has set, as with `kubectl patch`. */
export function keysSetByOthers({ managedFields = [] }: LiveObject['metadata']): readonly string[] {
  return managedFields
    .filter(({ manager = '' }) => !manager.startsWith(fieldManager))
    .flatMap(({ fieldsV1 }) => Object.keys(fieldsV1?.['f:data'] ?? {}))
    .flatMap((field) => (field.startsWith('f:') ? field.slice('f:'.length) : []))
}
