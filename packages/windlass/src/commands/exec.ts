import { type AttachedCommand, runAttached } from '@windlass/local/run-program'
import { type CommandContext, type CommandResult, type ExitCode, usageError } from '../command.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import { selection } from './logs.ts'

/** Runs a command in a replica, with the input and output of this one, and ends with its exit code. */
export async function exec(
  options: RunningFlags & { readonly component: string; readonly command: readonly string[]; readonly new?: boolean },
  context: CommandContext,
): Promise<CommandResult> {
  await using target = await openRunningTarget(options, context)
  if (options.new) {
    const { prepareOneOff } = await import('../operate/one-off.ts')
    return run(await prepareOneOff(target, options, context))
  }
  const { resources } = await target.observe({ isQuick: true, signal: context.interruption.drain })
  const { component, resource, replica: ordinal, replicaName } = selection(options.component, resources)
  const replicas = resources
    .filter((one) => one.component === component && one.id === (resource ?? one.id))
    .flatMap((one) => one.replicas)
  const chosen = replicas.filter(
    (one) => one.ordinal === (ordinal ?? one.ordinal) && one.name === (replicaName ?? one.name),
  )
  const replica = chosen.find(({ readiness }) => readiness.state === 'ready') ?? chosen[0]
  if (replica === undefined)
    throw usageError(
      `${options.component} does not run.`,
      '`windlass status` says why. For a compose service, --new starts a container for the command.',
    )
  return run(target.commandIn({ replica: replica.name, command: options.command }))
}

async function run(attached: AttachedCommand): Promise<CommandResult> {
  return { exitCode: (await runAttached(attached)) as ExitCode, data: undefined, lines: [] }
}
