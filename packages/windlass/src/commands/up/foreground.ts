import { type CommandContext, shownLines } from '../../command.ts'
import { deployFile } from '../../deploy/deploy-file.ts'
import type { DeployFlags } from '../../deploy/deploy-options.ts'
import { deployResult } from '../../deploy/deploy-result.ts'
import { errorLines } from '../../error-report.ts'
import { commandWords } from '../../load/command-words.ts'
import { loadWanted } from '../../load/wanted-stack.ts'
import { showUntil } from '../../operate/show-until.ts'
import { withVerdictShown } from '../../reporters/verdict-report.ts'
import type { OpenedTarget } from '../../target/opened-target.ts'

/** Resolves at the first edit of a watched file. It is undefined without `--watch`. */
type UntilChanged = ((signal: AbortSignal) => Promise<void>) | undefined

interface Foreground {
  readonly flags: DeployFlags & { readonly file: string | undefined }
  /** The watch that began before the first deploy. */
  readonly untilChanged: UntilChanged
  readonly watchCode: () => Promise<UntilChanged>
}

/** Shows the status and deploys each edit, until Ctrl-C or until another command stops the release. */
export async function stayInForeground(
  foreground: Foreground,
  target: OpenedTarget,
  context: CommandContext,
): Promise<void> {
  context.signsOfLife?.[Symbol.dispose]()
  let { untilChanged } = foreground
  let hasNewerEdit = false
  while (hasNewerEdit || (await showUntilChanged(target, context, untilChanged)) === 'changed') {
    untilChanged = await foreground.watchCode()
    using watched = untilNextEdit(target, context, untilChanged)
    const lines = await deployChanges(foreground.flags, watched.target, watched.context)
    context.terminal.stdout.write(`${lines.join('\n')}\n`)
    hasNewerEdit = watched.context.verification?.cutShort?.aborted === true && !context.interruption.drain.aborted
  }
}

/** Shows the status until Ctrl-C, until another command stops the release, or until `untilChanged` resolves. */
async function showUntilChanged(
  target: OpenedTarget,
  context: CommandContext,
  untilChanged: UntilChanged,
): Promise<'changed' | 'ended'> {
  const { interruption, terminal } = context
  const over = new AbortController()
  const signal = AbortSignal.any([interruption.drain, over.signal])
  let isChanged = false
  const watching = untilChanged?.(signal).then(
    () => {
      isChanged = true
      over.abort()
    },
    (error: unknown) => {
      if (!signal.aborted)
        terminal.stderr.write(`${['files are no longer watched:', ...errorLines(error)].join('\n')}\n`)
    },
  )
  const ending = 'press Ctrl-C to stop everything; the data is kept'
  try {
    await showUntil({ target, context, signal, output: terminal.stderr, ending, supervising: true })
  } finally {
    over.abort()
    await watching
  }
  return isChanged && !interruption.drain.aborted ? 'changed' : 'ended'
}

/**
 * Returns the target and the context for a deploy whose observation ends at the next edit. A new watch begins with each
 * release that is prepared, because that release includes the edits before it. Disposal ends the watch.
 */
function untilNextEdit(
  target: OpenedTarget,
  context: CommandContext,
  untilChanged: UntilChanged,
): Disposable & { readonly target: OpenedTarget; readonly context: CommandContext } {
  let watch = new AbortController()
  let edited = new AbortController()
  const prepare: OpenedTarget['prepare'] = async (rendered, options) => {
    watch.abort()
    const prepared = await target.prepare(rendered, options)
    const edit = new AbortController()
    edited = edit
    watch = new AbortController()
    // If the files cannot be watched, the status that follows the deploy says so.
    untilChanged?.(watch.signal).then(
      () => edit.abort(),
      () => undefined,
    )
    return prepared
  }
  const verification = {
    ...context.verification,
    get cutShort() {
      return edited.signal
    },
  }
  return {
    target: { ...target, prepare },
    context: { ...context, verification },
    [Symbol.dispose]: () => watch.abort(),
  }
}

/** Deploys what has changed on disk. A file that is being edited may be wrong for a moment. */
async function deployChanges(
  options: Foreground['flags'],
  target: OpenedTarget,
  context: CommandContext,
): Promise<readonly string[]> {
  try {
    const { stack } = await loadWanted({ ...options, isToDeploy: true }, context)
    const intent = { kind: 'deploy' } as const
    const result = await deployFile({ stack, target, command: 'up', intent, flags: options, context })
    const isOvertaken =
      result.state === 'deployed' && context.verification?.cutShort?.aborted && !result.remarks?.length
    if (isOvertaken && result.verdict.unverified.every(({ kind }) => kind === 'unobserved'))
      return [`Release ${result.release.number} runs, and a newer edit follows.`]
    const { windlass } = commandWords(options, undefined, context)
    return shownLines(withVerdictShown(deployResult(result, target), windlass), context)
  } catch (error) {
    return context.interruption.drain.aborted ? [] : errorLines(error)
  }
}
