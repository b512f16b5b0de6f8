import type { FilesOf } from '@windlass/rollout/kept-files'
import { replacedName, restoredName } from '@windlass/rollout/restore-record'
import { type ResyncOutcome, type ResyncRequest, resyncNode } from '@windlass/rollout/resync-node'
import { verified, withDoubts } from '@windlass/rollout/verdict-schema'
import { nodeFilesOf } from '@windlass/stack/node-files'
import { ownFileSchema } from '@windlass/stack/own-files'
import { parseStack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, done, usageError } from '../command.ts'
import { actionResult, throwFailure, undoneResult } from '../release/action-result.ts'
import { agrees } from '../release/agrees.ts'
import { commandWords } from '../release/command-words.ts'
import { procedureOf } from '../release/procedure.ts'
import { openRunningTarget } from '../release/running-release.ts'
import { stepReporter } from '../reporters/step-reporter.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { nodeTask, type TaskFlags } from './node-task.ts'

interface ResyncFlags extends TaskFlags {
  readonly from?: string
  readonly sha256?: string
  readonly into?: string
  readonly stripComponents?: number
  readonly keep?: readonly string[]
  readonly dataPath?: string
  readonly toolImage?: string
  readonly undo: boolean
}

/** Gives a node the data of a sibling or of an archive. Without either, an Ethereum node deletes its chain and syncs again. */
export async function resync(options: ResyncFlags, context: CommandContext): Promise<CommandResult> {
  const { replica: node, undo, yes } = options
  const from = sourceOf(options)
  if (from === undefined && !undo) return nodeTask('resync')(options, context)
  await using target = await openRunningTarget(options, context, 'resync', node)
  using reporter = stepReporter(context)
  const question = undo ? `Return to the data that ${node} had before the resync?` : `Replace the data of ${node}?`
  const outcome = await resyncNode(procedureOf('resync', target, context, reporter), {
    ...options,
    node,
    from,
    isDryRun: options.dryRun,
    filesIn: (description) => filesIn(description, options),
    agrees: ({ warnings }) =>
      agrees([...warnings, question, 'The present data is kept beside it.'].join(' '), yes, context),
  })
  reporter.rest()
  return resultOf(outcome, target, { options, context })
}

function sourceOf(options: ResyncFlags): ResyncRequest['from'] {
  const { from, sha256, into, stripComponents, keep, dataPath, toolImage, undo } = options
  const isSet = (value: unknown) => value !== undefined
  if (undo && isSet(from)) throw usageError('--undo cannot be combined with --from.', 'Pass one of them.')
  // Without --from, the command deletes the chain.
  if (from === undefined && [keep, dataPath, toolImage].some(isSet))
    throw usageError('--keep, --data-path and --tool-image need --from.', 'Name a sibling or an archive.')
  const wrong = keep?.find((pattern) => !ownFileSchema.safeParse(pattern).success)
  if (isSet(wrong))
    throw usageError(`--keep ${wrong} names no file of a node.`, 'Pass a name or a path inside its data.')
  if (from === undefined || !/[/:]/.test(from)) {
    if (![sha256, into, stripComponents].some(isSet)) return from
    throw usageError('--sha256, --into and --strip-components are for an archive.', 'Pass its URL with --from.')
  }
  if (!/^https?:\/\//.test(from) || !URL.canParse(from))
    throw usageError('--from is neither a node nor an HTTP URL.', 'Pass a name such as sentry-0, or https://HOST/FILE.')
  if (sha256 === undefined || !/^[0-9a-f]{64}$/i.test(sha256))
    throw usageError(
      'An archive needs --sha256 with 64 hexadecimal digits.',
      'Pass the digest that its publisher gives.',
    )
  if (into?.startsWith('/') || into?.split('/').includes('..'))
    throw usageError(`--into ${into} is outside the data of the node.`, 'Pass a relative path, such as data.')
  return { kind: 'archive', url: from, sha256: sha256.toLowerCase(), into, stripComponents }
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
  if (restore === undefined || volume === undefined)
    return actionResult(result, target, {
      ...done(data, [`${node} has the data from before the resync`]),
      doubts: [{ what: 'an undo runs no gates', command: 'windlass verify' }],
    })

  const placeOf = (id = '', claim = '') => target.volumes?.pathsOf?.(id).join(', ') ?? `the claim ${claim}`
  if (unfinished && undone) {
    const isUndone = undone.state === 'done'
    const rejected = placeOf(volume.restored, restoredName(volume.claim, restore.id))
    const failure = result.state === 'failed' ? result.action.failure : undefined
    const hint = failure?.hint ? [failure.detail, failure.hint] : []
    const ending = isUndone
      ? [`${node} has its old data again; the rejected data stays in ${rejected} until you delete it`]
      : ['', ...(undoneResult(undone, target)?.lines ?? [])]
    const lines = [unfinished.lines, hint, ending].flat()
    return { ...unfinished, data: { ...(unfinished.data as object), isUndone }, lines }
  }
  if (unfinished && (result.state === 'failed' || restore.state !== 'restored')) return unfinished

  const replaced = volume.replaced && placeOf(volume.replaced, replacedName(volume.claim, restore.id))
  const kept = replaced ? [`its old data stays in ${replaced} until you delete it; to return to it: ${undo}`] : []
  const verdict = 'verdict' in result ? result.verdict : verified
  const unverified = [...verdict.unverified]
  const hasGates = result.plan.operations.some((one) => one.kind === 'gate' && one.gate.kind === 'chain')
  if (unfinished) unverified.push({ what: 'its gates were interrupted', command: 'windlass verify' })
  else if (!hasGates) unverified.push({ what: 'it is stopped', command: `windlass start ${node}` })
  const summary = `${node} has the data of ${volume.id}${unverified.length === 0 ? ', and has passed its gates' : ''}`
  const ended = done({ ...data, from: volume.id, replaced }, [summary, ...kept])
  return {
    ...ended,
    exitCode: (unfinished ?? ended).exitCode,
    verdict: { ...withDoubts(verdict, unverified), next: [] },
  }
}
