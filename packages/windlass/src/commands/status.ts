import { mayFail } from '@windlass/errors/may-fail'
import { systemClock } from '@windlass/facts/clock'
import type { CommandWords } from '@windlass/rollout/advice'
import { overviewOf } from '@windlass/rollout/overview'
import { openChecksIn } from '@windlass/rollout/shown-checks'
import { type ReleaseStatusReport, statusOf } from '@windlass/rollout/status'
import { withoutCondition } from '@windlass/target/observation'
import { objectName } from '@windlass/target/resource-id'
import { replacedDataNotes } from '../backups/replaced-data-notes.ts'
import { type CommandContext, type CommandResult, done, shownLines, usageError } from '../command.ts'
import { type CheckoutStanding, checkoutStanding, lackingCommitText } from '../deploy/checkout-standing.ts'
import { outdatedPodNotes } from '../deploy/outdated-pods.ts'
import { rollbackNotes } from '../deploy/rollback-notes.ts'
import { editsSince, noEdits } from '../deploy/undeployed-edits.ts'
import { onEveryCluster } from '../failover/every-cluster.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget, type RunningFlags, readRunning, stackOfRunning } from '../load/running-release.ts'
import { clustersOf, stackFileHere } from '../load/stack-file.ts'
import { recordNotes } from '../operate/record-notes.ts'
import { outputLines, runningOutputs } from '../operate/shown-outputs.ts'
import { statusDetails } from '../reporters/status-details.ts'
import { statusLines, undeployedLines } from '../reporters/status-lines.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { restoreNotes } from './health.ts'

/** Shows the replicas of the running release, in each of its clusters. */
export async function status(
  options: RunningFlags & { readonly watch: boolean },
  context: CommandContext,
): Promise<CommandResult> {
  if (options.watch) return await watchStatus(options, context)
  if (context.format === 'json') return await onEveryCluster(statusData)(options, context)
  return await onEveryCluster(statusText, { join: (clusters) => linesOfEach(clusters, context) })(options, context)
}

function linesOfEach(
  clusters: ReadonlyMap<string, Pick<CommandResult, 'lines' | 'details'>>,
  context: CommandContext,
): readonly string[] {
  const after = (start: string, lines: readonly string[]) => lines.with(0, start + lines[0])
  return [...clusters].flatMap(([name, { lines, details }]) =>
    shownLines({ lines: after(`${name}: `, lines), details: details && after(`${name} is `, details) }, context),
  )
}

async function watchStatus(options: RunningFlags, context: CommandContext): Promise<CommandResult> {
  const { env } = options
  const clusters = await clustersOf(options, context)
  if (env !== undefined && clusters.length > 0)
    throw usageError('--watch shows one cluster.', `Name it, --env ${env}/CLUSTER, or use \`windlass dashboard\`.`)
  await using target = await openRunningTarget(options, context, ...(context.isVerbose ? ['status'] : []))
  const { drain } = context.interruption
  const signal = AbortSignal.any([drain, context.terminal.stdout.abandoned])
  const { showUntil } = await import('../operate/show-until.ts')
  await showUntil({
    target,
    context,
    flags: options,
    signal,
    output: context.terminal.stdout,
    ending: 'press Ctrl-C to stop',
  })
  return done(undefined)
}

async function statusData(options: RunningFlags, context: CommandContext) {
  await using target = await openRunningTarget(options, context)
  const report = await statusOf({
    depth: 'everything',
    readChecks: openChecksIn,
    target,
    clock: systemClock,
    signal: context.interruption.drain,
  })
  const words = commandWords(options, undefined, context)
  const { outputs, notes } = await outputsAndNotes(report, { flags: options, target, words }, context)
  const data = {
    target: target.description,
    health: report.health,
    rows: report.replicas.map((row) => ({ ...row, readiness: withoutCondition(row.readiness) })),
    workloads: report.workloads,
    networks: report.networks,
    monitors: report.monitors,
    limits: report.limits,
    alarms: report.alarms,
    topics: report.topics,
    deploy: report.deploy,
    outputs,
  }
  return done(notes.length === 0 ? data : { ...data, notes })
}

async function statusText(flags: RunningFlags, context: CommandContext) {
  await using target = await openRunningTarget(flags, context, ...(context.isVerbose ? ['status'] : []))
  const overview = await overviewOf({ target, clock: systemClock, signal: context.interruption.drain })
  const words = commandWords(flags, await stackOfRunning(flags, target, context), context)
  const { outputs, notes, edits } = await outputsAndNotes(overview, { flags, target, words }, context)
  const lines = [
    ...statusLines(overview, words),
    ...outputLines(outputs),
    ...notes.map((note) => `note: ${note}`),
    ...undeployedLines(edits, words),
  ]
  const details = statusDetails(overview)
  return { ...done({ lines, details }, lines), details }
}

/** Reads what a status shows below its table. Only the text lists undeployed edits. */
async function outputsAndNotes(
  { health, deploy, pausedUpdates = [] }: ReleaseStatusReport,
  {
    flags,
    target,
    words,
  }: { readonly flags: RunningFlags; readonly target: OpenedTarget; readonly words: CommandWords },
  context: CommandContext,
) {
  const signal = context.interruption.drain
  const running = await readRunning(target, signal)
  const standing = await checkoutStanding(flags.file ?? stackFileHere(context), running, context)
  const isText = context.format === 'text'
  const edits = isText && !deploy?.isRunning ? await editsSince({ ...running, standing }, flags, context) : noEdits
  const { outputs, notes: outputNotes } = await runningOutputs(running, signal)
  const editNotes = edits.files.length > 0 ? 'never' : 'once'
  const notes = [
    // A store that does not answer is among the problems already.
    ...(health.state === 'unknown' && target.place
      ? []
      : await recordNotes({ records: target.records, signal }).catch(mayFail({ fallback: [] }))),
    ...(await restoreNotes(target, health, signal)),
    ...(await replacedDataNotes(target, context)),
    ...(await rollbackNotes(target, signal)),
    ...(deploy?.isRunning ? [] : outputNotes),
    ...pausedUpdates.map(pausedUpdateNote),
    ...checkoutNotes(standing),
    ...(await outdatedPodNotes(running, words.windlass, signal)),
    ...(target.notes?.(context.directory, isText ? editNotes : 'per-replica') ?? []),
  ]
  return { outputs, notes, edits }
}

function pausedUpdateNote(id: string): string {
  return `The update of ${objectName(id)} is held, because its first new pod has not passed its test requests. That pod gets clients while it is ready. If the deploy was killed, the version may slowly spread until you deploy or roll back.`
}

function checkoutNotes(standing: CheckoutStanding | undefined): readonly string[] {
  const lacking = standing && lackingCommitText(standing)
  if (lacking === undefined) return []
  return [
    standing?.relation === 'diverged'
      ? `${lacking} Unless you have rewritten it, merge it before you deploy.`
      : `${lacking} Before you deploy, run: git pull`,
  ]
}
