import { isDeepStrictEqual } from 'node:util'
import type { CodedError } from '@windlass/errors/coded-error'
import type { Holder, ResourceDifference } from '@windlass/target/difference'
import { isOfUserFiles } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import type { ObserveOptions } from '@windlass/target/target'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { INamespace } from 'kubernetes-models/v1'
import { apiStatus } from '../../api/connection/refusal.ts'
import { type FieldSet, sortAddedFields } from '../../api/live/added-fields.ts'
import { isItem } from '../../api/live/applied-fields.ts'
import { readIfAllowed, readObject } from '../../api/live/collection.ts'
import { droppedFields } from '../../api/live/dropped-fields.ts'
import { isTerminating, type Live, type LiveObject, parseResourceId, resourceIdOf } from '../../api/live/live-object.ts'
import { objectPath, type ServedKinds } from '../../api/live/served-kinds.ts'
import {
  digestAnnotation,
  fieldManager,
  isIn,
  type NamespaceScope,
  namespaceAnnotation,
  stackLabel,
} from '../../api/ownership.ts'
import { Autoscalers } from '../../change/apply/autoscaled-replicas.ts'
import { tryApply } from '../../change/apply/server-side-apply.ts'
import { type WantedObject, wantedObject } from '../../change/apply/wanted-object.ts'
import { protectedLike } from '../../change/migrations/protect-job.ts'
import { hasLeftovers } from '../../pods/held-rollout.ts'
import { keepingStopped } from '../../pods/stopped-pods.ts'
import type { AppliedObject, ObservedObjects } from '../../readiness/object-index.ts'
import { isJudgedByContent } from '../../readiness/readiness-of.ts'
import { parseNamedSecret } from '../../state/secrets/resolve-secrets.ts'
import {
  type DifferenceOptions,
  isRefusal,
  keptVolumes,
  noDifference,
  objectDifference,
  refusedBy,
  smallerVolumes,
} from './object-difference.ts'

/**
 * Finds the changes that applying the resources would make in the cluster, by server-side dry runs. An existing object
 * is tried only if its digest differs or if applied fields were changed since. With `compare: 'all'`, missing objects
 * are tried too if their namespace and kind exist already.
 */
export async function differencesOf(
  { scope, kinds }: { readonly scope: NamespaceScope; readonly kinds: ServedKinds },
  options: Required<Omit<ObserveOptions, 'wanted' | 'isQuick' | 'isPolled'>> & {
    readonly seen: ObservedObjects
    readonly wanted: readonly Resource[]
  },
): Promise<readonly ResourceDifference[]> {
  const { seen, wanted, previous, compare, signal } = options
  const autoscalers = new Autoscalers(scope, signal, wanted)
  const own = seen.applied.filter(({ object }) => isIn(scope, object))
  const applied = new Map(own.map((one) => [resourceIdOf({ ...one.kind, name: one.object.metadata.name }), one]))
  const isNew = ({ id }: Resource) => !applied.has(id)
  const triesNew = compare === 'all' && wanted.some(isNew)
  const namespaceTakes = triesNew && (await takesObjects(scope, signal))
  const found = wanted.map(async (resource): Promise<ResourceDifference | undefined> => {
    // Such a Secret is named after its content, so there is nothing to compare.
    if (parseNamedSecret(resource.body) !== undefined || (isNew(resource) && !triesNew)) return undefined
    const { id, isGuest } = resource
    const { apiVersion, kind, name } = parseResourceId(id)
    const served = await kinds.find({ apiVersion, kind, signal })
    if (served === undefined) return undefined
    const present = applied.get(id)
    const desired = wantedObject(scope, resource, served.namespaced)
    const scaledLike = (live: LiveObject | undefined) => autoscalers.withoutScaledReplicas(resource, desired, live)
    const object = keepingStopped(present?.object, protectedLike(present?.object, await scaledLike(present?.object)))
    const path = objectPath(served, scope.namespace, name)
    const query = { id, path, object, isGuest, isOfUserFiles: isOfUserFiles(resource), signal }
    if (present !== undefined)
      return appliedDifference(scope, query, present, {
        digest: resource.digest,
        previous: previous.filter((one) => one.id === id),
      })

    const isOutside = !served.namespaced && !(kind === 'Namespace' && name === scope.namespace)
    if (!isOutside && !namespaceTakes) return undefined
    const former = kind === 'ConfigMap' ? own.find((one) => precedes(one, name, wanted)) : undefined
    return (
      (await guestDifference(scope, query, scaledLike)) ?? newDifference(scope, query, former?.object.metadata.name)
    )
  })
  return (await Promise.all(found)).filter((difference) => difference !== undefined)
}

