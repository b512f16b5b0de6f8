import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { FieldOwner } from '@windlass/target/difference'
import { apiStatus, refusal } from '../../api/connection/refusal.ts'
import type { ApiRequest, Connection } from '../../api/connection.ts'
import { type FieldSet, type OwnedField, withoutAdded } from '../../api/live/added-fields.ts'
import { unionOf } from '../../api/live/applied-fields.ts'
import { patchObject, readObject } from '../../api/live/collection.ts'
import { removedFields } from '../../api/live/dropped-fields.ts'
import type { LiveObject } from '../../api/live/live-object.ts'
import { fieldManager } from '../../api/ownership.ts'
import { isImmutable } from './immutable.ts'

/** A field of an object that another manager owns. */
export interface FieldConflict {
  /** `kubectl-client-side-apply` */
  readonly manager: string
  /** `.spec.replicas` */
  readonly field: string
}

export interface ApplyOptions {
  readonly connection: Connection
  readonly path: string
  readonly object: unknown
  /** The field manager that owns the fields from then on; if omitted, the one for releases. */
  readonly manager?: string
  /** Fields to take over from other managers. */
  readonly takes?: readonly FieldOwner[]
  /** Processes the request completely but does not store the object. */
  readonly dryRun?: boolean
  readonly signal: AbortSignal
}

/**
 * Applies the fields of `object` with server-side apply: fields that we owned and that are no longer in it are removed,
 * fields of others stay.
 *
 * A field that another manager set to another value is taken over only if `takes` names it; otherwise this throws
 * `CLUSTER_FIELD_CONFLICT`. Fields that we wrote other than by applying count as ours. A Deployment may be scaled at any time.
 */
export async function applyObject(options: ApplyOptions): Promise<LiveObject> {
  const { path, takes = [] } = options
  const first = await send(options, { force: false })
  if (first.status !== 409) return first.body as LiveObject
  const refused = conflictsOf(path, first).filter((conflict) => {
    const { manager, field } = conflict
    const isOurs = manager.startsWith(fieldManager) || isAutoscaled(conflict)
    const isScaled = field === replicasField && path.includes('/deployments/')
    return !isOurs && !isScaled && !isIn(takes, { owner: manager, field })
  })
  if (refused.length > 0) throw conflictError(path, refused)
  return (await send(options, { force: true })).body as LiveObject
}

interface TryOptions extends Omit<ApplyOptions, 'dryRun' | 'takes'> {
  /** The result if the API server finds the object invalid, for an apply that differs from its dry run. */
  readonly ifInvalid?: LiveObject | undefined
}

/** The object as it would be after applying it with all fields taken over, and the conflicts with fields of others. */
export async function tryApply({ ifInvalid, ...options }: TryOptions): Promise<{
  readonly applied: LiveObject
  readonly conflicts: readonly FieldConflict[]
  /** Whether no object of this name exists yet. */
  readonly isNew: boolean
}> {
  const dryRun = (force: boolean) =>
    send({ ...options, dryRun: true }, { force }).catch((error: unknown) => {
      if (ifInvalid === undefined || !isCodedError(error, 'CLUSTER_INVALID') || isImmutable(error)) throw error
      return { status: 200, body: ifInvalid }
    })
  const first = await dryRun(false)
  if (first.status !== 409) return { applied: first.body as LiveObject, conflicts: [], isNew: first.status === 201 }
  const conflicts = conflictsOf(options.path, first).filter(({ manager }) => !manager.startsWith(fieldManager))
  return { applied: (await dryRun(true)).body as LiveObject, conflicts, isNew: false }
}

