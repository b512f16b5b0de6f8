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

const incomplete = 'it is not complete'
const newer = 'a newer version of Windlass wrote it'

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
      problem: status?.readyToUse ? undefined : (status?.error?.message ?? incomplete),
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
  const listed = JSON.parse(json) as readonly { id: string; time: string; hostname: string; tags: string[] }[]
  const own = copies.spec?.containers[0]?.env?.find(({ name }) => name === 'COPIES_ENVIRONMENT')?.value
  const problemOf = (id: string, tags: readonly string[]) => {
    // The first copies had no tags with values.
    const { format = '1', environment = own } = Object.fromEntries(tags.map((tag) => tag.split('=')))
    if (listed.some((note) => note.tags.includes(`incomplete=${id.slice(0, 8)}`))) return incomplete
    if (environment !== (own ?? environment)) return `it is of the environment ${environment}`
    return format === '1' ? undefined : newer
  }
  return listed
    .map(
      ({ id, time, hostname: claim, tags }): FoundBackup => ({
        claim,
        from: 'copy',
        id,
        atMs: Date.parse(time),
        problem: problemOf(id, tags),
      }),
    )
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
    const listed = await (kind === 'snapshot' ? listSnapshots : listCopies)(place, of, signal)
    found.push(...listed.filter((one) => claims.includes(one.claim) && one.atMs >= sinceMs && one.atMs <= atMs))
    // Passing over a complete backup of this release would silently lose data.
    const whole = found.filter(({ problem }) => problem === undefined || problem === newer)
    const chosen = claims.flatMap((claim) => whole.find((backup) => backup.claim === claim) ?? [])
    if (chosen.length === claims.length && chosen.every(({ problem }) => problem === undefined)) return chosen
  }
  const bad = found.find(({ problem }) => problem !== undefined)
  const why = bad ? ` The ${bad.from} of ${new Date(bad.atMs).toISOString()} is refused: ${bad.problem}.` : ''
  throw new CodedError(
    'CLUSTER_NO_BACKUP',
    `There is no usable backup of ${claims.join(', ')}.${why} Nothing was changed.`,
    {
      hint: '`windlass backup list` shows all backups; --at chooses an earlier one.',
    },
  )
}
