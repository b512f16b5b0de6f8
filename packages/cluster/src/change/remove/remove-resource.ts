import { setTimeout as delay } from 'node:timers/promises'
import { ownsVolumes } from '@windlass/target/data-warnings'
import { generatedAnnotation, storedValuesAnnotation } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import { type Collection, listObjects, patchObject, readObject, requestDeletion } from '../../api/live/collection.ts'
import { untilGone } from '../../api/live/informer.ts'
import { type LiveObject, parseResourceId } from '../../api/live/live-object.ts'
import { collectionPath, objectPath, type ServedKind, type ServedKinds } from '../../api/live/served-kinds.ts'
import {
  claimOwnerLabel,
  componentAnnotation,
  digestAnnotation,
  fieldManager,
  formerStateAnnotation,
  keysSetByOthers,
  type NamespaceScope,
  namespaceAnnotation,
  stackLabel,
  stackSelector,
  strategyAnnotation,
} from '../../api/ownership.ts'
import { isDetached, type LiveStatefulSet, setNameOf } from '../../pods/stateful-set.ts'
import { claimsPath, type LiveClaim, labelClaims, sizedClaims, withKeptSize } from '../apply/claim-sizes.ts'
import type { WantedObject } from '../apply/wanted-object.ts'
import { deleteDetached, detachPods, type ObjectRequest } from './delete-exactly.ts'
import { type GiveUpContext, giveUpLost, isMadeFor } from './give-up-lost.ts'
import { belongsToStrimzi } from './strimzi-objects.ts'

interface RemoveContext extends GiveUpContext {
  readonly kinds: ServedKinds
}

/** Kinds whose objects hold data: they are deleted only together with the volumes. */
const dataKinds: ReadonlySet<string> = new Set(['PersistentVolumeClaim', 'PersistentVolume', 'VolumeSnapshot'])
/** Kinds that are never deleted: with them, Kubernetes would delete objects that others have created. */
const sharedKinds: ReadonlySet<string> = new Set(['CustomResourceDefinition', 'Namespace'])

/**
 * Removes an object and waits until it is gone and its pods are drained. A namespace or the definition of a kind is never
 * deleted, and neither are objects that hold data if volumes are kept: they only leave the release.
 */
export async function removeResource(
  context: RemoveContext,
  { id, volumes, replicas, restores, signal }: Parameters<Target['remove']>[0],
): Promise<readonly string[]> {
  const { scope, kinds } = context
  signal.throwIfAborted()
  const { apiVersion, kind, name } = parseResourceId(id)
  const served = await kinds.find({ apiVersion, kind, signal })
  // The objects were deleted together with the definition of their kind.
  if (served === undefined) return []
  if (restores) {
    await restoreToOwners(scope, { served, name, signal })
    return []
  }
  if (await belongsToStrimzi(scope, { served, name, signal })) {
    await releaseObject(scope, { served, name, signal })
    return [`${kind} ${name} is left to Strimzi, and no longer belongs to the stack`]
  }
  const keepsData = volumes === 'keep'
  if (keepsData && (await mustStay(scope, { id, served, name, signal }))) {
    await releaseObject(scope, { served, name, signal })
    return [`${kind} ${name} is kept with the data, until \`down --volumes\``]
  }
  if (kind === 'PersistentVolumeClaim' && keepsData && (await deleteUnboundClaim(scope, { served, name, signal })))
    return []
  if (sharedKinds.has(kind) || (dataKinds.has(kind) && keepsData)) {
    await releaseObject(scope, { served, name, signal })
    return []
  }
  if (kind === 'StatefulSet' && replicas === 'keep') {
    await detachPods(scope, { served, name, signal })
    return []
  }
  if (kind === 'StatefulSet') await markOwnClaims(scope, { served, name, signal })
  // Its claims are orphaned with its pods, and only the pods are deleted below.
  if (kind === 'StatefulSet' && keepsData && (await ownsClaims(scope, { served, name, signal })))
    await detachPods(scope, { served, name, signal })
  const givesUpLost = replicas === 'give-up-lost'
  const held = await deleteOwn(context, { served, name, givesUpLost, signal })
  if (kind !== 'StatefulSet') return held
  const gone = deleteDetached(scope, { name, signal })
  const waitsFor = (pod: LiveObject) => isDetached(pod) && setNameOf(pod) === name
  await (givesUpLost ? giveUpLost(context, { gone, waitsFor, signal }) : gone)
  const claims = await kinds.require({ apiVersion: 'v1', kind: 'PersistentVolumeClaim', signal })
  if (!keepsData) return [...held, ...(await deleteClaims(context, { served: claims, name, signal }))]
  await deleteUnboundClaims(scope, { served: claims, name, signal })
  return held
}

