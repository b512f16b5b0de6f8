import { mayFail } from '@windlass/errors/may-fail'
import type { Rendered } from '@windlass/target/resource'
import { lateMigrationsOf, migratorsOf } from '../plan/data/may-migrate.ts'
import { withoutPort } from '../routes/test-request.ts'
import { isRestoredFromBefore, readBreaks } from '../store/data-breaks.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { withNeeded } from './component-state.ts'
import { type BrokenRequest, isAbout, type Migration, readKnownFacts, writeKnownFacts } from './known-facts.ts'
import { changedBy, type Release } from './release.ts'

/** A migration, with the number of its release. */
export type PastMigration = Migration & { readonly release: number }

/** Lists the migrations that have started, oldest first: those of `releases`, and all earlier ones that are on record. */
export async function readMigrations(
  { target: { records }, signal }: TargetAccess,
  releases: readonly Release[],
): Promise<readonly PastMigration[]> {
  const known = await readKnownFacts({ records, signal })
  const earlier = known.filter(
    ({ number }) => releases.some((one) => one.number > number) && releases.every((one) => one.number !== number),
  )
  const ofReleases = releases.map((release) => ({
    number: release.number,
    migrations: known.find((facts) => isAbout(facts, release))?.migrations ?? plannedMigrations(release),
  }))
  return [...earlier, ...ofReleases]
    .toSorted((one, other) => one.number - other.number)
    .flatMap(({ number, migrations = [] }) => migrations.map((one) => ({ ...one, release: number })))
}

/** Lists the migrations of a release that are not on record. Every one that it has planned counts as started. */
function plannedMigrations(release: Release): readonly Migration[] {
  const { hasBreakingMigration, operations, createdAtMs, finishedAtMs = createdAtMs } = release
  const jobs = [...migratorsOf(release).values()].filter(({ kind }) => kind === 'job')
  const applied = changedBy([{ ...release, operations: operations.filter((one) => !('hasRun' in one && one.hasRun)) }])
  const planned = jobs.filter(({ resource }) => applied.includes(resource.id))
  // A release may only have completed the one that ran the job.
  return (hasBreakingMigration && planned.length === 0 ? jobs : planned).map(
    ({ resource: { id, component }, others }) => ({
      job: id,
      component,
      stores: [component, ...others],
      atMs: finishedAtMs,
      oldVersion: hasBreakingMigration ? 'fails' : 'untested',
      passed: [],
      broken: [],
    }),
  )
}

/** Returns the mark for a release with these migrations. */
export function breakingMarkOf(migrations: readonly Migration[]): Pick<Release, 'hasBreakingMigration'> {
  return { hasBreakingMigration: migrations.some(({ oldVersion }) => oldVersion === 'fails') || undefined }
}

/** Selects the migrations on whose data `destination` is known to fail, unless a restore has taken them back. */
export async function breakingFor(
  context: TargetAccess,
  destination: Pick<Release, 'number' | 'rendered'>,
  { migrations, releases }: { readonly migrations: readonly PastMigration[]; readonly releases: readonly Release[] },
): Promise<readonly PastMigration[]> {
  const breaking = migrations.filter(
    ({ oldVersion, release, broken }) =>
      oldVersion === 'fails' &&
      (release > destination.number || broken.some((request) => isServedAsIn(destination.rendered, request))),
  )
  const standing = [...Map.groupBy(breaking, ({ release }) => release)].map(async ([number, own]) => {
    const { rendered } = releases.find((one) => one.number === number) ?? releases.at(-1) ?? destination
    return (await isRestored(context, rendered, own)) ? [] : own
  })
  return (await Promise.all(standing)).flat()
}

/** Finds the first migration on whose data `destination` is known to fail. `releases` reach back to it. */
export async function breakingMigrationOf(
  context: TargetAccess,
  destination: Pick<Release, 'number' | 'rendered'> & { readonly only?: readonly string[] | undefined },
  releases: readonly Release[],
): Promise<PastMigration | undefined> {
  const migrations = migrationsAround(destination, await readMigrations(context, releases))
  return (await breakingFor(context, destination, { migrations, releases }))[0]
}

