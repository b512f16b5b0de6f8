import { CodedError } from '@windlass/errors/coded-error'
import type { BackupPlace } from '@windlass/target/drill'
import { listCollection } from '../api/live/collection.ts'
import { type LiveObject, timeMs } from '../api/live/live-object.ts'
import type { Place } from '../api/ownership.ts'
import { type BackedUp, claimOf, replicaOf } from './backed-up.ts'
import { runPod } from './run-pod.ts'

/** A backup of one volume. */
export interface FoundBackup {
  /** Claim of the volume: `data-shop-database-0`. */
  readonly claim: string
  readonly from: BackupPlace
  /** Name of the VolumeSnapshot, ID of the copy, or path of the archive. */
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

/** The places that a component has backups in, the fastest first. */
export function placesOf({ method, copies }: BackedUp): readonly BackupPlace[] {
  return method === 'snapshot' && copies ? [method, 'copy'] : [method]
}

/** The backups of a component in one place, the newest first. Throws `CLUSTER_NO_BACKUP` if it keeps none there. */
export async function listBackups(place: Place, backedUp: BackedUp, from: BackupPlace, signal: AbortSignal) {
  const list = { snapshot: listSnapshots, copy: listCopies, archive: listArchives }[from]
  return (await list(place, backedUp, signal)).toSorted((one, other) => other.atMs - one.atMs)
}

async function listSnapshots(place: Place, { component }: BackedUp, signal: AbortSignal) {
  const { connection, namespace, stack } = place
  const labelSelector = `app.kubernetes.io/name=${component}-backup,app.kubernetes.io/instance=${stack}`
  const path = `/apis/snapshot.storage.k8s.io/v1/namespaces/${namespace}/volumesnapshots`
  const { objects } = await listCollection({
    connection,
    collection: { path, labelSelector, detail: 'whole' },
    signal,
  })
  return (objects as readonly VolumeSnapshot[]).map(
    ({ metadata, spec, status }): FoundBackup => ({
      claim: spec.source.persistentVolumeClaimName ?? '',
      from: 'snapshot',
      id: metadata.name,
      atMs: timeMs(status?.creationTime ?? metadata.creationTimestamp),
      size: status?.restoreSize,
      problem: status?.readyToUse ? undefined : (status?.error?.message ?? incomplete),
    }),
  )
}

/** An archive has the chain of any one node, and so suits all of them. Its name starts with its time. */
async function listArchives(place: Place, backedUp: BackedUp, signal: AbortSignal): Promise<readonly FoundBackup[]> {
  const { setName, backup: template, replicas } = backedUp
  const name = `${setName}-archives-${Date.now().toString(36)}`
  // The image of the command has no shell.
  const command = ['/usr/local/bin/node', '-p', "fs.globSync('/backup/**/*.snapshot').join('\\n')"]
  const output = await runPod(place, { name, template, command, args: [], signal })
  return [...output.matchAll(/^.*\/([\d-]{10})T(\d\d)-(\d\d)-(\d\d)Z-block-.*$/gm)].flatMap(([id, day, ...time]) => {
    const atMs = Date.parse(`${day}T${time.join(':')}Z`)
    return Array.from({ length: replicas }, (_, index) => ({
      claim: claimOf(backedUp, index),
      from: 'archive',
      id,
      atMs,
    }))
  })
}

async function listCopies(place: Place, { component, setName, copies }: BackedUp, signal: AbortSignal) {
  if (copies === undefined)
    throw new CodedError('CLUSTER_NO_BACKUP', `${component} has no copies outside the cluster.`, {
      hint: 'Add `copies` to its backup, and deploy it.',
    })
  const name = `${setName}-copies-${Date.now().toString(36)}`
  const output = await runPod(place, { name, template: copies, args: ['list'], signal })
  const json = output.split('\n').find((line) => line.startsWith('[')) ?? '[]'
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
    .filter((copy) => replicaOf(copy).startsWith(`${setName}-`))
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
  options: BackupChoice & {
    readonly backedUp: BackedUp
    readonly claims: readonly string[]
    readonly signal: AbortSignal
  },
): Promise<readonly FoundBackup[]> {
  const { backedUp, claims, sinceMs = 0, atMs = Number.POSITIVE_INFINITY, from, signal } = options
  const found: FoundBackup[] = []
  for (const kind of from ? [from] : placesOf(backedUp)) {
    const listed = await listBackups(place, backedUp, kind, signal)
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