/** What must outlive its files: by the mark of a chart, as a generated Secret, as the owner of volumes, or with values that others have set. */
async function mustStay(
  scope: NamespaceScope,
  { id, served, name, signal }: ObjectRequest & { readonly id: string },
): Promise<boolean> {
  const path = objectPath(served, scope.namespace, name)
  const live = await readObject({ connection: scope.connection, path, signal })
  if (live?.metadata.labels?.[stackLabel] !== scope.stack) return false
  const { annotations = {} } = live.metadata
  if (annotations['helm.sh/resource-policy'] === 'keep' || annotations[generatedAnnotation] === 'true') return true
  if (ownsVolumes({ id, body: live })) return true
  if (served.kind === 'ConfigMap') return hasUnappliedKeys(live)
  return served.kind === 'Secret' && keysSetByOthers(live.metadata).length > 0
}

/** Keys that were added by hand before an adoption have no manager at all. */
function hasUnappliedKeys(live: LiveObject & Partial<Record<'data' | 'binaryData', object>>): boolean {
  const applied = live.metadata.managedFields?.find(
    ({ manager, operation }) => manager === fieldManager && operation === 'Apply',
  )?.fieldsV1
  if (applied === undefined) return false
  return (['data', 'binaryData'] as const).some((field) =>
    Object.keys(live[field] ?? {}).some((key) => applied[`f:${field}`]?.[`f:${key}`] === undefined),
  )
}

/** Whether Kubernetes would delete the claims of a StatefulSet together with it. */
async function ownsClaims(
  { connection, namespace }: NamespaceScope,
  { served, name, signal }: ObjectRequest,
): Promise<boolean> {
  const set = await readObject<LiveStatefulSet>({ connection, path: objectPath(served, namespace, name), signal })
  return set?.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted === 'Delete'
}

async function markOwnClaims(scope: NamespaceScope, { served, name, signal }: ObjectRequest): Promise<void> {
  const path = objectPath(served, scope.namespace, name)
  const set = await readObject<LiveStatefulSet>({ connection: scope.connection, path, signal })
  const isUnmarked = set?.spec?.volumeClaimTemplates?.some(({ metadata }) => !metadata?.labels?.[claimOwnerLabel])
  if (isUnmarked && set?.metadata.labels?.[stackLabel] === scope.stack) await labelClaims(scope, set, signal)
}

interface Deletion extends ObjectRequest {
  /** Whether to give up pods that cannot end instead of waiting for them. */
  readonly givesUpLost?: boolean
}

/** Removes the annotations that make an object part of the release. Its label still names its former stack. */
async function releaseObject(
  { connection, namespace }: NamespaceScope,
  { served, name, signal }: ObjectRequest,
): Promise<void> {
  const annotations = { [componentAnnotation]: null, [digestAnnotation]: null }
  const path = objectPath(served, namespace, name)
  await patchObject(connection, path, { metadata: { annotations } }, { answers: [404], signal })
}

function labelled({ namespace }: NamespaceScope, served: ServedKind, labelSelector: string): Collection {
  return { path: collectionPath(served, namespace), labelSelector, detail: 'metadata' }
}

/** Deletes an object unless it has another owner: a release that was refused the object may have to be rolled back. */
async function deleteOwn(context: RemoveContext, request: Deletion): Promise<readonly string[]> {
  const { scope, informers } = context
  const { served, name, signal } = request
  const collection = labelled(scope, served, stackSelector(scope))
  const seen = (await informers.list(collection, signal)).get(name)
  if (seen !== undefined) {
    const deleted = await deleteObject(context, { ...request, collection, uid: seen.metadata.uid })
    if (deleted !== 'another') return deleted
  }
  // An object that was created a moment ago may not be in the list yet, or may have replaced the listed one.
  const path = objectPath(served, scope.namespace, name)
  const live = await readObject({ connection: scope.connection, path, signal })
  if (live?.metadata.labels?.[stackLabel] !== scope.stack) return []
  const deleted = await deleteObject(context, { ...request, collection, uid: live.metadata.uid })
  return deleted === 'another' ? [] : deleted
}

