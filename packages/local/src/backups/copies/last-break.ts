import { statSync } from 'node:fs'
import type { LocalBackup } from '@windlass/target/local-backup'
import type { BackupRequest, DataBreak } from '@windlass/target/volumes'
import { ifReadable } from '../../files/file-facts.ts'
import type { Home } from '../../files/home.ts'
import { lostDataAtMs } from '../../state/backup-times.ts'
import type { DataPlace } from '../data-place.ts'
import { dataTool } from '../data-tool.ts'
import { breakBefore, ownTags, type Snapshot, tagValue } from './copy-tags.ts'

interface PresentData extends Pick<BackupRequest, 'breaks' | 'signal'> {
  readonly claim: string
  readonly backup: LocalBackup
  readonly places: readonly DataPlace[]
  /** The snapshots of the repository, the newest first. */
  readonly earlier: readonly Snapshot[]
}

/** Finds the last break in the data of a replica, which its next copy records. */
export async function findLastBreak(home: Home, data: PresentData): Promise<DataBreak | undefined> {
  const { claim, backup, earlier, breaks = [] } = data
  const copies = earlier.filter((one) => one.hostname === claim && tagValue(one, 'environment') === backup.environment)
  const own = copies.find(({ tags }) => ownTags(backup).every((tag) => tags.includes(tag)))
  const [known] = [own && breakBefore(own), ...breaks]
    .filter((one): one is DataBreak => one?.claim === claim)
    .toSorted((one, other) => other.atMs - one.atMs)
  // A new server has only the copies of the one that it replaces.
  const previous = own ?? copies[0]
  if (known?.isEndUnknown && known.atMs > (previous?.atMs ?? 0)) return known
  const atMs = previous && (await findEmptyStartMs(home, data, Math.max(previous.atMs, known?.atMs ?? 0)))
  return atMs === undefined ? known : { claim, kind: 'empty', atMs }
}

/** Returns when the present data was created, if that was after `sinceMs`. The files show this no matter who has started the program. */
async function findEmptyStartMs(home: Home, data: PresentData, sinceMs: number): Promise<number | undefined> {
  const { claim, backup, places, signal } = data
  // Some programs replace all their files at each save, so new files alone prove nothing. The databases of the presets do not.
  const mayBeEmptied = backup.preset !== undefined || (lostDataAtMs(home, claim) ?? 0) > sinceMs
  for (const { directory, prefix } of places) {
    const createdMs = ifReadable(() => statSync(directory).birthtimeMs) ?? 0
    if (!mayBeEmptied && createdMs <= sinceMs) continue
    const { fingerprint } = await dataTool({ kind: 'fingerprint', directories: [directory] }, { prefix, signal })
    const hasFiles = fingerprint !== undefined && fingerprint.newest.path !== ''
    if (hasFiles && fingerprint.oldestMs > sinceMs) return Math.floor(fingerprint.oldestMs)
  }
  return undefined
}
