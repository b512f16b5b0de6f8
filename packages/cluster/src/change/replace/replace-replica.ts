import { CodedError } from '@windlass/errors/coded-error'
import type { MigrationJob } from '@windlass/target/migration-job'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IJob } from 'kubernetes-models/batch/v1'
import { listObjects, patchObject } from '../../api/live/collection.ts'
import { informer, untilObject } from '../../api/live/informer.ts'
import { isReady, isTerminating, type Live, type LiveObject, parseResourceId } from '../../api/live/live-object.ts'
import { objectPath, type ServedKinds } from '../../api/live/served-kinds.ts'
import { type NamespaceScope, strategyAnnotation } from '../../api/ownership.ts'
import { podsPath, presentPods } from '../../pods/component-pods.ts'
import {
  holdingStrategy,
  type LivePod,
  type LiveStatefulSet,
  type NamedRequest,
  ordinalOf,
  podsCollectionOf,
  podsOf,
  revisionOf,
  type UpdateStrategy,
  untilObserved,
} from '../../pods/stateful-set.ts'
import { podReadiness } from '../../readiness/pod.ts'
import { restartBudgetOf } from '../../readiness/workloads.ts'
import { applyObject } from '../apply/server-side-apply.ts'
import type { WantedObject } from '../apply/wanted-object.ts'
import { blockEvictions, protectedJob } from '../migrations/protect-job.ts'
import { deleteAndWait, deletePod } from '../remove/delete-exactly.ts'
import { restartWithSurge } from './surge-restart.ts'

interface ReplaceContext {
  readonly scope: NamespaceScope
  readonly kinds: ServedKinds
  readonly turns: Turns
  readonly now: () => number
}

interface ReplicaChoice {
  readonly id: string
  readonly ordinal: number
  readonly isHalted?: boolean | undefined
  readonly keepsStrategy?: boolean | undefined
  readonly migration?: MigrationJob | undefined
  readonly signal: AbortSignal
}

/** The live workload of a replica, with its API version and kind: `apps/v1/Deployment`. */
async function findWorkload(
  { scope: { connection, namespace }, kinds, now }: ReplaceContext,
  { id, ordinal, signal }: ReplicaChoice,
): Promise<{ readonly type: string; readonly body: unknown; readonly request: ReplaceRequest }> {
  signal.throwIfAborted()
  const { apiVersion, kind, name } = parseResourceId(id)
  const served = await kinds.require({ apiVersion, kind, signal })
  const { body } = await connection.request({ method: 'GET', path: objectPath(served, namespace, name), signal })
  const restartBudget = restartBudgetOf(body as LiveObject)
  const request = { connection, namespace, name, ordinal, restartBudget, now, signal }
  return { type: `${apiVersion}/${kind}`, body, request }
}

/** Moves one replica of a workload to the current revision; returns once it has started. */
export async function replacePod(context: ReplaceContext, replica: ReplicaChoice): Promise<void> {
  const { id } = replica
  const { type, body, request } = await findWorkload(context, replica)
  if (type === 'apps/v1/StatefulSet' && replica.keepsStrategy) return deleteUnready(request, body as LiveStatefulSet)
  if (type === 'apps/v1/StatefulSet' && replica.isHalted) {
    const replaced = replaceAtOnce(request)
    // The step below restores the update strategy, so its turn comes after all pods that are on their way.
    await Promise.all([replaced, context.turns.take(id, () => replaced)])
  }
  // Two replacements at once would overwrite each other's update strategy.
  if (type === 'apps/v1/StatefulSet') return context.turns.take(id, () => replaceInStatefulSet(request))
  if (type === 'apps/v1/Deployment' || type === 'apps/v1/DaemonSet') return replaceByDeletion(request, body as Workload)
  if (type === 'batch/v1/Job') return runJobAgain(request, body as LiveJob, replica.migration)
  throw new CodedError('CLUSTER_NO_REPLICAS', `The replicas of ${id} cannot be replaced one by one.`, {
    hint: 'Apply it as a whole.',
  })
}

/** Replaces one pod, and returns once its successor has started. A Job runs again. */
export async function restartPod(
  context: ReplaceContext,
  replica: ReplicaChoice & { readonly name: string; readonly surges?: boolean | undefined },
): Promise<void> {
  const { type, body, request } = await findWorkload(context, replica)
  if (type === 'batch/v1/Job') return runJobAgain(request, body as LiveJob, replica.migration)
  const { connection, signal } = request
  const pods = await listObjects<LivePod>({ ...podsCollectionOf(request, body as Workload), connection, signal })
  const pod = pods.find(({ metadata }) => metadata.name === replica.name)
  // A pod that is gone has been replaced by its controller.
  if (pod === undefined || (replica.surges && isTerminating(pod))) return
  if (replica.surges && (await restartWithSurge(request, body as Live<IDeployment>, pods))) return
  await deleteForSuccessor(request, body as Workload, { pod, pods })
}

