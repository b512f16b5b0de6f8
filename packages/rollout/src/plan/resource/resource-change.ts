import type { FieldOwner, ResourceDifference } from '@windlass/target/difference'
import { isWindlassMark } from '@windlass/target/object-fields'
import { whyPodsAreHeld } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import { hasKindName, isKind, isPodController, objectName } from '@windlass/target/resource-id'
import { fieldDifference } from '../field-difference.ts'
import type { Obstacle } from '../plan.ts'
import { appliedVersion, type PlanContext, subjectOf } from '../plan-context.ts'
import { duplicateRoutes } from '../transition/duplicate-routes.ts'
import { adoptionRefusal, firstOf, reviewInheritedFields } from './adoption.ts'
import { reviewScaledVolumes, reviewStoppedPods } from './user-manifest-losses.ts'

/** Describes how a resource reaches its wanted state, as far as the target reports it. */
export interface ResourceChange {
  /** `leave`: only others have changed the resource, and their values are kept. */
  readonly way: 'in-place' | 'recreate' | 'around-replicas' | 'leave'
  readonly growsVolumes: boolean
  readonly takes: readonly FieldOwner[]
  /** Whether an existing object is adopted. */
  readonly adopts: boolean
  /** Says why the resource is applied again although its wanted version was the last one applied. */
  readonly drift: string | undefined
  /** Whether replicas of the revision applied last restart; `undefined` if unknown. */
  readonly restarts: boolean | undefined
}

/** Determines how a resource changes, and adds obstacles and warnings to the plan. */
export function resourceChange(
  context: PlanContext,
  resource: Resource,
  workload: Workload | undefined,
): ResourceChange {
  const difference = context.differences.get(resource.id)
  if (!difference) return unknownChange
  const { holder, owners, changedBy, dropped = [], way, volumes, replicas } = difference
  const subject = subjectOf(context, resource)
  const obstruct: Obstruct = (obstacle) => context.obstacles.push({ resource: resource.id, ...obstacle })
  const review = { context, resource, workload, difference, subject, obstruct }
  const takes = [...changedBy, ...owners, ...dropped]
  const growsVolumes = volumes === 'grow'

  if (workload === undefined) reviewHeldPods(context, resource, difference)
  if (workload === undefined) reviewStoppedPods(context, resource, difference)
  reviewScaledVolumes(context, resource, difference)
  reviewInheritedFields(context, resource, difference)
  if (holder.kind === 'others' || holder.kind === 'another-release') {
    const refusal = adoptionRefusal({ context, resource, workload, subject, holder, difference })
    if (refusal) obstruct({ code: 'ROLLOUT_NAME_TAKEN', ...refusal })
    return refusal ? unknownChange : { ...unknownChange, adopts: true, takes }
  }
  reviewRejection(review)
  if (volumes === 'fixed')
    context.warnings.push(
      `The kept volumes of ${subject} stay smaller than described, because their storage class cannot expand them.`,
    )
  if (holder.kind === 'none') return { ...unknownChange, growsVolumes }

  const isApplied = context.observed.get(resource.id)?.digest === resource.digest
  if (owners.length > 0 && context.owned === 'yield' && isApplied) {
    context.warnings.push(`${subject} keeps the fields set by other managers: ${ownersInWords(owners)}.`)
    return { ...unknownChange, way: 'leave' }
  }
  reviewOverwrite(review)
  reviewWay(review)
  if (volumes === 'larger') adviseLarger(review)
  const reset = growsVolumes && takes.length === 0 ? '' : ' and is reset'
  return {
    way: way.kind === 'recreate' || way.kind === 'around-replicas' ? way.kind : 'in-place',
    growsVolumes,
    takes,
    adopts: !context.observed.has(resource.id),
    drift: isApplied ? `${driftOf(difference)}${reset}` : undefined,
    restarts: replicas === 'unknown' ? undefined : replicas === 'restart',
  }
}

/** Reports that the cluster, or its ingress controller, does not accept the resource as it is now. */
function reviewRejection({ context, resource, difference, subject, obstruct }: Review): void {
  const { refused } = difference
  if (duplicateRoutes(context, resource).length > 0)
    context.warnings.push(
      `The controller refuses duplicate paths, so requests may fail for a moment while ${subject} takes over. A component that is renamed with \`formerName\` keeps its Ingress.`,
    )
  else if (isInvalidUserManifest(context, resource, difference))
    obstruct({
      code: 'ROLLOUT_OBJECT_INVALID',
      why: `the cluster rejects ${subject}: ${refused}`,
      hint: 'Correct it in its file.',
    })
  else if (refused !== undefined) context.warnings.push(`The cluster rejects ${subject}: ${refused}`)
}

