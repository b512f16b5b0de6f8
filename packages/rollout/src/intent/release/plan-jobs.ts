import { runsOnlyForListedFiles } from '@windlass/stack/job-triggers'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import type { DraftOptions } from '../../change/intent.ts'
import type { Plan } from '../../plan/plan.ts'
import { latestRelease } from '../../records/history.ts'
import { interruptedMigrations } from '../../records/interrupted-migrations.ts'
import { repeatableSetups } from '../../records/lost-setups.ts'
import type { Release } from '../../records/release.ts'
import { migratingJobs, pendingMigrations, runsRevision, undoneJobs } from '../../records/restored-jobs.ts'
import type { DueUpgrade } from '../../safety/release/release-facts.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import type { TargetAccess } from '../../store/target-context.ts'
import type { WantedRelease } from './release-context.ts'
import { assumedMigrationWarnings, forcedRuns, overdueJobs, overdueWarning, rollbackJobs } from './rollback-jobs.ts'

interface JobFacts extends DraftOptions {
  readonly releases: readonly Release[]
  readonly observation: Observation
  readonly reruns?: readonly string[] | undefined
  readonly dueUpgrade?: DueUpgrade | undefined
}

/** Decides which jobs a release skips, and which it runs although they count as completed. `warningsFor` explains that. */
export async function planJobs(
  context: TargetAccess,
  rollback: { readonly destination: WantedRelease; readonly current: DescribedRelease },
  { releases, observation, reruns, dueUpgrade, consents, isDryRun }: JobFacts,
) {
  const { destination: wanted } = rollback
  const overdue = await overdueJobs(context, rollback, releases)
  const warningsFor = (plan: Plan) => [
    ...assumedMigrationWarnings(rollback, plan, isDryRun),
    ...overdue.map((job) => overdueWarning(job, plan)),
  ]
  if (wanted.intent.kind === 'rollback') {
    const undone = await undoneJobs(context, wanted, releases)
    return { jobs: rollbackJobs(rollback, { observation, undone, reruns, overdue }), warningsFor }
  }
  const setups = wanted.intent.kind === 'deploy' && !dueUpgrade ? await repeatableSetups(context, wanted) : []
  const due = [
    ...setups.map(({ job, store }) => ({ job, cause: `the data of ${store} is gone` })),
    ...(await dueMigrations(context, { wanted, releases, acceptsNewData: consents.has('new-data') })),
  ]
  return {
    jobs: forcedRuns(wanted.rendered, [...overdue, ...due.map(({ job }) => job)], observation),
    warningsFor: (plan: Plan) => [
      ...warningsFor(plan),
      ...interruptionWarnings(releases, observation),
      ...due.map(({ job, cause }) => `${job.component} runs again, because ${cause}.`),
    ],
  }
}

/** Warns that a deploy repeats a migration that a power cut has interrupted. */
function interruptionWarnings(releases: readonly Release[], observation: Observation): readonly string[] {
  return interruptedMigrations(releases, observation).map(
    ({ component, release }) =>
      `${component} did not complete in release ${release}, and starts again from its beginning. Unless it uses a transaction, check the data afterwards.`,
  )
}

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
async function dueMigrations(
  context: TargetAccess,
  { wanted, releases, acceptsNewData }: Facts,
): Promise<readonly DueMigration[]> {
  const components = componentsIn(wanted.description)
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