/** Selects the migrations that matter to a rollback of single components: of the data that they use, or that broke their requests. */
export function migrationsAround(
  destination: Pick<Release, 'rendered'> & { readonly only?: readonly string[] | undefined },
  migrations: readonly PastMigration[],
): readonly PastMigration[] {
  const { only, rendered } = destination
  if (only === undefined) return migrations
  const used = withNeeded(destination, only)
  const ids = rendered.resources.filter(({ component }) => only.includes(component)).map(({ id }) => id)
  return migrations.filter(
    ({ component, stores, broken }) =>
      [component, ...stores].some((name) => used.has(name)) ||
      broken.some(({ workloads }) => workloads.some(({ id }) => ids.includes(id))),
  )
}

export function breakingMigrationText(destination: number, { release }: PastMigration): string {
  return `Release ${destination} will probably fail: when release ${release} migrated the data, the previous version stopped working.`
}

/** Finds a release after `destination` that has started a migration in a post-upgrade hook, on whose data no old version could be tested. */
export function lateMigrationAfter(
  destination: Release,
  releases: readonly Release[],
  migrations: readonly PastMigration[],
): Release | undefined {
  return releases
    .filter(
      ({ number, intent, status }) =>
        number > destination.number && intent.kind !== 'rollback' && status !== 'rolled-back',
    )
    .find((later) =>
      lateMigrationsOf(later).some(({ id }) =>
        migrations.some(({ job, release }) => job === id && release === later.number),
      ),
    )
}

/** The names of test requests that have just passed, and the version that has served them. */
export interface PassedRequests {
  readonly rendered: Rendered
  readonly names: readonly string[]
}

/** Takes the requests that the old version passes now off a migration's broken ones. It no longer `fails` once none is left. */
export function afterPasses<Known extends Migration>(migration: Known, { rendered, names }: PassedRequests): Known {
  const passed = names.map(withoutPort)
  const broken = migration.broken.filter(
    (one) => !(passed.includes(withoutPort(one.name)) && isServedAsIn(rendered, one)),
  )
  if (broken.length === migration.broken.length) return migration
  return { ...migration, broken, oldVersion: broken.length > 0 ? 'fails' : 'passes' }
}

/**
 * Records that an old version passes requests which a migration had broken. A pass on restored data proves nothing, because the
 * restore can be undone. `locked` performs the write under the lock.
 */
export async function recordPasses(
  context: TargetAccess,
  passes: PassedRequests,
  locked: (write: () => Promise<void>) => Promise<void> = (write) => write(),
): Promise<void> {
  if (passes.names.length === 0) return
  const stored = { records: context.target.records, signal: context.signal }
  for (const { number, createdAtMs, migrations: earlier = [] } of await readKnownFacts(stored)) {
    const repaired = earlier.filter((one) => afterPasses(one, passes) !== one)
    if (repaired.length === 0 || (await isRestored(context, passes.rendered, repaired))) continue
    const migrations = earlier.map((one) => afterPasses(one, passes))
    await locked(() => writeKnownFacts(stored, { number, createdAtMs, migrations }))
  }
}

function isServedAsIn({ resources }: Rendered, { workloads }: BrokenRequest): boolean {
  const isSame = ({ id, digest }: BrokenRequest['workloads'][number]) =>
    resources.some((one) => one.id === id && one.digest === digest)
  return workloads.length > 0 && workloads.every(isSame)
}

/** Whether all data of these migrations is restored. No check shows which part broke the old version. */
async function isRestored({ target, signal }: TargetAccess, rendered: Rendered, migrations: readonly Migration[]) {
  const migrated = migrations.flatMap(({ stores }) => stores)
  const atMs = Math.min(...migrations.map((one) => one.atMs))
  const stores = target.volumes?.backedUp(rendered).filter(({ component }) => migrated.includes(component)) ?? []
  const breaks = await Promise.all(
    stores.map(({ component }) => readBreaks({ target, signal, rendered, component, report: () => undefined })),
    // Unreadable records prove no restore.
  ).catch(mayFail({ fallback: [] }))
  return breaks.length > 0 && breaks.every((own) => isRestoredFromBefore(atMs, own))
}
