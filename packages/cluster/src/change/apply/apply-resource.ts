import { setTimeout as delay } from 'node:timers/promises'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { FieldOwner } from '@windlass/target/difference'
import { refusesDuplicateRoute } from '@windlass/target/ingress-route'
import type { Target } from '@windlass/target/target'
import type { IJob } from 'kubernetes-models/batch/v1'
import { patchObject, readObject } from '../../api/live/collection.ts'
import { untilGone } from '../../api/live/informer.ts'
import type { KindInventory } from '../../api/live/kind-inventory.ts'
import { isReady, isTerminating, type Live, type LiveObject, parseResourceId } from '../../api/live/live-object.ts'
import { collectionPath, objectPath, type ServedKinds } from '../../api/live/served-kinds.ts'
import {
  fieldManager,
  formerStateAnnotation,
  leastReplicasAnnotation,
  type NamespaceScope,
  replicasManager,
  stackLabel,
} from '../../api/ownership.ts'
import { holdFields, withHold, withoutLeftovers } from '../../pods/held-rollout.ts'
import {
  forDryRun,
  holdingStrategy,
  type LiveStatefulSet,
  leavesPartition,
  makesSamePods,
  type NamedRequest,
  ordinalOf,
  podsOf,
  revisionOf,
  type UpdateStrategy,
  untilObserved,
} from '../../pods/stateful-set.ts'
import { asStopped, hasFoundDoppelganger, isStoppedPod, keepingStopped } from '../../pods/stopped-pods.ts'
import { blockEvictions, protectedJob, protectedLike } from '../migrations/protect-job.ts'
import { deletePod, listDetached } from '../remove/delete-exactly.ts'
import { removeOutdatedMark } from '../stop/scale-to-zero.ts'
import { passOverStopped, removeGateFromTemplate } from '../stop/scheduling-gates.ts'
import { Autoscalers } from './autoscaled-replicas.ts'
import { sizedClaims, withKeptSize } from './claim-sizes.ts'
import { immutableError } from './immutable.ts'
import { forgetReplicas, formerReplicas } from './kept-replicas.ts'
import type { OverwrittenValues } from './overwritten-values.ts'
import { type ApplyOptions, applyObject, takeRemovedFields } from './server-side-apply.ts'
import { type WantedObject, wantedObject, withClaimsLike } from './wanted-object.ts'

type ApplyRequest = Parameters<Target['apply']>[0] & {
  /** Whether the rollout of this Deployment stops at its first new pods. */
  readonly isHeld?: boolean
}

interface ApplyContext {
  readonly scope: NamespaceScope
  readonly kinds: ServedKinds
  readonly inventory: KindInventory
  readonly overwritten: OverwrittenValues
}

/**
 * Applies a resource and returns its object once the API server has accepted it. An object that is being deleted still
 * accepts changes, but they are lost with it: in that case, waits until it is gone and creates it again.
 */
