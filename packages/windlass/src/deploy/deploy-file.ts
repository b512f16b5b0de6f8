import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { commandText } from '@windlass/rollout/command'
import { latestRelease, readIntactReleases } from '@windlass/rollout/history'
import { type ChangeHeading, holdLocks } from '@windlass/rollout/hold-locks'
import type { Plan } from '@windlass/rollout/plan'
import { readPublicOutputs } from '@windlass/rollout/public-outputs'
import type { DeployResult } from '@windlass/rollout/release-context'
import { withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { outputNamesOf } from '@windlass/stack/job-outputs'
import type { Stack } from '@windlass/stack/stack'
import type { CommandContext } from '../command.ts'
import { hasSecretVariables } from '../load/compose-flags.ts'
import { delayReporter, procedureOf } from '../operate/procedure.ts'
import { refuseSpendingReserve } from '../target/full-disk.ts'
import { withCurrentWatcher } from './current-watcher.ts'
import type { DeployFlags, DeployOptions } from './deploy-options.ts'
import { deployCommand, deployStack } from './deploy-stack.ts'
import { OutputStages, usedJobs } from './outputs/output-stages.ts'
import { settleOutputs } from './outputs/present-outputs.ts'
import { choosesToKeep, replacementAnnouncer, sameContractRemarks, withKeptOutputs } from './outputs/replace-outputs.ts'
import { resumeFirst } from './resume-first.ts'
import { findUpgrade, refuseEarlyChanges, settleUpgrade, type UpgradingResult } from './upgrade/deploy-upgrade.ts'

/** Deploys a stack file. Most stacks need one release, which {@link deployStack} renders and runs. */
export async function deployFile(given: DeployOptions): Promise<UpgradingResult> {
  if (!given.flags.dryRun && given.target.place === undefined) refuseSpendingReserve(given.context.home)
  if (!given.flags.dryRun && given.intent.kind === 'deploy')
    await resumeFirst(given, async () => (await planDeploy(given)).plan.rendered)
  // An upgrade at a halt height may be left to the watcher. The rest of the stack is deployed now.
  const whole = withRepeatingCommand(await withCurrentWatcher(given))
  const upgrade = await findUpgrade(whole)
  const options = { ...whole, stack: upgrade.stackForNow }
  const { stack, target, flags, context } = options
  if (flags.atHalt) refuseEarlyChanges(upgrade, await planDeploy(options))
  if (flags.dryRun) return settleUpgrade(whole, upgrade, await planDeploy(options))

  if (Object.values(stack.components).every((component) => outputNamesOf(component).length === 0)) {
    const startedAtMs = Date.now()
    return settleUpgrade(whole, upgrade, { ...(await deployStack({ ...options, startedAtMs })), startedAtMs })
  }

  // A job that runs again replaces its outputs, such as a contract. Ask before taking the lock.
  const { drain, force } = context.interruption
  const latest = latestRelease(await readIntactReleases({ records: target.records, signal: drain }))
  const planned = latest && (await planDeploy(options))
  const replaced = planned?.plan.replacedOutputs ?? []
  const announce = replacementAnnouncer(options)
  if (planned) announce(planned.plan)
  const keepsOutputs = await choosesToKeep(replaced, latest, options)
  const chosen = { ...(keepsOutputs ? withKeptOutputs(options) : options), startedAtMs: Date.now() }

  const before = await readPublicOutputs(target, latest, drain)
  const result = await withLock(chosen, (locked) => runReleases(locked, announce))
  if (result.state !== 'deployed') return settleUpgrade(whole, upgrade, result)
  const after = await readPublicOutputs(target, result.release, force)
  const remarks = [
    ...(result.remarks ?? []),
    ...sameContractRemarks(stack, keepsOutputs ? [] : replaced, { before, after }),
  ]
  return settleUpgrade(whole, upgrade, { ...result, startedAtMs: chosen.startedAtMs, remarks })
}

/**
 * Deploys the jobs whose outputs are used first, and then the rest of the stack. This takes several releases, because a
 * release is rendered before it runs, and so cannot use outputs that it produces.
 */
async function runReleases(options: DeployOptions, announce: (plan: Plan) => void): Promise<DeployResult> {
  if (usedJobs(options.stack).length === 0) return deployStack(options)
  const stages = await OutputStages.read(options)
  const series = new ReleaseSeries()
  for await (const release of stages.jobReleases(announce)) {
    const result = await series.deploy(release)
    if (result.state !== 'deployed' && result.state !== 'unchanged') return result
    await stages.collectOutputs(release.jobs)
  }
  const ofStack = await series.deploy(stages.finalRelease())
  const further = ofStack.state === 'deployed' ? await stages.releaseAfterRerun() : undefined
  const last = further ? await series.deploy(further) : ofStack
  settleOutputs(options.target, last, stages.keptJobs)
  return series.overallResult(last)
}

async function planDeploy(given: DeployOptions): Promise<DeployResult> {
  const options = { ...given, flags: { ...given.flags, dryRun: true } }
  return usedJobs(options.stack).length === 0 ? deployStack(options) : (await OutputStages.read(options)).preview()
}

/** Holds the lock from the first build to the last release. */
function withLock(
  options: DeployOptions,
  run: (locked: DeployOptions) => Promise<DeployResult>,
): Promise<DeployResult> {
  const { command, target, context, hold, repeatedBy, intent } = options
  const changeContext = { ...procedureOf(command, target, context, delayReporter(context)), hold }
  const heading = { what: repeatedBy ? commandText(repeatedBy) : intent.kind, command: repeatedBy, supersedes: true }
  return holdLocks([changeContext], { ...heading, isDeploy: true }, (held) => run({ ...options, hold: held }))
}

/** Adds the command that repeats this deploy, which is suggested after a failure. */
function withRepeatingCommand(options: DeployOptions): DeployOptions {
  const { stack, intent, flags, context } = options
  // The arguments of `set` may be secret.
  return {
    repeatedBy: intent.kind === 'deploy' ? headingOfDeploy(stack, flags, context).command : undefined,
    ...options,
  }
}

/** Names a deploy, with the command that repeats it. It has none with `--set`, whose arguments may be secret. */
export function headingOfDeploy(stack: Stack, flags: DeployFlags, { envFiles }: CommandContext): ChangeHeading {
  if (flags.set || flags.setString) return { what: 'deploy', isDeploy: true }
  const command = deployCommand(flags, hasSecretVariables(stack) ? envFiles : undefined)
  return { what: commandText(command), command, isDeploy: true }
}

type Deployed = Exclude<DeployResult, { state: 'planned' }>

/** The releases of one deploy. If one fails, the earlier ones stay, and its result says so. */
class ReleaseSeries {
  readonly #deployed: Deployed[] = []

  async deploy(options: DeployOptions): Promise<DeployResult> {
    const completes = this.#deployed.at(-1)?.release.number
    const intent = completes === undefined ? options.intent : ({ kind: 'deploy', completes } as const)
    const stays = this.#describeEarlierChanges()
    const result = await deployStack({ ...options, intent }).catch((error: unknown) => {
      if (stays === undefined || !isCodedError(error)) throw error
      const { code, message, hint, details, cause } = error
      throw new CodedError(code, message, { hint: `${hint} ${stays}`, details, cause })
    })
    if (result.state === 'deployed') this.#deployed.push(result)
    if (result.state !== 'rolled-back' || stays === undefined) return result
    return { ...result, remarks: [...(result.remarks ?? []), stays], verdict: { ...result.verdict, left: 'partial' } }
  }

  /** Returns the result of the whole deploy. If its last release had nothing to change, that is the result of the one before. */
  overallResult(last: DeployResult): DeployResult {
    const deployed = this.#deployed.at(-1)
    if (last.state !== 'unchanged' || deployed === undefined) return last
    return { ...deployed, verdict: withUnverifiedChecks(deployed.verdict, last.verdict.unverified) }
  }

  #describeEarlierChanges(): string | undefined {
    const last = this.#deployed.at(-1)
    if (last === undefined) return undefined
    const changes = this.#deployed.flatMap(({ plan }) => plan.operations).filter(({ kind }) => kind !== 'gate')
    const changed = [...new Set(changes.map(({ component }) => component))].join(', ')
    return `Release ${last.release.number} is the first part of this deploy, so its changes to ${changed} stay. \`windlass history\` lists the releases before it.`
  }
}
