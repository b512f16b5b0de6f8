import { isDeepStrictEqual } from 'node:util'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { isRecord } from '@windlass/interfaces/json-text'
import { quantityOf } from '@windlass/interfaces/quantities'
import type { ChangeWay, FieldOwner, Holder, ResourceDifference } from '@windlass/target/difference'
import type { IStorageClass } from 'kubernetes-models/storage.k8s.io/v1'
import {
  type OwnedField,
  ownerOfField,
  sortAddedFields,
  undescribedFields,
  withoutFields,
} from '../../api/live/added-fields.ts'
import { readIfAllowed } from '../../api/live/collection.ts'
import type { Live, LiveObject } from '../../api/live/live-object.ts'
import {
  digestAnnotation,
  fieldManager,
  formerStateAnnotation,
  holdAnnotation,
  type NamespaceScope,
} from '../../api/ownership.ts'
import { lackingBytes, type SizedClaim, sizedClaims, withKeptSize } from '../../change/apply/claim-sizes.ts'
import { type FixedField, fixedFields, fixedInWords, isImmutable, recipeOf } from '../../change/apply/immutable.ts'
import { type FieldConflict, isAutoscaled, replicasField, tryApply } from '../../change/apply/server-side-apply.ts'
import { type WantedObject, withClaimsLike } from '../../change/apply/wanted-object.ts'
import { leftoverFields, withoutLeftovers } from '../../pods/held-rollout.ts'
import { forDryRun } from '../../pods/stateful-set.ts'
import { standInsForNewClaims } from './new-claims.ts'

export interface DifferenceOptions {
  readonly id: string
  readonly holder: Holder
  readonly path: string
  readonly live: LiveObject
  readonly object: WantedObject
  /** The fields of other managers that the previous release had, and that `object` lacks. */
  readonly dropped?: readonly OwnedField[]
  readonly isGuest?: boolean | undefined
  readonly isOfUserFiles: boolean
  readonly signal: AbortSignal
}

/** Finds the changes that applying one object would make in the cluster, by a server-side dry run. Changes nothing. */
export async function objectDifference(scope: NamespaceScope, asked: DifferenceOptions): Promise<ResourceDifference> {
  const restored = withoutLeftovers(asked.live, asked.object)
  const options = { ...asked, object: forDryRun(asked.live, withClaimsLike(asked.live, restored)) }
  const { id, holder, live } = options
  const claims = await sizedClaims(scope, options)
  const object = withKeptSize(options.object, claims, live)
  const volumes = claims.some((claim) => lackingBytes(claim) > 0) ? 'grow' : 'same'
  const undescribed = options.isGuest && holder.kind === 'others' ? undescribedFields(live, object) : undefined
  const leftovers = live && restored !== asked.object ? leftoverFields(live, asked.object) : undefined
  const dropped = options.dropped?.length ? options.dropped.map(ownerOfField) : undefined
  const plain = { ...noDifference, id, holder, volumes, undescribed, leftovers, dropped } as const
  const sized = options.object === object ? plain : ({ ...plain, volumes: 'larger' } as const)
  try {
    const { applied, ...tried } = await tryChange(scope, { ...options, object })
    const states = comparableStates(live, applied, object)
    return { ...sized, ...states, ...tried }
  } catch (error) {
    if (!isImmutable(error)) throw error
    return fixedDifference(scope, { ...options, object, plain: sized, claims, error })
  }
}

/** Dry-runs an object. If the API server refuses it in the current state of the cluster, returns the wanted state. */
async function tryChange(
  { connection, isWatcher }: NamespaceScope,
  { holder, path, live, object, dropped = [], isOfUserFiles, signal }: DifferenceOptions,
): Promise<
  { readonly applied: object } & Pick<ResourceDifference, 'replicas' | 'changedBy' | 'owners' | 'refused' | 'isInvalid'>
> {
  const added = sortAddedFields(live, object, isOfUserFiles).removed
  try {
    // A dry run keeps the dropped fields, and they may not go with the new ones, as a `value` beside a `valueFrom`.
    const ifInvalid = dropped.length > 0 ? (overlaid(live, object) as LiveObject) : undefined
    const tried = await tryApply({ connection, path, object, ifInvalid, signal })
    // An adopted object keeps the fields that were added by hand. They only get another owner, so that they are no drift.
    const paths = holder.kind === 'this-release' ? [...added, ...dropped].map((field) => field.path) : []
    const applied = withoutFields(tried.applied, paths)
    const { changedBy, owners } = byHand(live, object, tried.conflicts)
    const replicas = restarts(live, applied) ? 'restart' : 'stay'
    return { applied, replicas, changedBy: [...changedBy, ...added.map(ownerOfField)], owners }
  } catch (error) {
    if (isImmutable(error) || !isRefusal(error)) throw error
    const applied = overlaid(live, object) as object
    if (!isWatcher) return { applied, replicas: 'unknown', changedBy: [], owners: [], ...refusedBy(error) }
    const kept = withoutFields(
      applied,
      added.map((field) => field.path),
    )
    return { applied: kept, replicas: 'unknown', changedBy: [], owners: writersOf(live), refused: error.message }
  }
}