export async function applyResource(
  { scope, kinds, inventory, overwritten }: ApplyContext,
  { resource, replicas, takes = [], adopts, hasRun, migration, stopped = [], isHeld, signal }: ApplyRequest,
): Promise<LiveObject> {
  signal.throwIfAborted()
  const { apiVersion, kind, name } = parseResourceId(resource.id)
  if (replicas === 'hold' && movesAtOnce.has(kind)) throw cannotHold(resource.id)
  const served = await kinds.require({ apiVersion, kind, signal })
  // The namespace contains the inventory and is always observed.
  if (kind !== 'Namespace') await inventory.enter({ apiVersion, kind }, signal)
  const { connection, namespace } = scope
  const described = wantedObject(scope, resource, served.namespaced)
  const claims = await sizedClaims(scope, { object: described, signal })
  const path = objectPath(served, namespace, name)
  const hasClaims = (described['spec'] as LiveStatefulSet['spec'])?.volumeClaimTemplates !== undefined
  const mayBeStopped = kind === 'StatefulSet' || kind === 'Deployment' || kind === 'CronJob'
  // A watcher runs for months, and what it has reverted must not return with a later release.
  if (!scope.isWatcher && !adopts) await overwritten.beforeApply({ connection, path, object: described, takes, signal })
  const before = adopts || hasClaims || mayBeStopped ? await readObject({ connection, path, signal }) : undefined
  const present = before && !isTerminating(before) ? before : undefined
  if (present) await removeOutdatedMark({ connection, path, live: present, signal })
  const workload = { id: resource.id, signal }
  const former = present ? undefined : await formerReplicas(scope, workload, described)
  const scaled = await new Autoscalers(scope, signal).withoutScaledReplicas(resource, described, present, former)
  const sized = withClaimsLike(present, withKeptSize(scaled, claims, present))
  const restored = withoutLeftovers(before, sized)
  const held = isHeld ? withHold(restored, resource.digest, before) : restored
  const adopted = adopts && before ? withFormerState(held, before) : held
  const object = stopped.length > 0 ? asStopped(adopted, stopped.length) : keepingStopped(before, adopted)
  const request = { connection, path, object, takes: isHeld ? [...takes, ...ownersOfHold(before)] : takes, signal }
  const applyOnce = async (request: WantedRequest): Promise<LiveObject> => {
    await takeRemovedFields({ ...request, object: described, takes })
    if (`${apiVersion}/${kind}` === 'batch/v1/Job') return applyJob(scope, request, { hasRun, migration })
    if (`${apiVersion}/${kind}` === 'apps/v1/StatefulSet') {
      const set = { ...request, namespace, name }
      if (present) await updateStopped(set, present as LiveStatefulSet)
      return replicas === 'hold' ? holdStatefulSet(set) : moveStatefulSet(set)
    }
    if (kind === 'Deployment') await leaveReplicas(request)
    return kind === 'Ingress' ? applyIngress(request) : applyObject(request)
  }
  try {
    for (;;) {
      const applied = await applyOnce({ ...request, object: withDefaultReplicas(object, former) })
      const { uid } = applied.metadata
      if (isTerminating(applied)) {
        await untilGone({ connection, path: collectionPath(served, namespace), name, uid, signal })
        continue
      }
      if (former === undefined) return startReplicas(request, applied)
      await leaveReplicas(request)
      await forgetReplicas(scope, workload)
      return applied
    }
  } catch (error) {
    if (!isCodedError(error, 'CLUSTER_INVALID')) throw error
    const live = await readObject({ connection, path, signal })
    throw immutableError({ error, id: resource.id, live, wanted: object }) ?? error
  }
}

/** Others may share the fields of a hold without a conflict in the plan: Helm after an upgrade, and kubectl after an undo. */
function ownersOfHold(live: LiveObject | undefined): readonly FieldOwner[] {
  const managers = (live?.metadata.managedFields ?? []).map(({ manager = '' }) => manager)
  return managers.flatMap((owner) => holdFields.map((field) => ({ owner, field })))
}

/** The controllers of these kinds keep no pod at an older revision, and pausing them would stop new pods too. */
const movesAtOnce: ReadonlySet<string> = new Set(['DaemonSet', 'Deployment', 'ReplicaSet'])

function cannotHold(id: string): CodedError {
  return new CodedError('CLUSTER_CANNOT_HOLD', `The pods of ${id} cannot be held at their current revision.`, {
    hint: 'Replicas can only be updated one at a time in a StatefulSet.',
    details: { id },
  })
}

/** The limit for all annotations of an object together is 256 KiB. */
const longestState = 200 * 1024
/** `kubectl apply` stores the whole object here, and nothing else changes it. */
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'

/**
 * An object that replaces another owner's object, with its former state in an annotation, from which it can be
 * restored. The annotation is applied with the object, so it is never missing, and removed once the object is applied
 * without it.
 */
function withFormerState(object: WantedObject, live: LiveObject): WantedObject {
  const { metadata } = object
  // An object adopted by an unfinished release has this annotation already, and its current state is ours.
  const isAdopted = live.metadata.labels?.[stackLabel] === metadata.labels?.[stackLabel]
  const state = isAdopted ? live.metadata.annotations?.[formerStateAnnotation] : JSON.stringify(stateOf(live))
  const taken = live.metadata.annotations?.[lastApplied] ?? ''
  if (state === undefined || Buffer.byteLength(state + taken) > longestState) return object
  const annotations = { ...metadata.annotations, [formerStateAnnotation]: state }
  return { ...object, metadata: { ...metadata, annotations } }
}

