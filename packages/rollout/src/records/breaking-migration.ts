import { CodedError } from '@windlass/errors/coded-error'
import { lateMigrationsOf } from '../plan/data/may-migrate.ts'
import { flagOf } from '../store/consent.ts'
import { isRestoredFromBefore, readBreaks } from '../store/data-breaks.ts'
import type { TargetContext } from '../store/target-context.ts'
import type { Release } from './release.ts'
import { migratingJobs, runsRevision } from './restored-jobs.ts'

type Context = Pick<TargetContext, 'target' | 'signal'>

/** The paragraph of a release has this line if its predecessor failed a check once the data was migrated. */
export const breakingMigrationRemark =
  'The previous version fails on the data that this release has migrated, so a rollback needs the earlier data too.'

/** Finds a release after `destination` whose migration broke the version before it, and has not been reverted by a restore. */
export async function breakingMigrationAfter(
  context: Context,
  destination: Release,
  releases: readonly Release[],
): Promise<Release | undefined> {
  for (const release of releases) {
    const isBreaking = release.number > destination.number && release.paragraph?.includes(breakingMigrationRemark)
    // Unreadable records prove no restore.
    if (isBreaking && !(await isRevertedByRestore(context, release).catch(() => false))) return release
  }
  return undefined
}

/** Finds a release after `destination` with a migration in a post-upgrade hook, on whose data no old version could be tested. */
export function lateMigrationAfter(destination: Release, releases: readonly Release[]): Release | undefined {
  return releases
    .filter(
      ({ number, intent, status }) =>
        number > destination.number && intent.kind !== 'rollback' && status !== 'rolled-back',
    )
    .find((release) =>
      lateMigrationsOf(release).some(({ id }) =>
        release.operations.some(({ kind, resource }) => kind === 'apply' && resource === id),
      ),
    )
}

/** Whether all data that a release has migrated is restored. No check shows which part broke the old version. */
async function isRevertedByRestore({ target, signal }: Context, release: Release): Promise<boolean> {
  const { rendered, createdAtMs, finishedAtMs = createdAtMs } = release
  const jobs = migratingJobs(release)
  const ran = jobs.filter(({ resource }) => runsRevision(release, resource))
  // A release may only have completed the one that ran the job.
  const migrated = (ran.length > 0 ? ran : jobs).flatMap(({ resource, others }) => [resource.component, ...others])
  const stores = target.volumes?.backedUp(rendered).filter(({ component }) => migrated.includes(component)) ?? []
  const breaks = await Promise.all(
    stores.map(({ component }) => readBreaks({ target, signal, rendered, component, report: () => undefined })),
  )
  return breaks.length > 0 && breaks.every((own) => isRestoredFromBefore(finishedAtMs, own))
}

/** Builds the refusal of a rollback that would run an old version on data that is known to break it. */
export function breakingMigrationError(destination: Release, breaking: Release, hasBackup: boolean): CodedError {
  const withData = hasBackup ? ', or add --restore, which also reverts all writes since the migration' : ''
  return new CodedError(
    'ROLLOUT_MIGRATED_DATA',
    `Release ${destination.number} will probably fail: when release ${breaking.number} migrated the data, the previous version stopped working.`,
    {
      hint: `Deploy a correction${withData}. If you have reverted the migration yourself, or accept the errors, add ${flagOf('migrated-data')}.`,
      details: { release: destination.number, migratedBy: breaking.number },
    },
  )
}
