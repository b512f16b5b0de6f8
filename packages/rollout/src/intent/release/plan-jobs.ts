import { defaultRetries } from '@windlass/stack/job'
import { storedStack } from '@windlass/stack/stored-stack'
import type { DescribedRelease } from '@windlass/target/holders-of'
import type { Observation } from '@windlass/target/observation'
import type { DraftOptions } from '../../change/intent.ts'
import type { DueUpgrade } from '../../check/release/release-facts.ts'
import { startsProgram } from '../../plan/data/changed-data.ts'
import type { Plan } from '../../plan/plan.ts'
import { unfinishedReleases } from '../../records/history.ts'
import { repeatableSetups } from '../../records/lost-setups.ts'
import type { Release } from '../../records/release.ts'
import { migratingJobs, undoneJobs } from '../../records/restored-jobs.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { dueMigrations } from './data/due-migrations.ts'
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
  context: Pick<TargetContext, 'target' | 'signal'>,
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
      ...retryWarnings(wanted, plan),
      ...interruptionWarnings(releases, observation),
      ...due.map(({ job, cause }) => `${job.component} runs again, because ${cause}.`),
    ],
  }
}

/** Warns before one machine runs a declared migration with the default retries, which were released and cannot change. */
function retryWarnings({ description }: DescribedRelease, { operations }: Plan): readonly string[] {
  const { target, components } = storedStack(description)
  const started = new Set(operations.filter(startsProgram).map(({ component }) => component))
  return [...started].flatMap((name) => {
    const { kind, migrates, retries } = components[name] ?? {}
    if (target !== 'local' || kind !== 'job' || migrates !== true || retries !== defaultRetries) return []
    return `If ${name} fails, it is started ${retries} more times, and each attempt may change data again. To prevent that, set \`retries: 0\`.`
  })
}

/** Warns of a migration that a power cut has interrupted. The machine starts it again together with everything else. */
function interruptionWarnings(
  releases: readonly Release[],
  { isAllStopped, resources }: Observation,
): readonly string[] {
  const [unfinished] = unfinishedReleases(releases)
  if (!isAllStopped || unfinished === undefined) return []
  return migratingJobs(unfinished).flatMap(({ resource: { id, digest, component } }) => {
    const isOpen = resources.some((one) => one.id === id && one.digest === digest && one.readiness.state !== 'ready')
    if (!isOpen) return []
    return `${component} did not complete in release ${unfinished.number}, and starts again from its beginning. Unless it uses a transaction, check the data afterwards.`
  })
}
