import { CodedError } from '@windlass/errors/coded-error'
import { listCollection } from '../api/live/collection.ts'
import { type LiveObject, timeMs } from '../api/live/live-object.ts'
import type { Place } from '../api/ownership.ts'
import type { BackedUp } from './backed-up.ts'
import { runPod } from './run-pod.ts'

export type BackupPlace = 'snapshot' | 'copy'

/** A backup of one volume. */
export interface FoundBackup {
  /** Claim of the volume: `data-shop-database-0`. */
  readonly claim: string
  readonly from: BackupPlace
  /** Name of the VolumeSnapshot, or ID of the copy. */
  readonly id: string
  /** When the data was as in the backup. */
  readonly atMs: number
  /** Size of the volume that a snapshot needs. */
  readonly size?: string | undefined
  /** Why it cannot be restored. */
  readonly problem?: string | undefined
}

interface VolumeSnapshot extends LiveObject {
  readonly spec: { readonly source: { readonly persistentVolumeClaimName?: string } }
  readonly status?: {
    readonly readyToUse?: boolean
    readonly creationTime?: string
    readonly restoreSize?: string
    readonly error?: { readonly message?: string }
  }
}

/** The snapshots of a component, the newest first. */
export async function listSnapshots(place: Place, { component }: BackedUp, signal: AbortSignal) {
  const { connection, namespace, stack } = place
  const labelSelector = `app.kubernetes.io/name=${component}-backup,app.kubernetes.io/instance=${stack}`
  const path = `/apis/snapshot.storage.k8s.io/v1/namespaces/${namespace}/volumesnapshots`
  const { objects } = await listCollection({
    connection,
    collection: { path, labelSelector, detail: 'whole' },
    signal,
  })
  const found = (objects as readonly VolumeSnapshot[]).map(
    ({ metadata, spec, status }): FoundBackup => ({
      claim: spec.source.persistentVolumeClaimName ?? '',
      from: 'snapshot',
      id: metadata.name,
      atMs: timeMs(status?.creationTime ?? metadata.creationTimestamp),
      size: status?.restoreSize,
      problem: status?.readyToUse ? undefined : (status?.error?.message ?? 'it is not complete'),
    }),
  )
  return found.toSorted((one, other) => other.atMs - one.atMs)
}

/** The copies of a component outside the cluster, the newest first. Throws `CLUSTER_NO_BACKUP` if it has none. */
export async function listCopies(place: Place, { component, setName, copies }: BackedUp, signal: AbortSignal) {
  if (copies === undefined)
    throw new CodedError('CLUSTER_NO_BACKUP', `${component} has no copies outside the cluster.`, {
      hint: 'Add `copies` to its backup, and deploy it.',
    })
  const name = `${setName}-copies-${Date.now().toString(36)}`
  const said = await runPod(place, { name, template: copies, args: ['list'], signal })
  const json = said.split('\n').find((line) => line.startsWith('[')) ?? '[]'
  const found = (JSON.parse(json) as readonly { id: string; time: string; hostname: string }[]).map(
    ({ id, time, hostname }): FoundBackup => ({ claim: hostname, from: 'copy', id, atMs: Date.parse(time) }),
  )
  return found
    .filter(({ claim }) => claim.startsWith(`data-${setName}-`))
    .toSorted((one, other) => other.atMs - one.atMs)
}

/** Limits the backups to choose from. */
export interface BackupChoice {
  readonly sinceMs?: number | undefined
  readonly atMs?: number | undefined
  readonly from?: BackupPlace | undefined
}

/**
 * The newest usable backup of each claim that is not later than `atMs`. Snapshots are preferred, because they are
 * restored faster. Throws `CLUSTER_NO_BACKUP`.
 */
export async function chooseBackups(
  place: Place,
  options: BackupChoice & { readonly of: BackedUp; readonly claims: readonly string[]; readonly signal: AbortSignal },
): Promise<readonly FoundBackup[]> {
  const { of, claims, sinceMs = 0, atMs = Number.POSITIVE_INFINITY, from, signal } = options
  const found: FoundBackup[] = []
  for (const kind of ['snapshot', 'copy'] as const) {
    if ((from ?? kind) !== kind || (from === undefined && kind === 'copy' && !of.copies)) continue
    found.push(...(await (kind === 'snapshot' ? listSnapshots : listCopies)(place, of, signal)))
    const usable = found.filter(
      (backup) => backup.problem === undefined && backup.atMs >= sinceMs && backup.atMs <= atMs,
    )
    const chosen = claims.flatMap((claim) => usable.find((backup) => backup.claim === claim) ?? [])
    if (chosen.length === claims.length) return chosen
  }
  const problem = found.find((backup) => backup.problem !== undefined)?.problem
  throw new CodedError('CLUSTER_NO_BACKUP', `There is no usable backup of ${claims.join(', ')}. Nothing was changed.`, {
    hint: `\`windlass backup list\` shows all backups${problem === undefined ? '' : `; the last snapshot failed: ${problem}`}.`,
  })
}