/** Who else has written to an object, for a user who may not find the conflicts by a dry run. */
function writersOf({ metadata }: LiveObject): readonly FieldOwner[] {
  return (metadata.managedFields ?? [])
    .filter(({ manager = '', subresource }) => subresource !== 'status' && !manager.startsWith(fieldManager))
    .map(({ manager = '' }) => ({ owner: manager, field: '' }))
}

/** The difference for a new StatefulSet whose volumes were kept and are smaller than wanted. */
export async function keptVolumes(
  scope: NamespaceScope,
  { id, object, signal }: Pick<DifferenceOptions, 'id' | 'object' | 'signal'>,
): Promise<ResourceDifference | undefined> {
  const claims = (await sizedClaims(scope, { object, signal })).filter((claim) => lackingBytes(claim) > 0)
  if (claims.length === 0) return undefined
  const rigid = await rigidClasses(scope, claims, signal)
  return { ...noDifference, id, holder: { kind: 'none' }, volumes: rigid.length === 0 ? 'grow' : 'fixed' }
}

/**
 * The difference for an unchanged StatefulSet with claims that are smaller than described, such as those that an earlier
 * version of Windlass has restored. `undefined` also unless it is certain that they can grow.
 */
export async function smallerVolumes(
  scope: NamespaceScope,
  { id, object, signal }: Pick<DifferenceOptions, 'id' | 'object' | 'signal'>,
): Promise<ResourceDifference | undefined> {
  if (object.kind !== 'StatefulSet') return undefined
  const claims = await sizedClaims(scope, { object, signal }).catch((error: unknown) => {
    if (isCodedError(error, 'CLUSTER_FORBIDDEN')) return []
    throw error
  })
  const small = claims.filter((sized) => sized.claim.status?.phase === 'Bound' && lackingBytes(sized) > 0)
  const classes = small.map(({ claim }) => claim.spec?.storageClassName)
  const expands = await Promise.all(classes.map((name) => name && expandsVolumes(scope, name, signal)))
  if (small.length === 0 || !expands.every(Boolean)) return undefined
  return { ...noDifference, id, holder: { kind: 'this-release' }, volumes: 'grow' }
}

export const noDifference = {
  from: {},
  to: {},
  replicas: 'stay',
  changedBy: [],
  owners: [],
  way: { kind: 'in-place' },
  volumes: 'same',
} as const

export function refusedBy({ code, message }: CodedError): Pick<ResourceDifference, 'refused' | 'isInvalid'> {
  return code === 'CLUSTER_INVALID' ? { refused: message, isInvalid: true } : { refused: message }
}

/** Whether the API server refused the object, because of its content or of the current state of the cluster. */
export function isRefusal(error: unknown): error is CodedError {
  return error instanceof CodedError && refusals.has(error.code)
}

const refusals: ReadonlySet<string> = new Set([
  'CLUSTER_ADMISSION_REFUSED',
  'CLUSTER_CONFLICT',
  'CLUSTER_FORBIDDEN',
  'CLUSTER_INVALID',
  'CLUSTER_NAMESPACE_TERMINATING',
  'CLUSTER_NOT_FOUND',
  'CLUSTER_QUOTA_EXCEEDED',
  'CLUSTER_WEBHOOK_AWAY',
])

/** An object whose change the API server refused because of immutable fields. */
type Refused = DifferenceOptions & {
  readonly plain: ResourceDifference
  readonly claims: readonly SizedClaim[]
  readonly error: Error
}