/** The state that the other owners want, in a form that can be applied again. */
function stateOf(live: LiveObject & { readonly status?: unknown }): object {
  const { status: _, metadata, ...content } = live
  const { name, labels = {}, annotations = {} } = metadata
  const { [lastApplied]: __, ...kept } = annotations
  return { ...content, metadata: { name, labels, annotations: kept } }
}

interface WantedRequest extends ApplyOptions {
  readonly object: WantedObject
}

/** Applies a Job. A migration is protected if this starts it. */
async function applyJob(
  scope: NamespaceScope,
  request: WantedRequest,
  { hasRun, migration }: Pick<ApplyRequest, 'hasRun' | 'migration'>,
): Promise<LiveObject> {
  const { connection, path, signal } = request
  const live = await readObject<Live<IJob>>({ connection, path, signal })
  if (live && isTerminating(live)) return live
  if (migration && !live && !hasRun) {
    const created = await applyObject({ ...request, object: protectedJob(request.object, migration) })
    await blockEvictions(scope, created, signal)
    return created
  }
  const object = protectedLike(live, request.object)
  if (!hasRun) return applyObject({ ...request, object })
  // A Job that needs no completion is complete without a pod. The number of one that exists cannot be changed.
  const spec = { ...(object['spec'] as object), completions: live?.spec?.completions ?? 0 }
  return applyObject({ ...request, object: { ...object, spec } })
}

const duplicateRetries = { count: 10, pauseMs: 500 }

/** Applies an Ingress. The webhook of its controller may still know one with the same paths that was just deleted. */
async function applyIngress(request: WantedRequest): Promise<LiveObject> {
  for (let retries = 0; ; retries++) {
    try {
      return await applyObject(request)
    } catch (error) {
      if (!isCodedError(error) || !refusesDuplicateRoute(error.message) || retries === duplicateRetries.count)
        throw error
    }
    await delay(duplicateRetries.pauseMs, undefined, { signal: request.signal })
  }
}

type StatefulSetRequest = WantedRequest & NamedRequest

/** Moves the stopped pods of a StatefulSet to the wanted revision while all pods are held, so that they stay stopped. */
async function updateStopped(request: StatefulSetRequest, live: LiveStatefulSet): Promise<void> {
  await removeGateFromTemplate({ ...request, live })
  if (!(await podsOf(request, live)).some((pod) => isStoppedPod(pod) || hasFoundDoppelganger(pod))) return
  const held = await holdStatefulSet(request)
  await passOverStopped(request, held.metadata.generation)
}

/** Changes a StatefulSet but keeps pods of an older revision at that revision. */
async function holdStatefulSet(request: StatefulSetRequest): Promise<LiveObject> {
  const { connection, path, object, signal } = request
  const live = await readObject<LiveStatefulSet>({ connection, path, signal })
  if (live === undefined) {
    const detached = await listDetached(request, request)
    return detached.length === 0 ? applyObject(request) : takeOver(request, detached)
  }
  if (isTerminating(live)) return live
  await leaveReplicas(request)
  const described = describedStrategy(object)
  const dryRun = (await applyObject({ ...request, object: forDryRun(live, object), dryRun: true })) as LiveStatefulSet
  const strategy: UpdateStrategy = makesSamePods(live, dryRun)
    ? holdingStrategy(described, await podsOf(request, live), live.status?.updateRevision ?? '')
    : { type: 'RollingUpdate', rollingUpdate: { partition: live.spec?.replicas ?? 1 } }
  return applyWith(request, strategy)
}

/** Recreates a StatefulSet around the pods of a deleted one. All of them are held until their revisions are known. */
async function takeOver(request: StatefulSetRequest, detached: readonly LiveObject[]): Promise<LiveObject> {
  const partition = Math.max(...detached.map(ordinalOf)) + 1
  const made = await applyWith(request, { type: 'RollingUpdate', rollingUpdate: { partition } })
  // The controller adopts the pods before it reports the generation as observed.
  const set = await untilObserved(request)
  if (set === undefined) return made
  const pods = await podsOf(request, set)
  return applyWith(request, holdingStrategy(describedStrategy(request.object), pods, set.status?.updateRevision ?? ''))
}

