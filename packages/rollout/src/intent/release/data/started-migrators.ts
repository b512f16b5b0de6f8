import { isBlockedBy } from '@windlass/target/condition'
import { type Observation, type ObservedReplica, withCondition } from '@windlass/target/observation'
import { containerCountOf } from '@windlass/target/pod-traits'
import type { Evidence } from '../../../findings/collect-evidence.ts'
import { changedMigrators, effectiveDeclaration, type Migrator } from '../../../plan/data/may-migrate.ts'
import { readHistory, readRelease } from '../../../records/history.ts'
import type { Release } from '../../../records/release.ts'
import type { RolloutEvent } from '../../../run/rollout-event.ts'
import { otherDatabase } from '../../../verdict/early-checks/data-continuity.ts'
import type { ReleaseRun } from '../release-context.ts'

/** A migrator, with the number of the release that has run it. */
export type MigratorRun = Migrator & { readonly release: number }

export interface FailedRelease {
  readonly events: readonly RolloutEvent[]
  readonly evidence: Evidence
  readonly isRolledBack: boolean
}

/** Lists the migrators that a release has started before it failed. */
export function startedMigrators(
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
  // Stored evidence has only the reported form of a readiness.
  const isBlocked = ({ readiness }: ObservedReplica) =>
    isBlockedBy({ readiness: withCondition(readiness, readiness.condition) }, ...beforeStart)
  return replicas.every((replica) => replica.restarts === 0 && isBlocked(replica))
}

/** Lists the migrators that the releases after the one numbered `to` have started, by their journals. */
export async function migratorsSince(
  { locked, releases: known, release, current }: ReleaseRun,
  to: number,
): Promise<readonly MigratorRun[]> {
  const { releases } = await readHistory({ ...locked, known })
  // A rollback of single components keeps the later jobs.
  const destination = releases.find(({ number }) => number === to) ?? release
  const suspects = releases.filter(
    (one) => one.number > to && one.number < release.number && changedMigrators(one, destination).length > 0,
  )
  const found = suspects.map(async (later) => {
    const { journal, evidence } = await readRelease({ ...locked, number: later.number })
    return migratorsRunBy(
      later,
      destination,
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
