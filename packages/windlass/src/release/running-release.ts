import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, usageError } from '../command.ts'
import { openLocalTarget, openTarget, sayTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { loadWanted, runningStack } from './wanted-stack.ts'

/** Selects the release that a command is about: that of an environment, or the one on this host. */
export interface RunningFlags {
  readonly file?: string | undefined
  readonly env?: string | undefined
}

/** The target of the release that a command is about, which its first line names after the `words` of the command. */
export async function openRunningTarget(
  flags: RunningFlags,
  context: CommandContext,
  ...words: readonly string[]
): Promise<OpenedTarget> {
  const target = await runningTargetOf(flags, context)
  if (words.length > 0) sayTarget(target, context, ...words)
  return target
}

async function runningTargetOf({ file, env }: RunningFlags, context: CommandContext): Promise<OpenedTarget> {
  if (file !== undefined)
    return openTarget((await loadWanted({ file, env, isSourceOptional: true }, context)).stack, context)
  if (env === undefined) return openLocalTarget(context)
  throw usageError(`--env ${env} needs a stack file.`, 'Pass the stack file with --file.')
}

/** The running release's description: from `file`, else from the history; `undefined` if that is unreadable. */
export async function stackOfRunning(
  { file, env }: RunningFlags,
  target: OpenedTarget,
  context: CommandContext,
): Promise<Stack | undefined> {
  if (file !== undefined) return (await loadWanted({ file, env, isSourceOptional: true }, context)).stack
  const signal = context.interruption.drain
  try {
    return await runningStack(target.records, signal)
  } catch {
    // A report based on less information is better than none.
    signal.throwIfAborted()
    return undefined
  }
}