/** Reports the changes of others that the plan would overwrite. */
function reviewOverwrite({ context, resource, difference, subject, obstruct }: Review): void {
  const { owners } = difference
  context.warnings.push(...overwriteWarnings(context, resource, difference))
  if (owners.length === 0) return
  if (context.owned === 'refuse')
    obstruct({
      code: 'ROLLOUT_FIELD_OWNED',
      why: `other field managers changed ${subject}: ${ownersInWords(owners)}`,
      hint: 'Remove these fields from the stack file, release them in the other manager, or take them over with `--force-conflicts`.',
      consent: 'conflicts',
    })
  else context.warnings.push(`${subject} takes over fields from other managers: ${ownersInWords(owners)}.`)
}

/** Reports that the resource cannot be changed in place. */
function reviewWay(review: Review): void {
  const { context, resource, difference, subject, obstruct } = review
  const { way } = difference
  if (way.kind === 'none')
    obstruct({ code: 'ROLLOUT_IMMUTABLE', why: `${subject} cannot be changed: ${way.why}`, hint: way.hint })
  else if (context.adopted.has(resource.id) && (way.kind === 'recreate' || way.kind === 'around-replicas'))
    // The former state is stored in the object itself, so it would be lost if the object were recreated.
    obstruct({
      code: 'ROLLOUT_NAME_TAKEN',
      why: `${subject} existed before this release, and cannot be changed in place as described`,
      hint: 'Remove it, or choose another name.',
    })
  else if (way.kind === 'recreate') adviseRecreation(review, way.fields)
}

/** A custom resource may become valid with a definition that the same release changes. A rollback is always tried. */
function isInvalidUserManifest(
  { differences, refusesRiskyChanges }: PlanContext,
  { isGuest }: Resource,
  { isInvalid }: ResourceDifference,
): boolean {
  if (!isGuest || !isInvalid || !refusesRiskyChanges) return false
  return ![...differences.keys()].some((id) => hasKindName(id, 'CustomResourceDefinition'))
}

const unknownChange: ResourceChange = {
  way: 'in-place',
  growsVolumes: false,
  takes: [],
  adopts: false,
  drift: undefined,
  restarts: undefined,
}

function adviseRecreation({ context, workload, subject, obstruct }: Review, fields: readonly string[]): void {
  const fixed = `${fields.join(', ')} cannot be changed in place`
  if (workload?.rolling.kind === 'one-at-a-time' && !context.consents.has('quorum-loss'))
    obstruct({
      code: 'ROLLOUT_IMMUTABLE',
      why: `${subject} would lose all of its replicas at once: ${fixed}`,
      hint: 'Keep these fields, or accept the loss with `--accept-quorum-loss`.',
      consent: 'quorum-loss',
    })
  else context.warnings.push(`${subject} is removed and recreated, and unavailable meanwhile: ${fixed}.`)
}

function adviseLarger({ context, subject, obstruct }: Review): void {
  if (!context.refusesRiskyChanges)
    context.warnings.push(`The volumes of ${subject} stay larger than described, because volumes cannot shrink.`)
  else
    obstruct({
      code: 'ROLLOUT_IMMUTABLE',
      why: `the volumes of ${subject} are larger than described, and cannot shrink`,
      hint: 'Set their current size, or a larger one.',
    })
}

function ownersInWords(owners: readonly FieldOwner[]): string {
  return [...Map.groupBy(owners, ({ owner }) => owner)]
    .map(([owner, fields]) => `${owner} manages ${fields.map(({ field }) => field).join(', ')}`)
    .join('; ')
}

/** Says how a resource differs although its wanted version was the last one applied. */
function driftOf(difference: ResourceDifference): string {
  if (hasOnlyLeftovers(difference)) return 'still has settings of an unfinished release'
  const { changedBy, owners, volumes } = difference
  const changers = [...changedBy, ...owners]
  if (volumes === 'grow' && changers.length === 0) return 'has smaller volumes than described'
  return `was changed by ${whoIn(changers)}`
}

function hasOnlyLeftovers({ leftovers, changedBy, owners }: ResourceDifference): boolean {
  return leftovers !== undefined && changedBy.length + owners.length === 0
}

function whoIn(owners: readonly FieldOwner[]): string {
  return [...new Set(owners.map(({ owner }) => owner))].join(' and ') || 'an unknown user'
}

