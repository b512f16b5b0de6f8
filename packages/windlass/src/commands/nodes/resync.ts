import type { FilesOf } from '@windlass/rollout/release-context'
import { replacedName, restoredName } from '@windlass/rollout/restore-record'
import { concernsLedger } from '@windlass/rollout/resync-client'
import { type ResyncOutcome, resyncNode } from '@windlass/rollout/resync-node'
import { verified, withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { nodeFilesOf } from '@windlass/stack/node-files'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, done } from '../../command.ts'
import { commandWords } from '../../load/command-words.ts'
import { openRunningTarget } from '../../load/running-release.ts'
import { actionResult, throwFailure, undoneResult } from '../../operate/action-result.ts'
import { agrees } from '../../operate/agrees.ts'
import { procedureOf } from '../../operate/procedure.ts'
import { stepReporter } from '../../reporters/rollout/step-reporter.ts'
import type { OpenedTarget } from '../../target/opened-target.ts'
import { nodeTask } from './node-task.ts'
import { resyncClient } from './resync-client.ts'
import { type ResyncFlags, sourceOf } from './resync-source.ts'

/** Gives a node the data of a sibling or of an archive. Without either, it syncs again from its peers. */
export async function resync(options: ResyncFlags, context: CommandContext): Promise<CommandResult> {
  const { replica: node, undo, yes } = options
  const source = sourceOf(options, context.directory)
  const hasSource = source.from !== undefined || source.choices !== undefined
  if (options.client || (!hasSource && (await isOfLedger(options, context)))) return resyncClient(options, context)
  if (!hasSource && !undo) return nodeTask('resync')(options, context)
  await using target = await openRunningTarget(options, context, 'resync', node)
  using reporter = stepReporter(context)
  const question = undo ? `Return to the data that ${node} had before the resync?` : `Replace the data of ${node}?`
  const outcome = await resyncNode(procedureOf('resync', target, context, reporter), {
    ...options,
    node,
    ...source,
    from: source.from,
    isDryRun: options.dryRun,
    filesIn: (description) => filesIn(description, options),
    agrees: ({ warnings }) =>
      agrees([...warnings, question, 'The present data is kept beside it.'].join(' '), yes, context),
  })
  reporter.rest()
  return resultOf(outcome, target, { options, context })
}

async function isOfLedger(options: ResyncFlags, context: CommandContext): Promise<boolean> {
  await using target = await openRunningTarget(options, context)
  return await concernsLedger(
    { target, signal: context.interruption.drain },
    { node: options.replica, isUndo: options.undo },
  )
}

function filesIn(stack: Stack | undefined, { keep = [] }: ResyncFlags): FilesOf {
  return (component) => {
    const files = stack && nodeFilesOf(stack, component)
    return files && { ...files, own: [...files.own, ...keep], isListed: files.isListed || keep.length > 0 }
  }
}

/** A resync that has put other data into a node, or has tried to. */
interface Exchange {
  readonly node: string
  readonly result: ResyncOutcome['result']
  readonly restore: NonNullable<ResyncOutcome['restore']>
  readonly volume: NonNullable<ResyncOutcome['restore']>['volumes'][number]
  readonly target: OpenedTarget
}

function resultOf(
  { result, restore, undone }: ResyncOutcome,
  target: OpenedTarget,
  { options, context }: { readonly options: ResyncFlags; readonly context: CommandContext },
): CommandResult {
  const { replica: node } = options
  if (undone === undefined) throwFailure(result)
  const [volume] = restore?.volumes ?? []
  if (restore === undefined || volume === undefined)
    return actionResult(result, target, {
      ...done({ target: target.description, state: result.state, node }, [
        `${node} has the data from before the resync`,
      ]),
      unverifiedChecks: [{ what: 'an undo runs no gates', command: 'windlass verify', kind: 'unobserved' }],
    })

  const exchange = { node, result, restore, volume, target }
  const unfinished = undoneResult(result, target)
  if (unfinished && undone) return rejectedResult(exchange, unfinished, undone)
  if (unfinished && restore.state !== 'restored') return unfinished
  const oldData = oldDataOf(exchange, commandWords(options, undefined, context).windlass(`resync ${node} --undo`))
  if (unfinished && result.state === 'failed')
    return { ...unfinished, lines: [...unfinished.lines, `${node} keeps the data of ${volume.id}`, ...oldData.lines] }
  return acceptedResult(exchange, oldData, unfinished)
}

