import { runsOnlyForListedFiles } from '@windlass/stack/job-triggers'
import { storedStack } from '@windlass/stack/stored-stack'
import type { DescribedRelease } from '@windlass/target/holders-of'
import type { Resource } from '@windlass/target/resource'
import { latestRelease } from '../../../records/history.ts'
import type { Release } from '../../../records/release.ts'
import { migratingJobs, pendingMigrations, runsRevision } from '../../../records/restored-jobs.ts'
import type { TargetContext } from '../../../store/target-context.ts'

/** A migration job that runs although neither its settings nor its files under `rerunOn` have changed. */
interface DueMigration {
  readonly job: Resource
  /** The reason, after the word "because". */
  readonly cause: string
}

interface Facts {
  readonly wanted: DescribedRelease
  readonly releases: readonly Release[]
  /** Whether the user has said that a database may start on other data. */
  readonly acceptsNewData: boolean
}

/**
 * Finds the jobs whose `rerunOn` must not spare them, because the data may lack their migrations. After a failure or a restore they
 * run with the next change of a service that waits for them, as they do without that setting.
 */
export async function dueMigrations(
  context: Pick<TargetContext, 'target' | 'signal'>,
  { wanted, releases, acceptsNewData }: Facts,
): Promise<readonly DueMigration[]> {
  const { components } = storedStack(wanted.description)
  const before = latestRelease(releases)?.rendered.resources ?? []
  const isUnchanged = ({ id, digest }: Resource) => before.some((one) => one.id === id && one.digest === digest)
  const spared = migratingJobs(wanted)
    .map(({ resource }) => resource)
    .filter((job) => runsOnlyForListedFiles(components[job.component]) && isUnchanged(job))
  if (spared.length === 0) return []
  const pending = await pendingMigrations(context, wanted, releases)
  const causeOf = (job: Resource) => {
    if (acceptsNewData) return 'its database may have other data'
    if (wanted.rendered.resources.filter(({ needs }) => needs.includes(job.id)).every(isUnchanged)) return undefined
    if (hasFailedLast(job, releases)) return 'its last run has failed'
    const restored = pending.find((one) => one.job.id === job.id)
    return restored && `the data of ${restored.component} was restored`
  }
  return spared.flatMap((job) => {
    const cause = causeOf(job)
    return cause ? { job, cause } : []
  })
}

function hasFailedLast({ id }: Resource, releases: readonly Release[]): boolean {
  const runsJob = (release: Release) =>
    release.rendered.resources.some((one) => one.id === id && runsRevision(release, one))
  return releases.findLast(runsJob)?.failure?.resource === id
}
