import { componentsIn } from '@windlass/stack/stored-stack'
import type { Observation } from '@windlass/target/observation'
import { isJobWorkload, type Rendered, type Resource } from '@windlass/target/resource'
import { effectiveDeclaration, hasSameCommand, usesData } from '../../plan/data/may-migrate.ts'
import { type Operation, type Plan, skippedJobs } from '../../plan/plan.ts'
import { serves } from '../../plan/replica-state.ts'
import { readHistory } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { migratingJobs } from '../../records/restored-jobs.ts'
import type { Failure, RolloutEvent } from '../../run/rollout-event.ts'
import { hasData } from '../../safety/read-situation.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import type { TargetAccess } from '../../store/target-context.ts'

/* A rollback must not repeat an old migration or payment, but must run an old build. Only `migrates: false` tells them apart. */

interface Rollback {
  readonly destination: DescribedRelease
  /** What the user describes now. */
  readonly current: DescribedRelease
}

interface JobFacts {
  readonly observation: Observation
  /** Ids of the migrations whose work a restore has removed. */
  readonly undone?: readonly string[]
  /** Components whose job runs although it is assumed to migrate. */
  readonly reruns?: readonly string[] | undefined
  /** The result of {@link overdueJobs}. */
  readonly overdue?: readonly Resource[]
}

/** Decides which jobs a rollback skips, which it waits for, and which it runs although they count as completed. Pure. */
export function rollbackJobs(rollback: Rollback, { observation, undone = [], reruns = [], overdue = [] }: JobFacts) {
  const { destination, current } = rollback
  const { rendered } = destination
  const isExempt = (job: Resource) => effectiveDeclaration(job, destination, current) === false
  const builds = rendered.resources
    .filter((one) => isJobWorkload(rendered, one.id) && !hasOutputs(rendered, one))
    .filter((job) => !appliedState(observation, job) || overdue.includes(job))
    .filter((job) => servicesAfter(rendered, job).length > 0 && isExempt(job))
  const repeated = assumedMigrations(rollback).filter(({ component }) => reruns.includes(component))
  const dueJobs = new Set([...undone, ...idsOf(builds), ...idsOf(repeated)])
  const components = componentsIn(destination.description)
  const ofUser = rendered.resources.filter(({ id, component }) => {
    const { kind, schedule } = components[component] ?? {}
    return isJobWorkload(rendered, id) && kind === 'job' && schedule === undefined
  })
  const spared = [...migratingJobs(destination).map(({ resource }) => resource), ...ofUser].filter(
    (job) => !dueJobs.has(job.id) && !isExempt(job),
  )
  return {
    dueJobs,
    sparedJobs: new Set(idsOf(spared)),
    ...forcedRuns(rendered, [...repeated, ...overdue], observation),
  }
}

/** Returns the settings of a plan that runs these jobs although they count as completed. Pure. */
export function forcedRuns(rendered: Rendered, jobs: readonly Resource[], observation: Observation) {
  // A service that has started with the wrong build may hang, and would then never read the right one.
  const stuck = jobs
    .flatMap((job) => servicesAfter(rendered, job))
    .filter((service) => appliedState(observation, service)?.replicas.some(serves) === false)
  return { rerunJobs: idsOf(jobs), stuckServices: idsOf(stuck) }
}

function appliedState({ resources }: Observation, { id, digest }: Resource) {
  return resources.find((one) => one.id === id && one.digest === digest)
}

/** Finds the jobs that an earlier rollback has skipped, and that have `migrates: false` by now. */
export async function overdueJobs(
  { target: { records }, signal }: TargetAccess,
  { destination, current }: Rollback,
  known: readonly Release[],
): Promise<readonly Resource[]> {
  const { rendered } = destination
  const exempt = rendered.resources
    .filter((one) => isJobWorkload(rendered, one.id) && !hasOutputs(rendered, one))
    .filter((job) => effectiveDeclaration(job, destination, current) === false)
  if (exempt.length === 0) return []
  const skipped = stillSkippedJobs((await readHistory({ records, signal, known })).releases)
  return exempt.filter(({ id }) => skipped.has(id))
}

/** Explains why an overdue job runs, and names the services that the plan does not restart after it. */
export function overdueWarning(job: Resource, { rendered, operations }: Plan): string {
  const untouched = servicesAfter(rendered, job)
    .filter(({ id }) => !operations.some(({ kind, resource }) => kind === 'apply' && resource === id))
    .map(
      ({ component }) =>
        ` If ${component} reads the result only when it starts, run \`windlass restart ${component}\` afterwards.`,
    )
  return `${job.component} runs now, because an earlier rollback left it out.${untouched.join('')}`
}

/** Says how to let a failed rollback run the jobs that it has skipped only because of `before`. */
export function skippedBuildAdvice(rollback: Rollback, releases: readonly Release[]): string | undefined {
  const skipped = stillSkippedJobs(releases)
  const jobs = assumedMigrations(rollback).filter(({ id }) => skipped.has(id))
  if (jobs.length === 0) return undefined
  const isSame = jobs.every((job) => hasSameCommand(job, rollback.destination, rollback.current))
  const names = jobs.map(({ component }) => component).join(' or ')
  return `if the skipped job ${names} changes no data, give it \`migrates: false\`${isSame ? '' : ' and its earlier command'}`
}

