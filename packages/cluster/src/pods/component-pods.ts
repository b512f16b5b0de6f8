import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { lacksPanic, panicAbove, readDumpLines } from '@windlass/interfaces/log-text'
import { selects } from '@windlass/target/label-selector'
import type { NamedWorkload } from '@windlass/target/workload-names'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { ICronJob } from 'kubernetes-models/batch/v1'
import type { IPod } from 'kubernetes-models/v1'
import { type Collection, listObjects } from '../api/live/collection.ts'
import { informer } from '../api/live/informer.ts'
import { hasEnded, isTerminating, type Live, type LiveObject } from '../api/live/live-object.ts'
import type { SharedInformers } from '../api/live/shared-informers.ts'
import type { CachedScope } from '../api/live/watch-cache.ts'
import { componentAnnotation, type NamespaceScope, probeLabel, stackSelector } from '../api/ownership.ts'
import { ordinalOf } from './stateful-set.ts'

export const componentLabel = 'app.kubernetes.io/name'
const jobLabel = 'job-name'
const stackLabel = 'app.kubernetes.io/instance'

/** A pod of a component, with the ordinal that identifies it among the component's replicas. */
export interface ReplicaPod {
  readonly component: string
  readonly ordinal: number
  readonly pod: Live<IPod>
  /** The CronJob of which the pod is a run. */
  readonly cronJob?: string | undefined
}

/** The pods of a stack, or of one of its components, by component and ordinal. */
export async function listReplicaPods(
  scope: NamespaceScope,
  options: {
    readonly component?: string | undefined
    /** Whether to look for the pods of `manifests` and charts too, which takes more requests. */
    readonly foreign?: boolean
    readonly signal: AbortSignal
  },
): Promise<readonly ReplicaPod[]> {
  const { component, foreign = false, signal } = options
  const workloads = foreign ? await withRuns(scope, await foreignWorkloads(scope, component, signal), signal) : []
  const choice = { component, workloads }
  const pods = await listObjects<Live<IPod>>({ ...podsCollection(scope, choice), connection: scope.connection, signal })
  // The pods of a renamed component have the label of its former name, so only their workload leads to them.
  if (pods.length === 0 && component !== undefined && !foreign)
    return listReplicaPods(scope, { ...options, foreign: true })
  return replicaPods(chosenPods(scope, { ...choice, pods }), workloads)
}

/** The last known pods of a stack, from a watch of all pods in its namespace that others use too. */
export async function knownReplicaPods(
  scope: NamespaceScope,
  informers: SharedInformers,
  signal: AbortSignal,
): Promise<readonly ReplicaPod[]> {
  const pods = await informers.list({ path: podsPath(scope), detail: 'whole' }, signal)
  return replicaPods(stackPods(scope, [...pods.values()] as unknown as readonly Live<IPod>[]))
}

/** Yields the pods of one or all components once they are listed, then after each change. */
export async function* watchReplicaPods(
  scope: NamespaceScope,
  component: string | undefined,
  signal: AbortSignal,
): AsyncGenerator<readonly ReplicaPod[]> {
  let workloads = await foreignWorkloads(scope, component, signal)
  const collection = podsCollection(scope, { component, workloads })
  const request = { connection: scope.connection, collection, signal }
  let knownJobs = new Set<string>()
  for await (const { objects } of informer<Live<IPod>>(request)) {
    const pods = [...objects.values()]
    const jobs = new Set(pods.flatMap(({ metadata }) => metadata.labels?.[jobLabel] ?? []))
    // A failed request must not end the watch. The next new Job repeats it.
    if ([...jobs].some((job) => !knownJobs.has(job)))
      workloads = await withRuns(scope, workloads, signal).catch(mayFail({ fallback: workloads }))
    knownJobs = jobs
    yield replicaPods(chosenPods(scope, { component, workloads, pods }), workloads)
  }
}