/** Deletes an object and waits until it is gone or held only by finalizers of others, which are returned as text. */
async function deleteObject(
  context: RemoveContext,
  request: Deletion & { readonly uid: string; readonly collection: Collection },
): Promise<readonly string[] | 'another'> {
  const { connection, namespace } = context.scope
  const { served, name, givesUpLost, uid, collection, signal } = request
  const path = objectPath(served, namespace, name)
  // With this policy, the object is gone only after its pods.
  const exactly = { preconditions: { uid }, propagationPolicy: 'Foreground' } as const
  if ((await requestDeletion(connection, path, exactly, { signal })).status === 409) return 'another'
  const gone = endOf(context, { served, name, uid, collection, signal })
  const waitsFor = (pod: LiveObject) => isMadeFor(pod, { kind: served.kind, name })
  return givesUpLost ? giveUpLost(context, { gone, waitsFor, signal }) : gone
}

/** Deletes the claims of a deleted StatefulSet. */
async function deleteClaims(
  context: RemoveContext,
  { served, name: owner, signal }: ObjectRequest,
): Promise<readonly string[]> {
  const { scope, informers } = context
  const collection = labelled(scope, served, `${claimOwnerLabel}=${owner}`)
  const claims = [...(await informers.list(collection, signal)).values()]
  const deleted = await Promise.all(
    claims.map(({ metadata: { name, uid } }) => deleteObject(context, { served, name, uid, collection, signal })),
  )
  return deleted.flatMap((held) => (held === 'another' ? [] : held))
}

/** A running controller removes its finalizers within this time. */
const finalizerMs = 5_000

/** Finalizers with which the cluster itself first deletes or orphans the dependents of an object. */
const propagating: ReadonlySet<string> = new Set(['foregroundDeletion', 'orphan'])

/**
 * Waits until a deleted object is gone, or until only finalizers of others have held it for some seconds, and returns
 * these as text. Its pods have ended by then, and finalizers can take any time.
 */
async function endOf(
  { informers }: RemoveContext,
  { served, name, uid, collection, signal }: ObjectRequest & { readonly uid: string; readonly collection: Collection },
): Promise<readonly string[]> {
  const until = (is: (object: LiveObject | undefined) => boolean, within: AbortSignal) =>
    informers.until(collection, { name, uid, is, signal: within })
  for (;;) {
    const object = await until((seen) => seen === undefined || finalizersOf(seen).length > 0, signal)
    if (object === undefined) return []
    const ended = new AbortController()
    const within = AbortSignal.any([signal, ended.signal])
    const changed = until((seen) => seen === undefined || finalizersOf(seen).length === 0, within)
    const late = delay(finalizerMs, 'held' as const, { signal: within })
    const first = await Promise.race([changed, late]).finally(() => ended.abort())
    if (first === 'held')
      return finalizersOf(object).map(
        (finalizer) => `${served.kind} ${name} is being deleted, and waits for its finalizer ${finalizer}`,
      )
  }
}

/** The finalizers that hold a deleted object once its dependents are gone. */
function finalizersOf({ metadata: { deletionTimestamp, finalizers = [] } }: LiveObject): readonly string[] {
  if (deletionTimestamp === undefined || finalizers.some((finalizer) => propagating.has(finalizer))) return []
  return finalizers
}

/**
 * Deletes the claims of a deleted StatefulSet that never got a volume. They hold no data, and a request that cannot be
 * met, such as for a missing storage class, would block the next StatefulSet of this name.
 */
export async function deleteUnboundClaims(
  scope: NamespaceScope,
  { served, name, signal }: ObjectRequest,
): Promise<void> {
  const { connection, namespace } = scope
  const path = claimsPath(namespace)
  const labelSelector = `${claimOwnerLabel}=${name}`
  const claims = await listObjects<LiveClaim>({ connection, path, labelSelector, ifAllowed: true, signal })
  await Promise.all(claims.map((claim) => deleteIfUnbound(scope, { served, claim, signal })))
}

