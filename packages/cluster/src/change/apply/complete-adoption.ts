import { isDeepStrictEqual } from 'node:util'
import { addedFields, appliers, type FieldSet, type OwnedField, withoutAdded } from '../../api/live/added-fields.ts'
import { metadataOnly, patchObject, readObject } from '../../api/live/collection.ts'
import { type LiveObject, resourceIdOf } from '../../api/live/live-object.ts'
import { objectPath, type ServedKinds } from '../../api/live/served-kinds.ts'
import { digestAnnotation, fieldManager, formerStateAnnotation, type NamespaceScope } from '../../api/ownership.ts'
import type { LiveStatefulSet } from '../../pods/stateful-set.ts'
import type { AppliedObject } from '../../readiness/object-index.ts'

type ManagedFields = NonNullable<LiveObject['metadata']['managedFields']>

/**
 * Makes these objects wholly those of the release: fields that their files drop from now on are removed, and their former
 * state is forgotten. Changes only metadata, so nothing restarts.
 */
export async function completeAdoption(
  { scope, kinds }: { readonly scope: NamespaceScope; readonly kinds: ServedKinds },
  applied: readonly AppliedObject[],
  { ids, signal }: { readonly ids: ReadonlySet<string>; readonly signal: AbortSignal },
): Promise<void> {
  const completed = applied.map(async ({ kind, object }) => {
    const { name } = object.metadata
    if (!ids.has(resourceIdOf({ ...kind, name })) || changeOf(object, kind.kind) === undefined) return
    if (kind.kind === 'StatefulSet') await markRevision(scope, object as LiveStatefulSet, signal)
    const path = objectPath(await kinds.require({ ...kind, signal }), scope.namespace, name)
    await takeFields(scope, { path, kind: kind.kind, seen: object, signal })
  })
  await Promise.all(completed)
}

async function takeFields(
  { connection }: NamespaceScope,
  options: { readonly path: string; readonly kind: string; readonly seen: LiveObject; readonly signal: AbortSignal },
): Promise<void> {
  const { path, kind, seen, signal } = options
  const request = { accept: metadataOnly, answers: [404, 409], signal }
  for (let live: LiveObject | undefined = seen; live; live = await readObject({ connection, path, signal })) {
    const metadata = changeOf(live, kind)
    // With a conflict, the object has changed since it was read.
    if (metadata === undefined || (await patchObject(connection, path, { metadata }, request)).status !== 409) return
  }
}

/** The patch of the metadata; undefined if the adoption is complete. */
function changeOf(live: LiveObject, kind: string): object | undefined {
  const { managedFields = [], resourceVersion, annotations } = live.metadata
  const taken = withTakenFields(managedFields, kind, addedFields(live, { kind }))
  if (annotations?.[formerStateAnnotation] === undefined && isDeepStrictEqual(taken, managedFields)) return undefined
  return { resourceVersion, managedFields: taken, annotations: { [formerStateAnnotation]: null } }
}

/** The revision from before the adoption lacks the digest by which its pods are recognised during the next update. */
async function markRevision({ connection, namespace }: NamespaceScope, set: LiveStatefulSet, signal: AbortSignal) {
  const revision = set.status?.updateRevision
  if (revision === undefined) return
  const path = `/apis/apps/v1/namespaces/${namespace}/controllerrevisions/${revision}`
  const annotations = { [digestAnnotation]: set.metadata.annotations?.[digestAnnotation] }
  await patchObject(connection, path, { metadata: { annotations } }, { answers: [403, 404], signal })
}

/**
 * Moves the fields of kubectl and Helm to Windlass, with the defaults that the API server has credited to them: half a
 * probe would otherwise outlive the rest. They keep the labels, annotations and number of replicas that the files do not
 * set, such as the annotations by which Helm would recognise the object again, and the values of a Secret that the files lack.
 * What they have set within an item that was added by hand gets no owner, and so stays with that item.
 */
function withTakenFields(managedFields: ManagedFields, kind: string, byHand: readonly OwnedField[]): ManagedFields {
  const own = managedFields.find(({ manager, operation }) => manager === fieldManager && operation === 'Apply')
  if (own === undefined) return managedFields
  const applied = (own.fieldsV1 ?? {}) as FieldSet
  let ours = applied
  const entries = managedFields.flatMap((entry) => {
    const { manager = '', subresource, apiVersion, fieldsV1 = {} } = entry
    if (!appliers.test(manager) || subresource !== undefined || apiVersion !== own.apiVersion) return [entry]
    const {
      'f:metadata': metadata,
      'f:status': status,
      'f:spec': spec,
      'f:data': data,
    } = fieldsV1 as Record<string, FieldSet>
    const replicas = spec?.['f:replicas'] && { 'f:replicas': {} }
    const values = kind === 'Secret' ? data : undefined
    const theirs = Object.entries({ 'f:metadata': metadata, 'f:status': status, 'f:spec': replicas, 'f:data': values })
    const lasting = Object.fromEntries(theirs.filter(([, fields]) => fields !== undefined))
    ours = plus(ours, minus(withoutAdded(fieldsV1, byHand), lasting))
    const left = minus(lasting, applied)
    return Object.keys(left).length === 0 ? [] : [{ ...entry, fieldsV1: left as typeof fieldsV1 }]
  })
  return entries.map((entry) => (entry === own ? { ...own, fieldsV1: ours } : entry)) as ManagedFields
}

function plus(one: FieldSet, other: FieldSet): FieldSet {
  const merged = Object.entries(other).map(([key, part]) => {
    const [known, below] = [one[key] as FieldSet | undefined, part as FieldSet]
    if (known === undefined) return [key, below]
    // Beside fields below it, a field itself is written as `.`.
    return [key, isLeaf(known) === isLeaf(below) ? plus(known, below) : { '.': {}, ...known, ...below }]
  })
  return { ...one, ...Object.fromEntries(merged) }
}

function minus(one: FieldSet, other: FieldSet): FieldSet {
  const left = Object.entries(one).flatMap(([key, part]) => {
    if (!(key in other)) return [[key, part]]
    const below = minus(part as FieldSet, other[key] as FieldSet)
    return isLeaf(below) ? [] : [[key, below]]
  })
  return Object.fromEntries(left)
}

function isLeaf(fields: FieldSet): boolean {
  return Object.keys(fields).length === 0
}
