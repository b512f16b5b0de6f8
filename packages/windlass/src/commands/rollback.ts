import { lastDeployed, readHistory, rollbackDestination } from '@windlass/rollout/history'
import { refuseObstacles } from '@windlass/rollout/plan'
import { parseStack } from '@windlass/stack/stack'
import { type CommandContext, type CommandResult, usageError } from '../command.ts'
import { commandWords } from '../release/command-words.ts'
import { consensusPrecondition } from '../release/consensus-rules.ts'
import { deployResult } from '../release/deploy-result.ts'
import { deployRendered } from '../release/deploy-stack.ts'
import { onEveryCluster } from '../release/every-cluster.ts'
import { rollbackClusters } from '../release/joint-history.ts'
import { backupsFor, restoreOffer } from '../release/release-backups.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'
import { chooseReporter } from '../reporters/choose-reporter.ts'
import { sayTarget } from '../target/open-target.ts'
import { restore } from './restore.ts'

/** Rolls back to an earlier release, exactly as it was rendered then, in a new release. */
export const rollback = onEveryCluster(rollBackTarget, { isChanging: true, choose: rollbackClusters })

export async function rollBackTarget(
  options: RunningFlags & {
    readonly release: number | undefined
    readonly dryRun: boolean
    /** Deletes every workload first but keeps its data, for releases that can no longer be changed step by step. */
    readonly emergency: boolean
    /** Also returns to the data from before the releases that may have migrated it. */
    readonly restore?: boolean
    readonly acceptConsensusRisk: boolean
    readonly acceptDoubleSigning?: boolean
    readonly forceConflicts: boolean
  },
  context: CommandContext,
): Promise<CommandResult> {
  await using target = await openRunningTarget(options, context)
  const signal = context.interruption.drain
  const { releases, damaged } = await readHistory({ records: target.records, signal })
  const { release: number, emergency, acceptConsensusRisk } = options
  const destination =
    (emergency && number === undefined && lastDeployed(releases)) || rollbackDestination({ releases, damaged, number })
  sayTarget(target, context, 'rollback', `to release ${destination.number}`)
  const backups = await backupsFor(destination.number, target.records, signal)
  if (options.restore && backups.length === 0)
    throw usageError(`No release after ${destination.number} took a backup first.`, 'Roll back without --restore.')
  const command = commandWords(options, undefined, context).windlass(`rollback ${destination.number} --restore`)
  const offer = options.restore ? [] : restoreOffer(backups, command)
  const wanted = {
    target,
    command: 'rollback',
    context,
    warnings: damaged.map(({ error }) => error.message),
    description: destination.description,
    environment: destination.environment,
    intent: { kind: 'rollback', to: destination.number },
    recreate: emergency,
    accept: {
      consensusRisk: acceptConsensusRisk,
      conflicts: options.forceConflicts,
      doubleSigning: options.acceptDoubleSigning,
    },
    preconditions:
      acceptConsensusRisk || destination.description === null
        ? []
        : [consensusPrecondition(parseStack(destination.description))],
  } as const
  const { rendered } = destination
  const restored: string[] = []
  if (options.restore) {
    // The data is only replaced if the rollback is not going to be refused.
    refuseObstacles((await deployRendered(rendered, { ...wanted, emit: () => undefined, until: 'planned' })).plan)
    for (const { component, sinceMs, atMs: at } of backups) {
      const flags = { ...options, component, sinceMs, at, startAs: rendered, beside: false, undo: false, yes: true }
      restored.push(...(await restore(flags, context)).lines)
    }
  }
  using reporter = await chooseReporter(context)
  const until = options.dryRun ? 'planned' : 'verified'
  const { lines, ...result } = deployResult(
    await deployRendered(rendered, { ...wanted, emit: reporter.emit, until }),
    target,
  )
  return { ...result, data: { ...(result.data as object), backups }, lines: [...lines, ...restored, ...offer] }
}
