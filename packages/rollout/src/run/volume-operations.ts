import type { Carried } from '@windlass/data/data-task'
import { CodedError } from '@windlass/errors/coded-error'
import type { Target } from '@windlass/target/target'
import type { BackupRequest, ExchangeRequest, VolumeRequest } from '@windlass/target/volumes'
import type { AnyOperationOf, RunnablePlan } from '../plan/action-operation.ts'
import { breaksOfExchange, readBreaks, writeBreaks } from '../store/data-breaks.ts'
import { keptDirectories } from '../store/lacking-directories.ts'
import {
  type Restore,
  type RestoreRecord,
  readRestore,
  replacedName,
  restoredName,
  restoreSchema,
  writeRestore,
} from '../store/restore-record.ts'
import { volumesOf } from './choose-backups.ts'
import { fillEmpty } from './fill-empty.ts'

/** An operation on the volumes of one component. */
export interface VolumeWork extends VolumeRequest {
  readonly target: Target
}

export function recordOf({ target, component, signal }: VolumeWork, purpose: RestoreRecord['purpose']): RestoreRecord {
  return { records: target.records, purpose, component, signal }
}

/** The volumes of a restore that a user has deleted since they were recorded. */
export async function deletedVolumes(
  { volumes }: Restore,
  { target, signal }: Pick<VolumeWork, 'target' | 'signal'>,
): Promise<ReadonlySet<string | undefined>> {
  const deleted = new Set<string>()
  for (const volume of volumes.flatMap(({ restored, replaced }) => [restored, replaced]))
    if (volume !== undefined && (await volumesOf(target).isDeleted?.({ volume, signal }))) deleted.add(volume)
  return deleted
}

/** Fills new volumes while everything keeps running. Only those that the restore still lacks are filled. */
export async function fillVolumes(
  { restore, purpose }: Pick<AnyOperationOf<'fill-volumes'>, 'restore' | 'purpose'>,
  work: VolumeWork,
): Promise<Restore> {
  const record = recordOf(work, purpose)
  const volumes = volumesOf(work.target)
  let current = restore
  await writeRestore(record, current)
  const deleted = await deletedVolumes(restore, work)
  for (const backup of restore.volumes.filter(({ restored }) => restored === undefined || deleted.has(restored))) {
    const claim = restoredName(backup.claim, restore.id)
    const filling = backup.isEmpty
      ? fillEmpty(restore, backup.claim, work)
      : volumes.fill({ ...work, backup, claim, skipsErrors: purpose === 'beside' })
    const filled = { ...backup, ...(await filling) }
    current = { ...current, volumes: current.volumes.map((other) => (other === backup ? filled : other)) }
    await writeRestore(record, current)
  }
  if (purpose === 'beside') await writeRestore(record, { ...current, state: 'restored' })
  return current
}

/** Gives up a restore that no replica has used: its volumes hold nothing but what the backups have. */
export async function discardVolumes(purpose: RestoreRecord['purpose'], work: VolumeWork): Promise<void> {
  const { target, signal } = work
  const record = recordOf(work, purpose)
  const restore = await readRestore(record)
  if (restore?.state !== 'filling') return
  for (const { claim } of restore.volumes)
    await volumesOf(target).discard({ claim: restoredName(claim, restore.id), signal })
  await writeRestore(record, restoreSchema.optional().parse(restore.previous))
}

/** Gives the replicas the restored volumes, or those from before. The volumes that they had are kept. */
export async function exchangeVolumes(operation: AnyOperationOf<'exchange-volumes'>, work: VolumeWork): Promise<void> {
  const { replicas, isDeployed, direction } = operation
  const record = recordOf(work, 'restore')
  const found = await readRestore(record)
  if (found === undefined) throw noRestore(work.component)
  const hasBegun = found.state === 'filled' || found.state === 'undoing'
  const isUndo = direction === 'undo'
  const deleted = await deletedVolumes(found, work)
  if (!isUndo && found.volumes.some(({ restored }) => deleted.has(restored)))
    throw new CodedError('ROLLOUT_RESTORE_OPEN', `A restored volume of ${work.component} was deleted.`, {
      hint: `Go back with \`windlass restore ${work.component} --undo\`, then restore again.`,
    })
  const restore: Restore = { ...found, isDeployed, previous: undefined, state: isUndo ? 'undoing' : 'filled' }
  const bindings = restore.volumes
    .flatMap(({ claim, restored, replaced }) => {
      // An undo that has begun must end, or nothing could be deployed again.
      if (deleted.has(replaced)) return [{ claim, volume: restored }]
      return [
        { claim, volume: isUndo ? replaced : restored },
        isUndo
          ? { claim: restoredName(claim, restore.id), volume: restored }
          : { claim: replacedName(claim, restore.id), volume: replaced },
      ]
    })
    .flatMap(({ claim, volume }) => (volume === undefined || deleted.has(volume) ? [] : { claim, volume }))
  const restarted = isDeployed ? replicas.map(({ name }) => name) : []
  const files = { carried: carriedIn(operation, restore), emptied: emptiedIn(operation, restore) }
  const request = { ...work, ...files, bindings, restarted, toolImage: restore.toolImage }
  if (!hasBegun) await volumesOf(work.target).checkExchange?.(request)
  const breaks = await readBreaks(work)
  await writeRestore(record, restore)
  const held = await volumesOf(work.target).exchange(request)
  await writeBreaks(work, [...breaks, ...breaksOfExchange(restore, direction, volumesOf(work.target).nowMs())])
  await writeRestore(record, isUndo ? undefined : { ...restore, state: 'restored' })
  if (isUndo) requireReplaced(restore, deleted)
  if (held.length > 0) throw voteMissing(held, operation.keeps?.votes[0] ?? '')
}

