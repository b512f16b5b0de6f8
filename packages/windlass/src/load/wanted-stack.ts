import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { expectedRelease, latestRelease, readRecentReleases } from '@windlass/rollout/history'
import { readPresentRelease } from '@windlass/rollout/present-release'
import type { Omissions } from '@windlass/stack/load-stack'
import { describeProblem, invalidStack, type Problem } from '@windlass/stack/problem'
import type { Stack } from '@windlass/stack/stack'
import type { RecordStore } from '@windlass/target/record-store'
import type { CommandContext } from '../command.ts'
import { openLocalTarget } from '../target/open-target.ts'
import {
  type ComposeFlags,
  composeSourceHere,
  composeStack,
  namedComposeSource,
  refuseComposeFlags,
} from './compose-flags.ts'
import { withUnreadProjects } from './compose-projects.ts'
import { withPortOffset } from './port-offset.ts'
import { stackFileHere } from './stack-file.ts'
import { stackFiles } from './text-file.ts'

/** A stack and the warnings from reading its description. */
interface WantedStack {
  readonly stack: Stack
  readonly warnings: readonly Problem[]
  readonly omissions?: Omissions | undefined
  readonly setsPreflight?: boolean | undefined
}

interface WantedFlags extends ComposeFlags {
  readonly file: string | undefined
  /** Whether the sources that the file names may be missing. A running release has its code already. */
  readonly isSourceOptional?: boolean
  /** Whether the command deploys the file, or checks whether it can. Other commands only operate what already runs. */
  readonly isToDeploy?: boolean
}

/**
 * The stack of the given file, else of the project's file, else of the last release on this host, else of
 * the compose files in the working directory.
 */
export async function loadWanted(options: WantedFlags, context: CommandContext): Promise<WantedStack> {
  const signal = context.interruption.drain
  const described = await loadDescribed(options, context)
  if (described !== undefined && described.stack.target !== 'local') return described
  await using target = await openLocalTarget(context)
  if (described === undefined) return { stack: await stackWithoutFile(options, target.records, context), warnings: [] }
  return { ...described, stack: await withPortOffset(described.stack, target, signal) }
}

/** A release of compose files keeps their list and its profiles: without them, services would be removed. */
async function stackWithoutFile(flags: WantedFlags, records: RecordStore, context: CommandContext): Promise<Stack> {
  const signal = context.interruption.drain
  const release = latestRelease(await readRecentReleases({ records, signal }))
  const found = release?.description ? undefined : await composeSourceHere(flags, context)
  if (found !== undefined) return composeStack(found, flags, context)
  const released = await releasedStack(records, signal)
  refuseComposeFlags({ envFile: flags.envFile }, released)
  return withUnreadProjects(released, flags.profile)
}

/** The stack of a file as it is written; `undefined` if there is no file. */
export async function loadDescribed(flags: WantedFlags, context: CommandContext): Promise<WantedStack | undefined> {
  const { file, env } = flags
  const ofCompose = await namedComposeSource(flags)
  if (ofCompose !== undefined)
    return { stack: await composeStack(ofCompose, flags, context), warnings: ignoredFileWarnings(context) }
  const path = file ?? stackFileHere(context)
  if (path === undefined) return undefined
  const signal = context.interruption.drain
  const { loadStack } = await import('@windlass/stack/load-stack')
  const options = { path, signal, environment: env, isOperated: !flags.isToDeploy }
  const loaded = await loadStack({ ...options, ...stackFiles })
  if (loaded.ok) {
    refuseComposeFlags(flags, loaded.stack)
    return loaded
  }
  if (!flags.isSourceOptional) throw invalidStack(loaded.problems)
  const withoutSources = await loadStack({ ...options, readFile: stackFiles.readFile })
  if (!withoutSources.ok) throw invalidStack(loaded.problems)
  return withoutSources
}

/** Loads the stack file of a release as it is now. A missing or broken file must not prevent a rollback, and gives `undefined`. */
export async function loadCurrentFile(
  file: string | undefined,
  released: Stack | undefined,
  context: CommandContext,
): Promise<Stack | undefined> {
  if (file === '-' || released === undefined) return undefined
  const flags = { file, env: released.environment, isSourceOptional: true }
  const loaded = await loadDescribed(flags, context).catch(mayFail())
  return loaded?.stack.name === released.name ? loaded.stack : undefined
}

/** Named compose files are the whole description, so a deploy would remove what the project's stack file adds to them. */
function ignoredFileWarnings(context: CommandContext): readonly Problem[] {
  const file = stackFileHere(context)
  if (file === undefined) return []
  const message = 'this file is ignored, with its gates and backups, because the command names compose files'
  return [{ severity: 'warning', file, path: '', message, hint: 'To use it, leave out the compose files.' }]
}

/**
 * The stack of the running release, or of the last one that ran. Throws `WINDLASS_NO_RELEASE`, which names `file` as the
 * one to start.
 */
export async function releasedStack(records: RecordStore, signal: AbortSignal, file?: string): Promise<Stack> {
  const release = latestRelease(await readRecentReleases({ records, signal }))
  if (release?.description) return release.description
  if (release)
    throw new CodedError('WINDLASS_NO_RELEASE', `The stack file of release ${release.number} is unknown.`, {
      hint: 'The release history was lost. Pass the stack file, as in `windlass deploy stack.yaml`.',
    })
  throw new CodedError('WINDLASS_NO_RELEASE', 'There is no release yet.', {
    hint:
      file === undefined
        ? 'Create a stack file with `windlass init`, then start it with `windlass up`. Pass its name if that is not windlass.yaml.'
        : 'Start the stack file in this directory with `windlass up`.',
  })
}

/** The stack of the running release; `undefined` if there is none. */
export async function runningStack(records: RecordStore, signal: AbortSignal): Promise<Stack | undefined> {
  const release = expectedRelease(await readRecentReleases({ records, signal }))
  return release?.description
}

/** The stack as it runs, with what unfinished releases have applied. A change of the `named` components starts from it. */
export async function presentStack(
  access: Parameters<typeof readPresentRelease>[0],
  named: readonly string[],
): Promise<Stack | undefined> {
  return (await readPresentRelease(access, named))?.description
}

/** Prints the warnings about a description to stderr, except for standing limits. */
export function sayWarnings(warnings: readonly Problem[], { terminal, format }: CommandContext): void {
  for (const warning of warnings.filter(({ isStanding }) => !isStanding))
    terminal.stderr.write(
      `${format === 'json' ? JSON.stringify({ type: 'warning', ...warning }) : describeProblem(warning)}\n`,
    )
}
