import type { OutputReplacement } from '@windlass/rollout/plan'
import type { Release } from '@windlass/rollout/release'
import type { DeployResult } from '@windlass/rollout/release-context'
import { nameIn } from '@windlass/stack/former-name'
import { outputNamesOf, usedOutputs } from '@windlass/stack/job-outputs'
import type { Stack } from '@windlass/stack/stack'
import type { Target } from '@windlass/target/target'

/* The present outputs are those that the components of the latest release use. A job may have written others since. */

export type Outputs = NonNullable<Stack['outputs']>

/** Returns the outputs that a release gives its components, under the names that the jobs have in `stack`. */
export function outputsOfRelease(stack: Stack, release: Release | undefined): Outputs {
  const recorded = release?.description
  if (recorded === undefined) return {}
  return Object.fromEntries(
    Object.entries(recorded.outputs ?? {}).map(([job, values]) => [nameIn(stack, recorded, job) ?? job, values]),
  )
}

/** Lists the jobs for which a component of the stack would get another value than the present one. */
function changedOutputs({ components }: Stack, present: Outputs, next: Outputs) {
  const changed = Object.values(components)
    .flatMap(usedOutputs)
    .filter(({ job, name }) => present[job]?.[name] !== undefined && present[job]?.[name] !== next[job]?.[name])
  return [...Map.groupBy(changed, ({ job }) => job)].map(([component, uses]) => ({
    component,
    outputs: [...new Set(uses.map(({ name }) => name))],
  }))
}

/** Lists the outputs that a deploy replaces without running their job, as after a failed deploy or a restart of the job. */
export function pendingReplacements(stack: Stack, present: Outputs, written: Outputs): readonly OutputReplacement[] {
  return changedOutputs(stack, present, written).map(({ component, outputs }) => ({
    component,
    outputs,
    files: [],
    canKeep: outputNamesOf(stack.components[component]).every((name) => present[component]?.[name] !== undefined),
    warning: `The last run of ${component} wrote new outputs, which now replace those in use: ${outputs.join(', ')}.`,
  }))
}

/** Lists the outputs that a rollback from `latest` to `destination` replaces. */
export function rollbackReplacements(latest: Release | undefined, destination: Release): readonly OutputReplacement[] {
  const stack = destination.description
  if (stack?.outputs === undefined) return []
  return changedOutputs(stack, outputsOfRelease(stack, latest), stack.outputs).map(({ component, outputs }) => ({
    component,
    outputs,
    files: [],
    canKeep: false,
    warning: `The outputs of ${component} go back to those of release ${destination.number}: ${outputs.join(', ')}.`,
  }))
}

/** Adds replacements to the plan of a result, except for jobs that it already announces. */
export function withReplacements(result: DeployResult, replacements: readonly OutputReplacement[]): DeployResult {
  const { replacedOutputs = [] } = result.plan
  const added = replacements.filter(({ component }) => !replacedOutputs.some((one) => one.component === component))
  if (added.length === 0) return result
  return { ...result, plan: { ...result.plan, replacedOutputs: [...replacedOutputs, ...added] } }
}

/** Gives jobs the outputs of a successful release back, so that later deploys keep them. Outputs that name lost data are left out. */
export function settleOutputs(target: Target, result: DeployResult, jobs: readonly string[]): void {
  if (jobs.length === 0 || (result.state !== 'deployed' && result.state !== 'unchanged')) return
  const { release, verdict } = result
  const outputs = release.description?.outputs
  const lost = verdict.unverified.filter(({ kind }) => kind === 'lost-setup' || kind === 'lost-contract')
  for (const { component, resource } of release.rendered.workloads) {
    const values = outputs?.[component]
    if (values && jobs.includes(component) && !lost.some(({ subject }) => subject === component))
      target.jobRuns?.restoreOutputs(resource, values)
  }
}
