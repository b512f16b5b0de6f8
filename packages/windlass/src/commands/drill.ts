import { choose } from '@windlass/cluster/backups/backed-up'
import { type DrillOptions, publishDrill, drill as runDrill } from '@windlass/cluster/backups/drill'
import { createClusterTarget } from '@windlass/cluster/cluster-target'
import { CodedError } from '@windlass/errors/coded-error'
import { systemClock } from '@windlass/rollout/clock'
import { callRpc } from '@windlass/rollout/replica-call'
import type { Drill } from '@windlass/target/drill'
import type { Target } from '@windlass/target/target'
import { type CommandContext, type CommandResult, exitCode, usageError } from '../command.ts'
import { drillText, isGood } from '../release/drills.ts'
import { type BackupFlags, openBackups } from './backup.ts'

/** Restores the first replica of each component into a closed namespace, and records what that proves. */
export async function drill(
  options: BackupFlags & { readonly from?: 'snapshot' | 'copy' | undefined },
  context: CommandContext,
): Promise<CommandResult> {
  await using opened = await openBackups(options, context, 'drill')
  const { target, place, stack, all, say, locked } = opened
  if (opened.elsewhere) return opened.elsewhere
  if (!opened.isDeployed)
    throw usageError('A drill needs a running release, with which it compares the restored data.', 'Deploy it first.')
  const drills: Drill[] = []
  await locked(async (signal) => {
    for (const backedUp of choose(all, options.component)) {
      const component = stack.components[backedUp.component]
      const backup = component && 'backup' in component ? component.backup : undefined
      if (component === undefined || backup === undefined) continue
      const isIdle = component.kind === 'broker'
      const wanted: DrillOptions = {
        place,
        target,
        from: options.from,
        signal,
        say,
        backedUp: { ...backedUp, ordinals: backedUp.ordinals.slice(0, 1) },
        allowedTookMs: backup.recoveryTimeMinutes * 60_000,
        allowedLostMs: backup.recoveryPointHours * 3_600_000,
        check:
          ('check' in backup && backup.check) || (isIdle ? ['test', '-s', '/data/kafka/meta.properties'] : undefined),
        isIdle,
        judge: component.kind === 'chain' ? sameBlocks(backedUp.component, target) : undefined,
      }
      const found = await runDrill(wanted)
      await publishDrill(wanted, isGood(found))
      drills.push(found)
    }
  })
  return {
    exitCode: drills.every(isGood) ? exitCode.done : exitCode.failed,
    data: { target: target.description, drills },
    lines: drills.map((done) => `${done.component}: ${drillText(done)}${done.isProven ? `; ${done.detail}` : ''}`),
  }
}

/** Blocks of this last time before a backup may have been replaced since. */
const unsettledMs = 60_000

/** Compares the last restored block with the one that a live node has at that height. */
function sameBlocks(component: string, live: Target): NonNullable<DrillOptions['judge']> {
  return async (place, backupMs, signal) => {
    using restored = createClusterTarget(place)
    /** Waits until the node answers. */
    const blockOf = async (target: Target, number: string) => {
      const calls = [{ method: 'eth_getBlockByNumber', params: [number, false] }]
      for (;;) {
        const answer = await callRpc({ target, clock: systemClock, signal, component, ordinal: 0, port: 'rpc', calls })
        if (answer.state === 'answered')
          return answer.results[0] as Record<'number' | 'hash' | 'timestamp', string> | null
        await systemClock.sleep({ ms: 500, signal })
      }
    }
    let block = await blockOf(restored, 'latest')
    while (block && Number(block.number) > 0) {
      const height = Number(block.number)
      if ((await blockOf(live, block.number))?.hash === block.hash)
        return `block ${height} has the hash of the live chain`
      if (Number(block.timestamp) * 1_000 < backupMs - unsettledMs) break
      block = await blockOf(restored, `0x${(height - 1).toString(16)}`)
    }
    throw new CodedError('WINDLASS_DRILL_OTHER_CHAIN', 'the restored blocks are not those of the live chain', {
      hint: 'Check which backup was restored, and `windlass diagnose` the live nodes.',
    })
  }
}