/** The difference for an object with changed immutable fields. Its other fields are dry-run separately if possible. */
async function fixedDifference(scope: NamespaceScope, options: Refused): Promise<ResourceDifference> {
  const { live, object, plain, claims } = options
  const fields = fixedFields(live, object)
  const way = await changeWay(scope, options, fields)
  const shrinks = claims.length > 0 && way.kind === 'around-replicas' && fields.some(isSmaller)
  const volumes = shrinks ? 'larger' : plain.volumes
  const changeable = withFixedFieldsOf(live, object)
  if (changeable === undefined) {
    const states = comparableStates(live, overlaid(live, object) as object, object)
    return { ...plain, ...states, replicas: way.kind === 'recreate' ? 'restart' : 'stay', way }
  }
  const standIns = standInsForNewClaims(live, object)
  const { applied, ...tried } = await tryChange(scope, { ...options, object: standIns.add(changeable) })
  const whole = overlaid(applied, object) as object
  const states = comparableStates(live, withTemplateOf(standIns.remove(applied), whole), object)
  return { ...plain, ...states, ...tried, way, volumes }
}

interface Templated {
  readonly spec?: { readonly template?: unknown }
}

/** Keep the pod template as the API server returned it, with its defaults. */
function withTemplateOf(applied: object, whole: object): object {
  const { spec } = whole as Templated
  return { ...whole, spec: { ...spec, template: (applied as Templated).spec?.template } }
}

function restarts(live: object, applied: object): boolean {
  return !isDeepStrictEqual((live as Templated).spec?.template, (applied as Templated).spec?.template)
}

function isSmaller({ path, live, wanted }: FixedField): boolean {
  return path.endsWith('.requests.storage') && quantityOf(wanted) < quantityOf(live)
}

/**
 * Fields set by hand with `kubectl` are not set again; those of other managers or of server-side apply may be. The number
 * of replicas belongs to the description, even if an autoscaler outside the release sets it. A value of a Secret may exist
 * nowhere else, so it is not overwritten unasked.
 */
function byHand(live: LiveObject, { kind }: WantedObject, conflicts: readonly FieldConflict[]) {
  const describes = new Set(
    (live.metadata.managedFields ?? []).filter(({ operation }) => operation === 'Apply').map(({ manager }) => manager),
  )
  const { changedBy = [], owners = [] } = Object.groupBy(conflicts, (conflict) => {
    const isSecretValue = kind === 'Secret' && conflict.field.startsWith('.data.')
    const isHand = conflict.manager.startsWith('kubectl') && !isSecretValue
    const isOneOff = (isHand || conflict.field === replicasField) && !describes.has(conflict.manager)
    return isOneOff || isAutoscaled(conflict) ? 'changedBy' : 'owners'
  })
  const owner = (conflict: FieldConflict): FieldOwner => ({
    owner: isAutoscaled(conflict) ? 'an autoscaler' : conflict.manager,
    field: conflict.field,
  })
  return { changedBy: changedBy.map(owner), owners: owners.map(owner) }
}

/** How a change of immutable fields can be made. */
async function changeWay(scope: NamespaceScope, refused: Refused, fields: readonly FixedField[]): Promise<ChangeWay> {
  const { object, claims, error, signal } = refused
  const paths = fields.map(({ path }) => path)
  switch (recipeOf(object.kind, fields)) {
    case 'none': {
      const changed = fields.map(fixedInWords).join(', ') || error.message
      if (object.kind === 'CustomResourceDefinition')
        return {
          kind: 'none',
          why: `all objects of its kind would be deleted with it: ${changed}`,
          hint: 'Keep the current settings, or delete the definition yourself if no object of the kind is needed.',
        }
      return {
        kind: 'none',
        why: `existing volumes cannot change: ${changed}`,
        hint: 'Keep the current settings, or add a second component and move the data.',
      }
    }
    case 'recreate':
      return { kind: 'recreate', fields: paths }
    case 'recreate-around-pods':
      return { kind: 'around-replicas', fields: paths }
    case 'expand-claims': {
      const rigid = await rigidClasses(scope, claims, signal)
      if (rigid.length === 0) return { kind: 'around-replicas', fields: paths }
      return {
        kind: 'none',
        why: `the storage class ${rigid.join(', ')} does not support volume expansion`,
        hint: 'Set `allowVolumeExpansion` of the class if its driver supports it, or add a second component and move the data.',
      }
    }
  }
}

