import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import type { BackedUpComponent } from '@windlass/target/volumes'
import type { DataChange } from '../../../plan/data/changed-data.ts'
import { withPredecessors } from '../../../plan/operation-graph.ts'
import type { Operation, Plan } from '../../../plan/plan.ts'
import { operationOn } from '../../../plan/plan-context.ts'
import { type BackupOwner, recordBackup } from '../../../records/release-backups.ts'
import { backUpNodes } from '../../../run/back-up-nodes.ts'
import { volumesOf } from '../../../run/choose-backups.ts'
import type { BackUpStep } from '../../../run/operation-context.ts'

/** A component with backups, whose data a plan may change. */
export interface ChangedStore {
  readonly change: DataChange
  readonly backedUp: BackedUpComponent
  readonly owner: BackupOwner
}

export const skipBackupHint = 'Correct the cause, or pass --no-backup to go on without a backup.'

/** Finds the last operation on a component, and the later workloads that must wait for its backup. */
export function stepPlaceOf({ operations }: Plan, { change, backedUp }: ChangedStore) {
  const last = operations.findLast(({ resource }) => resource === backedUp.resource)
  const earlier = withPredecessors(operations, (one) => one === last).map(({ resource }) => resource)
  const waiting = change.migrators.map(({ resource }) => resource.id).filter((id) => !earlier.includes(id))
  return last && waiting.length > 0 ? { last, waiting } : undefined
}

/** Adds the backup of a component that a plan starts. It follows that start, and precedes everything that may migrate the data. Pure. */
export function withBackupStep(plan: Plan, backup: ChangedStore): Plan {
  const place = stepPlaceOf(plan, backup)
  if (place === undefined) return plan
  const { last, waiting } = place
  const step: Operation = {
    id: `back-up:${last.resource}`,
    kind: 'back-up',
    ...operationOn({ ...last, id: last.resource }, [last.id]),
    reason: `${last.component} is backed up: ${backup.change.why}`,
    owner: backup.owner,
  }
  const waits = ({ resource, after }: Operation) =>
    waiting.includes(resource) || (backup.backedUp.stopsReplicas === true && after.includes(last.id))
  const earlier = withPredecessors(plan.operations, (one) => one === last)
  const later = plan.operations
    .filter((one) => !earlier.includes(one))
    .map((one) => (waits(one) ? { ...one, after: [...one.after, step.id] } : one))
  return { ...plan, operations: [...earlier, step, ...later] }
}

/** Takes the backup of such a step, and records it for a rollback. Throws `WINDLASS_BACKUP_FAILED`. */
export const backUpInRelease: BackUpStep = async ({ resource, owner }, work) => {
  const { target, rendered, component } = work
  await backUpNodes(work, resource, { isHalted: false }).catch((cause: unknown) => {
    if (!isCodedError(cause)) throw cause
    const message = `Nothing was migrated: ${component} could not be backed up. ${cause.message}`
    throw new CodedError('WINDLASS_BACKUP_FAILED', message, { hint: skipBackupHint, cause })
  })
  const volumes = volumesOf(target)
  const backedUp = volumes.backedUp(rendered).find((one) => one.resource === resource)
  if (backedUp && owner) await recordBackup({ volumes, records: target.records, backedUp, request: work }, owner)
}
