import { parseOutputs } from '@windlass/interfaces/job-outputs'
import { listed } from '@windlass/interfaces/wording'
import { nameIn, namesIn } from '@windlass/stack/former-name'
import type { Observation } from '@windlass/target/observation'
import type { RerunCauses } from '@windlass/target/release-queries'
import type { Rendered, Resource } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { OutputReplacement, Plan } from '../../plan/plan.ts'
import { expectedRelease, latestRelease } from '../../records/history.ts'
import { runsJob } from '../../records/job-runs.ts'
import type { Release } from '../../records/release.ts'
import type { DescribedRelease } from '../../store/described-release.ts'
import { jobOf } from './finished-runs.ts'

/* Decides for each job that has written outputs whether a deploy keeps or replaces them. */

interface OutputFacts {
  readonly target: Pick<Target, 'jobRuns' | 'readOutputs'>
  readonly signal: AbortSignal
  readonly wanted: DescribedRelease
  readonly releases: readonly Release[]
  readonly observation: Observation
  /** The ids of the jobs that must run, because what they have set up is gone. */
  readonly forced: readonly string[]
  /** The ids of the jobs whose wanted version has finished before. */
  readonly finishedJobs: ReadonlySet<string>
  /** Whether the user has chosen to keep the outputs of changed jobs. */
  readonly keepsOutputs: boolean
  /** The jobs that return to the version whose outputs are in use. */
  readonly revertedJobs: readonly string[]
}

interface OutputJob extends RerunCauses {
  readonly resource: Resource
  readonly outputs: readonly string[]
  readonly isChanged: boolean
  readonly canKeep: boolean
  readonly isKept: boolean
  readonly isReverted: boolean
}

const shownCauses = 3

/** Lists the jobs of a release that have outputs from an earlier one. */
export async function findOutputJobs(facts: OutputFacts): Promise<readonly OutputJob[]> {
  const { rendered } = facts.wanted
  const jobs = rendered.resources.filter(({ id }) => outputsOf(rendered, id).length > 0)
  return (await Promise.all(jobs.map((job) => judgeJob(job, facts)))).filter((job) => job !== undefined)
}

async function judgeJob(resource: Resource, facts: OutputFacts): Promise<OutputJob | undefined> {
  const { target, wanted, releases, observation, forced, keepsOutputs } = facts
  const { rendered } = wanted
  const { id } = resource
  // The id of a cluster's Job changes with its content, so only the component connects its versions.
  const versionIn = (release: Release) => {
    const component = nameIn(namesIn(release.description), namesIn(wanted.description), resource.component)
    return jobOf(release.rendered, component ?? resource.component)
  }
  const observedAs = (version: Resource | undefined) => observation.resources.find((one) => one.id === version?.id)
  const isApplied = (version: Resource | undefined) => version && observedAs(version)?.digest === version.digest
  const previous = releases.findLast((release) => isApplied(versionIn(release))) ?? latestRelease(releases)
  const earlier = previous && versionIn(previous)
  if (previous === undefined || earlier === undefined) return undefined
  const outputs = outputsOf(previous.rendered, earlier.id)
  if (outputs.length === 0) return undefined
  const observed = observedAs(earlier)
  const causes = await target.jobRuns?.rerunCauses(id, {
    previous: previous.rendered.resources,
    desired: rendered.resources,
  })
  // A cluster may have cleaned up a completed Job.
  const isFinished = facts.finishedJobs.has(id)
  const isDone =
    isFinished || (observed ? observed.readiness.state === 'ready' : expectedRelease(releases)?.status === 'deployed')
  const hasCompleted = target.jobRuns ? causes !== undefined && (await hasWritten(resource, outputs, facts)) : isDone
  const hasNewOutput = outputsOf(rendered, id).some((name) => !outputs.includes(name))
  const isChanged = earlier.digest !== resource.digest
  const { files = [], settings = isChanged && hasCompleted && !isFinished ? ['its image or its settings'] : [] } =
    causes ?? {}
  const canKeep = hasCompleted && !hasNewOutput && !forced.includes(id)
  const isReverted = facts.revertedJobs.includes(resource.component)
  const isKept = canKeep && (keepsOutputs || isReverted || files.length + settings.length === 0)
  return {
    resource,
    outputs,
    files,
    settings: hasNewOutput ? [...settings, 'its list of outputs'] : settings,
    isChanged,
    canKeep,
    isKept,
    isReverted,
  }
}

/** A job may exit with 0 without writing its outputs. After a rollback, only the release has them. */
async function hasWritten(
  { id, component }: Resource,
  names: readonly string[],
  { target, signal }: OutputFacts,
): Promise<boolean> {
  const text = await target.readOutputs({ component, resource: id, signal })
  return text === null || !('problem' in parseOutputs(text, names))
}

function outputsOf({ workloads }: Rendered, id: string): readonly string[] {
  const gates = workloads.find(({ resource }) => resource === id)?.gates ?? []
  return gates.flatMap((gate) => (gate.kind === 'job-outputs' ? gate.names : []))
}

/** Returns the ids of the jobs that get a new revision without a run. */
export function sparedAmong(jobs: readonly OutputJob[]): ReadonlySet<string> {
  return new Set(jobs.filter(({ isKept, isChanged }) => isKept && isChanged).map(({ resource }) => resource.id))
}

/** Adds to a plan which outputs it keeps and which it replaces. */
export function withOutputJobs(plan: Plan, jobs: readonly OutputJob[], releases: readonly Release[]): Plan {
  if (jobs.length === 0) return plan
  const kept = jobs.filter(({ isKept }) => isKept)
  const runs = ({ id, component }: Resource) => plan.rerunJobs?.includes(id) || runsJob(plan, component, releases)
  const replaced = jobs.filter(({ isKept, resource }) => !isKept && runs(resource)).map(replacementOf)
  return {
    ...plan,
    keptJobs: [...new Set([...(plan.keptJobs ?? []), ...kept.map(({ resource }) => resource.id)])],
    replacedOutputs: replaced.length > 0 ? replaced : undefined,
    warnings: [...kept.flatMap(keptWarning), ...plan.warnings],
  }
}

function replacementOf(job: OutputJob): OutputReplacement {
  const {
    resource: { component },
    outputs,
    files,
    canKeep,
  } = job
  const causes = causesText(job)
  const reason = causes ? ` The cause is a change to ${causes}.` : ''
  const warning = `${component} runs again, which replaces its outputs: ${outputs.join(', ')}.${reason}`
  return { component, outputs, files, canKeep, warning }
}

function keptWarning(job: OutputJob): readonly string[] {
  const { component } = job.resource
  const causes = causesText(job)
  if (causes === undefined) return []
  if (job.isReverted) return [`${component} is back at the version whose outputs are in use, so it does not run again.`]
  return [
    `${component} keeps its outputs despite the change to ${causes}, and later deploys keep them too. To replace them, run \`windlass restart ${component}\`, and deploy.`,
  ]
}

function causesText({ files, settings }: RerunCauses): string | undefined {
  const causes = [...files, ...settings]
  const more = causes.length > shownCauses ? [`${causes.length - shownCauses} more`] : []
  return causes.length === 0 ? undefined : listed([...causes.slice(0, shownCauses), ...more])
}