/** Storage classes of too small claims that cannot expand volumes. Unreadable classes are omitted: the attempt to expand will show it. */
async function rigidClasses(
  scope: NamespaceScope,
  claims: readonly SizedClaim[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const small = claims.filter((claim) => lackingBytes(claim) > 0)
  const names = new Set(small.flatMap(({ claim }) => claim.spec?.storageClassName ?? []))
  const rigid = [...names].map(async (name) => ((await expandsVolumes(scope, name, signal)) === false ? [name] : []))
  return (await Promise.all(rigid)).flat()
}

/** Whether a storage class expands volumes; `undefined` if it cannot be read. */
async function expandsVolumes(
  { connection }: NamespaceScope,
  name: string,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const path = `/apis/storage.k8s.io/v1/storageclasses/${name}`
  const found = await readIfAllowed<Live<IStorageClass>>({ connection, path, signal })
  return typeof found === 'string' ? undefined : found.allowVolumeExpansion === true
}

type Fields = Readonly<Record<string, unknown>>

/** Immutable fields of a StatefulSet. */
const fixed = ['serviceName', 'podManagementPolicy', 'selector', 'volumeClaimTemplates'] as const

/** The wanted StatefulSet with its live immutable fields; `undefined` for other kinds or if the selector changes. */
function withFixedFieldsOf(live: LiveObject, object: WantedObject): WantedObject | undefined {
  if (object.kind !== 'StatefulSet') return undefined
  const spec = object['spec'] as Fields
  const { spec: liveSpec } = live as LiveObject & { readonly spec: Fields }
  const selector = liveSpec['selector'] as { readonly matchLabels?: Fields }
  if (!isDeepStrictEqual(selector.matchLabels, (spec['selector'] as typeof selector).matchLabels)) return undefined
  const kept = fixed.filter((field) => field in liveSpec).map((field) => [field, liveSpec[field]])
  const others = Object.entries(spec).filter(([field]) => !fixed.some((one) => one === field))
  return { ...object, spec: Object.fromEntries([...others, ...kept]) }
}

/** Merges wanted fields into a live state. Lists of different lengths are replaced, not merged. */
function overlaid(live: unknown, wanted: unknown): unknown {
  if (Array.isArray(live) && Array.isArray(wanted) && live.length === wanted.length)
    return wanted.map((item, index) => overlaid(live[index], item))
  if (!isRecord(live) || !isRecord(wanted)) return wanted
  const over = Object.entries(wanted).map(([field, value]) => [field, overlaid(live[field], value)])
  return { ...live, ...Object.fromEntries(over) }
}

interface Comparable extends Fields {
  readonly metadata: Fields
  readonly spec?: Fields | undefined
}

/** Metadata set by the API server. */
const serverOwn: ReadonlySet<string> = new Set([
  'managedFields',
  'resourceVersion',
  'generation',
  'uid',
  'creationTimestamp',
  'selfLink',
])

/** The live and the applied state of an object, reduced so that they differ only in what applying would change. */
function comparableStates(live: object, applied: object, wanted: WantedObject) {
  const [from, to] = [stateOf(live as Comparable, wanted), stateOf(applied as Comparable, wanted)]
  return wanted.kind === 'Secret' ? { from: hidden(from, from), to: hidden(to, from) } : { from, to }
}

/** Annotations that repeat the rest of the object or mark a hold. That of kubectl contains the values of a Secret. */
const uncompared: ReadonlySet<string> = new Set([
  digestAnnotation,
  formerStateAnnotation,
  holdAnnotation,
  'kubectl.kubernetes.io/last-applied-configuration',
])

function stateOf(object: Comparable, wanted: WantedObject): Comparable {
  const { status: _, apiVersion: __, kind: ___, spec, metadata, ...rest } = object
  const { annotations, ...kept } = metadata
  const others = Object.fromEntries(Object.entries(annotations ?? {}).filter(([name]) => !uncompared.has(name)))
  return {
    ...rest,
    metadata: {
      ...Object.fromEntries(Object.entries(kept).filter(([field]) => !serverOwn.has(field))),
      annotations: others,
    },
    spec: spec && specOf(spec, wanted),
  }
}

function specOf({ replicas, updateStrategy, ...rest }: Fields, { kind, spec: wanted }: WantedObject) {
  // If the object as sent omits `replicas`, their number is managed by others and not compared.
  const hasReplicas = (wanted as Fields | undefined)?.['replicas'] !== undefined
  return {
    ...rest,
    replicas: hasReplicas ? replicas : undefined,
    // The partition is the progress of a rolling update, not part of the description.
    updateStrategy: kind === 'StatefulSet' ? undefined : updateStrategy,
  }
}

/** Hides the data of a Secret and shows only which values change. */
function hidden(secret: Comparable, before: Comparable): Comparable {
  const hide = (field: string) => {
    const [data, old] = [secret[field], before[field]] as [Fields | undefined, Fields | undefined]
    if (data === undefined) return {}
    const shown = Object.entries(data).map(([key, value]) => [
      key,
      value === old?.[key] ? '(hidden)' : '(hidden, other)',
    ])
    return { [field]: Object.fromEntries(shown) }
  }
  return { ...secret, ...hide('data'), ...hide('stringData') }
}
