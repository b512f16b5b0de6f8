import { isDeepStrictEqual } from 'node:util'
import { latestRelease, readHistory } from '@windlass/rollout/history'
import { runsJob } from '@windlass/rollout/job-runs'
import type { OutputReplacement, Plan } from '@windlass/rollout/plan'
import type { Release } from '@windlass/rollout/release'
import type { Stack } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'
import { outputsOfRelease } from './present-outputs.ts'

/* After a failed deploy or a rollback, the applied version of a job may be newer than the one whose outputs are in use. */

interface RevertSearch {
  readonly stack: Stack
  readonly target: Target
  readonly signal: AbortSignal
  readonly releases: readonly Release[]
  /** The jobs whose last run has written other outputs than those in use. */
  readonly pending: readonly OutputReplacement[]
}

/** Names the jobs that a plan would run, although they only return to the version whose outputs are in use. */
export async function findRevertedJobs(plan: Plan, search: RevertSearch): Promise<readonly string[]> {
  const { target, signal, releases: known } = search
  const { resources: desired, workloads } = plan.rendered
  const replaced = (plan.replacedOutputs ?? []).filter((job) => job.canKeep && runsJob(plan, job.component, known))
  if (replaced.length === 0 || target.jobRuns === undefined) return []
  const { releases } = await readHistory({ records: target.records, signal, known })
  const reverted: string[] = []
  for (const { component, resource } of workloads) {
    if (!replaced.some((job) => job.component === component)) continue
    const previous = servingRelease(component, resource, { ...search, releases })?.rendered.resources
    const causes = previous && (await target.jobRuns.rerunCauses(resource, { previous, desired }))
    if (causes?.files.length === 0 && causes.settings.length === 0) reverted.push(component)
  }
  return reverted
}

/** Returns the last release whose version of a job belongs to the outputs in use, unless that version is still applied. */
function servingRelease(job: string, id: string, { stack, releases, pending }: RevertSearch): Release | undefined {
  const latest = latestRelease(releases)
  const present = outputsOfRelease(stack, latest)[job]
  if (latest === undefined || present === undefined) return undefined
  const versionIn = ({ rendered }: Release) => rendered.resources.find((one) => one.id === id)?.digest
  const hasPresentOutputs = (release: Release) => isDeepStrictEqual(outputsOfRelease(stack, release)[job], present)
  const candidates = releases.filter(hasPresentOutputs)

  // A deploy has two releases. The first has the new version of the job, but still the former outputs; the second has the new ones.
  const firstHalves = releases.flatMap((release) =>
    release.intent.kind === 'deploy' && !hasPresentOutputs(release) ? (release.intent.completes ?? []) : [],
  )
  const versionsOfOtherOutputs = new Set(candidates.filter(({ number }) => firstHalves.includes(number)).map(versionIn))
  if (pending.some(({ component }) => component === job)) versionsOfOtherOutputs.add(versionIn(latest))
  const wroteOtherOutputs = (release: Release) => versionsOfOtherOutputs.has(versionIn(release))

  if (!wroteOtherOutputs(latest)) return undefined
  return candidates.findLast((release) => release.status === 'deployed' && !wroteOtherOutputs(release))
}
