import { chmodSync, cpSync, existsSync, lstatSync, mkdirSync, renameSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { setImmediate as yieldToTimers } from 'node:timers/promises'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { systemCode } from '@windlass/errors/describe-error'
import { wasReleased } from '../code/code-store.ts'
import { keepingPlace } from '../code/kept-files.ts'
import { syncDirectory } from '../files/atomic-file.ts'
import { entriesOf, inRealDirectory, isInside, realDirectory } from '../files/file-facts.ts'
import { type Home, setPrefix } from '../files/home.ts'
import { identifyProcess, signalProcess } from '../processes/process-identity.ts'
import { processesOf } from '../processes/stray-processes.ts'
import { hasDamagedSet, readDesiredSets } from '../state/desired-set.ts'
import {
  appOf,
  buildFile,
  externalDirectoryOf,
  listReleasePaths,
  locationFile,
  locationRecordOf,
  readBuiltRelease,
  releasePath,
  releaseRecordOf,
  releasesOf,
} from '../state/release-directories.ts'
import { attemptsRecordOf, buildLogOf } from './build-attempts.ts'
import { isHolder, vanishedHolders } from './file-holders.ts'
import { forgetInventory, writtenIn } from './inventory.ts'

/** Each component keeps this many of its newest directories, besides those that are in use. */
const keptReleases = 5

export const scratchOf = (release: string) => join(release, 'scratch')

/** Deletes old and incomplete release directories, except for those that run, hold written files or are `spared`. Needs the lock. */
export async function pruneReleases(home: Home, spared: readonly string[]): Promise<void> {
  if (hasDamagedSet(home)) return
  const running = readDesiredSets(home).flatMap(({ id, applied, replicas }) =>
    [...applied, ...replicas].map(({ launch }) => releasePath(home, id, launch.content)),
  )
  const inUse = new Set([...running, ...spared])
  for (const [set, paths] of Map.groupBy(listReleasePaths(home), dirname)) {
    // Their records keep the component from starting empty, and lead to the files if these come back.
    const vanished = vanishedHolders(home, `${setPrefix}${basename(set)}`)
    const newest = paths
      .filter((path) => inUse.has(path) || wasReleased(home, basename(path)))
      .flatMap((path) => readBuiltRelease(path) ?? [])
      .toSorted((a, b) => b.builtAtMs - a.builtAtMs)
      .slice(0, keptReleases)
      .map(({ path }) => path)
    const isHolding = (path: string) =>
      vanished.includes(path) || (isHolder(path) && readBuiltRelease(path) !== undefined)
    for (const path of paths)
      if (!inUse.has(path) && !newest.includes(path) && !isHolding(path)) await deleteRelease(home, path)
  }
}

/** Deletes all release directories and build logs of a home in which nothing runs. */
export async function deleteReleases(home: Home): Promise<void> {
  for (const path of listReleasePaths(home)) await deleteRelease(home, path)
  for (const { parentPath, name } of entriesOf(releasesOf(home)).filter((entry) => entry.isDirectory())) {
    deleteOwnEntry(buildLogOf(join(parentPath, name)))
    deleteOwnEntry(join(parentPath, name))
  }
  deleteOwnEntry(attemptsRecordOf(home))
  deleteOwnEntry(releasesOf(home))
}

/** Deletes a release directory, and moves what its program wrote to `programs/kept`. If it is killed, the next call continues. */
export async function deleteRelease(home: Home, path: string): Promise<void> {
  buildFile.remove(releaseRecordOf(path))
  if (existsSync(path)) await deleteBuiltFiles(home, path)
  // The spares of these records would stand in for those of the next build at this path.
  forgetInventory(path)
  locationFile.remove(locationRecordOf(path))
  await deleteTree(path, { within: dirname(path) })
}

async function deleteBuiltFiles(home: Home, path: string): Promise<void> {
  // An interrupted build may have left a daemon.
  for (const leftover of processesOf(scratchOf(path)).flatMap((pid) => identifyProcess(pid) ?? []))
    signalProcess(leftover, 'SIGKILL')
  syncDirectory(path)
  const external = externalDirectoryOf(path)
  await deleteTree(appOf(path), { within: external ?? path, isSpared: writtenIn(path) })
  if (existsSync(appOf(path))) {
    const kept = keepingPlace(home, `${basename(dirname(path))}-${basename(path)}`)
    mkdirSync(dirname(kept), { recursive: true, mode: 0o700 })
    try {
      renameSync(appOf(path), kept)
    } catch (error) {
      if (systemCode(error) !== 'EXDEV') throw error
      cpSync(appOf(path), kept, { recursive: true, preserveTimestamps: true })
    }
  }
  if (external) await deleteTree(external, { within: dirname(external) })
}

/** Deletes a file or a directory without following any link. Does nothing if a link in its path leads out of `within`. */
export async function deleteTree(
  root: string,
  { within, isSpared }: { readonly within: string; readonly isSpared?: (path: string) => boolean },
): Promise<void> {
  const remove = async (path: string): Promise<void> => {
    const stats = lstatSync(path, { throwIfNoEntry: false })
    if (stats?.isDirectory()) {
      // Go makes the directories of its modules read-only.
      if ((stats.mode & 0o700) !== 0o700) chmodSync(path, 0o700)
      for (const { name } of entriesOf(path)) await remove(`${path}/${name}`)
      // The lock of the release must be renewed meanwhile.
      await yieldToTimers()
    }
    if (!isSpared?.(path)) deleteOwnEntry(path)
  }
  if (isInside(inRealDirectory(root), realDirectory(within))) await remove(resolve(root))
}
