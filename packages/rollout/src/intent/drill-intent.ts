import { CodedError } from '@windlass/errors/coded-error'
import type { BackupPlace } from '@windlass/target/drill'
import type { Rendered } from '@windlass/target/resource'
import type { Volumes } from '@windlass/target/target'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { headingOf } from '../change/hold-locks.ts'
import type { AnyOperation, AnyOperationOf, RunnablePlan } from '../plan/action-operation.ts'
import { actionIntent, type WantedAction } from './action-intent.ts'
import { inSequence, operationOnVolumes, withPreparation } from './plan-restore.ts'
import type { BackedUpRelease } from './restore-volumes.ts'

/** Describes what a drill of one component must prove. */
export interface WantedDrill
  extends Pick<AnyOperationOf<'drill'>, 'allowedTookMs' | 'allowedLostMs' | 'check' | 'isIdle'> {
  readonly backedUp: BackedUpComponent
}

interface DrillRequest extends Pick<WantedAction, 'finding' | 'unverifiedChecks'> {
  readonly release: BackedUpRelease
  /** The name that the user has typed, if any. */
  readonly name: string | undefined
  readonly drills: readonly WantedDrill[]
  readonly from: BackupPlace | undefined
}

/** Makes the intent that restores backups where they reach nothing, and proves them there. */
export function drillIntent(volumes: Volumes, request: DrillRequest): ReturnType<typeof actionIntent> {
  const { release, name, drills, from, finding, unverifiedChecks = async () => [] } = request
  const preparation = release.isApplied ? [] : volumes.preparation(release.rendered)
  return actionIntent({
    ...headingOf('drill', name),
    release: release.number,
    // Only a drill that must prepare the namespace applies objects of the release.
    lock: preparation.length === 0 ? volumes.drillLock : undefined,
    plan: () => withPreparation(planDrills(release.rendered, drills, from), preparation),
    finding,
    unverifiedChecks,
  })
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
