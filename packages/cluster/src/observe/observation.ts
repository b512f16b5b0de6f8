import type { Area, Observation, ObservedResource } from '@windlass/target/observation'
import type { IHorizontalPodAutoscaler } from 'kubernetes-models/autoscaling/v2'
import type { IPod } from 'kubernetes-models/v1'
import { isTerminating, type Live, type LiveObject, resourceIdOf, timeMs } from '../api/live/live-object.ts'
import {
  componentAnnotation,
  digestAnnotation,
  formerStateAnnotation,
  isIn,
  type NamespaceScope,
} from '../api/ownership.ts'
import { stackPods } from '../pods/component-pods.ts'
import { isHeld } from '../pods/held-rollout.ts'
import { isDetached, ordinalOf, revisionOf, setNameOf } from '../pods/stateful-set.ts'
import { failed } from '../readiness/judge.ts'
import { type AppliedObject, ObjectIndex, type ObservedKind, type ObservedObjects } from '../readiness/object-index.ts'
import { idleness } from '../readiness/objects.ts'
import { judge } from '../readiness/readiness-of.ts'
import { observedReplica } from '../readiness/workloads.ts'
import type { WatchedCollection } from './watched-collections.ts'

interface Sight {
  readonly watched: WatchedCollection
  readonly objects: Iterable<LiveObject>
  readonly isHidden?: true | undefined
}

/** Groups the observed objects by their role. */
export function seenThrough(
  sights: Iterable<Sight>,
  rest: Pick<ObservedObjects, 'explanations' | 'memoryBytes' | 'nowMs' | 'limits'>,
): ObservedObjects {
  const applied: AppliedObject[] = []
  const hidden: ObservedKind[] = []
  const others: Record<Exclude<WatchedCollection['role'], 'applied'>, LiveObject[]> = {
    pods: [],
    revisions: [],
    jobs: [],
    events: [],
    endpointSlices: [],
    nodes: [],
  }
  for (const { watched, objects, isHidden } of sights) {
    if (isHidden && watched.role === 'applied') hidden.push(watched.kind)
    for (const object of objects) {
      if (watched.role === 'applied') applied.push({ kind: watched.kind, object })
      else others[watched.role].push(object)
    }
  }
  // The objects of the API server match the types of the library.
  return {
    ...(others as unknown as Omit<ObservedObjects, 'applied' | 'hidden' | keyof typeof rest>),
    applied,
    hidden,
    ...rest,
  }
}

const areas: Readonly<Record<string, Area>> = {
  Namespace: 'namespace',
  Deployment: 'workloads',
  StatefulSet: 'workloads',
  DaemonSet: 'workloads',
  Job: 'workloads',
  CronJob: 'workloads',
  Service: 'services',
  Ingress: 'ingress',
  Gateway: 'ingress',
  HTTPRoute: 'ingress',
  PersistentVolumeClaim: 'volumes',
}

/** Derives the state of a release from its objects. Pure. */
export function observationOf(scope: Pick<NamespaceScope, 'namespace' | 'stack'>, seen: ObservedObjects): Observation {
  const index = new ObjectIndex(seen)
  const own = seen.applied.filter(({ object }) => isIn(scope, object))
  const resources = own
    .map((applied): ObservedResource => {
      const { kind, object } = applied
      const { name, annotations = {} } = object.metadata
      const area = areas[kind.kind]
      return {
        id: resourceIdOf({ ...kind, name }),
        component: annotations[componentAnnotation] ?? '',
        area,
        digest: isTerminating(object) ? '' : (annotations[digestAnnotation] ?? ''),
        isAdopted: annotations[formerStateAnnotation] !== undefined ? true : undefined,
        isOnProbation: (kind.kind === 'Deployment' && isHeld(object)) || undefined,
        ...judge(applied, index),
      }
    })
    .concat(detachedSets(scope, index))
    .toSorted((a, b) => (a.id < b.id ? -1 : 1))
  const ours = podsWithTroubledNode(index, own, resources)
  const lost = unique(ours.flatMap((pod) => index.lostNodeOf(pod) ?? []))
  const machineProblems = unique(ours.flatMap((pod) => index.nodeConditionsOf(pod)))
  const autoscalers = own.filter(({ kind }) => kind.kind === 'HorizontalPodAutoscaler')
  const idle = autoscalers.flatMap(({ object }) => idleness(object as Live<IHorizontalPodAutoscaler>, seen.nowMs) ?? [])
  const warnings = [...lost, ...idle]
  const hidden = (seen.hidden ?? []).map((kind) => resourceIdOf({ ...kind, name: '' }))
  return {
    atMs: seen.nowMs,
    resources,
    warnings,
    lostNodes: lost.length > 0 ? lost : undefined,
    machineProblems: machineProblems.length > 0 ? machineProblems : undefined,
    hidden: hidden.length > 0 ? hidden : undefined,
  }
}

/** Pods of the release on unreachable nodes or on nodes that report a problem: replicas, and pods that are stopping. */
function podsWithTroubledNode(
  index: ObjectIndex,
  own: readonly AppliedObject[],
  resources: readonly ObservedResource[],
): readonly Live<IPod>[] {
  const found = index.seen.pods.filter(
    (pod) => index.lostNodeOf(pod) !== undefined || index.nodeConditionsOf(pod).length > 0,
  )
  if (found.length === 0) return []
  const replicas = new Set(resources.flatMap((resource) => resource.replicas.map(({ name }) => name)))
  const made = new Set(own.flatMap(({ object }) => index.podsOf(object)))
  return found.filter((pod) => replicas.has(pod.metadata.name) || (isTerminating(pod) && made.has(pod)))
}

function unique(texts: readonly string[]): readonly string[] {
  return [...new Set(texts)].toSorted()
}

/**
 * Deleted StatefulSets whose pods are still running: a StatefulSet was deleted to be recreated around its pods, but has
 * not been recreated yet. The revision that each pod names tells what it runs.
 */
export function detachedSets(scope: Pick<NamespaceScope, 'stack'>, index: ObjectIndex): readonly ObservedResource[] {
  const { pods, applied } = index.seen
  const there = new Set(
    applied.filter(({ kind }) => kind.kind === 'StatefulSet').map(({ object }) => object.metadata.name),
  )
  const detached = stackPods(scope, pods).filter((pod) => isDetached(pod) && !there.has(setNameOf(pod)))
  return [...Map.groupBy(detached, setNameOf)].flatMap(([name, setPods]): ObservedResource | [] => {
    const made = setPods.flatMap((pod) => {
      const revision = index.revisionNamed(revisionOf(pod) ?? '')
      return revision?.metadata.annotations?.[digestAnnotation] === undefined ? [] : [{ pod, revision }]
    })
    const [first] = made
    if (first === undefined) return []
    const sinceMs = Math.max(...made.map(({ pod }) => timeMs(pod.metadata.creationTimestamp)))
    // A ControllerRevision has the annotations of its workload.
    const replicas = made.map(({ pod, revision }) => observedReplica(revision, index, { pod, ordinal: ordinalOf(pod) }))
    return {
      id: resourceIdOf({ apiVersion: 'apps/v1', kind: 'StatefulSet', name }),
      component: first.revision.metadata.annotations?.[componentAnnotation] ?? '',
      area: 'workloads',
      // The StatefulSet does not exist, so nothing is applied.
      digest: '',
      readiness: failed('Detached', 'its replicas continue to run without it', sinceMs),
      replicas: replicas.toSorted((a, b) => a.ordinal - b.ordinal),
    }
  })
}