type DifferenceQuery = Omit<DifferenceOptions, 'holder' | 'live'>

/** Compares an object that this release has applied before with its desired version. */
async function appliedDifference(
  scope: NamespaceScope,
  query: DifferenceQuery,
  present: AppliedObject,
  { digest, previous }: { readonly digest: string; readonly previous: readonly Resource[] },
): Promise<ResourceDifference | undefined> {
  const { id, path, object, signal } = query
  const appliedDigest = present.object.metadata.annotations?.[digestAnnotation]
  const isSame = appliedDigest === digest
  const former = previous.find((one) => one.digest === appliedDigest) ?? previous[0]
  if (isSame && isAsApplied(scope, present.object, query)) return smallerVolumes(scope, { id, object, signal })
  const holder = { kind: 'this-release' } as const
  const compareWith = async (live: LiveObject) => {
    const dropped = isSame ? [] : droppedFields(live, former?.body, object)
    const difference = await objectDifference(scope, { ...query, holder, live, dropped })
    return isSame && isUndoneEdit(difference) ? smallerVolumes(scope, { id, object, signal }) : difference
  }
  const isConverted = present.kind.storedAs !== undefined
  if (isJudgedByContent(present.kind) && !isConverted) return compareWith(present.object)
  // The plan may be what repairs a conversion webhook, and must not wait for it.
  const answers = isConverted ? [404, 500] : [404]
  const { status, body } = await scope.connection.request({ method: 'GET', path, answers, signal })
  if (status === 404) return undefined
  if (status === 500) return { ...noDifference, id, holder, replicas: 'unknown', refused: apiStatus(body).message }
  return compareWith(body as LiveObject)
}

/** Whether the metadata of an object show that applying it again would change no field. */
function isAsApplied(scope: NamespaceScope, live: LiveObject, { object, isOfUserFiles }: DifferenceQuery): boolean {
  const { removed } = sortAddedFields(live, object, isOfUserFiles)
  const needsRestoring = !scope.isWatcher && hasLeftovers(live, object)
  // A number that was left to an autoscaler still counts as ours when that is gone.
  const [present, wanted] = [live, object].map((one) => objectBody(one).spec?.replicas)
  if (present !== undefined && wanted !== undefined && present !== wanted) return false
  return ownsAll(live, object) && removed.length === 0 && !needsRestoring
}

/** Compares an object of a user manifest with the one that exists. It usually does, so asking first saves a dry run. */
async function guestDifference(
  scope: NamespaceScope,
  query: DifferenceQuery,
  scaledLike: (live: LiveObject) => Promise<WantedObject>,
): Promise<ResourceDifference | undefined> {
  const { id, path, isGuest, signal } = query
  if (!isGuest) return undefined
  const live = await readIfAllowed({ connection: scope.connection, path, signal })
  if (typeof live !== 'object' || isTerminating(live)) return undefined
  const holder = holderOf(scope, parseResourceId(id).kind, live)
  return objectDifference(scope, { ...query, object: await scaledLike(live), holder, live })
}

/** Whether another manager owns a field but has set it back to the desired value. Without a dry run, `owners` lists every writer. */
function isUndoneEdit({ from, to, changedBy, owners, refused }: ResourceDifference): boolean {
  return changedBy.length === 0 && (owners.length === 0 || refused !== undefined) && isDeepStrictEqual(from, to)
}

/** The digest of its content at the end of a ConfigMap's name. */
const contentDigest = /-[0-9a-f]{8}$/

