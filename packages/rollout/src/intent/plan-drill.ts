import { CodedError } from '@windlass/errors/coded-error'
import type { BackupPlace } from '@windlass/target/drill'
import type { Rendered } from '@windlass/target/resource'
import type { BackedUpComponent } from '@windlass/target/volumes'
import type { AnyOperation, AnyOperationOf, RunnablePlan } from '../plan/action-operation.ts'
import { inSequence, operationOnVolumes } from './plan-restore.ts'

/** Describes what a drill of one component must prove. */
export interface WantedDrill
  extends Pick<AnyOperationOf<'drill'>, 'allowedTookMs' | 'allowedLostMs' | 'check' | 'isIdle'> {
  readonly backedUp: BackedUpComponent
}

/**
 * Plans drills, one after the other. Without `from` they read the copy outside, which the worst day depends on. Pure.
 * Throws `CLUSTER_NO_BACKUP` if a component takes no backups of that kind.
 */
export function planDrills(rendered: Rendered, drills: readonly WantedDrill[], from?: BackupPlace): RunnablePlan {
  const operations = drills.map(({ backedUp, ...objectives }): AnyOperation => {
    if (from !== undefined && !backedUp.places.includes(from))
      throw new CodedError('CLUSTER_NO_BACKUP', `The backup of ${backedUp.component} takes no ${from}.`, {
        hint: 'Drill without --from, or name another component.',
      })
    const place = from ?? backedUp.places.at(-1) ?? 'copy'
    return {
      ...operationOnVolumes(rendered, backedUp, 'drill'),
      ...objectives,
      reason: `${backedUp.component}: restoring the newest ${place} where it reaches nothing`,
      from: place,
      claim: backedUp.replicas[0]?.claim ?? '',
    }
  })
  return { rendered, operations: inSequence(operations), warnings: [] }
}
