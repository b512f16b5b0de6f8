import { isDeepStrictEqual } from 'node:util'
import { systemClock } from '@windlass/facts/clock'
import { jobsWithoutContracts } from '@windlass/rollout/lost-contracts'
import type { OutputReplacement, Plan } from '@windlass/rollout/plan'
import type { PublicOutputs } from '@windlass/rollout/public-outputs'
import type { Release } from '@windlass/rollout/release'
import type { Stack } from '@windlass/stack/stack'
import { usageError } from '../../command.ts'
import { answerTo } from '../../operate/agrees.ts'
import { sayWarningLines } from '../../reporters/warning-lines.ts'
import type { DeployOptions } from '../deploy-options.ts'

/** Asks whether to replace or to keep the outputs of jobs. Throws `WINDLASS_USAGE`, also without an answer. */
export async function choosesToKeep(
  replaced: readonly OutputReplacement[],
  release: Release | undefined,
  { flags, target, context }: Pick<DeployOptions, 'flags' | 'target' | 'context'>,
): Promise<boolean> {
  if (flags.keepOutputs && replaced.length > 0)
    throw usageError(
      `Nothing was changed: the outputs of ${replaced.map(({ component }) => component).join(', ')} cannot be kept.`,
      'A job must run if its data is gone, if it has not completed, or if it has a new output. Leave out --keep-outputs.',
    )
  const keepable = replaced.filter(({ canKeep }) => canKeep).map(({ component }) => component)
  if (release === undefined || keepable.length === 0 || flags.watch || flags.yes) return false
  const lost = await jobsWithoutContracts({ target, clock: systemClock, signal: context.interruption.drain }, release)
  const jobs = keepable.filter((job) => !lost.includes(job))
  if (jobs.length === 0) return false
  const question = `Replace the outputs of ${jobs.join(', ')}, or keep them and deploy the rest? If they name a contract, a new, empty one replaces it. [replace/keep]`
  const hint = `Nothing was changed. Pass --keep-outputs to keep the outputs of ${jobs.join(', ')}, or --yes to replace them.`
  for (;;) {
    const answer = await answerTo(question, hint, context)
    if (/^r(eplace)?$/.test(answer)) return false
    if (/^k(eep)?$/.test(answer)) return true
  }
}

/** Names the jobs that have run for changed files, but have written the same addresses. The code at an address cannot be replaced. */
export function sameContractRemarks(
  { components }: Stack,
  replaced: readonly OutputReplacement[],
  { before, after }: Record<'before' | 'after', PublicOutputs | undefined>,
): readonly string[] {
  return replaced.flatMap(({ component, files, canKeep }) => {
    const job = components[component]
    const addresses = addressesIn(after?.[component])
    const isSame = addresses.length > 0 && isDeepStrictEqual(addresses, addressesIn(before?.[component]))
    // On a chain that was reset, the same address may have other code.
    if (job?.kind !== 'job' || !canKeep || files.length === 0 || !isSame) return []
    const journal = job.shared?.length ? `its shared paths: ${job.shared.join(', ')}` : 'its directory or its data'
    return `${files.join(', ')} changed, but ${component} has written the same address, whose code has not changed. Unless that is a proxy, the old contract still serves. Look for a journal of deployments in ${journal}. Remove it, run \`windlass restart ${component}\`, and deploy.`
  })
}

function addressesIn(outputs: PublicOutputs[string] = {}): readonly string[] {
  return Object.values(outputs)
    .flatMap((value) => value.toLowerCase().match(/\b0x[0-9a-f]{40}\b/g) ?? [])
    .toSorted()
}

/** Applies the user's answer, also to the command that is advised after a failure. */
export function withKeptOutputs({ flags, repeatedBy, ...options }: DeployOptions): DeployOptions {
  return {
    ...options,
    flags: { ...flags, keepOutputs: true },
    repeatedBy: repeatedBy && { ...repeatedBy, arguments: [...repeatedBy.arguments, '--keep-outputs'] },
  }
}

/** Returns a function that warns of the outputs that a plan replaces, once for each job. */
export function replacementAnnouncer({ context }: DeployOptions): (plan: Plan) => void {
  const announced = new Set<string>()
  return ({ replacedOutputs = [] }) => {
    for (const { component, warning } of replacedOutputs) {
      if (!announced.has(component)) sayWarningLines([warning], context)
      announced.add(component)
    }
  }
}
