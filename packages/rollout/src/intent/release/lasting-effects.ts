import { listed } from '@windlass/facts/node-finding'
import { currentNameOf } from '@windlass/stack/former-name'
import { isBlockedBy } from '@windlass/target/condition'
import { objectName } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import { containerCountOf } from '@windlass/target/pod-traits'
import type { Evidence } from '../../findings/collect-evidence.ts'
import { changedData } from '../../plan/data/changed-data.ts'
import { changedMigrators, effectiveDeclaration, type Migrator } from '../../plan/data/may-migrate.ts'
import { readHistory, readRelease } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { backupNote, backupsFor, newerDataNote, type SuitedBackup } from '../../records/release-backups.ts'
import type { LastingEffect } from '../../records/verdict-schema.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import { otherDatabase } from '../../verdict/early-checks/data-continuity.ts'
import type { ReleaseRun } from './release-context.ts'

/** A migrator, with the number of the release that has run it. */
type MigratorRun = Migrator & { readonly release: number }

interface FailedRelease {
  readonly events: readonly RolloutEvent[]
  readonly evidence: Evidence
  readonly isRolledBack: boolean
}

/**
 * Lists what the releases after the one numbered `to` have done to data, which a return of the programs does not take back.
 * `failed` describes a release that has just failed. Records that cannot be read must not fail a rollback.
 */
export async function lastingEffects(
  run: ReleaseRun,
  to: number,
  failed?: FailedRelease,
): Promise<readonly LastingEffect[]> {
  if (run.followsRestore && failed) return []
  const {
    target: { records },
    lost: signal,
  } = run
  const backups = await backupsFor(to, records, signal).catch(() => [])
  const restored = run.followsRestore ? backups.map(({ component }) => component) : []
  const isRestored = ({ others }: Migrator) => run.followsRestore && others.every((one) => restored.includes(one))
  const migrators = failed ? startedMigrators(run, failed) : await migratorsSince(run, to).catch(() => [])
  const migrations = new Map(
    migrators.filter((one) => !isRestored(one)).map((one) => [one.resource.component, migrationOf(one)]),
  )
  const outdated = failed ? backups.filter((backup) => mayHaveChanged(backup, run, failed)) : backups
  return [...migrations.values(), ...(run.followsRestore ? [] : outdated.map(newerData))]
}

/** Names the backups from before the migrations of a release that stays, or that is unfinished. */
export async function backupsOfMigrations({ target, lost, fallback }: ReleaseRun): Promise<readonly LastingEffect[]> {
  const backups = fallback ? await backupsFor(fallback.release.number, target.records, lost).catch(() => []) : []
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

function startedMigrators(
  { release, fallback }: ReleaseRun,
  { events, evidence }: FailedRelease,
): readonly MigratorRun[] {
  const started = events.flatMap((event) => (event.type === 'operation-started' ? event.operation : []))
  return migratorsRunBy({ ...release, failure: evidence.failure }, fallback?.release, started).filter(
    (one) => !neverStarted(one, evidence.observation),
  )
}

const beforeStart = ['image-denied', 'image-name', 'image-not-found', 'program-missing'] as const

/** Whether a job is known to have failed before its program began. In a pod with several containers, another may have run. */
export function neverStarted(
  { kind, resource }: Pick<Migrator, 'kind' | 'resource'>,
  observation: Observation | undefined,
): boolean {
  const replicas = observation?.resources.find(({ id }) => id === resource.id)?.replicas ?? []
  if (kind !== 'job' || replicas.length === 0 || containerCountOf(resource) > 1) return false
  return replicas.every((replica) => replica.restarts === 0 && isBlockedBy(replica, ...beforeStart))
}

async function migratorsSince(
  { target: { records }, lost: signal, releases: known, release, current }: ReleaseRun,
  to: number,
): Promise<readonly MigratorRun[]> {
  const { releases } = await readHistory({ records, signal, known })
  const suspects = releases.filter(
    (one) => one.number > to && one.number < release.number && changedMigrators(one, release).length > 0,
  )
  const found = suspects.map(async (later) => {
    const { journal, evidence } = await readRelease({ records, signal, number: later.number })
    return migratorsRunBy(
      later,
      release,
      journal.flatMap(({ stage, operation }) => (stage === 'release' ? operation : [])),
    )
      .filter(({ kind, resource }) => kind !== 'job' || effectiveDeclaration(resource, later, current) !== false)
      .filter(
        (one) =>
          later.status !== 'rolled-back' ||
          !neverStarted(one, (evidence as Partial<Evidence> | undefined)?.observation),
      )
  })
  return (await Promise.all(found)).flat()
}

/** Chains and databases show by their own gates whether they can still read their data, so they are not listed. */
function migratorsRunBy(
  release: Release,
  good: Release | undefined,
  started: readonly string[],
): readonly MigratorRun[] {
  const run = release.operations.flatMap((one) =>
    one.kind === 'apply' && !one.hasRun && started.includes(one.id) ? one.resource : [],
  )
  return changedMigrators(release, good)
    .filter(({ kind, resource }) => (kind === 'job' || kind === 'declared') && run.includes(resource.id))
    .filter((migrator) => !awaitedOtherDatabase(migrator, release))
    .map((migrator) => ({ ...migrator, release: release.number }))
}

/** Whether the step of a migrator has only waited for the check of its database, which then failed. */
function awaitedOtherDatabase({ resource: { needs } }: Migrator, { failure, rendered }: Release): boolean {
  if (failure?.condition !== otherDatabase) return false
  return rendered.resources.some(({ id, component }) => component === failure.component && needs.includes(id))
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