/** The conflicts with other field managers. Throws if the request was refused for another reason. */
function conflictsOf(path: string, { status, body }: { readonly status: number; readonly body: unknown }) {
  // Causes of the form `conflict with "MANAGER" using apps/v1`, also `"MANAGER" with subresource "scale"`.
  const conflicts = apiStatus(body)
    .details.causes.filter(({ reason }) => reason === 'FieldManagerConflict')
    .map(({ message, field }) => ({ manager: /conflict with "([^"]*)"/.exec(message)?.[1] ?? message, field }))
  if (conflicts.length === 0) throw refusal({ status, body, what: `PATCH ${path}` })
  return conflicts
}

export const replicasField = '.spec.replicas'
export const autoscalerManager = 'kube-controller-manager'

/** Whether an autoscaler has set the number of replicas. One that is no longer described does so until it is removed. */
export function isAutoscaled({ manager, field }: FieldConflict): boolean {
  return manager === autoscalerManager && field === replicasField
}

async function send(options: ApplyOptions, { force }: { readonly force: boolean }) {
  const { connection, path, object, manager = fieldManager, dryRun = false, signal } = options
  const answers = force ? [] : [409]
  const request: ApiRequest = {
    method: 'PATCH',
    path,
    query: {
      fieldManager: manager,
      fieldValidation: 'Strict',
      force: force || undefined,
      dryRun: dryRun ? 'All' : undefined,
    },
    body: { type: 'application/apply-patch+yaml', content: object },
    answers,
    signal,
  }
  if (!dryRun) return connection.request(request)
  // Do not retry if a webhook is unavailable: the plan may be what repairs it, and must not wait for it.
  const tried = await connection.request({ ...request, answers: [...answers, 500] })
  if (tried.status !== 500) return tried
  const error = refusal({ status: tried.status, body: tried.body, what: `PATCH ${path}` })
  if (isCodedError(error, 'CLUSTER_WEBHOOK_AWAY') || isCodedError(error, 'CLUSTER_INVALID')) throw error
  return connection.request(request)
}

function conflictError(path: string, conflicts: readonly FieldConflict[]): CodedError {
  const owned = [...Map.groupBy(conflicts, ({ manager }) => manager)].map(
    ([manager, fields]) => `${manager} owns ${fields.map(({ field }) => field).join(', ')}`,
  )
  return new CodedError('CLUSTER_FIELD_CONFLICT', `Other field managers changed ${path}: ${owned.join('; ')}.`, {
    hint: 'This happened after the plan. Run the command again: `plan` shows both values.',
    details: { path, conflicts },
  })
}

type ManagedFields = NonNullable<LiveObject['metadata']['managedFields']>

/**
 * Takes over the fields in `takes` that the object lacks, so that the next apply removes them: server-side apply only
 * removes fields of its own manager. The object itself does not change.
 */
export async function takeRemovedFields(request: ApplyOptions): Promise<void> {
  const { connection, path, object, takes = [], signal } = request
  if (takes.length === 0) return
  for (;;) {
    const live = await readObject({ connection, path, signal })
    const removed = live === undefined ? [] : removedFields(live, object, takes)
    if (live === undefined || removed.length === 0) return
    const { managedFields = [], resourceVersion } = live.metadata
    const content = { metadata: { resourceVersion, managedFields: withOwner(managedFields, removed) } }
    // With a conflict, the object has changed since it was read.
    if ((await patchObject(connection, path, content, { answers: [409], signal })).status !== 409) return
  }
}

function isIn(takes: readonly FieldOwner[], { owner, field }: FieldOwner): boolean {
  return takes.some((taken) => taken.owner === owner && taken.field === field)
}

/** Holds what was added by hand before an adoption. Without any owner, an item would go with the last one of ours in its list. */
const formerEditor = 'kubectl-before-adoption'

/** Moves fields from their managers to ours; in an object that is being adopted, to {@link formerEditor}. */
function withOwner(managedFields: ManagedFields, added: readonly OwnedField[]): ManagedFields {
  const taken = added.map(({ path, below }) => path.reduceRight((set, key) => ({ [key]: set }), below))
  const edited = managedFields.find(({ manager }) => manager === added[0]?.owner)
  const heir =
    managedFields.find(({ manager, operation }) => manager === fieldManager && operation === 'Apply') ??
    managedFields.find(({ manager }) => manager === formerEditor)
  const entries = managedFields.flatMap((entry) => {
    const { subresource, fieldsV1 = {} } = entry
    if (subresource !== undefined) return [entry]
    if (entry === heir) return [withFields(entry, taken.reduce(unionOf, fieldsV1))]
    const left = withoutAdded(fieldsV1, added)
    return Object.keys(left).length === 0 ? [] : [withFields(entry, left)]
  })
  if (heir !== undefined || edited === undefined) return entries
  const { subresource: _, ...kept } = edited
  return [...entries, withFields({ ...kept, manager: formerEditor }, taken.reduce(unionOf))]
}

function withFields(entry: ManagedFields[number], fieldsV1: FieldSet): ManagedFields[number] {
  return { ...entry, fieldsV1: fieldsV1 as NonNullable<typeof entry.fieldsV1> }
}
