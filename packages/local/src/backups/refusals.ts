import { existsSync, statfsSync, statSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { isAbsolute, join } from 'node:path'
import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'
import { digestOf } from '@windlass/target/canonical-json'
import { replacementFinder } from '../compose/replacements.ts'
import { writeFileAtomic } from '../files/atomic-file.ts'
import {
  entriesOf,
  fileAt,
  ifReadable,
  isDirectory,
  isExecutable,
  isInside,
  realDirectory,
} from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import type { DataMount } from './compose-mounts.ts'
import type { Repository } from './copies/restic.ts'

/* What restic would do without complaint, and should not. Each throws `LOCAL_BACKUP_FAILED`. */

/** restic copies a link, not what is behind it. A link to a program is no data. */
export async function refuseLinkedData(directory: string, root = realDirectory(directory)): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true }).catch(mayFail({ fallback: [] }))) {
    const path = join(directory, entry.name)
    if (entry.isDirectory()) await refuseLinkedData(path, root)
    if (!entry.isSymbolicLink()) continue
    const [behind, file] = [realDirectory(path), fileAt(path)]
    const isData = file ? !isExecutable(file) : isDirectory(path)
    if (isData && !isInside(behind, root))
      throw new CodedError('LOCAL_BACKUP_FAILED', `${path} is a link to ${behind}, which a copy would not hold.`, {
        hint: 'Move those files into the data directory. To use another disk, put the whole state directory on it.',
      })
  }
}

/** A container outlives a directory that it mounts. Stopping it for a copy would lose the files that it still has open. */
export function refuseDeletedMount(replica: string, { directory, target }: DataMount): void {
  // A directory that this user may not enter is read through the engine.
  const isDeleted = ifReadable(() => statSync(directory, { throwIfNoEntry: false }) === undefined)
  if (!isDeleted) return
  throw new CodedError('LOCAL_BACKUP_FAILED', `${directory}, which ${replica} mounts at ${target}, does not exist.`, {
    hint: 'Mount its disk, restore it with `windlass restore`, or leave it out with `paths`.',
  })
}

/** A copy of the data that compose has left behind would pass for the newest backup. A watcher reports only the message. */
export function refuseAbandonedData(home: Home, replicas: readonly DesiredReplica[]): void {
  const replacementOf = replacementFinder(home)
  for (const replica of replicas) {
    const otherData = replacementOf(replica)?.otherData
    if (otherData === undefined) continue
    throw new CodedError(
      'LOCAL_BACKUP_FAILED',
      `Compose has run ${replica.name} with ${otherData}, which no backup holds until you run \`windlass up --detach\`.`,
      { hint: 'Take the service back from compose with that command, and repeat the backup.' },
    )
  }
}

/** The restore of a dump empties all mounts of its backup, also one with other files, such as init scripts. */
export function refuseSeveralMounts(replica: string, mounts: readonly DataMount[]): void {
  if (mounts.length < 2) return
  const targets = mounts.map(({ target }) => target).join(', ')
  throw new CodedError('LOCAL_BACKUP_FAILED', `${replica} writes to ${targets}, but a dump holds only its database.`, {
    hint: 'Name the mount with the database under `paths` of the backup, and deploy.',
  })
}

const usedMark = (home: Home, { address }: Repository) =>
  join(home.records, `copied-to-${digestOf(address).slice(0, 16)}.json`)

/** Without its disk, a directory would get a new repository on the disk below, which the next mount hides. */
export function refuseMissingDisk(home: Home, repository: Repository): void {
  const { address } = repository
  if (!isAbsolute(address) || existsSync(address) || !existsSync(usedMark(home, repository))) return
  throw new CodedError('LOCAL_BACKUP_FAILED', `${address} had the earlier copies, and is gone.`, {
    hint: 'Mount its disk. To begin again without those copies, create that directory.',
  })
}

export function recordUsed(home: Home, repository: Repository): void {
  const mark = usedMark(home, repository)
  if (!existsSync(mark)) writeFileAtomic(mark, JSON.stringify({ version: 1 }), { durable: true })
}

/** A full disk would also stop the replicas that run. */
export function refuseTooLarge(directory: string, bytes: number): void {
  const disk = ifReadable(() => statfsSync(directory))
  if (disk === undefined || bytes < disk.bavail * disk.bsize) return
  const [neededMiB, freeMiB] = [Math.ceil(bytes / 2 ** 20), Math.floor((disk.bavail * disk.bsize) / 2 ** 20)]
  throw new CodedError(
    'LOCAL_BACKUP_FAILED',
    `The copy needs ${neededMiB} MiB, and its disk has ${freeMiB} MiB free.`,
    {
      hint: 'The present data is unchanged. Make room and repeat the command.',
    },
  )
}

/** An exchange would move the link and not the data behind it, so the node would end up on another disk. */
export function refuseLinkedDirectory(directory: string, kept: readonly string[]): void {
  for (const entry of entriesOf(directory).filter((one) => one.isSymbolicLink() && !kept.includes(one.name))) {
    const path = join(directory, entry.name)
    if (isDirectory(path) && !isInside(realDirectory(path), realDirectory(directory)))
      throw new CodedError(
        'LOCAL_DATA_FAILED',
        `${path} is a link to ${realDirectory(path)}, which cannot be exchanged.`,
        {
          hint: `To use another disk, put the whole state directory on it. If the link holds no chain data, pass --keep ${entry.name}.`,
        },
      )
  }
}