interface FailedAttempt {
  readonly plan: Plan
  readonly failure: Failure
  readonly events: readonly RolloutEvent[]
}

/** Returns the components of the skipped jobs that a failed rollback may run after all, because no data is at risk. */
export async function jobsToRerun(
  context: TargetAccess,
  rollback: Rollback,
  { plan, failure, events }: FailedAttempt,
): Promise<readonly string[]> {
  if (failure.cause === 'target-error') return []
  const { destination } = rollback
  const risksData = async (one: Resource) => usesData(destination, one) || hasData(context, destination, one.component)
  const skipped = assumedMigrations(rollback).filter(({ component }) => skippedJobs(plan).includes(component))
  // A run reports only its first failure, but several services may lack their builds.
  const failed = [failure, ...events.filter((event) => event.type === 'operation-failed')].map((one) => one.component)
  const found: string[] = []
  for (const job of skipped) {
    const services = servicesAfter(destination.rendered, job)
    if (!services.some(({ component }) => failed.includes(component))) continue
    const risks = await Promise.all([job, ...services].map(risksData))
    if (!risks.includes(true)) found.push(job.component)
  }
  return found
}

/** Announces another attempt of a rollback, with the jobs that it had skipped. */
export function rerunEvent(jobs: readonly string[], atMs: number): RolloutEvent {
  const reason = `the earlier version does not start without ${jobs.join(', ')}, so the rollback runs that too`
  return { type: 'plan-delayed', reason, atMs }
}

/** Warns of the jobs that a rollback skips only because of `before`. Only a dry run also names those that stay unchanged. */
export function assumedMigrationWarnings(rollback: Rollback, plan: Plan, isDryRun: boolean): readonly string[] {
  const advice = 'Set `migrates: false` if it is a build, or `migrates: true` if it changes data.'
  return assumedMigrations(rollback).flatMap((job) => {
    const { id, component } = job
    const restarted = [job, ...servicesAfter(plan.rendered, job)].map((one) => one.component).join(' ')
    const reason = `${component} counts as a migration because of \`before\``
    if (plan.intent.kind === 'rollback')
      return skippedJobs(plan).includes(component)
        ? `${reason}, so this rollback skips it; \`windlass restart ${restarted}\` runs it afterwards. ${advice}`
        : []
    const runs = plan.operations.some(({ kind, resource }) => kind === 'apply' && resource === id)
    return runs || isDryRun ? `${reason}, so a rollback will skip it. ${advice}` : []
  })
}

/** Lists the jobs that may be builds. A job with outputs never runs in a rollback, whatever its setting. */
export function assumedMigrations({ destination, current }: Rollback): readonly Resource[] {
  return migratingJobs(destination)
    .flatMap(({ resource, isAssumed }) => (isAssumed ? resource : []))
    .filter((job) => !hasOutputs(destination.rendered, job))
    .filter((job) => effectiveDeclaration(job, destination, current) === undefined)
}

function hasOutputs({ workloads }: Rendered, { id }: Resource): boolean {
  return workloads.some(({ resource, gates }) => resource === id && gates.some(({ kind }) => kind === 'job-outputs'))
}

/** Lists the permanent workloads that wait for a job, directly or through other jobs. */
function servicesAfter(rendered: Rendered, job: Resource): readonly Resource[] {
  return rendered.resources
    .filter(({ id, needs }) => needs.includes(job.id) && rendered.workloads.some(({ resource }) => resource === id))
    .flatMap((next) => (isJobWorkload(rendered, next.id) ? servicesAfter(rendered, next) : next))
}

function idsOf(resources: readonly Resource[]): readonly string[] {
  return resources.map(({ id }) => id)
}

/**
 * Returns the ids of the jobs that a rollback has skipped, and that no release has run since. Targets count them as completed.
 * A run counts only in a plan that has succeeded, because any other may have ended before it. Pure.
 */
function stillSkippedJobs(releases: readonly Release[]): ReadonlySet<string> {
  const skipped = new Set<string>()
  const replay = (operations: readonly Operation[], plan: { isRollback: boolean; hasSucceeded: boolean }) => {
    for (const { resource, hasRun } of operations.filter((one) => one.kind === 'apply')) {
      if (hasRun && plan.isRollback) skipped.add(resource)
      if (!hasRun && plan.hasSucceeded) skipped.delete(resource)
    }
  }
  for (const { intent, status, operations, rollback } of releases) {
    replay(operations, {
      isRollback: intent.kind === 'rollback',
      hasSucceeded: status === 'deployed' || status === 'applied',
    })
    replay(rollback?.operations ?? [], { isRollback: true, hasSucceeded: status === 'rolled-back' })
  }
  return skipped
}