/** Whether a new ConfigMap of this name takes the place of an applied object. */
function precedes({ kind, object }: AppliedObject, name: string, wanted: readonly Resource[]): boolean {
  const former = object.metadata.name
  return (
    kind.kind === 'ConfigMap' &&
    contentDigest.test(name) &&
    former.replace(contentDigest, '') === name.replace(contentDigest, '') &&
    !wanted.some(({ id }) => id === `v1/ConfigMap/${former}`)
  )
}

/**
 * What the creation of a new object changes: the settings of a ConfigMap, or the size of volumes that were kept. Or the
 * obstacle to it: the API server refuses it in the current state of the cluster, or an object of this name exists.
 * `undefined` if there is neither, or if that is unknown: the object may need something that only the plan will create.
 */
async function newDifference(
  scope: NamespaceScope,
  { id, path, object, isOfUserFiles, signal }: DifferenceQuery,
  /** Name of the ConfigMap that this one replaces. */
  former: string | undefined,
): Promise<ResourceDifference | undefined> {
  const { connection } = scope
  let refused: CodedError | undefined
  try {
    const { isNew } = await tryApply({ connection, path, object, signal })
    if (isNew && former === undefined) return keptVolumes(scope, { id, object, signal })
    if (isNew) {
      const replaced = await readObject({ connection, path: path.replace(/[^/]+$/, former ?? ''), signal })
      const [from, to] = [replaced, object].map((one) => ({ data: (one as { readonly data?: unknown })?.data }))
      return { ...noDifference, id, holder: { kind: 'none' }, from, to }
    }
  } catch (error) {
    if (!isRefusal(error)) throw error
    refused = error
  }
  const live = await readIfAllowed({ connection, path, signal })
  if (typeof live === 'string') {
    if (refused === undefined || missing.has(refused.code)) return undefined
    return { ...noDifference, id, holder: { kind: 'none' }, ...refusedBy(refused) }
  }
  const holder = holderOf(scope, object.kind, live)
  return isTerminating(live)
    ? undefined
    : objectDifference(scope, { id, holder, path, live, object, isOfUserFiles, signal })
}

/** Refusals because something is missing or being deleted. */
const missing: ReadonlySet<string> = new Set(['CLUSTER_NOT_FOUND', 'CLUSTER_NAMESPACE_TERMINATING'])

/**
 * The owner of the existing object of this name. An object that the release left behind, such as a volume, is still its
 * own, and a release may use any namespace.
 */
export function holderOf(scope: Pick<NamespaceScope, 'namespace' | 'stack'>, kind: string, live: LiveObject): Holder {
  const { metadata } = live
  const { labels = {}, annotations = {}, managedFields = [] } = metadata
  const stack = labels[stackLabel]
  const isOwnNamespace = kind === 'Namespace' && metadata.name === scope.namespace
  const namespace = metadata.namespace ?? annotations[namespaceAnnotation] ?? scope.namespace
  if (stack === scope.stack && namespace === scope.namespace) return { kind: 'this-release' }
  if (stack !== undefined && annotations[digestAnnotation] !== undefined)
    return { kind: 'another-release', name: `${stack} in ${namespace}` }
  if (isOwnNamespace) return { kind: 'this-release' }
  const wanting = managedFields.filter(({ subresource }) => subresource === undefined)
  const managers = wanting.map(({ manager = '' }) => manager)
  const others = new Set(managers.filter((manager) => !manager.startsWith(fieldManager)))
  const left = stack === undefined ? 'an unknown user' : `the release ${stack} in ${namespace}`
  return foreignHolder(kind, live, [...others].join(' and ') || left)
}

/**
 * Whether the namespace accepts objects before anything is applied: it exists, is not being deleted, and is not the
 * empty namespace created for the lock of a first release. Assumed to be true if the namespace may not be read.
 */
async function takesObjects({ connection, namespace }: NamespaceScope, signal: AbortSignal): Promise<boolean> {
  const path = `/api/v1/namespaces/${namespace}`
  const live = await readIfAllowed<Live<INamespace>>({ connection, path, signal })
  if (typeof live === 'string') return live === 'forbidden'
  const { labels = {}, managedFields = [] } = live.metadata
  const isOurs = managedFields.length > 0 && managedFields.every(({ manager }) => manager === fieldManager)
  const isForLock = isOurs && labels[stackLabel] === undefined
  return live.status?.phase !== 'Terminating' && !isForLock
}

