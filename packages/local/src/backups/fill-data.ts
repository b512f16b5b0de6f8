import { chmodSync, existsSync, statSync } from 'node:fs'
import { mkdtempDisposable } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { DataResult, UnpackTask } from '@windlass/data/data-task'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import type {
  DataSource,
  EmptyRequest,
  FetchedVolume,
  FilledVolume,
  FillRequest,
  SourceRequest,
} from '@windlass/target/volumes'
import { containerRecordNames } from '../state/container-records.ts'
import { type BackupContext, backedUpSet, pauseReplica, resumeReplicas, setOf } from './backup-context.ts'
import { type DataMount, dataMountsOf } from './compose-mounts.ts'
import { bytesOfCopy, contentsOfCopy } from './copies/copies.ts'
import type { Origin } from './copies/copy-tags.ts'
import { type Repository, restic } from './copies/restic.ts'
import { type DataPlace, dataPlaceOf, presentPlaceOf } from './data-place.ts'
import { dataTool } from './data-tool.ts'
import { refuseOtherUsers } from './data-users.ts'
import { loaderOf } from './dump-commands.ts'
import { loadDump } from './load-dump.ts'
import { onlyMount } from './node-data.ts'
import { recordUsed, refuseLinkedDirectory, refuseTooLarge } from './refusals.ts'
import { stageData } from './staged-data.ts'
import { nodeSnapshotFile } from './take-backup.ts'

interface Filling extends FillRequest {
  readonly repository: Repository
  readonly directories: Origin['directories'] | undefined
  readonly places: readonly DataMount[]
}

/** Restores a copy as `claim`, beside the data of its replica. */
export async function fillFromCopy(context: BackupContext, request: FillRequest): Promise<FilledVolume> {
  const { backup: copy, claim, signal } = request
  const { resource, repository, backup } = backedUpSet(context, { ...request, formerName: copy.formerName })
  const { directories, dump } = await contentsOfCopy(repository, copy.id, request)
  recordUsed(context.home, repository)
  const load = dump && { id: copy.id, kind: dump, loader: loaderOf(dump, backup) }
  const targets = directories?.map(({ target }) => target) ?? ['']
  let failed: string[] = []
  const filled = await stageData(context, { ...request, replica: copy.claim, targets }, async (places) => {
    const filling = { ...request, repository, directories, places }
    if (load === undefined) return restoreFiles(context, filling)
    const replica = (await context.loadable(resource, signal)).find(({ name }) => name === copy.claim)
    if (replica === undefined) throw new Error(`The release has no replica ${copy.claim}.`)
    await restoreOwnership(context, filling)
    failed = await loadDump(context, { ...filling, ...load, replica, directory: join(context.home.data, claim) })
  })
  return { ...filled, failedStatements: failed.length > 0 ? failed : undefined }
}

async function restoreFiles(context: BackupContext, filling: Filling): Promise<void> {
  const { repository, backup, directories, places, claim, report, signal } = filling
  const bytes = await bytesOfCopy(repository, backup.id, filling)
  // Free space is checked only for a single disk, because the share of the copy that each of several disks gets is
  // unknown.
  if (new Set(places.map(({ directory }) => statSync(directory).dev)).size === 1)
    refuseTooLarge(places[0]?.directory ?? '', bytes)
  for (const { target, directory, prefix } of places) {
    const path = directories?.find((one) => one.target === target)?.path
    const source = path ? `${backup.id}:${path}` : backup.id
    await restic(repository, ['restore', '--quiet', '--sparse', source, '--target', directory], {
      report,
      signal,
      prefix,
    })
  }
  await restoreOwnership(context, filling)
  const dataDir = join(context.home.data, claim)
  const file = join(dataDir, nodeSnapshotFile)
  if (existsSync(file)) await context.nodeSnapshots?.restore({ file, dataDir, signal })
  deleteOwn(file)
}

async function restoreOwnership({ home }: BackupContext, { backup, claim, directories, places }: Filling) {
  for (const { target, directory, prefix } of places) {
    const original = directories?.find((one) => one.target === target)
    const ownership = original?.ownership ?? (await presentOwnership(join(home.data, backup.claim)))
    const isContainer = directory !== join(home.data, claim)
    if (ownership && isContainer) await dataTool({ kind: 'set-ownership', directory, ownership }, { prefix })
    else if (ownership) chmodSync(directory, ownership.mode)
  }
}

