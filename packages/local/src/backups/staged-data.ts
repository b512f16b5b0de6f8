import { existsSync, lstatSync, mkdirSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { CodedError } from '@windlass/errors/coded-error'
import type { FilledVolume, VolumeRequest } from '@windlass/target/volumes'
import { z } from 'zod'
import { listFiles } from '../files/atomic-file.ts'
import { ifReadable } from '../files/file-facts.ts'
import { ensureHome, type Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { askRuntime, commandRuntime, findContainerRuntime } from '../processes/container-runtime.ts'
import { newContainerName, recordVolume, volumeOf } from '../state/container-records.ts'
import { readDesiredSet } from '../state/desired-set.ts'
import { claimVolumes } from '../state/volumes.ts'
import { type BackupContext, pauseReplica, setOf } from './backup-context.ts'
import { type ComposeReplica, type DataMount, dataMountsOf, ensureMounts, lacksVolume } from './compose-mounts.ts'
import { dataPlaceOf } from './data-place.ts'
import { dataTool } from './data-tool.ts'
import { loadContainerOf, removeIsolatedContainer } from './drill/isolated-replica.ts'

/*
 * Here a claim is the name of a replica, or that name with a suffix. Its volume is a directory below `data`, or for a compose
 * service one beside each of its mounts, with the same suffix. A record would not follow a rename, so a directory is known by
 * its inode and the time of its creation.
 */

const mountsSchema = z.array(
  z.object({
    target: z.string(),
    directory: z.string(),
    prefix: z.array(z.string()).readonly(),
    identity: z.string().optional(),
  }),
)

const stagedFile = defineFile({
  name: 'volumes/*.staged',
  schema: mountsSchema,
  onDamage: 'refuse',
  spare: 'if-damaged',
  loss: 'The places of restored or replaced data are unknown.',
  remedy: 'Put it back from a backup of the state directory.',
})

function identityOf(path: string): string | undefined {
  const stats = lstatSync(path, { throwIfNoEntry: false, bigint: true })
  return stats && `${stats.ino}-${stats.birthtimeMs}`
}

/** One directory of a volume. */
export interface VolumePart {
  /** The current path of the directory; `undefined` if the directory was deleted. */
  readonly path: string | undefined
  /** The data of a compose service belongs to this mount. */
  readonly mount?: DataMount
}

export function partsOf(home: Home, volume: string): readonly VolumePart[] {
  const find = (parent: string, start: string, identity: string | undefined) =>
    listFiles(parent)
      .filter((name) => name.startsWith(start))
      .map((name) => join(parent, name))
      .find((path) => identityOf(path) === identity)
  if (!volume.startsWith('[')) return [{ path: find(home.data, '', volume) }]
  return mountsSchema.parse(JSON.parse(volume)).map(({ identity, ...mount }) => ({
    mount,
    path: find(dirname(mount.directory), basename(mount.directory), identity),
  }))
}

function volumeOfMounts(mounts: readonly DataMount[], suffix: string): string | undefined {
  const found = mounts.map((mount) => ({ ...mount, identity: identityOf(`${mount.directory}${suffix}`) }))
  const present = found.filter(({ identity }) => identity !== undefined)
  return present.length > 0 ? JSON.stringify(present) : undefined
}

interface StageRequest extends VolumeRequest {
  readonly replica: string
  readonly claim: string
  /** Only the mounts of a compose service at these paths are filled. By default, all are. */
  readonly targets?: readonly string[] | undefined
}

/** Creates the empty directories of `claim` beside the data of a replica, and lets `fill` write them. A failure deletes them. */
export async function stageData(
  context: BackupContext,
  request: StageRequest,
  fill: (places: readonly DataMount[]) => Promise<void>,
): Promise<FilledVolume> {
  const { home } = context
  const { replica: name, claim } = request
  const { resource, set } = setOf(request)
  const compose = set.replicas.find((replica) => replica.name === name)?.compose
  const [present, directory] = [join(home.data, name), join(home.data, claim)]
  ensureHome(home)
  if (compose === undefined) refuseOtherDisk(present)
  await discardStaged(home, claim)
  mkdirSync(directory, { mode: 0o700 })
  claimVolumes(home, resource.id, [directory])
  try {
    if (compose) return await stageMounts(context, { ...request, name, compose }, fill)
    if (set.container) {
      const runtime = findContainerRuntime(`${resource.component} is a container`)
      const volume = { runtime, name: newContainerName(directory) }
      recordVolume(directory, volume)
      await commandRuntime(runtime, ['volume', 'create', volume.name])
    }
    await fill([{ ...dataPlaceOf(directory), target: '' }])
    return { restored: identityOf(directory) ?? '', replaced: identityOf(present) }
  } catch (error) {
    // The next attempt begins again, and what is there may have filled the disk.
    await discardStaged(home, claim)
    throw error
  }
}

/** The path of the record about staged data. The record is kept outside the data, whose source may be untrusted. */
export const stagedRecordOf = (home: Home, claim: string) => stagedFile.pathIn(home, claim)

async function stageMounts(
  context: BackupContext,
  request: StageRequest & ComposeReplica,
  fill: (places: readonly DataMount[]) => Promise<void>,
): Promise<FilledVolume> {
  const { home } = context
  const { name, claim, targets, signal } = request
  const { id } = setOf(request).resource
  const desired = readDesiredSet(home, id)?.replicas.find((replica) => replica.name === name)
  // A replica that has lost a volume is paused, or it would start on the empty volume that `ensureMounts` creates.
  const why = 'has lost a volume, and waits for `windlass restore`'
  if (desired && lacksVolume(home, request))
    await pauseReplica(context, { ...desired, id }, { why, data: 'unfinished', signal })
  await ensureMounts(home, request, targets)
  const mounts = dataMountsOf(home, request, targets)
  for (const { directory } of mounts) refuseOtherDisk(directory)
  const suffix = claim.slice(name.length)
  const staged = mounts.map((mount) => ({ ...mount, directory: `${mount.directory}${suffix}` }))
  stagedFile.write(stagedRecordOf(home, claim), staged)
  for (const { directory } of staged) mkdirSync(directory, { recursive: true })
  await fill(staged)
  return { restored: volumeOfMounts(mounts, suffix) ?? '', replaced: volumeOfMounts(mounts, '') }
}

function refuseOtherDisk(directory: string): void {
  const stats = lstatSync(directory, { throwIfNoEntry: false })
  if (stats === undefined || (stats.isDirectory() && stats.dev === statSync(dirname(directory)).dev)) return
  throw new CodedError(
    'LOCAL_BACKUP_FAILED',
    `${directory} is a link or a disk of its own, so it cannot be exchanged.`,
    {
      hint: `Nothing was changed. Put all of ${dirname(directory)} on that disk, or restore with restic itself.`,
    },
  )
}

/** Deletes what {@link stageData} has made. */
export async function discardStaged(home: Home, claim: string): Promise<void> {
  const directory = join(home.data, claim)
  const mounts = stagedFile.read(stagedRecordOf(home, claim))
  const volume = volumeOf(directory)
  // After a power loss, the container that was loading a dump is still there.
  const runtime = volume?.runtime ?? (mounts && ifReadable(() => findContainerRuntime(`${claim} is of a container`)))
  if (runtime) removeIsolatedContainer(runtime, loadContainerOf(directory))
  for (const { directory: staged, prefix } of mounts ?? [])
    if (existsSync(staged)) await dataTool({ kind: 'delete', directory: staged }, { prefix })
  deleteOwn(stagedRecordOf(home, claim))
  if (volume) askRuntime(volume.runtime, ['volume', 'rm', '--force', volume.name])
  deleteOwn(directory)
}
