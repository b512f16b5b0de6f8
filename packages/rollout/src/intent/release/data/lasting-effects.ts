import { mayFail } from '@windlass/errors/may-fail'
import { listed } from '@windlass/interfaces/wording'
import { currentNameOf } from '@windlass/stack/former-name'
import { objectName } from '@windlass/target/resource-id'
import type { Evidence } from '../../../findings/collect-evidence.ts'
import { changedData } from '../../../plan/data/changed-data.ts'
import { withNeeded } from '../../../records/component-state.ts'
import { backupNote, backupsFor, newerDataNote, type SuitedBackup } from '../../../records/release-backups.ts'
import type { LastingEffect } from '../../../records/verdict-schema.ts'
import { otherDatabase } from '../../../verdict/early-checks/data-continuity.ts'
import type { ReleaseRun } from '../release-context.ts'
import { type FailedRelease, type MigratorRun, migratorsSince, startedMigrators } from './started-migrators.ts'

/* What releases have done to data, which a return of the programs does not take back. Unreadable records must not fail a rollback. */

/** Lists the effects of a release that has just failed, and whose predecessor has the number `to`. */
export async function effectsOfFailure(
  run: ReleaseRun,
  to: number,
  failed: FailedRelease,
): Promise<readonly LastingEffect[]> {
  if (run.followsRestore) return []
  const outdated = (await backupsOf(run, to)).filter((backup) => mayHaveChanged(backup, run, failed))
  return [...migrationsOf(startedMigrators(run, failed)), ...outdated.map(newerData)]
}

/** Lists the effects of the releases that a rollback to the one numbered `to` leaves behind. */
export async function effectsOfLaterReleases(run: ReleaseRun, to: number): Promise<readonly LastingEffect[]> {
  const used = run.plan.only && withNeeded(run.release, run.plan.only)
  const isUsed = (component: string) => used?.has(component) ?? true
  const backups = (await backupsOf(run, to)).filter(({ component }) => isUsed(component))
  const all = await migratorsSince(run, to).catch(mayFail({ fallback: [] }))
  const migrators = all.filter(({ resource, others }) => [resource.component, ...others].some(isUsed))
  if (!run.followsRestore) return [...migrationsOf(migrators), ...backups.map(newerData)]
  const isRestored = (name: string) => backups.some(({ component }) => component === name)
  return migrationsOf(migrators.filter(({ others }) => !others.every(isRestored)))
}

function backupsOf({ target, lost }: ReleaseRun, release: number): Promise<readonly SuitedBackup[]> {
  return backupsFor(release, target.records, lost).catch(mayFail({ fallback: [] }))
}

/** Describes the last run of each component. */
function migrationsOf(migrators: readonly MigratorRun[]): readonly LastingEffect[] {
  return [...new Map(migrators.map((one) => [one.resource.component, migrationOf(one)])).values()]
}

/** Names the backups from before the migrations of a release that stays, or that is unfinished. */
export async function backupsOfMigrations(run: ReleaseRun): Promise<readonly LastingEffect[]> {
  const backups = run.fallback ? await backupsOf(run, run.fallback.release.number) : []
  return backups.map((backup) => ({ kind: 'data', component: backup.component, what: backupNote(backup) }))
}

/** Whether a failed release may have changed the data of a backup. If not, restoring that would only lose later writes. */
function mayHaveChanged(backup: SuitedBackup, run: ReleaseRun, failed: FailedRelease): boolean {
  const { release, fallback, plan, unfinished } = run
  if (fallback === undefined || fallback.isMixed || unfinished.length > 0) return true
  const component = currentNameOf(release.description, backup.component)
  const { failure } = failed.evidence
  // A database that has started on other files has not touched its own.
  if (failure.condition === otherDatabase && failure.component === component && failed.isRolledBack)
    return startedMigrators(run, failed).some(({ others }) => others.includes(component))
  const change = changedData(release, fallback.release, plan.operations).get(component)
  return (
    change !== undefined &&
    (!change.isRepeat || startedMigrators(run, failed).some(({ resource }) => resource.id === failure.resource))
  )
}

function migrationOf({ resource: { id, component, isGuest }, others, release }: MigratorRun): LastingEffect {
  const name = isGuest ? objectName(id) : component
  const data = others.length > 0 ? ` to ${listed(others)}` : ''
  return {
    kind: 'migration',
    component,
    what: `${name} ran in release ${release}, and any changes that it made${data} stay.`,
  }
}

function newerData(backup: SuitedBackup): LastingEffect {
  return { kind: 'data', component: backup.component, what: newerDataNote(backup) }
}

/** A job that fails is started again, and each attempt may have changed data before it ended. */
export function withAttempts(effect: LastingEffect, { observation }: Evidence): LastingEffect {
  const own = observation?.resources.filter(({ component }) => component === effect.component) ?? []
  const restarts = own.length === 1 ? (own[0]?.replicas[0]?.restarts ?? 0) : 0
  if (effect.kind !== 'migration' || restarts === 0) return effect
  return {
    ...effect,
    what: `${effect.what} It was started ${restarts + 1} times, and each attempt may have changed data.`,
  }
}