/** A workload with interchangeable pods: a Deployment or a DaemonSet. */
type Workload = Parameters<typeof podsCollectionOf>[1]

/** Replaces a pod by deleting it, unless it is ready. The controller itself updates pods of an older revision. */
async function replaceByDeletion(request: ReplaceRequest, workload: Workload): Promise<void> {
  const { connection, name, ordinal, signal } = request
  const collection = podsCollectionOf(request, workload)
  const pods = await listObjects<LivePod>({ ...collection, connection, signal })
  const pod = presentPods(pods)[ordinal]
  if (pod === undefined) {
    throw new CodedError('CLUSTER_REPLICA_UNKNOWN', `${name} has no replica ${ordinal}.`, {
      hint: 'Check `windlass status`, then run the command again.',
    })
  }
  if (isReady(pod)) return
  await deleteForSuccessor(request, workload, { pod, pods })
}

/** Deletes a pod unless it is ready. Its successor is not awaited: a StatefulSet may create it only once the lower pods are ready. */
async function deleteUnready(request: ReplaceRequest, set: LiveStatefulSet): Promise<void> {
  const { connection, ordinal, signal } = request
  const pod = (await podsOf(request, set)).find((candidate) => ordinalOf(candidate) === ordinal)
  if (pod === undefined || isReady(pod)) return
  await deletePod(request, pod)
  const { name, uid } = pod.metadata
  const is = (now: LivePod | undefined) => now?.metadata.uid !== uid
  await untilObject({ connection, path: podsPath(request), name, is, signal })
}

/** Deletes one of the pods of a workload, and waits until a new one has started. */
async function deleteForSuccessor(
  request: ReplaceRequest,
  workload: Workload,
  { pod, pods }: { readonly pod: LivePod; readonly pods: readonly LivePod[] },
): Promise<void> {
  const { connection, signal } = request
  const collection = podsCollectionOf(request, workload)
  const before = new Set(pods.map(({ metadata }) => metadata.uid))
  await deletePod(request, pod)
  for await (const { objects } of informer<LivePod>({ connection, collection, signal })) {
    const others = [...objects.values()].filter(({ metadata }) => !before.has(metadata.uid))
    if (others.some((other) => isStarted(other, request))) return
  }
}

type LiveJob = Live<IJob>

/** Labels that the API server sets on a Job and its pods, with values of their own for each Job. */
const ownLabels = /^(batch\.kubernetes\.io\/)?(controller-uid|job-name)$/

/** Recreates a failed Job as it was applied: a Job that has ended cannot be restarted. */
async function runJobAgain(
  { connection, namespace, name, signal }: ReplaceRequest,
  job: LiveJob,
  migration: MigrationJob | undefined,
): Promise<void> {
  const path = `/apis/batch/v1/namespaces/${namespace}/jobs`
  await deleteAndWait({ connection, path, signal }, job, 'Foreground')
  const object = protectedJob(asApplied(job), migration)
  const created = await applyObject({ connection, path: `${path}/${name}`, object, signal })
  if (migration) await blockEvictions({ connection, namespace }, created, signal)
}

function asApplied({ metadata, spec }: LiveJob): WantedObject {
  const { name, namespace, labels, annotations } = metadata
  const { selector: _, template, ...rest } = spec ?? {}
  const podLabels = withoutOwn(template?.metadata?.labels)
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name, namespace, labels: withoutOwn(labels), annotations },
    // One that a rollback has put back needed no completion.
    spec: {
      ...rest,
      completions: spec?.completions || undefined,
      template: { ...template, metadata: { ...template?.metadata, labels: podLabels } },
    },
  }
}

function withoutOwn(labels: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(labels).filter(([label]) => !ownLabels.test(label)))
}

/** Runs work with the same key one after another. */
export class Turns {
  readonly #last = new Map<string, Promise<unknown>>()

