import { consentsOf } from '@windlass/rollout/consent'
import { currentRelease, lastDeployed, readHistory, rollbackDestination } from '@windlass/rollout/history'
import { refuseObstacles } from '@windlass/rollout/plan'
import type { Release } from '@windlass/rollout/release'
import { nameIn } from '@windlass/stack/former-name'
import { parseStack } from '@windlass/stack/stack'
import type { RecordStore } from '@windlass/target/target'
import { type CommandContext, type CommandResult, usageError } from '../command.ts'
import { backupsFor, restoreOffer, retryWarnings } from '../migrations/release-backups.ts'
import { commandWords } from '../release/command-words.ts'
import { consensusPrecondition } from '../release/consensus-rules.ts'
import { deployResult } from '../release/deploy-result.ts'
import { deployRendered } from '../release/deploy-stack.ts'
import { cancelUpgrade, keepsPreparedUpgrade } from '../release/deploy-upgrade.ts'
import { onEveryCluster } from '../release/every-cluster.ts'
import { genesisPrecondition } from '../release/genesis-precondition.ts'
import { rollbackClusters } from '../release/joint-history.ts'
import { openRunningTarget, type RunningFlags } from '../release/running-release.ts'
import { runningStack } from '../release/wanted-stack.ts'
import { chooseReporter } from '../reporters/choose-reporter.ts'
import { sayTarget } from '../target/open-target.ts'
import { restore } from './restore.ts'
import { verifyRunning } from './verify.ts'

/** Rolls back to an earlier release, exactly as it was rendered then, in a new release. */
export const rollback = onEveryCluster(rollBackTarget, { isChanging: true, choose: rollbackClusters })

export async function rollBackTarget(
  options: RunningFlags & {
    readonly release: number | undefined
    readonly dryRun: boolean
    /** Deletes every workload first but keeps its data, for releases that can no longer be changed step by step. */
    readonly emergency: boolean
    /** Whether to return also to the data from before the releases that may have migrated it. */
    readonly restore?: boolean
    /** Whether to back up data that the rollback may migrate. */
    readonly backup?: boolean
    readonly abandonMigration?: boolean
    readonly acceptQuorumLoss?: boolean
    readonly cancelUpgrade?: boolean
    readonly acceptConsensusRisk: boolean
    readonly acceptDoubleSigning?: boolean
    readonly forceConflicts: boolean
  },
  context: CommandContext,
): Promise<CommandResult> {
  await using target = await openRunningTarget(options, context)
  const signal = context.interruption.drain
  const { releases, damaged } = await readHistory({ records: target.records, signal })
  const { emergency, acceptConsensusRisk } = options
  const number =
    options.release ?? (options.restore ? await releaseToRepair(releases, target.records, signal) : undefined)
  const destination =
    (emergency && number === undefined && lastDeployed(releases)) || rollbackDestination({ releases, damaged, number })
  sayTarget(target, context, 'rollback', `to release ${destination.number}`)
  const backups = await backupsFor(destination.number, target.records, signal)
  if (options.restore && backups.length === 0)
    throw usageError(
      `No release after ${destination.number} took a backup first.`,
      'Roll back without --restore. If the data was converted, `stop` the component, `restore` a backup, roll back, and `start` it.',
    )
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
    consents: consentsOf(options),
    preconditions: [
      ...(options.cancelUpgrade ? [] : [keepsPreparedUpgrade({ records: target.records, signal }, destination)]),
      ...(acceptConsensusRisk || destination.description === null
        ? []
        : [
            consensusPrecondition(parseStack(destination.description)),
            genesisPrecondition(parseStack(destination.description)),
          ]),
    ],
  } as const
  const { rendered } = destination
  if (options.cancelUpgrade && !options.dryRun) await cancelUpgrade(wanted)
  const restored: string[] = []
  if (options.restore) {
    // The data is only replaced if the rollback is not going to be refused.
    refuseObstacles((await deployRendered(rendered, { ...wanted, emit: () => undefined, until: 'planned' })).plan)
    const running = await runningStack(target.records, signal)
    for (const { component: firstName, sinceMs, atMs: at } of backups) {
      const component = (running && nameIn(running, { components: {} }, firstName)) ?? firstName
      const flags = { ...options, component, sinceMs, at, startAs: rendered, beside: false, undo: false, yes: true }
      restored.push(...(await restore(flags, context)).lines)
    }
    restored.push(...retryWarnings(backups).map((text) => `warning: ${text}`))
  }
  using reporter = await chooseReporter(context)
  // A restore has just set the present data aside, and an emergency cannot wait for replicas that may be lost.
  const isBackedUp = options.backup !== false && !options.restore && !emergency && destination.description !== null
  const backup = isBackedUp ? { stack: parseStack(destination.description), say: reporter.say } : undefined
  const until = options.dryRun ? 'planned' : 'verified'
  const deployed = await deployRendered(rendered, { ...wanted, emit: reporter.emit, until, backup })
  const { lines, ...result } = deployResult(deployed, target)
  const data = { ...(result.data as object), backups }
  const isOnlyRestore =
    options.restore && destination === currentRelease(releases) && deployed.plan.operations.length === 0
  if (!isOnlyRestore) return { ...result, data, lines: [...lines, ...restored, ...offer] }
  if (options.dryRun) return { ...result, data, lines: restored }
  const verified = await verifyRunning(target, context)
  const { outcome, unverified } = Object(verified.data)
  return { ...verified, data: { ...data, outcome, unverified }, lines: [...verified.lines, ...restored] }
}

/** An automatic rollback returns the programs of a release, but not its data. Returns that release if it has a backup to restore. */
async function releaseToRepair(
  releases: readonly Release[],
  records: RecordStore,
  signal: AbortSignal,
): Promise<number | undefined> {
  const running = releases.at(-1)?.status === 'rolled-back' ? currentRelease(releases) : undefined
  if (running === undefined) return undefined
  return (await backupsFor(running.number, records, signal)).length > 0 ? running.number : undefined
}
