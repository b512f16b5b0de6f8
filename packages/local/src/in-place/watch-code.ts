import { basename, dirname, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { mayFail } from '@windlass/errors/may-fail'
import { createWakeup } from '@windlass/interfaces/wakeup'
import { watch } from 'chokidar'
import { isSkippedName } from '../code/file-kinds.ts'
import { mayBeCode } from '../code/list-code.ts'
import { readCode } from '../code/read-code.ts'
import { walkDirectory } from '../code/walk-directory.ts'
import { imageFiles, type WatchedCode } from '../code/watched-code.ts'
import { WrittenFiles } from '../code/written-files.ts'
import { hashFile, inRealDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { editedSources } from '../releases/read-sources.ts'
import { presentWrites } from './present-writes.ts'

/** Editors and checkouts write several files in a row. */
const settleMs = 150
/** The pause after a look at the files, as a multiple of its time. */
const pauseFactor = 10

/**
 * Resolves once code differs from `seen`, or the stack file from its text: by content, never by the clock. Data does not count,
 * nor does a stack file that is missing for a while. Rejects with the reason of `signal`.
 */
export async function untilCodeChanges(options: {
  readonly home: Home
  readonly seen: WatchedCode | undefined
  readonly stackFile: { readonly path: string; readonly hash: string | undefined } | undefined
  readonly signal: AbortSignal
}): Promise<void> {
  const { home, seen = { manifests: [], images: new Map() }, stackFile, signal } = options
  const { wake, wait } = createWakeup(signal)
  const isAllowed = mayBeCode(home, { excluded: [] })
  const stackPath = stackFile && inRealDirectory(stackFile.path)
  const watched = new Set<string>()
  const watcher = watch([], {
    depth: 0,
    followSymlinks: false,
    ignoreInitial: true,
    ignorePermissionErrors: true,
    ignored: (path) => !watched.has(path) && path !== stackPath && (!isAllowed(path) || isSkippedName(basename(path))),
  })
  watcher.on('all', wake).on('raw', wake).on('error', wake)
  try {
    for (;;) {
      const beganMs = Date.now()
      const { isChanged, directories } = await look(home, seen)
      const hash = stackFile && (await hashFile(stackFile.path).catch(mayFail()))
      if (isChanged || (hash !== undefined && hash !== stackFile?.hash)) return
      const added = [...directories, ...(stackPath ? [dirname(stackPath)] : [])].filter((path) => !watched.has(path))
      for (const path of added) watched.add(path)
      watcher.add(added)
      const pauseMs = settleMs + pauseFactor * (Date.now() - beganMs)
      // What changes while new directories are read is not reported.
      await wait(added.length > 0 ? startMs : undefined)
      await delay(Math.min(pauseMs, startMs), undefined, { signal }).catch(mayFail({ signal }))
    }
  } finally {
    await watcher.close()
  }
}

const startMs = 1_000

async function look(home: Home, seen: WatchedCode): Promise<{ isChanged: boolean; directories: Set<string> }> {
  const found = await compare(home, seen, new WrittenFiles(home))
  // The supervisor may not have recorded the last writes yet.
  return found.isChanged ? compare(home, seen, await presentWrites(home, seen.manifests)) : found
}

async function compare(home: Home, { manifests, images, sources = [] }: WatchedCode, written: WrittenFiles) {
  const directories = new Set<string>()
  let isChanged = false
  for (const known of manifests) {
    const present = await readCode({ home, rule: known.rule, known, written })
    isChanged ||= present.changes.length > 0
    for (const directory of [known.rule.directory, ...present.directories]) directories.add(directory)
  }
  for (const known of sources) {
    // The deploy reports sources that cannot be read.
    isChanged ||= (await editedSources(home, known).catch(mayFail({ fallback: [] }))).length > 0
    for (const name of Object.keys(known.files)) directories.add(dirname(resolve(known.rule.directory, name)))
    for (const { kind, path } of walkDirectory(known.rule.directory)) if (kind === 'directory') directories.add(path)
  }
  for (const [directory, before] of images) {
    const present = imageFiles(home, directory)
    const paths = [...before.keys(), ...present.files.keys()]
    isChanged ||= paths.some((path) => before.get(path) !== present.files.get(path) && !written.isData(path))
    for (const path of present.directories) directories.add(path)
  }
  return { isChanged, directories }
}
