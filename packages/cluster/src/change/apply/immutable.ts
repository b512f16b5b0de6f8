import { isDeepStrictEqual } from 'node:util'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { isRecord } from '@windlass/interfaces/json-text'
import { quantityOf } from '@windlass/interfaces/quantities'
import type { LiveObject } from '../../api/live/live-object.ts'
import type { WantedObject } from './wanted-object.ts'

/** How a change of immutable fields can be made. */
type ImmutableRecipe =
  /** Delete and recreate the object. Meanwhile it is missing, and so are its pods. */
  | 'recreate'
  /** Delete the object but keep its pods, then recreate it: it adopts them. */
  | 'recreate-around-pods'
  /** Expand each claim, then do the same as `recreate-around-pods`. */
  | 'expand-claims'
  /** No change would keep the data, or the objects of a defined kind. */
  | 'none'

/** The error for a refusal because of immutable fields, with the fields and the recipe; `undefined` for others. */
export function immutableError(options: {
  readonly error: unknown
  readonly id: string
  readonly live: LiveObject | undefined
  readonly wanted: WantedObject
}): CodedError | undefined {
  const { error, id, live, wanted } = options
  if (!isImmutable(error) || live === undefined) return undefined
  const fields = fixedFields(live, wanted)
  const recipe = recipeOf(wanted.kind, fields)
  const named = fields.map(fixedInWords).join(', ')
  return new CodedError('CLUSTER_IMMUTABLE', `${id} cannot be changed in place: ${named || error.message}.`, {
    hint:
      recipe === 'none'
        ? 'Its data would be lost: create a second one and move the data.'
        : 'The object has changed since the plan was made. Run the command again; `windlass plan` shows the new steps.',
    cause: error,
    details: { id, fields, recipe },
  })
}

const size = /\.resources\.requests\.storage$/

const irreplaceable: ReadonlySet<string> = new Set([
  'CustomResourceDefinition',
  'PersistentVolume',
  'PersistentVolumeClaim',
])

/** The recipe for a change of these immutable fields. */
export function recipeOf(kind: string, fields: readonly FixedField[]): ImmutableRecipe {
  if (irreplaceable.has(kind)) return 'none'
  if (kind !== 'StatefulSet') return 'recreate'
  const paths = fields.map(({ path }) => path)
  if (paths.some((path) => path.startsWith('spec.selector'))) return 'recreate'
  // Existing volumes keep the properties they were created with.
  if (paths.some((path) => /^spec\.volumeClaimTemplates\[\d+\]\.spec\./.test(path) && !size.test(path))) return 'none'
  return paths.some((path) => size.test(path)) ? 'expand-claims' : 'recreate-around-pods'
}

/** An immutable field with its live and its wanted value. */
export interface FixedField {
  /** `spec.serviceName` */
  readonly path: string
  readonly live: unknown
  readonly wanted: unknown
}

const immutable =
  /immutable|may not be changed|may not change once set|cannot change roleRef|updates to .* are forbidden|for fields other than|can not be unset|Forbidden: .*only dynamically provisioned|can not be less than/

/** Whether the API server refused a change because of immutable fields. */
export function isImmutable(error: unknown): error is Error {
  return isCodedError(error, 'CLUSTER_INVALID') && immutable.test(error.message)
}

/** The changed fields that may have caused the refusal. */
export function fixedFields(live: LiveObject, wanted: WantedObject): readonly FixedField[] {
  return differences(live, wanted, '').filter(({ path }) => isFixed(wanted.kind, path))
}

/** `spec.serviceName (one → two)` */
export function fixedInWords({ path, live, wanted }: FixedField): string {
  return `${path} (${written(live)} → ${written(wanted)})`
}

const changeable =
  /^spec\.(replicas|ordinals|template|updateStrategy|revisionHistoryLimit|minReadySeconds|persistentVolumeClaimRetentionPolicy)\b/

/** Whether a changed field may have caused the refusal: never metadata, and only some fields of a StatefulSet. */
function isFixed(kind: string, path: string): boolean {
  // Objects from a list have no `kind`.
  if (path.startsWith('metadata.') || path === 'apiVersion' || path === 'kind') return false
  return kind !== 'StatefulSet' || !changeable.test(path)
}

/** The deepest fields of `wanted` that differ in `live`. Fields that only the server set are ignored. */
function differences(live: unknown, wanted: unknown, path: string): readonly FixedField[] {
  if (isDeepStrictEqual(live, wanted)) return []
  if (Array.isArray(live) && Array.isArray(wanted) && live.length === wanted.length)
    return wanted.flatMap((item, index) => differences(live[index], item, `${path}[${index}]`))
  if (isRecord(live) && isRecord(wanted))
    return Object.entries(wanted).flatMap(([field, value]) =>
      differences(live[field], value, path === '' ? field : `${path}.${field}`),
    )
  const sameSize = path.endsWith('.storage') && quantityOf(live) === quantityOf(wanted)
  return sameSize ? [] : [{ path, live, wanted }]
}

function written(value: unknown): string {
  return value === undefined ? 'not set' : typeof value === 'string' ? value : JSON.stringify(value)
}