/** A copy that does not record the mode of its top directory gets that of the present data. */
async function presentOwnership(dataDirectory: string) {
  const place = presentPlaceOf(dataDirectory)
  return place && (await dataTool({ kind: 'read-ownership', directories: [place.directory] }, place)).ownerships?.[0]
}

/** Creates `claim` as an empty directory or volume, beside the data of its node. */
export function fillEmpty(context: BackupContext, request: EmptyRequest): Promise<FilledVolume> {
  const { replica, task, files } = request
  return stageData(context, request, async (places) => {
    const [place, other] = places
    // One of several mounts may have the keys, under names that are unknown.
    if (place === undefined || other !== undefined)
      throw new CodedError(
        'LOCAL_DATA_FAILED',
        `${replica} has no backup, and it is unknown which mount has its chain.`,
        {
          hint: `Nothing was changed. Stop ${replica}, restore the other nodes by their names, and resync it from one of them.`,
        },
      )
    refuseLinkedDirectory(join(context.home.data, replica), files.own)
    await dataTool({ ...task, directory: place.directory }, { ...request, prefix: place.prefix })
  })
}

/** Fills `claim` from a sibling or an archive, beside the data of its node. */
export async function fillFromSource(context: BackupContext, request: SourceRequest): Promise<FetchedVolume> {
  const { source, replica, dataPath } = request
  // In a data directory, files of these names would pass for Windlass's own records.
  const records = setOf(request).set.container ? [] : containerRecordNames.map((name) => `/${name}`)
  const files = { ...request.files, own: [...request.files.own, ...records] }
  let fetched: DataResult = {}
  const filled = await stageData(
    context,
    { ...request, targets: dataPath ? [dataPath] : undefined },
    async (places) => {
      const { directory: to, prefix, target } = onlyMount(replica, places)
      for (const name of [replica, ...(source.kind === 'sibling' ? [source.name] : [])])
        refuseLinkedDirectory(join(context.home.data, name), files.own)
      // The exchange also refuses data that other containers use, but only after the download.
      const suffix = request.claim.slice(replica.length)
      if (target !== '')
        refuseOtherUsers(context.home, { replica, stopping: [replica], directories: [to.slice(0, -suffix.length)] })
      fetched = await (source.kind === 'sibling'
        ? copySibling(context, { ...request, files, source }, { directory: to, prefix })
        : unpackArchive({ ...source, kind: 'unpack', to, files }, { ...request, prefix }))
    },
  )
  return { ...fetched, ...filled }
}

async function unpackArchive(task: UnpackTask, run: SourceRequest & Pick<DataPlace, 'prefix'>): Promise<DataResult> {
  const { upload } = run
  if (upload === undefined) return dataTool(task, run)
  const { withUpload } = await import('@windlass/data/upload')
  // Only this user can enter the directory of the socket.
  await using directory = await mkdtempDisposable(join(tmpdir(), 'windlass-'))
  const listen = { path: join(directory.path, 'upload') }
  return await withUpload({ ...run, upload, connect: () => connect(listen) }, (signal) =>
    dataTool({ ...task, listen }, { ...run, signal }),
  )
}

/** The pause of the donor ends with this process, even if that is killed. */
async function copySibling(
  context: BackupContext,
  request: SourceRequest & { readonly source: Extract<DataSource, { kind: 'sibling' }> },
  to: DataPlace,
): Promise<DataResult> {
  const { home } = context
  const { source, files, dataPath, signal } = request
  const { name, ordinal, component } = source
  const { resource, set } = setOf({ ...request, component })
  const compose = set.replicas.find((replica) => replica.name === name)?.compose
  const from = compose
    ? onlyMount(name, dataMountsOf(home, { name, compose }, dataPath ? [dataPath] : undefined))
    : dataPlaceOf(join(home.data, name))
  try {
    const why = `is stopped while ${request.replica} gets its data`
    await pauseReplica(context, { id: resource.id, name, ordinal }, { why, data: 'whole', signal })
    const prefix = from.prefix.length > 0 ? from.prefix : to.prefix
    return await dataTool({ kind: 'copy', from: from.directory, to: to.directory, files }, { ...request, prefix })
  } finally {
    await resumeReplicas(context, { id: resource.id, names: [name] }, signal)
  }
}
