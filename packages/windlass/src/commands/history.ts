import { type Action, readAction, readActions } from '@windlass/rollout/action-history'
import { outputsInUse, readDeployProgress } from '@windlass/rollout/deploy-progress'
import {
  type DamagedRecord,
  intentText,
  latestRelease,
  pruneReleases,
  type ReleaseSummary,
  readHistory,
  readRelease,
  releaseSummary,
  shownStatus,
} from '@windlass/rollout/history'
import { readJobRuns } from '@windlass/rollout/job-runs'
import { measurementLines } from '@windlass/rollout/measurement'
import { paragraphOf } from '@windlass/rollout/paragraph-of'
import { readPublicOutputs } from '@windlass/rollout/public-outputs'
import type { Release } from '@windlass/rollout/release'
import type { Verdict } from '@windlass/rollout/verdict-schema'
import { verdictOf } from '@windlass/rollout/verdicts'
import { type CommandContext, type CommandResult, done, type Execute } from '../command.ts'
import { jobRunLine } from '../deploy/outputs/kept-outputs.ts'
import { onEveryCluster } from '../failover/every-cluster.ts'
import { jointHistoryLines } from '../failover/joint-history.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { outputLines } from '../operate/shown-outputs.ts'
import { buildLines } from '../reporters/build-lines.ts'
import { commitLines, entryTable, historyLines } from '../reporters/history-lines.ts'

type ActionSummary = Omit<Action, 'operations'> & { readonly verdict: Verdict | undefined }

interface ListedHistory {
  readonly releases: readonly ReleaseSummary[]
  readonly actions?: readonly ActionSummary[] | undefined
  readonly damaged?: readonly { readonly reason: string }[] | undefined
}

interface HistoryFlags extends RunningFlags {
  readonly release: number | undefined
  readonly action?: number
  readonly prune?: number
}

/** Lists the stored releases, shows one in full, or deletes old ones. */
export const history: Execute<HistoryFlags> = (options, context) => chooseCommand(options)(options, context)

function chooseCommand({ prune, action, release }: HistoryFlags): Execute<RunningFlags> {
  if (prune !== undefined) return onEveryCluster((flags, context) => pruneHistory(prune, flags, context))
  if (action !== undefined) return onEveryCluster((flags, context) => showAction(action, flags, context))
  if (release !== undefined) return onEveryCluster((flags, context) => showRelease(release, flags, context))
  return (flags, context) => onEveryCluster(listHistory, { join: (all) => joinedLines(all, context) })(flags, context)
}

function joinedLines(clusters: ReadonlyMap<string, ListedHistory>, context: CommandContext): readonly string[] {
  return [
    ...jointHistoryLines(new Map([...clusters].map(([name, { releases }]) => [name, releases]))),
    ...[...clusters].flatMap(([name, { actions }]) =>
      actions ? ['', ...entryTable(`ACTION IN ${name}`, actions, context)] : [],
    ),
    ...[...clusters].flatMap(([name, { damaged = [] }]) => damaged.map(({ reason }) => `warning: ${name}: ${reason}`)),
  ]
}

async function pruneHistory(keep: number, flags: RunningFlags, context: CommandContext): Promise<CommandResult> {
  await using target = await openRunningTarget(flags, context, 'history')
  const { records } = target
  const signal = context.interruption.drain
  const pruned = await pruneReleases({ records, signal, keep })
  return done({ pruned }, [`deleted ${pruned.length} releases`])
}

async function showAction(number: number, flags: RunningFlags, context: CommandContext): Promise<CommandResult> {
  await using target = await openRunningTarget(flags, context, 'history')
  const { records } = target
  const signal = context.interruption.drain
  const found = await readAction({ records, signal }, number)
  const verdict = verdictOf(found.action)
  const action = { ...found.action, paragraph: paragraphOf(found.action) }
  return done({ ...found, action, verdict }, [...actionLines(found.action), ...measurementLines(verdict?.testRequests)])
}

async function showRelease(number: number, flags: RunningFlags, context: CommandContext): Promise<CommandResult> {
  await using target = await openRunningTarget(flags, context, 'history')
  const { records } = target
  const signal = context.interruption.drain
  const found = await readRelease({ records, signal, number })
  const { releases } = await readHistory({ records, signal })
  const listed = releases.find((release) => release.number === number) ?? found.release
  const status = shownStatus(listed, releases)
  const { changes = [] } = releaseSummary(found.release, releases)
  const { details = {} } = found.release
  const verdict = verdictOf(found.release)
  const release = { ...found.release, ...details, status, changes, paragraph: paragraphOf(found.release) }
  const notes = [...commitLines(details), ...changes, ...measurementLines(verdict?.testRequests)]
  return done({ ...found, release, verdict }, releaseLines(found.release, status, notes))
}

async function listHistory(flags: RunningFlags, context: CommandContext): Promise<CommandResult<ListedHistory>> {
  await using target = await openRunningTarget(flags, context, 'history')
  const { records } = target
  const signal = context.interruption.drain
  const { releases, damaged } = await readHistory({ records, signal })
  const rows = releases.map((release) => ({ ...releaseSummary(release, releases), verdict: verdictOf(release) }))
  const actions = (await readActions({ records, signal })).map(({ operations: _, ...summary }) => ({
    ...summary,
    paragraph: paragraphOf(summary),
    verdict: verdictOf(summary),
  }))
  const outputs = await readJobRuns(records, signal)
  // Only a cluster records every run.
  const current = outputs.length > 0 ? undefined : await readPublicOutputs(target, latestRelease(releases), signal)
  const builds = target.builds?.attempts() ?? []
  const deploy = await readDeployProgress(target, releases.at(-1), signal)
  return done(
    {
      target: target.description,
      releases: rows,
      actions: actions.length > 0 ? actions : undefined,
      builds: builds.length > 0 ? builds : undefined,
      outputs: outputs.length > 0 ? outputs : undefined,
      damaged: damaged.length > 0 ? damaged.map(({ record, error }) => ({ record, reason: error.message })) : undefined,
    },
    [
      ...historyLines(rows, actions, context),
      ...outputs.map(jobRunLine),
      ...outputLines(outputsInUse(current, latestRelease(releases))),
      ...(deploy ? [`Not finished: ${deploy.summary}.`] : []),
      ...builds.flatMap((build) => buildLines(build, context.isVerbose || !build.isSuperseded)),
      ...damagedLines(damaged),
    ],
  )
}

function actionLines(action: Action): readonly string[] {
  const { number, status, what, by, createdAtMs, operations } = action
  const paragraph = paragraphOf(action)
  return [
    `action ${number}: ${status}`,
    `created ${new Date(createdAtMs).toISOString()} by ${by}: ${what}`,
    ...(paragraph === undefined ? [] : ['', paragraph]),
    '',
    ...operations.map((operation) => `  ${operation.kind} ${operation.component}: ${operation.reason}`),
  ]
}

function damagedLines(damaged: readonly DamagedRecord[]): readonly string[] {
  return damaged.flatMap(({ error }) => ['', `warning: ${error.message}`, error.hint])
}

function releaseLines(release: Release, status: string, changes: readonly string[]): readonly string[] {
  const { number, by, createdAtMs, operations } = release
  const paragraph = paragraphOf(release)
  return [
    `release ${number}: ${status}`,
    `created ${new Date(createdAtMs).toISOString()} by ${by}: ${intentText(release)}`,
    ...changes.map((change) => `  ${change}`),
    ...(paragraph === undefined ? [] : ['', paragraph]),
    '',
    ...operations.map((operation) => `  ${operation.kind} ${operation.component}: ${operation.reason}`),
  ]
}
