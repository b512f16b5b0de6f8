import { isDeepStrictEqual } from 'node:util'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { systemClock as clock } from '@windlass/facts/clock'
import type { Unverified } from '@windlass/facts/gate-state'
import { resticRemedy } from '@windlass/local/server-facts'
import { binaryBehind, runsSameProgram } from '@windlass/local/upgrade-program'
import { haltHeightIn } from '@windlass/rollout/chain-gate'
import { checkNewPrograms, wouldCancel } from '@windlass/rollout/halt-rules'
import { HaltWatch } from '@windlass/rollout/halt-watch'
import { readUsableReleases } from '@windlass/rollout/history'
import { refuseObstacles } from '@windlass/rollout/plan'
import {
  cannotPrepare,
  preparableHeight,
  refuseOtherChanges,
  requireAnsweringWatcher,
  requirePlannedHeight,
  requireWorkingBackups,
  type Upgrades,
} from '@windlass/rollout/preparable-upgrade'
import {
  digestOfPart,
  fitsRelease,
  hasBegun,
  type PreparedUpgrade,
  partOf,
  readPreparedUpgrade,
  removePreparedUpgrade,
  withUpgrades,
  writePreparedUpgrade,
} from '@windlass/rollout/prepared-upgrade'
import type { Release } from '@windlass/rollout/release'
import { watcherIn } from '@windlass/rollout/release'
import type { DeployResult } from '@windlass/rollout/release-context'
import { withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { lockedError, withLock } from '@windlass/rollout/with-lock'
import type { Stack } from '@windlass/stack/stack'
import { knownStack } from '@windlass/stack/stored-stack'
import { usageError } from '../../command.ts'
import { stackFileHere } from '../../load/stack-file.ts'
import { delayReporter, procedureOf } from '../../operate/procedure.ts'
import type { DeployOptions } from '../deploy-options.ts'
import { deployStack } from '../deploy-stack.ts'
import { interruptUpgrade, lockingWatcher } from './cancel-upgrade.ts'

export type UpgradingResult = DeployResult & {
  /** When the whole deploy began, with its builds and earlier releases. */
  readonly startedAtMs?: number
  /** The upgrade that the watcher is going to perform. */
  readonly prepared?: {
    readonly height: number
    readonly components: readonly string[]
    readonly notes: readonly string[]
  }
}

/** What a deploy does about an upgrade at a halt height. The watcher performs a `deferred` one, and the deploy itself a `due` one. */
type UpgradeHandling = { readonly stackForNow: Stack } & (
  | { readonly state: 'none' | 'due' }
  | {
      readonly state: 'deferred'
      readonly height: number
      readonly upgrades: Upgrades
      /** Whether the stack names an upgrade, and does not only keep a prepared one. */
      readonly isDescribed: boolean
      readonly waiting: PreparedUpgrade | undefined
    }
)

/** Finds an upgrade that is left to the watcher, because of `--at-halt` or because it is prepared already. */
export async function findUpgrade(options: DeployOptions): Promise<UpgradeHandling> {
  const { stack, target, flags, context } = options
  const hasCustomChain = Object.values(stack.components).some((one) => one.kind === 'chain' && one.facts)
  const stored = { records: target.records, signal: context.interruption.drain }
  if (flags.cancelUpgrade && !flags.dryRun) await interruptUpgrade(options)
  const found = hasCustomChain && !flags.cancelUpgrade ? await readPreparedUpgrade(stored) : undefined
  if (found === undefined && !flags.atHalt) return { state: 'none', stackForNow: stack }
  const { releases } = await readUsableReleases(stored)
  const waiting = found && !hasBegun(found, releases) ? found : undefined
  const watcher = found && !waiting && !flags.dryRun ? await lockingWatcher(options) : undefined
  if (watcher !== undefined) throw await lockedError(watcher, { target, signal: stored.signal })
  const described = upgradesAhead(stack, releases)
  if (flags.atHalt && !waiting && Object.keys(described).length === 0) refusePassedUpgrade(stack)
  if (!flags.atHalt && (!waiting || (await isDue(options, waiting, described))))
    return { state: 'due', stackForNow: stack }

  const upgrades = { ...(waiting && keptUpgrades(options, waiting, described)), ...described }
  const height = preparableHeight(stack, upgrades)
  checkNewPrograms(stack, target)
  if (flags.atHalt && flags.wait === false)
    throw usageError('--at-halt needs a verified release.', 'Omit --wait false.')
  const names = Object.keys(described)
  const stackForNow = withUpgrades(stack, Object.fromEntries(names.map((name) => [name, undefined])))
  return { state: 'deferred', stackForNow, height, upgrades, isDescribed: names.length > 0, waiting }
}

/** Prepares a deferred upgrade on top of the result of a deploy, or forgets one that the deploy has performed. */
export async function settleUpgrade(
  options: DeployOptions,
  upgrade: UpgradeHandling,
  result: UpgradingResult,
): Promise<UpgradingResult> {
  const { stack, target, flags, context } = options
  if (upgrade.state === 'due' && result.state === 'deployed')
    await removePreparedUpgrade({ records: target.records, signal: context.interruption.drain })
  if (upgrade.state !== 'deferred') return result
  const { height, upgrades, isDescribed, waiting } = upgrade
  const components = Object.keys(upgrades)
  const prepared = { height, components, notes: [] }
  if (result.state === 'planned') return { ...result, prepared }
  if (result.state === 'failed' && waiting && (await isDue(options, waiting, upgrades))) {
    const why = `The nodes have reached the upgrade at height ${height}, where their old program stops. The watcher performs it now; \`windlass health\` shows the result.`
    return { ...result, remarks: [why, ...(result.remarks ?? [])], verdict: { ...result.verdict, next: [] } }
  }
  if (!['deployed', 'unchanged', 'applied'].includes(result.state)) return result
  const isUntouched = waiting && !isDescribed && fitsRelease(waiting, result.release.rendered)
  if (isUntouched) return { ...result, prepared }
  const backup = flags.atHalt ? flags.backup !== false : waiting?.backsUp !== false
  try {
    const notes = await prepareUpgrade({ ...options, flags: { ...flags, backup } }, result.release, upgrades)
    return {
      ...result,
      verdict: withUnverifiedChecks(result.verdict, [...(await unchangedPrograms(stack)), ...uncheckedPrograms(stack)]),
      prepared: { ...prepared, notes },
    }
  } catch (cause) {
    if (!isCodedError(cause) || result.state === 'unchanged') throw cause
    const message = `Release ${result.release.number} runs, but without a newly prepared upgrade. ${cause.message}`
    throw new CodedError(cause.code, message, { hint: cause.hint.replace('Nothing was changed. ', ''), cause })
  }
}

function refusePassedUpgrade({ components }: Stack): void {
  for (const [name, component] of Object.entries(components))
    if (component.kind === 'chain' && component.upgrade)
      throw cannotPrepare(
        `${name} has reached height ${component.upgrade.height} already`,
        'Deploy without --at-halt. Once the upgrade is done, move its program to the component, and remove `upgrade`.',
      )
}

function upgradesAhead({ components }: Stack, releases: readonly Release[]): Upgrades {
  const ahead = Object.entries(components).flatMap(([name, component]) => {
    const upgrade = component.kind === 'chain' ? component.upgrade : undefined
    const isReached = releases.some(({ rendered }) => haltHeightIn(rendered, name) === upgrade?.height)
    return upgrade === undefined || isReached ? [] : [[name, upgrade] as const]
  })
  return Object.fromEntries(ahead)
}

/** Whether the chain is at the height of the stack file, so that this command performs the upgrade itself. */
async function isDue(
  { target, context, flags }: DeployOptions,
  { height, rendered }: PreparedUpgrade,
  described: Upgrades,
): Promise<boolean> {
  if (!Object.values(described).some((upgrade) => upgrade.height === height)) return false
  const signal = context.interruption.drain
  const watch = new HaltWatch({ height, workloads: rendered.workloads })
  const { state } = await watch.look({ target, clock, signal }, await target.observe({ isQuick: true, signal }))
  if (state === 'unknown') return flags.acceptConsensusRisk === true
  return state === 'pass' || (watch.bestHeight ?? 0) >= height - 1
}

/** A stack file must name the prepared upgrade. The description of a release, which `set` changes, never does. */
function keptUpgrades(
  { intent, flags, context }: DeployOptions,
  waiting: PreparedUpgrade,
  described: Upgrades,
): Upgrades {
  const hasFile = intent.kind === 'deploy' && (flags.file ?? stackFileHere(context)) !== undefined
  const dropped = Object.keys(waiting.settings).find(
    (name) => hasFile && (flags.component?.includes(name) ?? true) && !Object.hasOwn(described, name),
  )
  if (dropped === undefined) return waiting.settings as Upgrades
  throw wouldCancel(waiting, `the stack file gives ${dropped} no \`upgrade\``, 'Add it again')
}

/** Refuses a plan with `--at-halt` that restarts the nodes now. The user does not expect that, and the old program may not bear it. */
export function refuseEarlyChanges(upgrade: UpgradeHandling, { plan }: DeployResult): void {
  const components = upgrade.state === 'deferred' ? Object.keys(upgrade.upgrades) : []
  const early = plan.operations.find(
    ({ kind, component }) => kind === 'replace-replica' && components.includes(component),
  )
  if (early === undefined) return
  throw cannotPrepare(
    `${early.component} would restart now, because ${early.reason}`,
    'Nothing was changed. Deploy its other changes first, without `upgrade`. What only the new program needs belongs in `upgrade.args`.',
  )
}

/** The upgrades whose binary `checkNewPrograms` cannot find. */
export function uncheckedPrograms({ components }: Stack): readonly Unverified[] {
  return Object.entries(components).flatMap(([name, chain]) => {
    if (chain.kind !== 'chain' || chain.directory === undefined) return []
    const [file] = chain.upgrade?.run ?? []
    const path = chain.env['PATH'] ?? process.env['PATH']
    if (file === undefined || binaryBehind({ file, directory: chain.directory, path }) !== undefined) return []
    return {
      what: `the start script of ${name} may name a program that is not installed, because only a line "exec /PATH" is checked`,
      command: 'PROGRAM version',
      kind: 'upgrade-program',
      subject: name,
    }
  })
}

/** Lists the upgrades in which nothing differs from what runs now, so that the nodes would stop at the halt again. */
export async function unchangedPrograms({ components }: Stack): Promise<readonly Unverified[]> {
  const checks = Object.entries(components).map(async ([name, chain]): Promise<readonly Unverified[]> => {
    if (chain.kind !== 'chain' || chain.upgrade === undefined) return []
    const { image = chain.image, args = chain.args } = chain.upgrade
    if (image !== chain.image || !isDeepStrictEqual(args ?? [], chain.args ?? [])) return []
    if (chain.upgrade.run && !(await runsSameProgram(chain, chain.env['PATH'] ?? process.env['PATH']))) return []
    const what = `the upgrade of ${name} would run the same program as now, with the same arguments. Correct \`upgrade\` or its start script`
    return [{ what, command: 'windlass deploy --at-halt', kind: 'upgrade-program', subject: name }]
  })
  return (await Promise.all(checks)).flat()
}

/** Checks the new programs, and stores the upgrades of the release `base` for the watcher. Returns what its plan warns of. */
async function prepareUpgrade(options: DeployOptions, base: Release, upgrades: Upgrades): Promise<readonly string[]> {
  const { target, context, command, flags } = options
  const signal = context.interruption.drain
  const names = Object.keys(upgrades)
  const stack = withUpgrades(knownStack(base.description), upgrades)
  const height = preparableHeight(stack, upgrades)
  await requireAnsweringWatcher({ target, clock, signal }, watcherIn(stack) ?? '')
  // The watcher accepts no risk, so the plan must pass without any.
  const planning = { file: flags.file, env: flags.env, backup: flags.backup ?? true, component: names, dryRun: true }
  const { plan } = await deployStack({
    ...options,
    stack,
    intent: { kind: 'deploy' },
    flags: planning,
    only: undefined,
  })
  refuseObstacles(plan)
  refuseOtherChanges(plan, names)
  const rendered = partOf(plan.rendered, names)
  if (planning.backup) requireWorkingBackups(target, rendered, resticRemedy)
  const unfetched = (await target.place?.fetchImages(rendered, signal)) ?? []
  const procedure = procedureOf(command, target, context, delayReporter(context))
  const watch = new HaltWatch({ height, workloads: rendered.workloads })
  await watch.look(procedure, await target.observe({ isQuick: true, signal }))
  if (!flags.acceptConsensusRisk) requirePlannedHeight(height, watch.plannedHeight)
  const task = async (lost: AbortSignal) => {
    // On the local target, `supervise` also stores the programs and secrets of the plan.
    await target.supervise({ signal })
    await writePreparedUpgrade(
      { records: target.records, signal: lost },
      {
        version: 2,
        height,
        wasPlanned: watch.isPlanned,
        backsUp: planning.backup,
        by: procedure.holder,
        settings: upgrades,
        rendered,
        replaces: digestOfPart(base.rendered, names),
      },
    )
  }
  await (options.hold ? task(options.hold.lost) : withLock({ ...procedure, task }))
  return [...plan.warnings, ...unfetched]
}
