import { CodedError } from '@windlass/errors/coded-error'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import type { BackedUpComponent, FoundBackup } from '@windlass/target/volumes'
import {
  type BackupChoice,
  claimsWithoutBackup,
  findBackups,
  newestBackups,
  placesToSearch,
  requireSnapshots,
  volumesOf,
} from '../run/choose-backups.ts'
import { deletedVolumes, requireReplaced } from '../run/volume-operations.ts'
import { breakWarning, readBreaks } from '../store/data-breaks.ts'
import {
  type ComponentRestore,
  changeOf,
  openRestore,
  type Restore,
  readRestore,
  replicasOf,
  unfinishedChange,
} from '../store/restore-record.ts'
import type { FilesOf } from './release/release-context.ts'

/** The part of a request that decides which restore one component gets. */
export interface RestoreChoice extends BackupChoice {
  readonly release: {
    readonly rendered: Rendered
    readonly description?: Stack | undefined
    readonly isApplied: boolean
  }
  readonly mode: 'restore' | 'beside' | 'undo'
  readonly isDryRun: boolean
  readonly rollbackId?: string | undefined
  readonly toolImage?: string | undefined
  readonly filesOf?: FilesOf | undefined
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
  if (whose) throw await unfinishedChange(whose, { records: target.records, signal })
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
  const lacking = nodesWithoutBackup(step, found)
  const claims = backedUp.replicas.map(({ claim }) => claim).filter((claim) => !lacking.includes(claim))
  // A rollback has no choice of backups.
  const breaks = step.rollbackId ? [] : await readBreaks({ ...step, ...release, component }, found)
  const chosen = newestBackups(found, claims, step).map((backup) => {
    const replica = backedUp.replicas.find(({ claim }) => claim === backup.claim)?.name ?? component
    return { ...backup, warning: breakWarning(backup, { found, breaks, replica }) }
  })
  if (unstarted?.volumes.every(({ atMs }) => chosen.some((one) => one.atMs === atMs))) return complete(unstarted)
  const startedAtMs = volumes.nowMs()
  const restore: Restore = {
    version: 2,
    id: step.id,
    startedAtMs,
    state: 'filling',
    isDeployed: release.isApplied,
    volumes: chosen,
    previous: purpose === 'restore' ? last : undefined,
    toolImage: step.toolImage,
  }
  return [{ backedUp: whole(step), restore: mode === 'restore' ? withEmptyVolumes(restore, lacking, step) : restore }]
}

/**
 * The claims of the nodes that can do without a backup, because their whole chain is restored. There are none if no node has
 * a backup. Throws `CLUSTER_NO_BACKUP` if their keys are unknown.
 */
function nodesWithoutBackup(step: RestoreChoice, found: readonly FoundBackup[]): readonly string[] {
  const { component, replicas } = step.backedUp
  const files = step.filesOf?.(component)
  if (files === undefined || replicas.length < whole(step).replicas.length) return []
  const claims = replicas.map(({ claim }) => claim)
  const lacking = claimsWithoutBackup(found, claims, step)
  if (lacking.length === 0 || lacking.length === claims.length) return []
  if (files.isListed || step.mode === 'beside') return lacking
  throw new CodedError(
    'CLUSTER_NO_BACKUP',
    `There is no backup of ${lacking.join(', ')}, and it is unknown which files such a node must keep. Nothing was changed.`,
    {
      hint: `List its keys and settings under \`ownFiles\` of ${component}, even if there are none, and deploy. It then syncs from the restored nodes.`,
    },
  )
}

function withEmptyVolumes(restore: Restore, claims: readonly string[], step: RestoreChoice): Restore {
  const { component } = step.backedUp
  const files = step.filesOf?.(component)
  const [newest] = restore.volumes.toSorted((one, other) => other.atMs - one.atMs)
  if (claims.length === 0 || files === undefined || newest === undefined) return restore
  const empty = claims.map((claim) => ({ claim, from: newest.from, id: '', atMs: newest.atMs, isEmpty: true }))
  return {
    ...restore,
    volumes: [...restore.volumes, ...empty],
    files: { own: [...files.own], votes: [...files.votes] },
    awaitsHead: componentsIn(step.release.description)[component]?.client === 'windlass',
  }
}

/** Refuses to restore one replica of a replicated cache, because its master would overwrite the restored data. */
function refusePartOfCache(step: RestoreChoice): void {
  const { component, replicas } = step.backedUp
  if (replicas.length === whole(step).replicas.length) return
  if (componentsIn(step.release.description)[component]?.kind !== 'cache') return
  throw new CodedError(
    'ROLLOUT_RESTORE_PARTIAL',
    `The other replicas of ${component} would overwrite the restored one.`,
    {
      hint: `Restore all with \`windlass restore ${component}\`. To rebuild one replica from the others, delete its claim and its pod.`,
    },
  )
}