/** Selects the pods that belong to a stack. */
export function stackPods(
  { stack }: Pick<NamespaceScope, 'stack'>,
  pods: readonly Live<IPod>[],
): readonly Live<IPod>[] {
  return pods.filter(({ metadata: { labels } }) => labels?.[stackLabel] === stack && componentLabel in labels)
}

/** Whether a pod belongs to this release. */
export function isOfRelease(
  { namespace, stack }: Omit<NamespaceScope, 'connection'>,
  { metadata }: LiveObject,
): boolean {
  return metadata.namespace === namespace && metadata.labels?.[stackLabel] === stack
}

interface Choice {
  /** All components if omitted. */
  readonly component: string | undefined
  readonly workloads: readonly ForeignWorkload[]
}

/** Contains the chosen pods. Without common labels, it contains the whole namespace. */
function podsCollection(
  scope: Pick<NamespaceScope, 'namespace' | 'stack'>,
  { component, workloads }: Choice,
): Collection {
  const stackLabels = `${stackLabel}=${scope.stack},${componentLabel}`
  const labelSelector = component === undefined ? stackLabels : `${stackLabels}=${component}`
  return { path: podsPath(scope), labelSelector: workloads.length === 0 ? labelSelector : undefined, detail: 'whole' }
}

function chosenPods(
  scope: Pick<NamespaceScope, 'stack'>,
  { component, workloads, pods }: Choice & { readonly pods: readonly Live<IPod>[] },
): readonly Live<IPod>[] {
  if (workloads.length === 0) return pods
  const labelled = stackPods(scope, pods).filter(
    ({ metadata: { labels } }) => component === undefined || labels?.[componentLabel] === component,
  )
  return [...new Set([...pods.filter((pod) => workloadOf(pod, workloads) !== undefined), ...labelled])]
}

export function podsPath({ namespace }: Pick<NamespaceScope, 'namespace'>): string {
  return `/api/v1/namespaces/${namespace}/pods`
}

/**
 * Sorts pods by component and ordinal. Pods of a StatefulSet have their ordinal in their name. All others are numbered
 * by age, except pods that are being deleted. Those that no longer count as replicas come last, for their logs.
 */
export function replicaPods(
  pods: readonly Live<IPod>[],
  workloads: readonly ForeignWorkload[] = [],
): readonly ReplicaPod[] {
  const own = pods.filter(({ metadata }) => metadata.labels?.[probeLabel] === undefined)
  const componentOf = (pod: Live<IPod>) =>
    workloadOf(pod, workloads)?.component ?? pod.metadata.labels?.[componentLabel] ?? ''
  const byComponent = Map.groupBy(own, componentOf)
  return [...byComponent]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([component, found]) =>
      numbered(found).map(({ ordinal, pod }) => ({
        component,
        ordinal,
        pod,
        cronJob: workloadOf(pod, workloads)?.cronJob,
      })),
    )
}

/** Selects the pods of one workload, and numbers them among themselves. */
export function podsOfWorkload(
  pods: readonly ReplicaPod[],
  { component, kind, name }: NamedWorkload,
): readonly ReplicaPod[] {
  const own = pods.filter(({ pod: { metadata }, cronJob }) => {
    const [owner] = metadata.ownerReferences ?? []
    if (kind === 'CronJob') return cronJob === name
    if (kind === 'Deployment') return owner?.name === `${name}-${metadata.labels?.['pod-template-hash']}`
    return owner?.kind === kind && owner.name === name
  })
  return numbered(own.map(({ pod }) => pod)).map((replica) => ({ component, ...replica }))
}

function numbered(pods: readonly Live<IPod>[]): readonly Omit<ReplicaPod, 'component'>[] {
  const named = pods.filter(isOfStatefulSet).map((pod) => ({ ordinal: ordinalOf(pod), pod }))
  const others = pods.filter((pod) => !isOfStatefulSet(pod) && !isTerminating(pod))
  const present = presentPods(others)
  const ended = inOrder(others.filter((pod) => !present.includes(pod)))
  return [
    ...named.toSorted((a, b) => a.ordinal - b.ordinal),
    ...[...present, ...ended].map((pod, ordinal) => ({ ordinal, pod })),
  ]
}

