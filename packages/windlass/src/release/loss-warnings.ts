import { expectedRelease, latestRelease } from '@windlass/rollout/history'
import type { Plan } from '@windlass/rollout/plan'
import type { Release } from '@windlass/rollout/release'
import type { Precondition } from '@windlass/rollout/release-context'
import { nameIn } from '@windlass/stack/former-name'
import { outputNamesOf } from '@windlass/stack/job-outputs'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { backupWarnings } from './backup-warnings.ts'
import { sayLines } from './compose-takeover.ts'
import { changedGenesisFiles } from './genesis-precondition.ts'
import { operatorVolumes, outdatedGuards, replacedSecrets, unguardedVotes } from './object-warnings.ts'

export function sayWarningLines(warnings: readonly string[], context: CommandContext): void {
  sayLines(
    warnings.map((text) => (context.format === 'json' ? text : `warning: ${text}`)),
    context,
  )
}

/** Warns, in a plan and before a release begins, of what it may lose for good. */
export function lossWarnings(stack: Stack, warn: (text: string) => void): Precondition {
  return ({ plan, releases, current, rendered, observation }) => {
    if (plan.obstacles.length > 0) return
    const latest = stackSchema.safeParse(latestRelease(releases)?.description).data
    const running = current?.rendered.resources ?? []
    const known = latest ? backupWarnings(latest) : []
    const removed = running.filter(({ id }) =>
      plan.operations.some((one) => one.kind === 'remove' && !one.givesBack && one.resource === id),
    )
    const restarted = plan.operations.filter(
      ({ resource, difference }) =>
        running.some(({ id }) => id === resource) && difference.some(({ path }) => path.startsWith('spec.template')),
    )
    const warnings = [
      ...(latest ? replacedOutputs(stack, latest, (job) => runsJob(plan, job, releases)) : []),
      ...backupWarnings(stack).filter((text) => !known.includes(text)),
      ...replacedSecrets(stack, plan, running),
      ...changedGenesisFiles({ rendered, observation }),
      ...unguardedVotes(running, rendered.resources),
      ...operatorVolumes(removed),
      ...outdatedGuards(plan.rendered.resources),
      ...forgottenAlerts(
        stack,
        restarted.map(({ component }) => component),
      ),
    ]
    for (const warning of warnings) warn(warning)
  }
}

function replacedOutputs(stack: Stack, latest: Stack, runs: (job: string) => boolean): readonly string[] {
  return Object.keys(stack.components).flatMap((name) => {
    const outputs = outputNamesOf(latest.components[nameIn(latest, stack, name) ?? ''])
    return outputs.length > 0 && runs(name)
      ? `${name} runs again, which replaces its outputs: ${outputs.join(', ')}.`
      : []
  })
}

/** Warns of each detector among the `restarted` components that has its alerts only in its pods. */
export function forgottenAlerts({ target, components }: Stack, restarted: readonly string[]): readonly string[] {
  return [...new Set(restarted)].flatMap((name) => {
    const detector = components[name]
    if (target === 'local' || detector?.kind !== 'detector' || detector.cache || detector.storage) return []
    return `${name} loses its list of alerts in this restart. To keep the list, give it a \`cache\` or \`storage\`.`
  })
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
