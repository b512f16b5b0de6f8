import { CodedError } from '@windlass/errors/coded-error'
import { jsonIn } from '@windlass/interfaces/json-text'
import {
  type DataBreak,
  type FoundBackup,
  type HoldRequest,
  type ListRequest,
  newerFormat,
} from '@windlass/target/volumes'
import { z } from 'zod'
import { listCollection, patchObject } from '../api/live/collection.ts'
import { type LiveObject, timeMs } from '../api/live/live-object.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { type BackedUp, claimOf, copiesUnder, type DataSet, isClaimOf } from './backed-up.ts'
import { claimsPath, type LiveClaim } from './bind-volumes.ts'
import { type LoneRun, runAlone } from './run-alone.ts'
import { type PodRun, runPod } from './run-pod.ts'

type Listing = ListRequest & Pick<LoneRun, 'dataOf'>

const incomplete = 'it is not complete'

export interface VolumeSnapshot extends LiveObject {
  readonly spec: { readonly source: { readonly persistentVolumeClaimName?: string } }
  readonly status?: {
    readonly readyToUse?: boolean
    readonly creationTime?: string
    readonly restoreSize?: string
    readonly error?: { readonly message?: string }
  }
}

/** The backups of a component in one place, the newest first. */
export async function listBackups(
  scope: NamespaceScope,
  backedUp: BackedUp,
  request: Listing,
): Promise<readonly FoundBackup[]> {
  const { from, formerName } = request
  const list = { snapshot: listSnapshots, copy: listCopies, archive: listArchives }[from]
  const setName = formerName === undefined ? backedUp.setName : `${scope.stack}-${formerName}`
  // An archive is on a volume of the component, whatever its name was.
  const owner = from === 'archive' ? backedUp.setName : setName
  return (await list(scope, backedUp, request))
    .filter(({ claim }) => isClaimOf({ ...backedUp, setName: owner }, claim))
    .map((backup) => ({
      ...backup,
      claim: backup.claim.replace(`${backedUp.volume}-${owner}`, `${backedUp.volume}-${backedUp.setName}`),
      formerName,
    }))
    .toSorted((one, other) => other.atMs - one.atMs)
}

/** Finds the claims whose volumes were provisioned empty. A restore binds its claims itself. */
export async function findEmptyStarts(
  scope: NamespaceScope,
  dataSet: DataSet,
  signal: AbortSignal,
): Promise<readonly DataBreak[]> {
  const collection = { path: claimsPath(scope), detail: 'whole' } as const
  const { objects } = await listCollection({ connection: scope.connection, collection, signal })
  return (objects as readonly LiveClaim[])
    .filter(({ metadata, spec }) => isClaimOf(dataSet, metadata.name) && !spec?.dataSource)
    .filter(({ metadata }) => metadata.annotations?.['volume.kubernetes.io/storage-provisioner'])
    .map(({ metadata }) => ({ claim: metadata.name, kind: 'empty', atMs: timeMs(metadata.creationTimestamp) }))
}

/** Runs a pod that only reads. */
function read(
  scope: NamespaceScope,
  { companions }: BackedUp,
  run: Listing & Pick<PodRun, 'name' | 'template' | 'command' | 'args'>,
): Promise<string> {
  if (!run.isApplied) return runAlone(scope, { ...run, companions })
  run.report(`starting the temporary pod ${run.name}, which is deleted afterwards`)
  return runPod(scope, run)
}

/** The script of a backup counts and deletes only the snapshots with its own name in their label. */
function snapshotNames({ backup }: BackedUp, formerName?: string) {
  const usual = formerName ? `${formerName}-backup` : backup.metadata?.labels?.['app.kubernetes.io/name']
  return { usual, held: usual?.replace(/(-backup)?$/, '-held') }
}

