import { CodedError } from '@windlass/errors/coded-error'
import { storedStack } from '@windlass/stack/stored-stack'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { BackedUpComponent } from '@windlass/target/volumes'
import {
  type BackupChoice,
  findBackups,
  newestBackups,
  placesToSearch,
  requireSnapshots,
  volumesOf,
} from '../run/choose-backups.ts'
import { deletedVolumes, requireReplaced } from '../run/volume-operations.ts'
import { breakWarning, readBreaks } from '../store/data-breaks.ts'
import { unfinishedChange } from '../store/open-change.ts'
import {
  type ComponentRestore,
  changeOf,
  openRestore,
  type Restore,
  readRestore,
  replicasOf,
} from '../store/restore-record.ts'

/** The part of a request that decides which restore one component gets. */
export interface RestoreChoice extends BackupChoice {
  readonly release: { readonly rendered: Rendered; readonly description?: unknown; readonly isApplied: boolean }
  readonly mode: 'restore' | 'beside' | 'undo'
  readonly isDryRun: boolean
  readonly rollbackId?: string | undefined
  readonly toolImage?: string | undefined
  readonly report: (wait: string) => void
  /** The ID of the restores that this change makes. */
  readonly id: string
  readonly target: Target
  /** The component, limited to the chosen replicas. */
  readonly backedUp: BackedUpComponent
  /** Whether an interrupted command has left clients of the component stopped. */
  readonly hasWaitingClients: boolean
  readonly warnings: string[]
  readonly signal: AbortSignal
}

/** A recorded restore may be of other replicas than those chosen now. */
export function whole({ target, release, backedUp }: RestoreChoice): BackedUpComponent {
  const all = volumesOf(target).backedUp(release.rendered)
  return all.find(({ component }) => component === backedUp.component) ?? backedUp
}

/** Finds the restore of a component that an undo means, if there is one. */
export async function restoreToUndo(step: RestoreChoice): Promise<readonly ComponentRestore[]> {
  const { target, backedUp, signal } = step
  const { component } = backedUp
  const restore = await readRestore({ records: target.records, purpose: 'restore', component, signal })
  if (restore === undefined) return []
  const undone = { backedUp: whole(step), restore }
  const restored = replicasOf(undone)
  if (restored.some(({ claim }) => !backedUp.replicas.some((chosen) => chosen.claim === claim))) {
    const names = restored.map(({ ordinal }) => `${component}-${ordinal}`).join(', ')
    throw new CodedError('CLUSTER_NO_RESTORE', `The last restore was of ${names}, and is undone only as a whole.`, {
      hint: `Undo it with \`windlass restore ${component} --undo\`.`,
    })
  }
  if (restore.state === 'restored') requireReplaced(restore, await deletedVolumes(restore, step))
  return [undone]
}

/** Continues the unfinished restore of a component, or chooses the backups for a new one. A dry run may find none. */
export async function restoreToMake(step: RestoreChoice): Promise<readonly ComponentRestore[]> {
  const { target, release, backedUp, mode, isDryRun, warnings, report, signal } = step
  const { component } = backedUp
  const purpose = mode === 'beside' ? mode : 'restore'
  const last = await readRestore({ records: target.records, purpose, component, signal })
  if (last?.state === 'undoing' || (last?.node && last.state !== 'restored')) throw openRestore(component, last)
  // A change that is continued must not replace its own result, which would take the way back.
  if (last?.id === step.id && last.state === 'restored') return [{ backedUp: whole(step), restore: last }]
  const whose = last && last.id !== step.rollbackId && (await changeOf(last, { records: target.records, signal }))
  if (whose) throw unfinishedChange(whose)
  if (last !== undefined && last.state !== 'restored') {
    // An unfinished restore of another command may be of another backup.
    if (step.rollbackId && last.id !== step.rollbackId) throw openRestore(component, last)
    report(`${component}: continuing the restore of ${new Date(last.startedAtMs).toISOString()}`)
    return [{ backedUp: whole(step), restore: { ...last, toolImage: step.toolImage ?? last.toolImage } }]
  }
  // Restoring once more would take the way back.
  const unstarted = step.hasWaitingClients && !step.rollbackId ? last : undefined
  const complete = (restore: Restore) => {
    report(
      `${component}: the restore of ${new Date(restore.startedAtMs).toISOString()} has only its clients left to start`,
    )
    return [{ backedUp: whole(step), restore }]
  }
  if (unstarted && step.atMs === undefined) return complete(unstarted)
  if (mode === 'restore') refusePartOfCache(step)
  const volumes = volumesOf(target)
  const wanted = placesToSearch(backedUp, step)
  // A backup from a known time is the same in every place.
  const searched = step.sinceMs === undefined ? wanted : wanted.slice(0, 1)
  const places = searched.filter((place) => !isDryRun || place === 'snapshot' || volumes.listsWithoutPod)
  const found = await findBackups(volumes, places, { ...step, ...release, component })
  requireSnapshots(backedUp, step, found)
  if (places.length < searched.length) {
    const until = step.atMs === undefined ? '' : ` up to ${new Date(step.atMs).toISOString()}`
    warnings.push(
      `${component}: a dry run starts no pod, so it cannot read the ${searched.includes('copy') ? 'copies' : 'archives'}. The newest backup${until} is restored; \`windlass backup list\` shows all.`,
    )
    const usable = found.filter(({ atMs, problem }) => problem === undefined && atMs <= (step.atMs ?? atMs))
    if (!backedUp.replicas.every(({ claim }) => usable.some((backup) => backup.claim === claim))) return []
  }
  const claims = backedUp.replicas.map(({ claim }) => claim)
  // A rollback has no choice of backups.
  const breaks = step.rollbackId ? [] : await readBreaks({ ...step, ...release, component }, found)
  const chosen = newestBackups(found, claims, step).map((backup) => {
    const replica = backedUp.replicas.find(({ claim }) => claim === backup.claim)?.name ?? component
    return { ...backup, warning: breakWarning(backup, { found, breaks, replica }) }
  })
  if (unstarted?.volumes.every(({ atMs }) => chosen.some((one) => one.atMs === atMs))) return complete(unstarted)
  const startedAtMs = volumes.nowMs()
  const restore = {
    version: 2 as const,
    id: step.id,
    startedAtMs,
    state: 'filling' as const,
    isDeployed: release.isApplied,
    volumes: chosen,
    previous: purpose === 'restore' ? last : undefined,
    toolImage: step.toolImage,
  }
  return [{ backedUp: whole(step), restore }]
}

/** Refuses to restore one replica of a replicated cache, because its master would overwrite the restored data. */
function refusePartOfCache(step: RestoreChoice): void {
  const { component, replicas } = step.backedUp
  if (replicas.length === whole(step).replicas.length) return
  if (storedStack(step.release.description).components[component]?.kind !== 'cache') return
  throw new CodedError(
    'ROLLOUT_RESTORE_PARTIAL',
    `The other replicas of ${component} would overwrite the restored one.`,
    {
      hint: `Restore all with \`windlass restore ${component}\`. To rebuild one replica from the others, delete its claim and its pod.`,
    },
  )
}
