import { mayFail } from '@windlass/errors/may-fail'
import { giveLogsToReserve } from '@windlass/local/log-files'
import {
  breakingMigrationOf,
  breakingMigrationText,
  lateMigrationAfter,
  migrationsAround,
  readMigrations,
} from '@windlass/rollout/breaking-migration'
import type { ChangeOptions } from '@windlass/rollout/change'
import type { ChangeContext } from '@windlass/rollout/change-context'
import type { Command } from '@windlass/rollout/command'
import { commandOf, commandText } from '@windlass/rollout/command'
import { withNeeded } from '@windlass/rollout/component-state'
import { type ConsentFlags, consentsOf, flagOf } from '@windlass/rollout/consent'
import { isBroken } from '@windlass/rollout/failed-checks'
import { isHalfway, latestRelease } from '@windlass/rollout/history'
import { outdatedOutputs } from '@windlass/rollout/lost-setups'
import { findOutdatedVersions, type OutdatedVersion, withOutdatedVersion } from '@windlass/rollout/outdated-versions'
import type { OutputReplacement } from '@windlass/rollout/plan'
import type { Release } from '@windlass/rollout/release'
import { backupsFor, newerDataNote, retryWarnings } from '@windlass/rollout/release-backups'
import type {
  DeployResult,
  Precaution,
  ReleaseIntent,
  ReleaseOptions,
  WantedRelease,
} from '@windlass/rollout/release-context'
import type { ClientHandling } from '@windlass/rollout/restore-clients'
import { releaseToRepair, rollBackWithData } from '@windlass/rollout/roll-back-data'
import {
  brokenReleaseWarnings,
  doubtfulReleaseWarnings,
  type RollbackChoice,
  rollbackDestination,
} from '@windlass/rollout/rollback-destination'
import { runRelease } from '@windlass/rollout/run-release'
import { keptEditWarnings, refuseUnmeantRollback } from '@windlass/rollout/unmeant-rollback'
import { currentNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, done, usageError } from '../command.ts'
import { confirmRisk } from '../deploy/confirm-risk.ts'
import { deployResult } from '../deploy/deploy-result.ts'
import { keepingOutputs } from '../deploy/outputs/kept-outputs.ts'
import { rollbackReplacements, settleOutputs, withReplacements } from '../deploy/outputs/present-outputs.ts'
import { releaseOn, withTargetNotes } from '../deploy/release-on.ts'
import { confirmRepeatedMigrations } from '../deploy/repeated-migrations.ts'
import { readRollbackChoice, wantedByRollback, withinScope } from '../deploy/rollback-wanted.ts'
import { confirmSameHistory } from '../deploy/same-history.ts'
import { interruptUpgrade } from '../deploy/upgrade/cancel-upgrade.ts'
import { onEveryCluster } from '../failover/every-cluster.ts'
import { rollbackClusters } from '../failover/joint-history.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { loadCurrentFile } from '../load/wanted-stack.ts'
import { actionResult, throwFailure } from '../operate/action-result.ts'
import { procedureOf } from '../operate/procedure.ts'
import { routeLines, serviceAddresses, serviceAddressLines } from '../operate/service-addresses.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'
import { sayWarningLines } from '../reporters/warning-lines.ts'
import { sayTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** Runs `windlass rollback`, which creates a new release with the programs and settings of an earlier one. */
export const rollback = onEveryCluster(rollBackTarget, { isChanging: true, choose: rollbackClusters })

interface RollbackFlags extends RunningFlags, ConsentFlags {
  readonly release: number | undefined
  readonly dryRun: boolean
  /** Deletes every workload first but keeps its data, for releases that can no longer be changed step by step. */
  readonly emergency: boolean
  /** Whether to also restore the backups that later releases took before their migrations. */
  readonly restore?: boolean
  readonly clients?: ClientHandling | undefined
  /** Whether to back up data that the rollback may migrate. */
  readonly backup?: boolean
  /** Whether secrets keep their present values. By default, only those of charts, compose projects and failed releases return. */
  readonly keepSecrets?: boolean | undefined
  /** The only components to return. */
  readonly component?: readonly string[] | undefined
  readonly yes?: boolean
  readonly timeout?: number | undefined
}

/** The release to roll back to, and the facts about it that all rollback modes share. */
interface Destination {
  readonly number: number
  /** The only components to return; empty for the whole stack. */
  readonly components: readonly string[]
  readonly wanted: WantedRelease
  readonly releases: readonly Release[]
  /** The backups that later releases took before they migrated data. */
  readonly backups: Awaited<ReturnType<typeof backupsFor>>
  readonly replacedOutputs: readonly OutputReplacement[]
}

/** A rollback that is about to run. */
interface Rollback extends Destination {
  readonly flags: RollbackFlags
  readonly target: OpenedTarget
  readonly context: CommandContext
  readonly command: Command
  readonly changeContext: ChangeContext
  readonly changeOptions: ChangeOptions
  intentWith(options: ReleaseOptions): ReleaseIntent
  say(line: string): void
}

export async function rollBackTarget(flags: RollbackFlags, context: CommandContext): Promise<CommandResult> {
  const { emergency, restore, clients, keepSecrets, component: only = [], dryRun: isDryRun } = flags
  if (clients && !restore)
    throw usageError('--clients is for a rollback that exchanges data.', 'Add --restore, or leave --clients out.')
  if (only.length > 0 && (restore || emergency))
    throw usageError(
      `--${restore ? 'restore' : 'emergency'} changes the whole stack, so it cannot be combined with --component.`,
      restore
        ? 'Roll the component back without --restore, and then `restore` its data with --at.'
        : 'Leave one of them out.',
    )
  await using target = await openRunningTarget(flags, context)
  const destination = await chooseDestination(flags, target, context)
  if (!isDryRun && target.place === undefined && giveLogsToReserve(context.home) > 0)
    sayWarningLines(['The disk is full, so the oldest logs were deleted to make room for the rollback.'], context)
  const { number, components, wanted, replacedOutputs } = destination
  if (flags.cancelUpgrade && !isDryRun) await interruptUpgrade({ target, context })
  if (!isDryRun) for (const { warning } of replacedOutputs) sayWarningLines([warning], context)

  using reporter = chooseReporter(context)
  const { say } = reporter
  // Skip the backup with `--restore`, which keeps the current data anyway, and with `--emergency`, which cannot wait
  // for unreachable replicas or a migration.
  const backup = flags.backup !== false && !restore && !emergency
  const consents = consentsOf({
    ...flags,
    abandonMigration: flags.abandonMigration || emergency,
    acceptMigratedData: flags.acceptMigratedData || emergency,
  })
  const release = await releaseOn({ target, context, flags: { ...flags, backup }, say }, wanted)
  const command = commandOf(
    'rollback',
    number,
    restore && '--restore',
    clients !== undefined && `--clients=${clients}`,
    emergency && '--emergency',
    ...components.flatMap((name) => ['--component', name]),
    keepSecrets !== undefined && (keepSecrets ? '--keep-secrets' : '--keep-secrets=false'),
    flags.acceptMigratedData && flagOf('migrated-data'),
  )
  const mode = restore ? rollBackProgramsAndData : emergency ? recreatePrograms : rollBackPrograms
  return await mode({
    ...destination,
    flags,
    target,
    context,
    command,
    changeContext: procedureOf('rollback', keepingOutputs(target, wanted.rendered.workloads), context, reporter),
    changeOptions: { consents, isDryRun },
    intentWith: (options) => release({ command, ...options }),
    say,
  })
}

async function chooseDestination(
  flags: RollbackFlags,
  target: OpenedTarget,
  context: CommandContext,
): Promise<Destination> {
  const { records } = target
  const signal = context.interruption.drain
  const known = await readRollbackChoice(flags, target, signal)
  const { releases, damaged } = known
  const requested = flags.release ?? (flags.restore ? await releaseToRepair(releases, records, signal) : undefined)
  const asked = { ...known, number: requested }
  const release = rollbackDestination(asked)
  const { number } = release
  const isUnnamed = flags.release === undefined && !flags.restore && !flags.emergency
  if (isUnnamed) refuseUnmeantRollback(asked, release)
  const isPlain = isUnnamed && !flags.component
  const scoped = isPlain ? await withinScope(asked, release, { target, signal }) : undefined
  const choice: RollbackChoice = scoped?.choice ?? asked
  const components = choice.only ?? []
  sayTarget(target, context, 'rollback', `${components.join(', ')} to release ${number}`.trimStart())
  const state = await wantedByRollback(choice, release, { target, signal })
  const { description, rendered, only } = state
  const used = only && withNeeded(state, only)
  const backups = (await backupsFor(number, records, signal)).filter(({ component }) => used?.has(component) ?? true)
  if (flags.restore && backups.length === 0)
    throw usageError(
      `No release after ${number} took a backup first.`,
      'Roll back without --restore. If the data was converted, `stop` the component, `restore` a backup, roll back, and `start` it.',
    )
  // Without one of these flags, a release rule refuses the rollback.
  const isAccepted = !flags.restore && (flags.acceptMigratedData || flags.emergency)
  const breaking = isAccepted
    ? await breakingMigrationOf({ target, signal }, { number, rendered, only }, releases)
    : undefined
  const wanted = {
    ...state,
    fileDescription: await loadCurrentFile(flags.file, description, context),
    warnings: [
      ...(scoped?.warnings ?? []),
      ...(state.warnings ?? []),
      ...brokenReleaseWarnings(choice, release),
      ...keptEditWarnings(choice, release),
      ...(breaking ? [breakingMigrationText(number, breaking)] : []),
      ...(only ? [] : doubtfulReleaseWarnings(releases, release)),
      ...damaged.map(({ error }) => error.message),
      ...(flags.dryRun && !flags.restore && !only
        ? backups.map((one) => `${newerDataNote(one)} --restore returns to that backup.`)
        : []),
    ],
  }
  const replacedOutputs = rollbackReplacements(latestRelease(releases), { ...release, description })
  return { number, components, wanted, releases, backups, replacedOutputs }
}

/** Performs a normal rolling rollback. Only this mode has a timeout, because the other modes must not be interrupted. */
async function rollBackPrograms(rollback: Rollback): Promise<CommandResult> {
  const { flags, changeContext, changeOptions } = rollback
  const timeoutMs = flags.timeout === undefined ? undefined : flags.timeout * 1_000
  const intent = rollback.intentWith({ confirmations: confirmationsOf(rollback, flags.yes === true), timeoutMs })
  const result = await runRelease(changeContext, intent, changeOptions)
  if (result.state !== 'deployed' && result.state !== 'unchanged') return resultOfPrograms(rollback, result)
  const outdated = await findOutdated(rollback).catch(mayFail())
  const verdict = outdated ? withOutdatedVersion(result.verdict, outdated) : result.verdict
  return resultOfPrograms(rollback, { ...result, verdict })
}

/** Finds a version that still fails beside the test pod of a killed command, unless the user has named only other components. */
async function findOutdated({ flags, target, changeContext, context }: Rollback): Promise<OutdatedVersion | undefined> {
  if (target.testPods === undefined) return undefined
  const signal = context.interruption.force
  const found = await findOutdatedVersions(
    { ...changeContext, signal },
    await target.observe({ isQuick: true, signal }),
  )
  return found.find(({ component }) => flags.component?.includes(component) ?? true)
}

/** Performs `--emergency`: deletes and recreates every workload, without asking for confirmation. */
async function recreatePrograms(rollback: Rollback): Promise<CommandResult> {
  const intent = rollback.intentWith({ confirmations: confirmationsOf(rollback, true), recreate: true })
  return resultOfPrograms(rollback, await runRelease(rollback.changeContext, intent, rollback.changeOptions))
}

function confirmationsOf(rollback: Rollback, yes: boolean) {
  const { replacedOutputs, releases, context } = rollback
  return [
    confirmSameHistory(releases),
    confirmLateMigration(rollback, yes, context),
    confirmRepeatedMigrations(yes, context),
    confirmReturningOutputs(replacedOutputs, yes, context),
  ]
}

/** Performs `--restore`: restores the pre-migration backups, and then rolls back the programs. */
async function rollBackProgramsAndData(rollback: Rollback): Promise<CommandResult> {
  const { number, wanted, releases, backups, flags, target, context } = rollback
  const { windlass } = commandWords(flags, undefined, context)
  const names = backups.map(({ component }) => currentNameOf(latestRelease(releases)?.description, component))
  const withData = {
    to: number,
    destination: wanted.rendered,
    clients: flags.clients,
    programs: (restored: readonly string[]) => rollback.intentWith({ recreate: flags.emergency, restored }),
    report: rollback.say,
  }
  const ended = await rollBackWithData(rollback.changeContext, withData, rollback.changeOptions)
  throwFailure(ended.data, `Then run \`${windlass(commandText(rollback.command))}\` again.`)
  const ofData = actionResult(ended.data, target, done({}))
  if (ended.programs === undefined) return ofData
  const ofPrograms = await resultOfPrograms(rollback, ended.programs)
  const warnings = retryWarnings(backups).map((text) => `warning: ${text}`)
  if (ended.programs.state === 'planned')
    return {
      ...ofPrograms,
      lines: [...ofData.lines, ...(ended.programs.plan.operations.length > 0 ? ofPrograms.lines : []), ...warnings],
    }
  const { state, verdict } = ended.programs

  // To undo this rollback, the user must roll forward first: only the newer program can read the replaced data.
  const forward = state === 'deployed' ? [`rollback ${latestRelease(releases)?.number}`] : []
  // A rollback to a broken release exits with 1, although its programs run.
  const separator = isBroken(latestRelease(releases)) ? '; ' : ' && '
  const undo = [...forward, ...names.map((name) => `restore ${name} --undo`)].map(windlass).join(separator)
  const lines = [
    ...(state === 'unchanged'
      ? [verdict.cause?.what ?? `release ${number} runs on ${target.description}: all gates passed`]
      : ofPrograms.lines),
    `the backup of ${names.join(', ')} is restored, and the replaced volumes are kept; to return to them, without what is written from now on: ${undo}`,
    ...warnings,
  ]
  return { ...ofPrograms, lines }
}

/** Restores the jobs' earlier outputs, and converts the release's result into the command's result. */
async function resultOfPrograms(rollback: Rollback, result: DeployResult): Promise<CommandResult> {
  const { number, wanted, releases, backups, replacedOutputs: replaced, flags, target, context } = rollback
  const { windlass } = commandWords(flags, undefined, context)
  // The destination may be the intermediate release of a deploy, which has the new job but still its old outputs. In
  // that case, the next deploy should offer the new outputs again.
  const isIntermediate = releases.some(({ intent }) => intent.kind === 'deploy' && intent.completes === number)
  settleOutputs(target, result, isIntermediate || flags.dryRun ? [] : replaced.map(({ component }) => component))
  const isDeployed = result.state === 'deployed'
  const addresses = isDeployed ? await addressesOf(wanted.description, target, context) : []
  const noted = await withTargetNotes(flags.dryRun ? withReplacements(result, replaced) : result, target, context)
  const { data, lines, ...rest } = deployResult(noted, target, addresses)
  const next = isDeployed
    ? [
        `The rollback did not change your files. Fix or revert them, then run: ${windlass(['deploy', ...rollback.components].join(' --component '))}`,
      ]
    : []
  const hasOlder = releases.some((one) => one.number < number && one.status === 'deployed' && !isHalfway(one, releases))
  if (result.state === 'unchanged' && flags.release === undefined && hasOlder && result.verdict.next.length === 0)
    next.push(
      `Release ${number} is the same as what runs. Choose an older one from \`${windlass('history')}\`, then run: ${windlass('rollback NUMBER')}`,
    )
  if (isDeployed && (isIntermediate || replaced.length > 0))
    next.push('To keep the outputs that serve now, such as a contract, add --keep-outputs.')
  return { ...rest, lines: [...lines, ...next], data: { ...data, backups } }
}

async function addressesOf(
  stack: Stack | undefined,
  target: OpenedTarget,
  context: CommandContext,
): Promise<readonly string[]> {
  if (stack === undefined) return []
  if (stack.target !== 'local') return routeLines(stack)
  // The rollback has succeeded, so a first Ctrl-C must not hide its result.
  const { resources } = await target.observe({ signal: context.interruption.force })
  return serviceAddressLines(serviceAddresses(stack, resources))
}

/** Warns before a rollback across a migration in a post-upgrade hook, and asks whether to go on. Throws `WINDLASS_DECLINED`. */
function confirmLateMigration(
  { number, releases, wanted }: Destination,
  yes: boolean,
  context: CommandContext,
): Precaution {
  return async ({ changeContext, isDryRun, say }) => {
    const destination = releases.find((release) => release.number === number)
    const migrations = migrationsAround(wanted, await readMigrations(changeContext, releases))
    const migrating = destination && lateMigrationAfter(destination, releases, migrations)
    if (migrating === undefined) return
    const remedy = 'If the migration has removed or renamed anything, deploy a correction instead.'
    const warning = `Release ${migrating.number} migrates in a post-upgrade hook, so release ${number} was never tested on that data. ${remedy}`
    if (isDryRun) return say(warning)
    await confirmRisk({ warning, question: 'Roll back anyway?', remedy }, yes, context)
  }
}

/** Asks before a rollback brings back outputs whose contracts may be gone. Throws `WINDLASS_DECLINED`. */
function confirmReturningOutputs(
  returning: readonly OutputReplacement[],
  yes: boolean,
  context: CommandContext,
): Precaution {
  return async ({ changeContext, rendered, isDryRun, say }) => {
    if (returning.length === 0) return
    const jobs = new Set((await outdatedOutputs(changeContext, rendered, [])).map(({ subject }) => subject))
    if (jobs.size === 0) return
    const warning = `These outputs of ${[...jobs].join(', ')} are from before a reset or loss of data, so what they name may be gone.`
    if (isDryRun) return say(warning)
    await confirmRisk({ warning, question: 'Roll back anyway?', remedy: 'Undo your edits, and deploy.' }, yes, context)
  }
}
