import { type CommandContext, type CommandResult, done, exitCode, usageError } from '../command.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'
import { selection } from './logs.ts'
import { verifyRunning } from './verify.ts'

/** Restarts replicas one after the other, each only after the release has passed its gates again. */
export async function restart(
  options: RunningFlags & { readonly component: string | undefined },
  context: CommandContext,
): Promise<CommandResult> {
  const words = options.component ? ['restart', options.component] : ['restart']
  await using target = await openRunningTarget(options, context, ...words)
  if (target.restartReplica === undefined)
    throw usageError('`restart` is for releases on this machine.', 'On a cluster, delete a pod to restart it.')
  const signal = context.interruption.drain
  const { resources } = await target.observe({ signal })
  const { component, replica } = selection(options.component, resources)
  const restarted: string[] = []
  for (const { id, component: owner, replicas } of resources)
    for (const { name, ordinal } of replicas) {
      if ((component !== undefined && owner !== component) || (replica !== undefined && ordinal !== replica)) continue
      await target.restartReplica({ id, ordinal, signal })
      const verified = await verifyRunning(target, context)
      if (verified.exitCode !== exitCode.done) return verified
      restarted.push(name)
    }
  const summary = restarted.length === 0 ? 'Nothing is running.' : `restarted ${restarted.join(', ')}`
  return done({ target: target.description, restarted }, [summary])
}