function carriedIn({ keeps, direction }: AnyOperationOf<'exchange-volumes'>, restore: Restore): Carried | undefined {
  const { source } = restore
  if (keeps === undefined) return undefined
  const { needsVote, ...files } = keeps
  if (direction === 'undo') return source || files.votes.length > 0 ? { files, needsVote, onto: 'former' } : undefined
  const own = [...files.own, ...keptDirectories(restore).map((path) => `/${path}`)]
  return { files: { ...files, own }, needsVote, onto: source ? 'foreign' : 'backup' }
}

function emptiedIn(
  { keeps, direction }: AnyOperationOf<'exchange-volumes'>,
  { volumes, files }: Restore,
): ExchangeRequest['emptied'] {
  const claims = volumes.filter(({ isEmpty }) => isEmpty).map(({ claim }) => claim)
  if (direction === 'undo' || files === undefined || claims.length === 0) return undefined
  return { claims, carried: { files, needsVote: keeps?.needsVote ?? false, onto: 'foreign' } }
}

function voteMissing(held: readonly string[], file: string): CodedError {
  const message = `The data was exchanged, but the last vote of ${held.join(', ')} was not found. It stays stopped, because it could vote twice.`
  const hint = [
    `Put its newest ${file.replace(/^\//, '')} back. If that is lost, make sure that the key runs nowhere else, wait until the chain has made`,
    'new blocks, and write {"height":"HEIGHT","round":0,"step":0} to the file, with the present height of the chain.',
    `Check that the node has its key, and run \`windlass start ${held[0]}\`.`,
  ]
  return new CodedError('ROLLOUT_VOTE_MISSING', message, { hint: hint.join(' ') })
}

/** Throws `CLUSTER_NO_RESTORE` if a volume that an undo returns to is among the deleted ones. */
export function requireReplaced({ volumes }: Restore, deleted: ReadonlySet<string | undefined>): void {
  const claims = volumes.filter(({ replaced }) => deleted.has(replaced)).map(({ claim }) => claim)
  if (claims.length === 0) return
  const message = `The data from before the restore of ${claims.join(', ')} was deleted, so the restored data stays.`
  throw new CodedError('CLUSTER_NO_RESTORE', message, {
    hint: '`windlass backup list` shows the backups that `windlass restore --at` can return to.',
  })
}

export function noRestore(component: string): CodedError {
  return new CodedError('CLUSTER_NO_RESTORE', `There is no restore of ${component} to undo.`, {
    hint: 'A restore can be undone once, if the component had volumes before it, and until these are deleted.',
  })
}

/**
 * Gives up the restores of a plan that has met a backup which cannot be read. Continuing would fail in the same way, so
 * the next attempt chooses again.
 */
export async function discardFilled(plan: RunnablePlan, target: Target, signal: AbortSignal): Promise<void> {
  for (const operation of plan.operations.filter((one) => one.kind === 'fill-volumes')) {
    const { purpose, component } = operation
    await discardVolumes(purpose, { target, rendered: plan.rendered, component, report() {}, signal })
  }
}

/** A release waits for its backup, which therefore leaves out what can be done later. */
export async function takeBackup(
  work: VolumeWork & BackupRequest,
  beforeRelease: RunnablePlan['beforeRelease'],
): Promise<void> {
  const request = { ...work, breaks: await readBreaks(work) }
  return volumesOf(work.target).takeBackup(beforeRelease ? { ...request, ...beforeRelease, isQuick: true } : request)
}
