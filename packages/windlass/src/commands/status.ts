import { systemClock } from '@windlass/rollout/clock'
import { statusOf } from '@windlass/rollout/status'
import { type CommandContext, type CommandResult, done } from '../command.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'
import { showUntil } from '../release/show-until.ts'
import { statusLines } from '../reporters/status-lines.ts'

/** Shows the replicas of the running release. */
export async function status(
  options: RunningFlags & { readonly watch: boolean },
  context: CommandContext,
): Promise<CommandResult> {
  await using target = await openRunningTarget(options, context, 'status')
  if (options.watch) {
    const { drain } = context.interruption
    const signal = AbortSignal.any([drain, context.terminal.stdout.abandoned])
    await showUntil({ target, context, signal, output: context.terminal.stdout, ending: 'press Ctrl-C to stop' })
    return done(undefined)
  }
  const report = await statusOf({ target, clock: systemClock, signal: context.interruption.drain })
  return done({ target: target.description, health: report.health, rows: report.replicas }, statusLines(report))
}
