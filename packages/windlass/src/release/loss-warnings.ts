import { expectedRelease, latestRelease } from '@windlass/rollout/history'
import type { Plan } from '@windlass/rollout/plan'
import type { Release } from '@windlass/rollout/release'
import type { Precondition } from '@windlass/rollout/release-context'
import { nameIn } from '@windlass/stack/former-name'
import { outputNamesOf } from '@windlass/stack/job-outputs'
import { type Stack, stackSchema } from '@windlass/stack/stack'

/** Warns, in a plan and before a deploy begins, of what the release replaces and no rollback brings back. */
export function lossWarnings(stack: Stack, warn: (text: string) => void): Precondition {
  return ({ plan, releases }) => {
    const latest = stackSchema.safeParse(latestRelease(releases)?.description).data
    if (latest === undefined || plan.obstacles.length > 0) return
    for (const name of Object.keys(stack.components)) {
      const outputs = outputNamesOf(latest.components[nameIn(latest, stack, name) ?? ''])
      if (outputs.length > 0 && runsJob(plan, name, releases))
        warn(`${name} runs again, which replaces its outputs: ${outputs.join(', ')}.`)
    }
  }
}

/** Whether a plan runs a job. An unchanged one stays finished when it is renamed, and on this machine also after `down`. */
export function runsJob({ operations, rendered }: Plan, job: string, releases: readonly Release[]): boolean {
  const id = rendered.workloads.find(({ component }) => component === job)?.resource
  const [wanted, last] = [rendered, latestRelease(releases)?.rendered].map((one) =>
    one?.resources.find((resource) => resource.id === id),
  )
  const isStoppedOrRenamed = expectedRelease(releases) === undefined || last?.component !== job
  if (id?.startsWith('processes/') && last?.digest === wanted?.digest && isStoppedOrRenamed) return false
  return operations.some((one) => one.kind === 'apply' && one.resource === id && !one.hasRun)
}