export async function holdSnapshots(
  { connection, namespace }: NamespaceScope,
  backedUp: BackedUp,
  { backups, isHeld, signal }: HoldRequest,
): Promise<void> {
  const labels = { 'app.kubernetes.io/name': snapshotNames(backedUp)[isHeld ? 'held' : 'usual'] }
  const path = `/apis/snapshot.storage.k8s.io/v1/namespaces/${namespace}/volumesnapshots`
  for (const { id } of backups) await patchObject(connection, `${path}/${id}`, { metadata: { labels } }, { signal })
}

async function listSnapshots(scope: NamespaceScope, backedUp: BackedUp, { formerName, signal }: Listing) {
  const { connection, namespace, stack } = scope
  const { usual, held } = snapshotNames(backedUp, formerName)
  const labelSelector = `app.kubernetes.io/name in (${usual},${held}),app.kubernetes.io/instance=${stack}`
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
async function listArchives(
  scope: NamespaceScope,
  backedUp: BackedUp,
  request: Listing,
): Promise<readonly FoundBackup[]> {
  const { setName, backup: template, replicas } = backedUp
  const name = `${setName}-archives-${Date.now().toString(36)}`
  // The image of the command has no shell.
  const command = ['/usr/local/bin/node', '-p', "fs.globSync('/backup/**/*.snapshot').join('\\n')"]
  const output = await read(scope, backedUp, { ...request, name, template, command, args: [] })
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

const entriesSchema = z.array(
  z.object({
    id: z.string(),
    time: z.string(),
    hostname: z.string(),
    tags: z.array(z.string()).default([]),
    summary: z.object({ total_bytes_processed: z.number() }).optional(),
  }),
)

/** Reads the result of `restic snapshots --json` from the log of a pod, which also holds its warnings. */
export function copiesIn(log: string): z.infer<typeof entriesSchema> | undefined {
  return entriesSchema.safeParse(jsonIn(log.split('\n').findLast((line) => line.startsWith('[')) ?? '')).data
}

async function listCopies(
  scope: NamespaceScope,
  backedUp: BackedUp,
  request: Listing,
): Promise<readonly FoundBackup[]> {
  const { formerName } = request
  const template = copiesUnder(backedUp, formerName && `${scope.stack}-${formerName}`)
  if (template === undefined) return []
  const name = `${backedUp.setName}-copies-${Date.now().toString(36)}`
  const output = await read(scope, backedUp, { ...request, name, template, args: ['list'] })
  const lines = output.split('\n')
  const entries = copiesIn(output)
  if (entries === undefined)
    throw new CodedError(
      'CLUSTER_BACKUP_POD_FAILED',
      `The pod ${name} has printed no list of copies: ${output.slice(-300)}`,
      {
        hint: 'Check that `copies.image` has restic, and run the command again.',
      },
    )
  // Restic passes over an entry that it cannot read.
  for (const warning of lines.filter((line) => line.startsWith('Ignoring'))) request.report(`warning: ${warning}`)
  const variable = (wanted: string) => template.spec?.containers[0]?.env?.find((one) => one.name === wanted)?.value
  const problemOf = (id: string, tags: readonly string[]) => {
    // The first copies had no tags with values.
    const values: Readonly<Record<string, string>> = Object.fromEntries(tags.map((tag) => tag.split('=')))
    if (entries.some((note) => note.tags.includes(`incomplete=${id.slice(0, 8)}`))) return incomplete
    for (const owner of ['environment', 'cluster']) {
      const own = variable(`COPIES_${owner.toUpperCase()}`)
      if (own !== undefined && (values[owner] ?? own) !== own) return `it is of the ${owner} ${values[owner]}`
    }
    return (values['format'] ?? '1') === '1' ? undefined : newerFormat
  }
  return entries.map(({ id, time, hostname: claim, tags, summary }) => ({
    claim,
    from: 'copy',
    id,
    atMs: Date.parse(time),
    sizeBytes: summary?.total_bytes_processed,
    problem: problemOf(id, tags),
  }))
}
