import { awaitedHeightFile } from '@windlass/interfaces/block-removal'
import type { AnyOperationOf } from '../plan/action-operation.ts'
import { volumesOf } from './choose-backups.ts'
import type { VolumeWork } from './volume-operations.ts'

/**
 * Takes a database away from a stopped node, or gives it back. The consent to lose the blocks above `awaitedHeight` lies in
 * the new database, so that it counts for no later resync.
 */
export async function resetDirectory(
  { replica, name, how, own = [], toolImage }: AnyOperationOf<'reset-directory'>,
  work: VolumeWork,
  awaitedHeight: number | undefined,
): Promise<void> {
  const volumes = volumesOf(work.target)
  const request = { ...work, replica, toolImage }
  await volumes.workOnData?.({ ...request, task: { kind: 'reset', name, how, files: { own, votes: [] } } })
  if (awaitedHeight === undefined) return
  const task = { kind: 'write', name: `${name}/${awaitedHeightFile}`, text: String(awaitedHeight) } as const
  await volumes.workOnData?.({ ...request, task })
}