/**
 * Whether we still own every field of an applied object.
 *
 * Setting a field to another value takes its ownership, and removing a field leaves it without an owner. Either way,
 * the applied object was changed. https://kubernetes.io/docs/reference/using-api/server-side-apply/
 */
export function ownsAll(live: LiveObject, wanted: Readonly<Record<string, unknown>>): boolean {
  const ours = (live.metadata.managedFields ?? [])
    .filter(({ manager = '' }) => manager.startsWith(fieldManager))
    .map(({ fieldsV1 = {} }) => fieldsV1 as FieldSet)
  const { apiVersion: _, kind: __, metadata, status: ___, ...content } = wanted
  const { labels = {}, annotations = {} } = metadata as { readonly labels?: object; readonly annotations?: object }
  // An operator that writes the status of a custom resource can leave its labels and annotations without any owner.
  const isOwnerless = ours.length > 0 && !ours.some((set) => 'f:metadata' in set)
  const has = (entries: object, found: Readonly<Record<string, string>> = {}) =>
    Object.entries(entries).every(([key, value]) => found[key] === value)
  const isKept = isOwnerless && has(labels, live.metadata.labels) && has(annotations, live.metadata.annotations)
  return owns(ours, isKept ? content : { ...content, metadata: { labels, annotations } })
}

function owns(sets: readonly FieldSet[], wanted: unknown): boolean {
  // A leaf owns everything below it.
  if (sets.some((set) => Object.keys(set).length === 0)) return true
  if (Array.isArray(wanted)) return wanted.every((item) => ownsBelow(sets, (key) => isItem(key, item), item))
  if (typeof wanted !== 'object' || wanted === null) return true
  return Object.entries(wanted).every(
    ([field, value]) => isNothing(value) || ownsBelow(sets, (key) => key === `f:${field}`, value),
  )
}

function ownsBelow(sets: readonly FieldSet[], is: (key: string) => boolean, value: unknown): boolean {
  const below = sets.flatMap((set) =>
    Object.keys(set)
      .filter(is)
      .map((key) => set[key] as FieldSet),
  )
  return below.length > 0 && owns(below, value)
}

/** Whether a value is empty: `managedFields` has no entry for it. */
function isNothing(value: unknown): boolean {
  return value === null || value === undefined || (typeof value === 'object' && Object.keys(value).length === 0)
}

/** Annotation by which the user says that no controller reconciles an object any more. Their marks stay when they stop. */
const releasedAnnotation = 'windlass.dev/adopt'

const reconcilers = [
  { name: 'Argo CD', marks: /^argocd\.argoproj\.io\/(tracking-id|instance)$/, managers: /^argocd-/ },
  { name: 'Flux', marks: /^(kustomize|helm)\.toolkit\.fluxcd\.io\/name$/, managers: /^(kustomize|helm)-controller$/ },
]

/** What an adoption has to know about an object of others. */
function foreignHolder(kind: string, live: LiveObject, who: string): Holder {
  const { labels = {}, annotations = {}, managedFields = [] } = live.metadata
  const keys = [...Object.keys(labels), ...Object.keys(annotations)]
  const reconciler = reconcilers.find(
    ({ marks, managers }) =>
      keys.some((key) => marks.test(key)) || managedFields.some(({ manager = '' }) => managers.test(manager)),
  )
  const { status } = live as Live<IStatefulSet> & { readonly status?: { readonly currentNumberScheduled?: number } }
  const pods = status?.replicas ?? status?.currentNumberScheduled
  return {
    kind: 'others',
    who,
    reconciler: annotations[releasedAnnotation] === 'true' ? undefined : reconciler?.name,
    pods,
    isUpdating: (kind === 'StatefulSet' && (status?.updatedReplicas ?? 0) < (pods ?? 0)) || undefined,
  }
}