function isOfStatefulSet({ metadata }: Live<IPod>): boolean {
  return metadata.ownerReferences?.[0]?.kind === 'StatefulSet'
}

/**
 * The pods that count as replicas of a Deployment or a DaemonSet, oldest first. Kubelets leave pods behind that they have
 * evicted or rejected; their controller has replaced these.
 */
export function presentPods(pods: readonly Live<IPod>[]): readonly Live<IPod>[] {
  const isLeft = (pod: Live<IPod>) => hasEnded(pod) && (pod.spec?.restartPolicy ?? 'Always') === 'Always'
  return inOrder(pods.filter((pod) => !isTerminating(pod) && !isLeft(pod)))
}

/** Sorts pods without an ordinal of their own, oldest first. */
export function inOrder(pods: readonly Live<IPod>[]): readonly Live<IPod>[] {
  const key = ({ metadata }: Live<IPod>) => `${metadata.creationTimestamp} ${metadata.name}`
  return pods.toSorted((a, b) => (key(a) < key(b) ? -1 : 1))
}

/** A workload whose pods have labels of their own, because its object comes from `manifests` or a chart, or its component was renamed. */
interface ForeignWorkload {
  readonly component: string
  /** The name of a CronJob, and those of its Jobs. */
  readonly cronJob?: string
  readonly jobs?: readonly string[]
  readonly hasPod: (labels: Readonly<Record<string, string>>) => boolean
}

type Owner = Live<IDeployment> | Live<ICronJob>

const workloadPaths = [
  'apps/v1/deployments',
  'apps/v1/statefulsets',
  'apps/v1/daemonsets',
  'batch/v1/jobs',
  'batch/v1/cronjobs',
]

/** The CronJobs of a stack or of one of its components, and the workloads whose pods are not labelled as those of the component. */
async function foreignWorkloads(
  scope: CachedScope,
  wanted: string | undefined,
  signal: AbortSignal,
): Promise<readonly ForeignWorkload[]> {
  const { connection, namespace, stack, cache } = scope
  const labelSelector = stackSelector(scope)
  const lists = await Promise.all(
    workloadPaths.map((kind) => {
      const path = `/apis/${kind.replace(/[^/]*$/, `namespaces/${namespace}/$&`)}`
      const collection = { path, labelSelector, detail: 'whole' } as const
      return (
        cache?.peek<Owner>(collection) ?? listObjects<Owner>({ ...collection, connection, ifAllowed: true, signal })
      )
    }),
  )
  return lists.flat().flatMap(({ metadata, spec }): readonly ForeignWorkload[] => {
    const component = metadata.annotations?.[componentAnnotation]
    if (component === undefined || spec === undefined || component !== (wanted ?? component)) return []
    const { name } = metadata
    // A CronJob has no selector. It names each scheduled Job after itself and the time.
    if ('jobTemplate' in spec)
      return [{ component, cronJob: name, hasPod: (pod) => pod[jobLabel]?.replace(/-\d+$/, '') === name }]
    const { labels = {} } = spec.template?.metadata ?? {}
    const isLabelled = labels[stackLabel] === stack && labels[componentLabel] === component
    return spec.selector && !isLabelled ? [{ component, hasPod: (pod) => selects(spec.selector, pod) }] : []
  })
}

