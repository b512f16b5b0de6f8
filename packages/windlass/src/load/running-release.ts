import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { expectedRelease, latestRelease, readRecentReleases } from '@windlass/rollout/history'
import type { Release } from '@windlass/rollout/release'
import type { Stack } from '@windlass/stack/stack'
import { type CommandContext, usageError } from '../command.ts'
import { openLocalTarget, openTarget, sayTarget } from '../target/open-target.ts'
import type { OpenedTarget } from '../target/opened-target.ts'
import { stackFileHere } from './stack-file.ts'
import { stackFiles } from './text-file.ts'
import { loadWanted, runningStack } from './wanted-stack.ts'

/** Selects the release that a command is about: that of an environment, or the one on this host. */
export interface RunningFlags {
  readonly file?: string | undefined
  readonly env?: string | undefined
  /** Whether the command deletes data, which a stopped stack has too. */
  readonly deletesData?: boolean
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

async function runningTargetOf(flags: RunningFlags, context: CommandContext): Promise<OpenedTarget> {
  const { file, env } = flags
  if (file !== undefined) {
    const { stack } = await loadWanted({ file, env, isSourceOptional: true }, context)
    if (stack.target === 'local') await refuseOtherStack(stack, flags, context)
    return openTarget(stack, context)
  }
  if (env !== undefined) throw usageError(`--env ${env} needs a stack file.`, 'Pass the stack file with --file.')
  await requireLocalEnvironment(context)
  return openLocalTarget(context)
}

/** Names the environments if nothing was ever deployed on this machine and the project's stack file describes only clusters. */
async function requireLocalEnvironment(context: CommandContext): Promise<void> {
  const path = existsSync(join(context.home, 'records')) ? undefined : stackFileHere(context)
  if (path === undefined) return
  const { loadEveryStack } = await import('@windlass/stack/load-stack')
  const signal = context.interruption.drain
  const loaded = await loadEveryStack({ path, readFile: stackFiles.readFile, signal, isOperated: true })
  if (!loaded.ok || loaded.stacks.some(({ target }) => target === 'local')) return
  const flags = new Set(loaded.stacks.map(({ environment }) => `--env ${environment}`))
  throw usageError(`${path} has no environment on this machine.`, `Choose one: ${[...flags].join(', ')}.`)
}

/** A cluster keeps releases by the name of their stack, but all stack files of a directory share one state directory. */
async function refuseOtherStack(
  { name }: Stack,
  { env, deletesData }: RunningFlags,
  context: CommandContext,
): Promise<void> {
  const signal = context.interruption.drain
  await using target = await openLocalTarget(context)
  const owner = await readRecentReleases({ records: target.records, signal })
    .then((releases) => (deletesData ? latestRelease(releases) : expectedRelease(releases))?.description)
    // The commands that repair or report a damaged history must still start.
    .catch(mayFail({ signal }))
  if (!owner) return
  if (owner.name !== name)
    throw otherRelease(`the stack ${owner.name}, not ${name}`, `Otherwise pass the --home of ${name}.`, context)
  if (deletesData && env !== undefined && owner.environment !== env)
    throw otherRelease(
      `the environment ${owner.environment}, not ${env}`,
      'Local environments share their data unless each has its own --home.',
      context,
    )
}

function otherRelease(whose: string, remedy: string, { home }: CommandContext): CodedError {
  return new CodedError('WINDLASS_OTHER_STACK', `The release in ${home} is of ${whose}.`, {
    hint: `If you mean that release, name no stack file and no environment. ${remedy}`,
  })
}

/** A target with the release that should run there, so that the parts of a report need not each read the history. */
export interface Running {
  readonly target: OpenedTarget
  readonly release: Release | undefined
}

/** Reads the release that should run. An unreadable history counts as no release, because `health` and `status` report it. */
export async function readRunning(target: OpenedTarget, signal: AbortSignal): Promise<Running> {
  const releases = await readRecentReleases({ records: target.records, signal }).catch(mayFail({ fallback: [] }))
  return { target, release: expectedRelease(releases) }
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
