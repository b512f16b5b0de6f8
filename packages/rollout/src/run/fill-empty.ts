import type { NodeDataTask } from '@windlass/data/data-task'
import {
  ledgerDirectory,
  reportedHeadFile,
  vanishedHeadFile,
  vanishedHeadText,
} from '@windlass/interfaces/block-removal'
import type { Target } from '@windlass/target/target'
import type { FilledVolume, VolumeRequest } from '@windlass/target/volumes'
import { type Restore, restoredName } from '../store/restore-record.ts'
import { volumesOf } from './choose-backups.ts'

type Work = VolumeRequest & { readonly target: Target }

/**
 * Gives a node without a backup an empty volume, after those of its siblings are filled. Windlass's own node finds the
 * restored head there, so that it produces no block below that.
 */
export async function fillEmpty(restore: Restore, claim: string, work: Work): Promise<FilledVolume> {
  const { files = { own: [], votes: [] }, toolImage } = restore
  const task: NodeDataTask = restore.awaitsHead
    ? { kind: 'write', name: vanishedHeadFile, text: vanishedHeadText({ height: await restoredHeight(restore, work) }) }
    : { kind: 'survey', files }
  const staged = { replica: replicaWith(claim, work), claim: restoredName(claim, restore.id) }
  return volumesOf(work.target).fillEmpty({ ...work, ...staged, files, task, toolImage })
}

/** The height of the newest backup. If that is unknown, a node must at least get its first block from a peer. */
async function restoredHeight({ id, volumes, toolImage }: Restore, work: Work): Promise<number> {
  const [newest] = volumes.filter(({ isEmpty }) => !isEmpty).toSorted((one, other) => other.atMs - one.atMs)
  if (newest === undefined) return 1
  const staged = { replica: replicaWith(newest.claim, work), claim: restoredName(newest.claim, id) }
  const task = { kind: 'measure', name: ledgerDirectory, heightFile: reportedHeadFile } as const
  const measured = await volumesOf(work.target).workOnData?.({ ...work, ...staged, task, toolImage })
  return Math.max(1, measured?.measure?.height ?? 0)
}

function replicaWith(claim: string, { target, rendered }: Work): string {
  const replicas = volumesOf(target)
    .withData(rendered)
    .flatMap((component) => component.replicas)
  return replicas.find((replica) => replica.claim === claim)?.name ?? claim
}