/** Adds their Jobs to the CronJobs. A manual run may have any name, so only its owner shows where it belongs. */
async function withRuns(
  { connection, namespace }: NamespaceScope,
  workloads: readonly ForeignWorkload[],
  signal: AbortSignal,
): Promise<readonly ForeignWorkload[]> {
  if (workloads.every(({ cronJob }) => cronJob === undefined)) return workloads
  const path = `/apis/batch/v1/namespaces/${namespace}/jobs`
  const jobs = await listObjects<LiveObject>({ connection, path, ifAllowed: true, signal })
  return workloads.map((workload) => {
    const owned = jobs.filter(({ metadata }) =>
      metadata.ownerReferences?.some(({ kind, name }) => kind === 'CronJob' && name === workload.cronJob),
    )
    return { ...workload, jobs: owned.map(({ metadata }) => metadata.name) }
  })
}

function workloadOf(
  { metadata: { labels = {} } }: LiveObject,
  workloads: readonly ForeignWorkload[],
): ForeignWorkload | undefined {
  return (
    workloads.find(({ jobs }) => jobs?.includes(labels[jobLabel] ?? '')) ??
    workloads.find(({ hasPod }) => hasPod(labels))
  )
}

/** The end of a container's log; empty if there is none, for example if the node no longer has the log of that run. */
export async function readLog(
  scope: NamespaceScope,
  options: {
    readonly pod: string
    readonly container: string
    readonly tailLines: number
    readonly sinceSeconds?: number | undefined
    readonly limitBytes?: number
    /** Whether each line begins with its time. */
    readonly timestamps?: true
    readonly previous: boolean
    readonly signal: AbortSignal
  },
): Promise<string> {
  const { pod, container, tailLines, sinceSeconds, limitBytes, timestamps, previous, signal } = options
  const { status, body } = await scope.connection.request({
    method: 'GET',
    path: `${podsPath(scope)}/${pod}/log`,
    query: { container, tailLines, sinceSeconds, limitBytes, timestamps, previous: previous || undefined },
    accept: '*/*',
    answers: [400, 404],
    signal,
  })
  return status === 200 && typeof body === 'string' ? body : ''
}

const dumpBytes = 32 * 2 ** 20

/** If `end`, the end of a log, is a dump of goroutines, this reads its panic and puts that above it. */
export async function withPanic(
  scope: NamespaceScope,
  log: Parameters<typeof readLog>[1],
  end: string,
): Promise<string> {
  if (!lacksPanic(end.split('\n'))) return end
  const dump = await readLog(scope, { ...log, tailLines: readDumpLines, limitBytes: dumpBytes }).catch(
    mayFail({ fallback: '' }),
  )
  return [...panicAbove(dump.split('\n')), end].join('\n')
}

/** A port of a pod by its name. Throws `CLUSTER_PORT_UNKNOWN`. */
function findPort(pod: Live<IPod>, name: string): number {
  const ports = containersOf(pod).flatMap((container) => container.ports ?? [])
  const found = ports.find((port) => port.name === name)
  if (found !== undefined) return found.containerPort
  throw new CodedError('CLUSTER_PORT_UNKNOWN', `${pod.metadata.name} has no port ${name}.`, {
    hint: `Its ports are ${ports.flatMap((port) => port.name ?? []).join(', ') || 'none'}.`,
  })
}

/**
 * A port by its name, or by its number whether it is declared or not, and the path that the kubelet probes there. Throws
 * `CLUSTER_PORT_UNKNOWN`.
 */
export function knownPort(pod: Live<IPod>, nameOrNumber: string) {
  const port = /^\d+$/.test(nameOrNumber) ? Number(nameOrNumber) : findPort(pod, nameOrNumber)
  const ports = containersOf(pod).flatMap((container) => container.ports ?? [])
  const isMeant = (asked: number | string | undefined) =>
    asked === port || ports.some(({ name, containerPort }) => containerPort === port && name === asked)
  const asked = containersOf(pod)
    .flatMap(({ readinessProbe, livenessProbe, startupProbe }) => [readinessProbe, livenessProbe, startupProbe])
    .find((probe) => probe?.httpGet !== undefined && isMeant(probe.httpGet.port))
  return { port, probePath: asked?.httpGet?.path }
}

export function containersOf({ spec }: Live<IPod>) {
  return [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])]
}
