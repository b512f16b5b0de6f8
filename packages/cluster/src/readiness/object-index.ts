import type { IJob } from 'kubernetes-models/batch/v1'
import type { IEndpointSlice } from 'kubernetes-models/discovery.k8s.io/v1'
import type { INode, IPod } from 'kubernetes-models/v1'
import {
  conditionOf,
  hasEnded,
  isReady,
  isTerminating,
  type Live,
  type LiveEvent,
  type LiveObject,
  ownerUid,
} from '../api/live/live-object.ts'
import type { ServedKind } from '../api/live/served-kinds.ts'
import { isDetached, setNameOf } from '../pods/stateful-set.ts'
import { isTestPod } from '../pods/test-pod.ts'

/** A kind, and whether its objects have no field in which a controller must report their state. */
export type ObservedKind = Pick<ServedKind, 'apiVersion' | 'kind'> &
  Partial<Pick<ServedKind, 'hasStatus'>> & {
    readonly silent?: boolean
    /** The API version in which its objects are observed, if a webhook converts them to its own. */
    readonly storedAs?: string | undefined
  }

/** An applied object with its kind, which lists omit. */
export interface AppliedObject {
  readonly kind: ObservedKind
  readonly object: LiveObject
}

/** How long a pod may wait before it counts as failed. */
export interface PodLimits {
  /** Time limit for scheduling, unless a node is being added: as long as an autoscaler takes to start. */
  readonly schedulingMs: number
  /** Time limit while a volume or a node is being created. */
  readonly provisioningMs: number
  /**
   * How long the cluster may refuse a pod, its volume or its container, or miss what the pod reads. If omitted, each of
   * these cases has its own limit, between 15 and 90 seconds.
   */
  readonly refusalMs?: number
}

/** Output of programs, with the values of their secrets masked. */
export interface PodExplanation {
  /** Reply of its readiness probe: `peers: 0 connected, 1 needed`; or the output of its probe command. */
  readonly probe?: string | undefined
  /** Last lines of output of each container's last run, by container name. */
  readonly lastLines?: Readonly<Record<string, string>>
}

/** Everything that an observation is based on: the state of a release at one time. */
export interface ObservedObjects {
  readonly applied: readonly AppliedObject[]
  /** Kinds of the release whose objects the user may not list. */
  readonly hidden?: readonly ObservedKind[]
  readonly pods: readonly Live<IPod>[]
  /** ControllerRevisions and ReplicaSets, of which only the metadata is read. */
  readonly revisions: readonly LiveObject[]
  readonly jobs: readonly Live<IJob>[]
  /** Only events that may explain something. */
  readonly events: readonly LiveEvent[]
  readonly endpointSlices: readonly Live<IEndpointSlice>[]
  /** Empty if the user may not list them. */
  readonly nodes: readonly Live<INode>[]
  /** Explanations from pods that are not ready, by uid. */
  readonly explanations: ReadonlyMap<string, PodExplanation>
  /** Resident memory in bytes, by pod name. */
  readonly memoryBytes: ReadonlyMap<string, number>
  readonly nowMs: number
  readonly limits?: Partial<PodLimits>
}

/** Lookups in {@link ObservedObjects}. */
export class ObjectIndex {
  readonly seen: ObservedObjects
  readonly #byOwner: ReadonlyMap<string, readonly Live<IPod>[]>
  readonly #revisionsByOwner: ReadonlyMap<string, readonly LiveObject[]>
  readonly #jobsByOwner: ReadonlyMap<string, readonly Live<IJob>[]>
  readonly #revisionsByName: ReadonlyMap<string, LiveObject>
  readonly #detached: ReadonlyMap<string, readonly Live<IPod>[]>
  readonly #slices: ReadonlyMap<string, readonly Live<IEndpointSlice>[]>
  readonly #lostNodes: ReadonlyMap<string, string>
  readonly #nodeConditions: ReadonlyMap<string, readonly string[]>
  readonly #events: ReadonlyMap<string, readonly LiveEvent[]>
  readonly #claimEvents: ReadonlyMap<string, readonly LiveEvent[]>
  /** Ready pods by each of their labels, as `name=value`. */
  #readyByLabel: ReadonlyMap<string, readonly Live<IPod>[]> | undefined

  constructor(seen: ObservedObjects) {
    this.seen = seen
    this.#byOwner = byOwner(seen.pods)
    this.#revisionsByOwner = byOwner(seen.revisions)
    this.#jobsByOwner = byOwner(seen.jobs)
    this.#revisionsByName = new Map(seen.revisions.map((revision) => [revision.metadata.name, revision]))
    this.#detached = Map.groupBy(seen.pods.filter(isDetached), setNameOf)
    this.#slices = Map.groupBy(seen.endpointSlices, ({ metadata }) => metadata.labels?.[serviceLabel] ?? '')
    this.#lostNodes = new Map(seen.nodes.map(lossOf).filter((loss) => loss !== undefined))
    this.#nodeConditions = new Map(seen.nodes.map((node) => [node.metadata.name, badConditions(node)]))
    this.#events = Map.groupBy(seen.events, ({ involvedObject }) => involvedObject.uid ?? '')
    const claimEvents = seen.events.filter(({ involvedObject }) => involvedObject.kind === 'PersistentVolumeClaim')
    this.#claimEvents = Map.groupBy(claimEvents, ({ involvedObject }) => involvedObject.name ?? '')
  }