/** A resource that differs from its desired state, and how to add an obstacle for it to the plan. */
interface Review {
  readonly context: PlanContext
  readonly resource: Resource
  readonly workload: Workload | undefined
  readonly difference: ResourceDifference
  /** The name of the resource in messages. */
  readonly subject: string
  readonly obstruct: Obstruct
}

type Obstruct = (obstacle: Omit<Obstacle, 'resource'>) => void

interface Drifted {
  readonly component: string
  readonly difference: ResourceDifference
  /** The author of the change, as the target reports it: `v1/ConfigMap/web was changed by kubectl-edit`. */
  readonly facts: string
}

/** Resources that differ although their wanted version was the last one applied: they have been changed since. */
export function drifted(rendered: Rendered, observation: Observation | undefined): readonly Drifted[] {
  const { resources = [], differences = [] } = observation ?? {}
  return differences.flatMap((difference) => {
    const { id } = difference
    const wanted = rendered.resources.find((resource) => resource.id === id)
    const observed = resources.find((resource) => resource.id === id)
    if (wanted === undefined || observed?.digest !== wanted.digest || hasOnlyLeftovers(difference)) return []
    const facts = `${id} ${driftOf(difference)}`
    return [{ component: wanted.component, difference, facts }]
  })
}

/**
 * Reviews a workload of manifests or a chart whose controller does not give a new pod template to all pods. The gates would judge
 * the old pods, and a template that never ran would become the one that rollbacks return to. So the change of a user manifest is refused,
 * unless it is not to be verified. Others have always been applied, and get a warning.
 */
function reviewHeldPods(context: PlanContext, resource: Resource, difference: ResourceDifference): void {
  const { id, body, isGuest } = resource
  const { replicas, way, holder, to } = difference
  const pods = holder.kind === 'others' ? holder.pods : context.observed.get(id)?.replicas.length
  if (!isPodController(id) || !pods || replicas !== 'restart' || way.kind === 'recreate') return
  const held = whyPodsAreHeld(body) ?? whyPodsAreHeld(to)
  if (held === undefined) return
  const why = `${objectName(id)} ${held} would not be replaced, so the change is not verified on them`
  if (!isGuest || context.gates === 'none' || !context.refusesRiskyChanges) {
    context.warnings.push(`${why}. They get it later, without gates.`)
    return
  }
  const gated = isKind(id, 'StatefulSet') ? ', or name it under `chains` if its pods are nodes' : ''
  const hint = `Remove that setting${gated}. To replace the pods yourself, deploy with \`--wait=false\`, then run \`windlass verify\`.`
  context.obstacles.push({ resource: id, code: 'ROLLOUT_PODS_HELD', why, hint })
}

/** Warns of the changes of others that applying a resource overwrites, removes or takes back. */
function overwriteWarnings(
  context: PlanContext,
  resource: Resource,
  difference: ResourceDifference,
): readonly string[] {
  const subject = subjectOf(context, resource)
  // `kubectl rollout undo` also brings back the earlier marks of Windlass.
  const changedBy = difference.changedBy.filter(({ field }) => !isWindlassMark(field.slice(1)))
  const overwritten = [...Map.groupBy(changedBy, ({ owner }) => owner)].map(
    ([owner, changes]) =>
      `${subject} loses what ${owner} has set: ${changes.map(({ field }) => field.slice(1)).join(', ')}.`,
  )
  const removed = removedByOthers(context, resource, difference)
  if (removed.length === 0) return overwritten
  return [...overwritten, `${subject} gets back what others have removed: ${firstOf(removed)}.`]
}

const emptyValues = ['""', '0', 'false', 'null', '[]', '{}']

/** Finds the fields that were applied, are missing now, and would return. Such a field has no owner that the target could name. */
function removedByOthers(context: PlanContext, { id }: Resource, difference: ResourceDifference): readonly string[] {
  const applied = appliedVersion(context, id)
  // Only a dry run tells which fields the target stores at all.
  if (applied === undefined || difference.refused !== undefined || difference.way.kind !== 'in-place') return []
  const missingFrom = (to: unknown) =>
    fieldDifference({ from: difference.from, to }).filter(({ from }) => from === undefined)
  // Kubernetes does not store an empty value.
  const wereApplied = missingFrom(applied.body).flatMap(({ path, to = '' }) => (emptyValues.includes(to) ? [] : path))
  return missingFrom(difference.to)
    .map(({ path }) => path)
    .filter((path) => wereApplied.includes(path) && !isWindlassMark(path))
}