function applyWith(request: StatefulSetRequest, updateStrategy: UpdateStrategy): Promise<LiveObject> {
  const { object } = request
  const spec = object['spec'] as Record<string, unknown>
  return applyStatefulSet({ ...request, object: { ...object, spec: { ...spec, updateStrategy } } })
}

async function applyStatefulSet(request: StatefulSetRequest): Promise<LiveObject> {
  const { connection, path, object, signal } = request
  const isOnDelete = describedStrategy(object)?.type === 'OnDelete'
  if (isOnDelete && leavesPartition(await readObject({ connection, path, signal }), object)) {
    const updateStrategy = { type: 'OnDelete', rollingUpdate: null }
    await patchObject(connection, path, { spec: { updateStrategy } }, { signal })
  }
  return applyObject(request)
}

/**
 * Changes a StatefulSet and all of its pods. The controller waits for a broken pod before it updates the next one,
 * forever if the revision is what breaks it. Such pods are deleted, so that they are recreated at the new revision.
 */
async function moveStatefulSet(request: StatefulSetRequest): Promise<LiveObject> {
  await leaveReplicas(request)
  const applied = (await applyStatefulSet(request)) as LiveStatefulSet
  if (isTerminating(applied) || (applied.status?.replicas ?? 0) === 0) return applied
  const broken = (await podsOf(request, applied)).filter((pod) => !isReady(pod))
  if (broken.length === 0) return applied
  const updateRevision = (await untilObserved(request))?.status?.updateRevision
  const stale = broken.filter((pod) => revisionOf(pod) !== updateRevision)
  await Promise.all(stale.map((pod) => deletePod(request, pod)))
  return applied
}

function describedStrategy(object: WantedObject) {
  return (object['spec'] as LiveStatefulSet['spec'])?.updateStrategy
}

interface Replicated {
  readonly spec?: { readonly replicas?: number }
}

/** Gives a workload a number of replicas, unless it has one. */
function withDefaultReplicas(object: WantedObject, replicas: number | undefined): WantedObject {
  const spec = object['spec'] as Replicated['spec']
  return replicas === undefined ? object : { ...object, spec: { ...spec, replicas: spec?.replicas ?? replicas } }
}

/**
 * Hands the number of replicas to another field manager if we own it and an autoscaler is to set it from now on.
 * Without an owner the field would be removed, and all replicas but one with it.
 */
async function leaveReplicas(request: WantedRequest): Promise<void> {
  const { connection, path, object, signal } = request
  if ((object['spec'] as Replicated['spec'])?.replicas !== undefined) return
  const live = await readObject<LiveObject & Replicated>({ connection, path, signal })
  if (live === undefined || !setsReplicas(live, (manager) => manager === fieldManager)) return
  await applyReplicas(request, live.spec?.replicas)
}

/**
 * Starts the autoscaler's minimum number of replicas where the autoscaler would not: the API server defaults to one replica until
 * a number is set, and an autoscaler ignores a workload that was scaled to zero by hand.
 */
async function startReplicas(request: WantedRequest, applied: LiveObject) {
  const { spec, metadata } = applied as LiveObject & Replicated
  const least = Number(metadata.annotations?.[leastReplicasAnnotation] ?? 0)
  const { replicas = 0 } = spec ?? {}
  // A stopped workload and a standby are applied with a number of their own.
  if (replicas >= least || (request.object['spec'] as Replicated['spec'])?.replicas !== undefined) return applied
  if (replicas > 0 && setsReplicas(applied, (manager) => manager !== replicasManager)) return applied
  const takes = (metadata.managedFields ?? []).map(({ manager = '' }) => ({ owner: manager, field: '.spec.replicas' }))
  return applyReplicas({ ...request, takes }, least)
}

function applyReplicas(request: WantedRequest, replicas: number | undefined): Promise<LiveObject> {
  const { apiVersion, kind, metadata } = request.object
  const object = { apiVersion, kind, metadata: { name: metadata.name }, spec: { replicas } }
  return applyObject({ ...request, object, manager: replicasManager })
}

function setsReplicas({ metadata }: LiveObject, isMeant: (manager: string) => boolean): boolean {
  return (metadata.managedFields ?? []).some(
    ({ manager = '', fieldsV1 }) => isMeant(manager) && fieldsV1?.['f:spec']?.['f:replicas'] !== undefined,
  )
}