  /** Runs `work` after all earlier work for `key` has succeeded or failed. */
  take<Result>(key: string, work: () => Promise<Result>): Promise<Result> {
    const mine = (this.#last.get(key) ?? Promise.resolve()).then(work, work)
    this.#last.set(key, mine)
    return mine
  }
}

interface ReplaceRequest extends NamedRequest {
  readonly ordinal: number
  readonly restartBudget: number
  readonly now: () => number
}

/**
 * Moves one pod of a StatefulSet to the current revision, whatever the other pods run.
 *
 * By itself, the controller updates pods from the highest ordinal down to its partition. If it is this pod's turn, the
 * partition is moved. Otherwise the controller is set to update no pod by itself (`OnDelete`) until the pod has been
 * deleted by its uid and recreated. Every step reads the current state first, so a failed update can be restarted.
 */
async function replaceInStatefulSet(request: ReplaceRequest): Promise<void> {
  for (;;) {
    const set = await untilObserved(request)
    if (set === undefined) return
    const updateRevision = set.status?.updateRevision ?? ''
    const pods = await podsOf(request, set)
    const pod = pods.find((candidate) => ordinalOf(candidate) === request.ordinal)
    const others = pods.filter((candidate) => candidate !== pod)
    const isOnDelete = set.metadata.annotations?.[strategyAnnotation] === 'OnDelete'
    const holding = holdingStrategy(isOnDelete ? { type: 'OnDelete' } : undefined, others, updateRevision)
    if (pod !== undefined && isAsWanted(pod, updateRevision, request)) {
      await setStrategy(request, set, holding)
      return
    }
    const partition = holding.rollingUpdate?.partition ?? 0
    const graceSeconds = raisedGraceSeconds(set, pod)
    await setStrategy(request, set, partition <= request.ordinal && !graceSeconds ? holding : { type: 'OnDelete' })
    if (pod !== undefined) await deletePod(request, pod, graceSeconds)
    await untilReplaced(request, pod, updateRevision)
  }
}

/** Replaces a pod of an older revision while others are replaced too. It leaves the StatefulSet with `OnDelete`. */
async function replaceAtOnce(request: ReplaceRequest): Promise<void> {
  const set = await untilObserved(request)
  if (set === undefined) return
  const updateRevision = set.status?.updateRevision ?? ''
  const pod = (await podsOf(request, set)).find((candidate) => ordinalOf(candidate) === request.ordinal)
  if (pod === undefined || revisionOf(pod) === updateRevision) return
  await setStrategy(request, set, { type: 'OnDelete' })
  await deletePod(request, pod, raisedGraceSeconds(set, pod))
  await untilReplaced(request, pod, updateRevision)
}

/** A release that gives replicas more time to stop applies to this stop too. The controller would use the old limit. */
function raisedGraceSeconds(set: LiveStatefulSet, pod: LivePod | undefined): number | undefined {
  const seconds = set.spec?.template.spec?.terminationGracePeriodSeconds ?? 0
  return seconds > (pod?.spec?.terminationGracePeriodSeconds ?? seconds) ? seconds : undefined
}

function isAsWanted(pod: LivePod, updateRevision: string, { restartBudget, now }: ReplaceRequest): boolean {
  if (revisionOf(pod) !== updateRevision || isTerminating(pod)) return false
  return podReadiness({ pod, events: [], restartBudget, nowMs: now() }).state !== 'failed'
}

async function setStrategy(request: ReplaceRequest, set: LiveStatefulSet, strategy: UpdateStrategy): Promise<void> {
  const { connection, namespace, name, signal } = request
  const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/${name}`
  const { uid } = set.metadata
  const content = { metadata: { uid }, spec: { updateStrategy: { rollingUpdate: null, ...strategy } } }
  const { body } = await patchObject(connection, path, content, { signal })
  const { generation = 0 } = (body as LiveStatefulSet).metadata
  // Until then, the controller would recreate a deleted pod at its old revision.
  if (generation !== set.metadata.generation) await untilObserved(request, generation)
}

/** Waits until another pod has taken its place and has started, or has an unwanted revision. */
async function untilReplaced(
  request: ReplaceRequest,
  before: LivePod | undefined,
  updateRevision: string,
): Promise<void> {
  const { connection, namespace, name, ordinal, signal } = request
  const is = (pod: LivePod | undefined) =>
    pod !== undefined &&
    pod.metadata.uid !== before?.metadata.uid &&
    (revisionOf(pod) !== updateRevision || isStarted(pod, request))
  await untilObject({ connection, path: podsPath({ namespace }), name: `${name}-${ordinal}`, is, signal })
}

/** Whether the program of a pod has started. Throws `CLUSTER_REPLICA_NOT_STARTED` if it never will. */
function isStarted(pod: LivePod, { restartBudget, now }: ReplaceRequest): boolean {
  const { phase, containerStatuses = [] } = pod.status ?? {}
  const hasRun = containerStatuses.some(({ state, lastState }) => {
    return state?.running || state?.terminated || lastState?.terminated
  })
  if (phase === 'Succeeded' || hasRun) return true
  const { state, reason, detail } = podReadiness({ pod, events: [], restartBudget, nowMs: now() })
  if (state !== 'failed') return false
  throw new CodedError('CLUSTER_REPLICA_NOT_STARTED', `${pod.metadata.name} could not be started: ${detail}`, {
    hint: 'Correct the cause, and run the command again.',
    details: { pod: pod.metadata.name, reason },
  })
}