/** Describes a resync whose data has failed the gates, and the attempt to undo it. */
function rejectedResult(
  exchange: Exchange,
  failed: CommandResult,
  undone: NonNullable<ResyncOutcome['undone']>,
): CommandResult {
  const { node, result, restore, volume, target } = exchange
  const isUndone = undone.state === 'done'
  const rejected = placeOf(target, volume.restored, restoredName(volume.claim, restore.id))
  const failure = result.state === 'failed' ? result.action.failure : undefined
  const hint = failure?.hint ? [failure.detail, failure.hint] : []
  const ending = isUndone
    ? [
        `${node} has its old data again; the rejected data stays in ${rejected} until you delete it`,
        ...copyWarning(exchange),
      ]
    : ['', ...(undoneResult(undone, target)?.lines ?? [])]
  return { ...failed, data: { ...failed.data, isUndone }, lines: [...failed.lines, ...hint, ...ending] }
}

/** Describes a node that runs on its new data. `interrupted` is the result of gates that did not finish. */
function acceptedResult(
  { node, result, restore, volume, target }: Exchange,
  oldData: OldData,
  interrupted: CommandResult | undefined,
): CommandResult {
  const verdict = 'verdict' in result ? result.verdict : verified
  const unverified = [...verdict.unverified]
  const hasGates = result.plan.operations.some((one) => one.kind === 'gate' && one.gate.kind === 'chain')
  if (interrupted)
    unverified.push({ what: 'its gates were interrupted', command: 'windlass verify', kind: 'unobserved' })
  else if (!hasGates)
    unverified.push({ what: 'it is stopped', command: `windlass start ${node}`, kind: 'left-stopped' })
  const summary = `${node} has the data of ${volume.id}${hasGates && !interrupted ? ', and has passed its gates' : ''}`
  const sha256 = restore.source?.kind === 'archive' ? restore.fetched?.sha256 : undefined
  const digest = sha256 ? [`the archive has the SHA-256 digest ${sha256}`] : []
  const data = {
    target: target.description,
    state: result.state,
    node,
    from: volume.id,
    replaced: oldData.place,
    sha256,
  }
  const ended = done(data, [summary, ...digest, ...oldData.lines])
  return {
    ...ended,
    exitCode: (interrupted ?? ended).exitCode,
    verdict: { ...withUnverifiedChecks(verdict, unverified), next: [] },
  }
}

interface OldData {
  readonly place: string | undefined
  readonly lines: readonly string[]
}

/** Says where the data from before the resync stays, if the node had any. */
function oldDataOf(exchange: Exchange, undo: string): OldData {
  const { restore, volume, target } = exchange
  const place = volume.replaced && placeOf(target, volume.replaced, replacedName(volume.claim, restore.id))
  if (!place) return { place, lines: [] }
  const lines = [
    `its old data stays in ${place} until you delete it; to return to it: ${undo}`,
    ...copyWarning(exchange),
  ]
  const leftFiles = restore.fetched?.leftFiles ?? []
  if (leftFiles.length > 0)
    lines.push(`these files stay behind, so save what you need before you delete the old data: ${leftFiles.join(', ')}`)
  return { place, lines }
}

function copyWarning({ node, result }: Exchange): readonly string[] {
  const hasVoted = result.plan.operations.some((one) => one.kind === 'exchange-volumes' && one.keeps?.needsVote)
  return hasVoted
    ? [`never start a node on that copy yourself: its last vote is outdated, so the key of ${node} could sign twice`]
    : []
}

function placeOf(target: OpenedTarget, id: string | undefined, claim: string): string {
  return target.volumes?.pathsOf?.(id ?? '').join(', ') ?? `the claim ${claim}`
}
