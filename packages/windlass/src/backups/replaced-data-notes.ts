import { bytesText } from '@windlass/rollout/container-advice'
import { openRestores } from '@windlass/rollout/restore-record'
import type { CommandContext } from '../command.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** Names the replaced data that still takes space on this machine. */
export async function replacedDataNotes(target: OpenedTarget, context: CommandContext): Promise<readonly string[]> {
  const found = target.replacedData?.() ?? []
  if (found.length === 0) return []
  const signal = context.interruption.drain
  // An unfinished restore still needs both versions.
  if ((await target.lock.inspect({ signal })) || (await openRestores(target, signal)).length > 0) return []
  // A drill deletes its restored copy when it ends.
  if (await target.volumes?.drillLock.inspect({ signal })) return []
  return found.map(
    ({ replica, paths, bytes }) =>
      `Replaced data of ${replica} takes ${bytes === undefined ? 'space' : bytesText(bytes)}. Delete it once you need no \`--undo\`: ${paths.join(' ')}`,
  )
}