/** Deletes this claim if it never got a volume. Resolves with whether it is gone. */
export async function deleteUnboundClaim(
  scope: NamespaceScope,
  { served, name, signal }: ObjectRequest,
): Promise<boolean> {
  const { connection, namespace } = scope
  const path = objectPath(served, namespace, name)
  const claim = await readObject<LiveClaim>({ connection, path, signal })
  return claim === undefined || deleteIfUnbound(scope, { served, claim, signal })
}

async function deleteIfUnbound(
  { connection, namespace }: NamespaceScope,
  options: { readonly served: ServedKind; readonly claim: LiveClaim; readonly signal: AbortSignal },
): Promise<boolean> {
  const { served, claim, signal } = options
  const { name, uid, resourceVersion } = claim.metadata
  if (claim.spec?.volumeName || claim.status?.phase !== 'Pending') return false
  const path = objectPath(served, namespace, name)
  // A claim that gets its volume at this moment has a new version by then, and stays.
  const exactly = { preconditions: { uid, resourceVersion } }
  const { status } = await requestDeletion(connection, path, exactly, { answers: [403, 404, 409], signal })
  if (status >= 300) return status === 404
  // Until its finalizer is removed, the claim would be mistaken for one that stays.
  await untilGone({ connection, path: claimsPath(namespace), name, uid, signal })
  return true
}

/**
 * Releases an adopted object to its former owners. Our changes are reverted, our additions are removed, and we no
 * longer own any of its fields, so that others can apply it without conflicts. A state that was too large for the
 * annotation is not restored, and neither is the size of a claim that has grown.
 */
export async function restoreToOwners(scope: NamespaceScope, { served, name, signal }: ObjectRequest): Promise<void> {
  const { connection, namespace, stack } = scope
  const path = objectPath(served, namespace, name)
  // The object may be changed by its owner at the same time; then try again.
  const raced = { answers: [404, 409], signal }
  for (;;) {
    const live = await readObject({ connection, path, signal })
    if (live === undefined) return
    const { labels = {}, annotations = {}, managedFields = [], uid, resourceVersion } = live.metadata
    if (labels[stackLabel] === stack) {
      const state = annotations[formerStateAnnotation]
      if (state === undefined) await patchObject(connection, path, unmarked, raced)
      else await restore(scope, { path, uid, state: JSON.parse(state), signal })
      continue
    }
    const others = managedFields.filter(({ manager = '' }) => !manager.startsWith(fieldManager))
    // Another release may have adopted the object by now.
    if (annotations[digestAnnotation] !== undefined || others.length === managedFields.length) return
    // An empty list would change nothing.
    const content = { metadata: { resourceVersion, managedFields: others.length > 0 ? others : [{}] } }
    await patchObject(connection, path, content, { query: { fieldManager: neutralManager }, ...raced })
  }
}

/** The API server credits every patch of an autoscaler with its quantities, so the last one must not have our name. */
const neutralManager = 'before-first-apply'

/** Applies the former state of an object, as far as it can be restored: no claim shrinks. */
async function restore(
  scope: NamespaceScope,
  former: { readonly path: string; readonly uid: string; readonly state: WantedObject; readonly signal: AbortSignal },
): Promise<void> {
  const { path, uid, state, signal } = former
  const isClaim = state.kind === 'PersistentVolumeClaim'
  const object = isClaim ? withKeptSize(state, await sizedClaims(scope, { object: state, signal })) : state
  // With its uid, a deleted object is not recreated.
  const body = {
    type: 'application/apply-patch+yaml',
    content: { ...object, metadata: { ...object.metadata, uid } },
  }
  const query = { fieldManager, force: true }
  await scope.connection.request({ method: 'PATCH', path, query, body, answers: [404, 409], signal })
}

const marks = [
  componentAnnotation,
  digestAnnotation,
  generatedAnnotation,
  namespaceAnnotation,
  storedValuesAnnotation,
  strategyAnnotation,
]
const unmarked = {
  metadata: { labels: { [stackLabel]: null }, annotations: Object.fromEntries(marks.map((mark) => [mark, null])) },
}
