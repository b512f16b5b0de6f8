import { parseOutputs, writtenOutputs } from '@windlass/interfaces/job-outputs'
import { latestRelease, readIntactReleases } from '@windlass/rollout/history'
import { readJobRuns } from '@windlass/rollout/job-runs'
import type { Release } from '@windlass/rollout/release'
import { nameIn } from '@windlass/stack/former-name'
import { outputNamesOf } from '@windlass/stack/job-outputs'
import { parseStack, type Stack } from '@windlass/stack/stack'
import type { DeployOptions } from '../deploy-options.ts'
import { type Outputs, outputsOfRelease } from './present-outputs.ts'

/**
 * Returns the outputs of the jobs of the latest release. If a deploy made two releases, the outputs of the first are
 * recorded only in the second, even if the second failed.
 */
export function recordedOutputs(stack: Stack, releases: readonly Release[]): Outputs {
  const latest = latestRelease(releases)
  if (latest === undefined) return {}
  const second = releases.findLast(({ intent }) => intent.kind === 'deploy' && intent.completes === latest.number)
  return outputsOfRelease(stack, second ?? latest)
}

/** Adds the outputs that these jobs have written last, where the target still has them. */
export async function withWrittenOutputs(
  { stack, target, context }: DeployOptions,
  jobs: readonly string[],
  known: Outputs,
): Promise<Outputs> {
  const outputs = { ...known }
  const signal = context.interruption.drain
  const latest = latestRelease(await readIntactReleases({ records: target.records, signal }))
  const released = latest?.description ? parseStack(latest.description) : stack
  const runs = await readJobRuns(target.records, signal)
  for (const name of jobs) {
    const job = stack.components[name]
    const component = nameIn(released, stack, name) ?? name
    const resource = latest?.rendered.workloads.find((workload) => workload.component === component)?.resource
    const text = resource && (await target.readOutputs({ component, resource, signal }))
    // If the pod is gone, the last run may be a restart, which no release knows.
    const lastRun = runs.findLast((run) => run.resource === resource)
    const parsed = parseOutputs(text ?? lastRun?.text, outputNamesOf(job))
    if ('problem' in parsed || job?.kind !== 'job') continue
    const kept = (key: string, value: string) =>
      job.secretOutputs?.includes(key) ? (target.hide?.(value) ?? '') : value
    // A value that an earlier version (up to format 4) stored with its quotes or comment stays, because a change would restart its users.
    const verbatim = writtenOutputs(text ?? lastRun?.text, outputNamesOf(job), { isVerbatim: true }).values
    const values = Object.entries(parsed.values).map(([key, value]) => {
      const stored = known[name]?.[key]
      const isUnchanged = stored !== undefined && stored === kept(key, verbatim.get(key) ?? value)
      return [key, isUnchanged ? stored : kept(key, value)]
    })
    outputs[name] = Object.fromEntries(values)
  }
  return outputs
}