  /** The ControllerRevisions or ReplicaSets that the controller of a workload created for it. */
  revisionsOf({ metadata }: LiveObject): readonly LiveObject[] {
    return this.#revisionsByOwner.get(metadata.uid) ?? []
  }

  jobsOf({ metadata }: LiveObject): readonly Live<IJob>[] {
    return this.#jobsByOwner.get(metadata.uid) ?? []
  }

  /** The pods that an object created, directly or through its ReplicaSets. Test pods are not among them. */
  podsOf(object: LiveObject): readonly Live<IPod>[] {
    const makers = [object, ...this.revisionsOf(object)]
    return makers.flatMap(({ metadata }) => this.#byOwner.get(metadata.uid) ?? []).filter((pod) => !isTestPod(pod))
  }

  /** Returns the test pod of a Deployment. One that is being deleted counts only if there is no other. */
  testPodOf({ metadata }: LiveObject): Live<IPod> | undefined {
    const pods = this.#byOwner.get(metadata.uid)?.filter(isTestPod)
    return pods?.find((pod) => !isTerminating(pod)) ?? pods?.[0]
  }

  /** Returns the ready pods with all these labels; none without labels. */
  readyPodsWith(labels: Readonly<Record<string, string>>): readonly Live<IPod>[] {
    this.#readyByLabel ??= byLabel(
      this.seen.pods.filter((pod) => !isTerminating(pod) && !hasEnded(pod) && isReady(pod)),
    )
    const wanted = Object.entries(labels)
    const withEach = wanted.map(([name, value]) => this.#readyByLabel?.get(`${name}=${value}`) ?? [])
    const [fewest = []] = withEach.toSorted((a, b) => a.length - b.length)
    return fewest.filter(({ metadata }) => wanted.every(([name, value]) => metadata.labels?.[name] === value))
  }

  /** Pods named after a StatefulSet whose controller has not adopted them yet, or has released them. */
  detachedPodsOf(set: LiveObject): readonly Live<IPod>[] {
    return this.#detached.get(set.metadata.name) ?? []
  }

  revisionNamed(name: string): LiveObject | undefined {
    return this.#revisionsByName.get(name)
  }

  slicesOf(service: string): readonly Live<IEndpointSlice>[] {
    return this.#slices.get(service) ?? []
  }

  /** The problem of a pod's node: `node2 is not ready: Kubelet stopped posting node status.` */
  lostNodeOf({ spec }: Live<IPod>): string | undefined {
    return this.#lostNodes.get(spec?.nodeName ?? '')
  }

  /** Conditions that a pod's node reports: `node3 has DiskPressure: kubelet has disk pressure`. */
  nodeConditionsOf({ spec }: Live<IPod>): readonly string[] {
    return this.#nodeConditions.get(spec?.nodeName ?? '') ?? []
  }

  /** Events about an object or its revisions. */
  eventsOf(object: LiveObject): readonly LiveEvent[] {
    const subjects = [object, ...this.revisionsOf(object)]
    return subjects.flatMap(({ metadata }) => this.#events.get(metadata.uid) ?? [])
  }

  /** Events about the claims that a pod mounts. */
  claimEventsOf({ spec }: Live<IPod>): readonly LiveEvent[] {
    const claims = (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
    return claims.flatMap((name) => this.#claimEvents.get(name) ?? [])
  }
}

const serviceLabel = 'kubernetes.io/service-name'

function lossOf(node: Live<INode>): readonly [name: string, loss: string] | undefined {
  const { name } = node.metadata
  const ready = conditionOf(node, 'Ready')
  return ready?.status === 'True'
    ? undefined
    : [name, `${name} is not ready: ${ready?.message ?? 'no reason reported'}`]
}

/** All conditions of a node are problems, except those by which it or a part of it says that it is ready. */
function badConditions({ metadata, status }: Live<INode>): readonly string[] {
  return (status?.conditions ?? [])
    .filter((condition) => condition.status === 'True' && !condition.type.endsWith('Ready'))
    .map(({ type, message }) => `${metadata.name} has ${type}: ${message}`)
}

function byLabel(pods: readonly Live<IPod>[]): ReadonlyMap<string, readonly Live<IPod>[]> {
  const found = new Map<string, Live<IPod>[]>()
  for (const pod of pods)
    for (const [name, value] of Object.entries(pod.metadata.labels ?? {})) {
      const label = `${name}=${value}`
      const known = found.get(label)
      if (known === undefined) found.set(label, [pod])
      else known.push(pod)
    }
  return found
}

function byOwner<Kind extends LiveObject>(objects: readonly Kind[]): ReadonlyMap<string, readonly Kind[]> {
  return Map.groupBy(objects, (object) => ownerUid(object) ?? '')
}
