import { change } from '@windlass/rollout/change'
import { commandOf, commandText } from '@windlass/rollout/command'
import { type ConsentFlags, consentsOf } from '@windlass/rollout/consent'
import { latestRelease, readHistory } from '@windlass/rollout/history'
import { backupsFor, newerDataNote, retryWarnings } from '@windlass/rollout/release-backups'
import type { DeployResult } from '@windlass/rollout/release-context'
import { returnTo } from '@windlass/rollout/release-intent'
import type { ClientHandling } from '@windlass/rollout/restore-clients'
import { releaseToRepair, rollBackWithData } from '@windlass/rollout/roll-back-data'
import { brokenReleaseWarnings, rollbackDestination } from '@windlass/rollout/rollback-destination'
import { currentNameOf } from '@windlass/stack/former-name'
import { stackSchema } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, done, exitCode, usageError } from '../command.ts'
import { deployResult } from '../deploy/deploy-result.ts'
import { readPresentSecrets, withPresentSecrets } from '../deploy/kept-secrets.ts'
import { sayWarningLines } from '../deploy/loss-warnings.ts'
import { keepingOutputs } from '../deploy/outputs/kept-outputs.ts'
import { rollbackReplacements, settleOutputs, withReplacements } from '../deploy/outputs/present-outputs.ts'
import { confirmReturningOutputs } from '../deploy/outputs/returning-outputs.ts'
import { releaseOn, withTargetNotes } from '../deploy/release-on.ts'
import { confirmRepeatedMigrations } from '../deploy/repeated-migrations.ts'
import { interruptUpgrade } from '../deploy/upgrade/cancel-upgrade.ts'
import { onEveryCluster } from '../failover/every-cluster.ts'
import { rollbackClusters } from '../failover/joint-history.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { loadCurrentFile } from '../load/wanted-stack.ts'
import { actionResult, throwFailure } from '../operate/action-result.ts'
import { agrees } from '../operate/agrees.ts'
import { procedureOf } from '../operate/procedure.ts'
import { routeLines, serviceAddresses, serviceAddressLines } from '../operate/service-addresses.ts'
import { chooseReporter } from '../reporters/rollout/choose-reporter.ts'
import { sayTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** Rolls back to an earlier release, exactly as it was rendered then, in a new release. */
export const rollback = onEveryCluster(rollBackTarget, { isChanging: true, choose: rollbackClusters })

interface RollbackFlags extends RunningFlags, ConsentFlags {
  readonly release: number | undefined
  readonly dryRun: boolean
  /** Deletes every workload first but keeps its data, for releases that can no longer be changed step by step. */
  readonly emergency: boolean
  /** Whether to return also to the data from before the releases that may have migrated it. */
  readonly restore?: boolean
  readonly clients?: ClientHandling | undefined
  /** Whether to back up data that the rollback may migrate. */
  readonly backup?: boolean
  /** Whether the Secrets of a cluster keep their present values. */
  readonly keepSecrets?: boolean
  readonly yes?: boolean
  readonly timeout?: number | undefined
}

export async function rollBackTarget(options: RollbackFlags, context: CommandContext): Promise<CommandResult> {
  if (options.clients && !options.restore)
    throw usageError('--clients is for a rollback that exchanges data.', 'Add --restore, or leave --clients out.')
  await using target = await openRunningTarget(options, context)
  const signal = context.interruption.drain
  const { releases, damaged } = await readHistory({ records: target.records, signal })
  const { emergency, restore, keepSecrets, dryRun: isDryRun } = options
  const number =
    options.release ?? (options.restore ? await releaseToRepair(releases, target.records, signal) : undefined)
  const choice = { releases, damaged, number, isEmergency: emergency }
  const destination = rollbackDestination(choice)
  sayTarget(target, context, 'rollback', `to release ${destination.number}`)
  const backups = await backupsFor(destination.number, target.records, signal)
  if (options.restore && backups.length === 0)
    throw usageError(
      `No release after ${destination.number} took a backup first.`,
      'Roll back without --restore. If the data was converted, `stop` the component, `restore` a backup, roll back, and `start` it.',
    )
  const kept = keepSecrets
    ? await withPresentSecrets(destination, await readPresentSecrets(target, releases, signal))
    : undefined
  if (options.cancelUpgrade && !isDryRun) await interruptUpgrade({ target, context })

  const replaced = rollbackReplacements(latestRelease(releases), destination)
  if (!isDryRun) for (const { warning } of replaced) sayWarningLines([warning], context)
  // The first release of a deploy has the new job but the former outputs, so the next deploy still offers the new ones.
  const isHalfway = releases.some(({ intent }) => intent.kind === 'deploy' && intent.completes === destination.number)
  const returningJobs = isHalfway || isDryRun ? [] : replaced.map(({ component }) => component)

  using reporter = await chooseReporter(context)
  // A restore sets the present data aside, and an emergency cannot wait for replicas that may be lost.
  const flags = { ...options, backup: options.backup !== false && !restore && !emergency }
  const wanted = {
    ...returnTo(destination),
    ...kept,
    fileDescription: await loadCurrentFile(options.file, stackSchema.safeParse(destination.description).data, context),
    warnings: [
      ...brokenReleaseWarnings(choice, destination),
      ...damaged.map(({ error }) => error.message),
      ...(isDryRun && !restore ? backups.map(newerDataNote) : []),
    ],
  }
  const release = await releaseOn({ target, context, flags, say: reporter.say }, wanted)
  const command = commandOf(
    'rollback',
    destination.number,
    restore && '--restore',
    options.clients !== undefined && `--clients=${options.clients}`,
    emergency && '--emergency',
    keepSecrets && '--keep-secrets',
  )
  // A rollback that has replaced data or deleted the workloads must not be cut off.
  const timeoutMs = restore || emergency || options.timeout === undefined ? undefined : options.timeout * 1_000
  const yes = emergency || options.yes === true
  const confirmations = restore
    ? []
    : [confirmRepeatedMigrations(yes, context), confirmReturningOutputs(replaced, yes, context)]
  const programs = (restored?: readonly string[]) =>
    release({ command, confirmations, recreate: emergency, restored, timeoutMs })
  const changeContext = procedureOf('rollback', keepingOutputs(target, wanted.rendered.workloads), context, reporter)
  // An emergency cannot wait for a migration.
  const abandonMigration = options.abandonMigration || options.emergency
  const changing = { consents: consentsOf({ ...options, abandonMigration }), isDryRun }
  const { windlass } = commandWords(options, undefined, context)
  const shown = async (result: DeployResult) => {
    settleOutputs(target, result, returningJobs)
    const isBriefSuccess = context.isBrief && result.state === 'deployed'
    const addresses = isBriefSuccess ? await addressesOf(wanted.description, target, context) : []
    const noted = await withTargetNotes(isDryRun ? withReplacements(result, replaced) : result, target, context)
    const { data, lines, ...rest } = deployResult(noted, target, { ...context, addresses })
    const next = isBriefSuccess
      ? [`The rollback did not change your files. Fix or revert them, then run: ${windlass('deploy')}`]
      : []
    const hasOlder = releases.some((one) => one.number < destination.number && one.status === 'deployed')
    if (result.state === 'unchanged' && options.release === undefined && hasOlder)
      next.push(
        `Release ${destination.number} is the same as what runs. Choose an older one from \`${windlass('history')}\`, then run: ${windlass('rollback NUMBER')}`,
      )
    if (isBriefSuccess && (isHalfway || replaced.length > 0))
      next.push('To keep the outputs that serve now, such as a contract, add --keep-outputs.')
    const secrets = kept && result.state === 'deployed' ? ['The Secrets have kept their present values.'] : []
    return { ...rest, lines: [...lines, ...secrets, ...next], data: { ...data, backups } }
  }
  if (!restore) return await shown(await change(changeContext, programs(), changing))

  const names = backups.map(({ component }) => currentNameOf(latestRelease(releases)?.description, component))
  // Scripts have always rolled back without `--yes`, so only a terminal is asked.
  const question = `Replace the data of ${names.join(', ')}? The present data is kept beside it.`
  if (!isDryRun && !(await agrees(question, options.yes ?? false, context, 'agree')))
    return { exitCode: exitCode.failed, data: { state: 'declined' }, lines: ['nothing was changed'] }
  const rollback = {
    to: destination.number,
    destination: wanted.rendered,
    clients: options.clients,
    programs,
    report: reporter.say,
  }
  const ended = await rollBackWithData(changeContext, rollback, changing)
  throwFailure(ended.data, `Then run \`${windlass(commandText(command))}\` again.`)
  const ofData = actionResult(ended.data, target, done({}))
  if (ended.programs === undefined) return ofData
  const ofPrograms = await shown(ended.programs)
  const warnings = retryWarnings(backups).map((text) => `warning: ${text}`)
  if (ended.programs.state === 'planned')
    return {
      ...ofPrograms,
      lines: [...ofData.lines, ...(ended.programs.plan.operations.length > 0 ? ofPrograms.lines : []), ...warnings],
    }
  const { state, verdict } = ended.programs

  // Only the later program can read the replaced data.
  const forward = state === 'deployed' ? [`rollback ${latestRelease(releases)?.number}`] : []
  const undo = [...forward, ...names.map((name) => `restore ${name} --undo`)].map(windlass).join(' && ')
  const lines = [
    ...(state === 'unchanged'
      ? [verdict.cause?.what ?? `release ${destination.number} runs on ${target.description}: all gates passed`]
      : ofPrograms.lines),
    `the backup of ${names.join(', ')} is restored, and the replaced volumes are kept; to return to them: ${undo}`,
    ...warnings,
  ]
  return { ...ofPrograms, lines }
}

async function addressesOf(
  description: unknown,
  target: OpenedTarget,
  context: CommandContext,
): Promise<readonly string[]> {
  const stack = stackSchema.safeParse(description).data
  if (stack === undefined) return []
  if (stack.target !== 'local') return routeLines(stack)
  // The rollback has succeeded, so a first Ctrl-C must not hide its result.
  const { resources } = await target.observe({ signal: context.interruption.force })
  return serviceAddressLines(serviceAddresses(stack, resources))
}
