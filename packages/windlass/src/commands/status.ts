import { systemClock } from '@windlass/rollout/clock'
import { statusOf } from '@windlass/rollout/status'
import { type CommandContext, type CommandResult, done, usageError } from '../command.ts'
import { onEveryCluster } from '../release/every-cluster.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'
import { showUntil } from '../release/show-until.ts'
import { jointStatusLines, statusLines } from '../reporters/status-lines.ts'

/** Shows the replicas of the running release, those of all its clusters in one table. */
export const status = onEveryCluster(statusOfTarget, {
  join({ watch, env }) {
    if (watch)
      throw usageError('--watch shows one cluster.', `Name it, --env ${env}/CLUSTER, or use \`windlass dashboard\`.`)
    return jointStatusLines
  },
})

async function statusOfTarget(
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
  const notes = target.notes?.(context.directory) ?? []
  const data = {
    target: target.description,
    health: report.health,
    rows: report.replicas,
    workloads: report.workloads,
    monitors: report.monitors,
  }
  if (notes.length === 0) return done(data, statusLines(report))
  return done({ ...data, notes }, [...statusLines(report), '', ...notes.map((note) => `note: ${note}`)])
}
