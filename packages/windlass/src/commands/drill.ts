import { choose } from '@windlass/cluster/backups/backed-up'
import { type DrillOptions, publishDrill, drill as runDrill } from '@windlass/cluster/backups/drill'
import { createClusterTarget } from '@windlass/cluster/cluster-target'
import { systemClock } from '@windlass/rollout/clock'
import { compareRestoredBlocks } from '@windlass/rollout/restored-blocks'
import type { Drill } from '@windlass/target/drill'
import type { Rendered } from '@windlass/target/resource'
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
        judge: sameBlocks(backedUp.component, target, opened.rendered),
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

/** Compares the last restored blocks of a chain with those of a live node. */
function sameBlocks(component: string, target: Target, { workloads }: Rendered): DrillOptions['judge'] {
  const spec = workloads.find((one) => one.component === component)?.gates.find((gate) => gate.kind === 'chain')
  if (spec === undefined) return undefined
  return async (place, backupMs, signal) => {
    using restored = createClusterTarget(place)
    return await compareRestoredBlocks({ target, clock: systemClock, signal, component, spec, restored, backupMs })
  }
}
