import { type CodedError, isCodedError } from '@windlass/errors/coded-error'
import { renderStack } from '@windlass/render/render-stack'
import { volumesOf } from '@windlass/rollout/choose-backups'
import { expectedRelease, readRecentReleases } from '@windlass/rollout/history'
import type { BackedUpRelease } from '@windlass/rollout/restore-volumes'
import { isStandby, moves } from '@windlass/stack/failover'
import type { Stack } from '@windlass/stack/stack'
import type { Volumes } from '@windlass/target/target'
import { type CommandContext, type CommandResult, done, usageError } from '../command.ts'
import { withImages } from '../images/with-images.ts'
import { readComposeProjects } from '../load/compose-projects.ts'
import { readSourcesAt } from '../load/read-sources.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { loadWanted } from '../load/wanted-stack.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

export interface BackupFlags extends RunningFlags {
  readonly component?: string | undefined
}

/** A release with backups, on its target. */
export interface OpenedBackups extends AsyncDisposable {
  readonly target: OpenedTarget
  readonly volumes: Volumes
  readonly release: BackedUpRelease
  readonly stack: Stack
  /** The result of a command that has nothing to do here, because this is a standby. */
  readonly elsewhere: CommandResult | undefined
}

/**
 * Opens a release, or what a deploy of the stack file would make if the release was lost. Changes nothing.
 * Throws `WINDLASS_USAGE` for a release on this machine without a watcher.
 */
export async function openBackups(
  flags: BackupFlags,
  context: CommandContext,
  command: string,
): Promise<OpenedBackups> {
  const { file, env, component } = flags
  await using opening = new AsyncDisposableStack()
  const target = opening.use(await openRunningTarget(flags, context, command, ...(component ? [component] : [])))
  const { records } = target
  const volumes = volumesOf(target)
  const signal = context.interruption.drain
  const running = expectedRelease(await readRecentReleases({ records, signal }))
  const described = running?.description
    ? running.description
    : (
        await loadWanted({ file, env }, context).catch((error: unknown) => {
          throw isCodedError(error, 'WINDLASS_NO_RELEASE') ? notWatched(command) : error
        })
      ).stack
  const stack = running ? described : (await readComposeProjects(described, context, target.hide)).stack
  if (stack.target === 'local' && !Object.values(stack.components).some(({ kind }) => kind === 'watcher'))
    throw notWatched(command)
  const renderFile = async () => {
    const { stack: complete } = await withImages(stack, target, context, { build: command === 'restore' })
    return target.prepare(await renderStack(await readSourcesAt(complete, target, signal)), {
      missing: 'refuse',
      signal,
    })
  }
  const rendered = running?.rendered ?? (await renderFile())
  const isMoving = component ? moves(stack, component) : volumes.backedUp(rendered).length === 0
  const lines = [`a standby: its data is backed up in ${stack.failover?.active}`]
  const opened = opening.move()
  return {
    target,
    volumes,
    release: { rendered, description: stack, isApplied: running !== undefined, number: running?.number },
    stack,
    elsewhere: isStandby(stack) && isMoving ? done({ target: target.description, isStandby: true }, lines) : undefined,
    [Symbol.asyncDispose]: () => opened.disposeAsync(),
  }
}

function notWatched(command: string): CodedError {
  return usageError(
    `\`${command}\` is for releases on a cluster, and for those on this machine that have a watcher.`,
    'Name the stack file and its environment with --file and --env, or add a component of kind watcher.',
  )
}
