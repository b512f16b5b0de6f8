import type { ResourceDifference } from '@windlass/target/difference'
import { isWindlassMark } from '@windlass/target/object-fields'
import type { Resource } from '@windlass/target/resource'
import { fieldDifference } from '../field-difference.ts'
import { appliedVersion, type PlanContext, subjectOf } from '../plan-context.ts'
import { firstOf } from './adoption.ts'

/** Warns of the changes of others that applying a resource overwrites, removes or takes back. */
export function overwriteWarnings(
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

/** Finds the fields that were applied, are missing now, and would return. Such a field has no owner that the target could name. */
function removedByOthers(context: PlanContext, { id }: Resource, difference: ResourceDifference): readonly string[] {
  const applied = appliedVersion(context, id)
  // Only a dry run tells which fields the target stores at all.
  if (applied === undefined || difference.refused !== undefined || difference.way.kind !== 'in-place') return []
  const missingFrom = (to: unknown) =>
    fieldDifference({ from: difference.from, to }).flatMap(({ path, from }) => (from === undefined ? path : []))
  const wereApplied = missingFrom(applied.body)
  return missingFrom(difference.to).filter((path) => wereApplied.includes(path) && !isWindlassMark(path))
}
