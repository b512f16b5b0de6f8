import type { FilesOf } from '@windlass/rollout/release-context'
import { replacedName, restoredName } from '@windlass/rollout/restore-record'
import { concernsLedger } from '@windlass/rollout/resync-client'
import { type ResyncOutcome, resyncNode } from '@windlass/rollout/resync-node'
import { verified, withUnverifiedChecks } from '@windlass/rollout/verdict-schema'
import { nodeFilesOf } from '@windlass/stack/node-files'
import { parseStack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { commandWords } from '../load/command-words.ts'
import { openRunningTarget } from '../load/running-release.ts'
import { actionResult, throwFailure, undoneResult } from '../operate/action-result.ts'
import { agrees } from '../operate/agrees.ts'
import { procedureOf } from '../operate/procedure.ts'
import { stepReporter } from '../reporters/rollout/step-reporter.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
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

function filesIn(description: unknown, { keep = [] }: ResyncFlags): FilesOf {
  const stack = description ? parseStack(description) : undefined
  return (component) => {
    const files = stack && nodeFilesOf(stack, component)
    return files && { ...files, own: [...files.own, ...keep], isListed: files.isListed || keep.length > 0 }
  }
}

function resultOf(
  { result, restore, undone }: ResyncOutcome,
  target: OpenedTarget,
  { options, context }: { readonly options: ResyncFlags; readonly context: CommandContext },
): CommandResult {
  const { replica: node } = options
  const { windlass } = commandWords(options, undefined, context)
  const undo = windlass(`resync ${node} --undo`)
  if (undone === undefined) throwFailure(result)
  const unfinished = undoneResult(result, target)
  const [volume] = restore?.volumes ?? []
  const data = { target: target.description, state: result.state, node }
  const hasVoted = result.plan.operations.some((one) => one.kind === 'exchange-volumes' && one.keeps?.needsVote)
  const copyWarning = hasVoted
    ? [`never start a node on that copy yourself: its last vote is outdated, so the key of ${node} could sign twice`]
    : []
  if (restore === undefined || volume === undefined)
    return actionResult(result, target, {
      ...done(data, [`${node} has the data from before the resync`]),
      unverifiedChecks: [{ what: 'an undo runs no gates', command: 'windlass verify', kind: 'unobserved' }],
    })

  const placeOf = (id = '', claim = '') => target.volumes?.pathsOf?.(id).join(', ') ?? `the claim ${claim}`
  if (unfinished && undone) {
    const isUndone = undone.state === 'done'
    const rejected = placeOf(volume.restored, restoredName(volume.claim, restore.id))
    const failure = result.state === 'failed' ? result.action.failure : undefined
    const hint = failure?.hint ? [failure.detail, failure.hint] : []
    const ending = isUndone
      ? [`${node} has its old data again; the rejected data stays in ${rejected} until you delete it`, ...copyWarning]
      : ['', ...(undoneResult(undone, target)?.lines ?? [])]
    const lines = [unfinished.lines, hint, ending].flat()
    return { ...unfinished, data: { ...unfinished.data, isUndone }, lines }
  }
  if (unfinished && restore.state !== 'restored') return unfinished

  const replaced = volume.replaced && placeOf(volume.replaced, replacedName(volume.claim, restore.id))
  const kept = replaced
    ? [`its old data stays in ${replaced} until you delete it; to return to it: ${undo}`, ...copyWarning]
    : []
  const leftFiles = restore.fetched?.leftFiles ?? []
  if (replaced && leftFiles.length > 0)
    kept.push(`these files stay behind, so save what you need before you delete the old data: ${leftFiles.join(', ')}`)
  if (unfinished && result.state === 'failed')
    return { ...unfinished, lines: [...unfinished.lines, `${node} keeps the data of ${volume.id}`, ...kept] }
  const verdict = 'verdict' in result ? result.verdict : verified
  const unverified = [...verdict.unverified]
  const hasGates = result.plan.operations.some((one) => one.kind === 'gate' && one.gate.kind === 'chain')
  if (unfinished)
    unverified.push({ what: 'its gates were interrupted', command: 'windlass verify', kind: 'unobserved' })
  else if (!hasGates)
    unverified.push({ what: 'it is stopped', command: `windlass start ${node}`, kind: 'left-stopped' })
  const summary = `${node} has the data of ${volume.id}${hasGates && !unfinished ? ', and has passed its gates' : ''}`
  const sha256 = restore.source?.kind === 'archive' ? restore.fetched?.sha256 : undefined
  const digest = sha256 ? [`the archive has the SHA-256 digest ${sha256}`] : []
  const ended = done({ ...data, from: volume.id, replaced, sha256 }, [summary, ...digest, ...kept])
  return {
    ...ended,
    exitCode: (unfinished ?? ended).exitCode,
    verdict: { ...withUnverifiedChecks(verdict, unverified), next: [] },
  }
}
