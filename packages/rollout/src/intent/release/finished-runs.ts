import { runsForVariable } from '@windlass/interfaces/process-environment'
import { componentsIn } from '@windlass/stack/stored-stack'
import { canonicalJson } from '@windlass/target/canonical-json'
import { jobVariableOf } from '@windlass/target/object-traits'
import type { Observation } from '@windlass/target/observation'
import { isJobWorkload, type Rendered, type Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { isKind, nameInId, withoutContentHash } from '@windlass/target/resource-id'
import { z } from 'zod'
import { latestRelease, readHistory } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { migratingJobs, runsRevision, undoneJobs } from '../../records/restored-jobs.ts'
import { hasData, isWithoutData } from '../../safety/read-situation.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import type { TargetAccess } from '../../store/target-context.ts'

/* A job runs once for each version that the user deploys. This file finds the versions that have run, although a target would run them. */

interface RunFacts {
  readonly wanted: DescribedRelease
  /** The recent history, oldest first. */
  readonly releases: readonly Release[]
  readonly observation: Observation
  /** The ids of the jobs that must run, because what they have set up is gone. */
  readonly forced: readonly string[]
}

/** Returns the ids of the jobs that a deploy applies without running them, because their version has finished before. */
export async function findFinishedJobs(context: TargetAccess, facts: RunFacts): Promise<ReadonlySet<string>> {
  const { wanted, observation, forced } = facts
  const components = componentsIn(wanted.description)
  const finished = new Set<string>()
  for (const job of wanted.rendered.resources) {
    const { kind, schedule } = components[job.component] ?? {}
    if (kind !== 'job' || schedule !== undefined || !isJobWorkload(wanted.rendered, job.id)) continue
    const isApplied = observation.resources.some(({ id, digest }) => id === job.id && digest === job.digest)
    if (isApplied || forced.includes(job.id)) continue
    if ((await continuesLastRun(context, job, facts)) || (await ranBeforeRollback(context, job, facts)))
      finished.add(job.id)
  }
  return finished
}

/** Whether the latest release has finished this job, with the same or other secret values, and its work is still there. */
async function continuesLastRun(context: TargetAccess, job: Resource, facts: RunFacts): Promise<boolean> {
  const { wanted, releases, observation } = facts
  const { jobRuns } = context.target
  const latest = latestRelease(releases)
  const last = latest && jobOf(latest.rendered, job.component)
  if (latest === undefined || last === undefined) return false
  const observed = observation.resources.find(({ id }) => id === last.id)
  const hasFinished = observed
    ? observed.digest === last.digest && observed.readiness.state === 'ready'
    : latest.status === 'deployed'
  if (!hasFinished) return false
  // One machine keeps its own record of finished jobs and of their data, which outlasts `down`.
  if (jobRuns)
    return jobRuns.isCompletedVersion(job.id, {
      previous: latest.rendered.resources,
      desired: wanted.rendered.resources,
    })
  if (!isSameJob({ job: last, rendered: latest.rendered }, { job, rendered: wanted.rendered })) return false
  return observed !== undefined || (await hasDataOfLastRun(context, last, { latest, releases }))
}

export function jobOf(rendered: Rendered, component: string): Resource | undefined {
  return rendered.resources.find((one) => one.component === component && isJobWorkload(rendered, one.id))
}

type RenderedJob = { readonly job: Resource; readonly rendered: Rendered }

/**
 * Whether two Jobs differ at most in their retries and the values of their own secrets, after which both they and their Secrets are named. New values
 * of a component under `before` or `after` are a change of that component.
 */
function isSameJob(one: RenderedJob, other: RenderedJob): boolean {
  const textOf = ({ job, rendered }: RenderedJob) => {
    const secrets = rendered.resources.filter(({ id }) => isKind(id, 'Secret'))
    const runsFor = jobVariableOf(job, runsForVariable)?.split(' ') ?? []
    const related = secrets.filter(({ component }) => runsFor.some((version) => version.startsWith(`${component}@`)))
    const template = secrets.reduce(
      (text, { id }) => text.replaceAll(nameInId(id), withoutContentHash(id)),
      canonicalJson(objectBody(job.body).spec?.template ?? job.body),
    )
    return [template, ...related.map(({ id }) => id)].join(' ')
  }
  return textOf(one) === textOf(other)
}

/** A job may have set up data in components of these kinds. */
const storingKinds: readonly (string | undefined)[] = ['broker', 'cache', 'chain', 'chart', 'database', 'manifests']

/** Whether all that a removed Job needs has kept its data. What has no volume loses it with `down`. */
async function hasDataOfLastRun(
  context: TargetAccess,
  job: Resource,
  { latest, releases }: Pick<RunFacts, 'releases'> & { readonly latest: Release },
): Promise<boolean> {
  const removals = releases.filter(({ number, intent }) => number > latest.number && intent.kind === 'remove')
  if (removals.length === 0) return true
  const operations = removals.flatMap((removal) => removal.operations)
  if (operations.some((one) => one.kind === 'remove' && one.volumes === 'delete')) return false
  if ((await undoneJobs(context, latest, releases)).includes(job.id)) return false
  const { rendered, description } = latest
  const needed = new Set([job])
  for (const { id, needs } of needed)
    if (isJobWorkload(rendered, id)) for (const one of rendered.resources) if (needs.includes(one.id)) needed.add(one)
  const stores = new Set([...needed].map(({ component }) => component))
  for (const name of stores) {
    const { kind, form } = componentsIn(description)[name] ?? {}
    if (!storingKinds.includes(kind) || form === 'external') continue
    if (!(await hasData(context, latest, name)) || (await isWithoutData(context, latest, name))) return false
  }
  return true
}

/**
 * Whether the last run of a job was one of this version, in a release that has been rolled back since. Migrations, builds, tests and
 * jobs with outputs belong to the programs that a rollback has exchanged, and have rules of their own.
 */
async function ranBeforeRollback(context: TargetAccess, job: Resource, facts: RunFacts): Promise<boolean> {
  const { wanted, releases: known } = facts
  const {
    before = [],
    after = [],
    migrates,
    outputs,
    secretOutputs,
  } = componentsIn(wanted.description)[job.component] ?? {}
  const isOwnTask = before.length + after.length === 0 && migrates === undefined && !outputs && !secretOutputs
  if (!isOwnTask || migratingJobs(wanted).some(({ resource }) => resource.id === job.id)) return false
  if (!facts.observation.resources.some(({ component }) => component === job.component)) return false
  const stored = { records: context.target.records, signal: context.signal }
  const last = (await readHistory({ ...stored, known })).releases.findLast((release) => {
    const version = jobOf(release.rendered, job.component)
    return version !== undefined && runsRevision(release, version)
  })
  if (last === undefined || !runsRevision(last, job)) return false
  if (last.status === 'deployed') return true
  const evidence = last.evidence && (await stored.records.read({ name: last.evidence, signal: stored.signal }))
  const { resources = [] } = evidenceSchema.safeParse(evidence).data?.observation ?? {}
  return resources.some(
    ({ id, digest, readiness }) => id === job.id && digest === job.digest && readiness.state === 'ready',
  )
}

/** The part of a failed release's evidence that shows which jobs had finished. */
const evidenceSchema = z.object({
  observation: z.object({
    resources: z.array(z.object({ id: z.string(), digest: z.string(), readiness: z.object({ state: z.string() }) })),
  }),
})
