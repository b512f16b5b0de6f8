import { chmodSync, constants, existsSync, lstatSync, mkdirSync, renameSync, statSync, symlinkSync } from 'node:fs'
import { copyFile } from 'node:fs/promises'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { deleteOwn, deleteOwnEntry } from '@windlass/data/own-files'
import { listFiles } from '../files/atomic-file.ts'
import { entriesOf, fileAt, hashFile, isInside, realDirectory, upFrom } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { defineFile } from '../files/record-file.ts'
import { programChanged, storedFile } from './code-store.ts'
import { isMigrationIn, isSkippedDirectory, isSkippedName, isSource } from './file-kinds.ts'
import { markFile } from './find-written.ts'
import { keepFile, keepingPlace } from './kept-files.ts'
import { declaredFiles } from './list-code.ts'
import type { CodeChange, Manifest } from './manifest.ts'
import { identityOf, type RunState, runStateSchema, syncDirectory } from './run-directory-sync.ts'
import type { WrittenFiles } from './written-files.ts'

/* Where a replica runs while its own directory holds other code than its release. */

const stateFile = defineFile({
  name: 'programs/run/*.json',
  schema: runStateSchema,
  onDamage: 'ignore',
  isVolatile: true,
  loss: 'What that replica has written in its run directory is moved to `programs/kept` when it ends.',
})

const runsOf = (home: Home) => join(realDirectory(home.root), basename(home.programs), 'run')
const stateFileOf = (root: string) => `${root}.json`

/** The replicas that have a run directory. */
export function replicasInRunDirectories(home: Home): readonly string[] {
  return listFiles(runsOf(home)).filter((name) => !name.includes('.'))
}

/** The state of a run directory that holds nothing yet. */
export function emptyRunState(options: {
  readonly home: Home
  readonly replica: string
  readonly directory: string
  readonly changes: readonly CodeChange[]
}): RunState {
  const { home, replica, directory, changes } = options
  return {
    root: join(runsOf(home), replica),
    home: realDirectory(home.root),
    directory,
    keepingPlace: keepingPlace(home, replica),
    replaced: changes.map(({ path }) => path),
    directories: {},
    mounted: {},
    passages: [],
  }
}

/** Beyond this, directories without code are links. */
const mostSharedFiles = 20_000

/**
 * The directories below a program's that may hold its data. They are real too where hard links are possible: a program that
 * archives or copies a link, and then deletes the original, would lose its data.
 */
function dataDirectories(home: Home, directory: string): readonly string[] {
  const device = (path: string) => statSync(path, { throwIfNoEntry: false })?.dev
  const found = device(directory) === device(home.root) ? [directory] : []
  const kept: string[] = []
  let files = 0
  for (const path of found) {
    const entries = entriesOf(path)
    // PGlite cannot open a database whose own directory is a link, so the one above it is linked.
    const holdsDatabase = entries.some(({ name }) => fileAt(join(path, name, 'PG_VERSION')))
    const isLinked =
      path !== directory && (holdsDatabase || isSkippedDirectory(new Set(entries.map(({ name }) => name))))
    if (isLinked || files + entries.length > mostSharedFiles || device(path) !== device(directory)) continue
    files += entries.length
    kept.push(path)
    for (const entry of entries)
      if (entry.isDirectory() && !isSkippedName(entry.name)) found.push(join(path, entry.name))
  }
  return kept
}

/** Returns the paths of later code. A migration's numbered directory goes with it, because tools refuse an empty one. */
function hiddenPaths(
  directory: string,
  released: readonly string[],
  changes: readonly CodeChange[],
): readonly string[] {
  const added = changes.filter(({ from }) => from === undefined).map(({ path }) => resolve(directory, path))
  const isNewStep = (folder: string) =>
    /^v?\d/i.test(basename(folder)) && ![directory, ...released].some((path) => isInside(path, folder))
  return added.flatMap((path) => {
    if (isMigrationIn(directory, path)) return isNewStep(dirname(path)) ? dirname(path) : path
    return isSource(path) ? path : []
  })
}

/** Creates the run directory of a replica. Throws `LOCAL_PROGRAM_CHANGED` if source code is not stored. */
export async function createRunDirectory(options: {
  readonly home: Home
  readonly replica: string
  readonly manifest: Manifest
  /** These files of the user differ from `manifest`. */
  readonly changes: readonly CodeChange[]
  readonly written: WrittenFiles
}): Promise<RunState> {
  const { home, replica, manifest, changes, written } = options
  const { directory } = manifest.rule
  const root = join(runsOf(home), replica)
  const paths = [manifest.files, manifest.links].flatMap(Object.keys).map((name) => resolve(directory, name))
  const hidden = hiddenPaths(directory, paths, changes)
  const folders = [directory, ...[...paths, ...hidden].map(dirname), ...dataDirectories(home, directory)]
  const withCode = new Set(folders.filter((folder) => !hidden.some((path) => isInside(folder, path))))
  const real = new Set([...withCode].flatMap(upFrom))
  const state: RunState = {
    ...emptyRunState({ home, replica, directory, changes }),
    directories: Object.fromEntries([...real].map((path) => [path, {}])),
    passages: [...real].filter((path) => !withCode.has(path) && !isInside(path, directory)),
  }
  const note = (path: string, kind: 'code' | 'hidden' | 'directory') => {
    const run = identityOf(lstatSync(join(root, path), { throwIfNoEntry: false }), true)
    const entries = state.directories[dirname(path)]
    if (entries && path !== dirname(path)) entries[basename(path)] = { kind, run, own: '' }
  }
  try {
    for (const path of real) {
      mkdirSync(join(root, path), { recursive: true, mode: 0o700 })
      note(path, 'directory')
    }
    const declared = declaredFiles(manifest.rule)
    const changed = new Set(changes.map(({ path }) => path))
    for (const [name, { hash, isExecutable }] of Object.entries(manifest.files)) {
      const path = resolve(directory, name)
      const isCode = isSource(path, isExecutable)
      // What may be data is shared while it is the same, and data always.
      if ((!isCode && !changed.has(name)) || (written.isData(path) && !declared.has(path))) continue
      const restoreFrom = (source: string) => restoreFile(source, join(root, path), { hash, isExecutable })
      if ((await restoreFrom(storedFile(home, hash))) || (await restoreFrom(path))) note(path, 'code')
      else if (isCode) throw programChanged(path)
    }
    for (const [name, target] of Object.entries(manifest.links)) {
      if (real.has(resolve(directory, name))) continue
      symlinkSync(join(root, resolve(directory, target)), join(root, resolve(directory, name)))
      note(resolve(directory, name), 'code')
    }
    for (const path of hidden) note(path, 'hidden')
    for (const path of real) syncDirectory({ state, isFinal: false, onWritten: () => undefined }, path)
    saveRunState(state, { durable: true })
    return state
  } catch (error) {
    deleteOwn(root)
    deleteOwnEntry(runsOf(home))
    throw error
  }
}

/** Returns false if the stored file is missing or damaged. */
export async function restoreFile(
  stored: string,
  path: string,
  { hash, isExecutable }: { readonly hash: string; readonly isExecutable: boolean },
): Promise<boolean> {
  if (!existsSync(stored) || (await hashFile(stored)) !== hash) return false
  await copyFile(stored, path, constants.COPYFILE_FICLONE)
  chmodSync(path, isExecutable ? 0o700 : 0o600)
  return true
}

export function saveRunState(state: RunState, options: { readonly durable: boolean }): void {
  stateFile.write(stateFileOf(state.root), state, options)
}

/** `undefined` if the replica has no run directory, or its record is damaged. */
export function readRunState(home: Home, replica: string): RunState | undefined {
  const root = join(runsOf(home), replica)
  // The caller changes the state, so it must not be shared with other readers.
  const state = structuredClone(stateFile.read(stateFileOf(root)))
  // The state of a moved or copied home describes other files.
  return state?.root === root ? state : undefined
}

/** Passes on what has changed in some directories of a run directory, and marks it as data. */
export function syncRunDirectory(
  state: RunState,
  options: { readonly directories: Iterable<string>; readonly written: WrittenFiles; readonly isFinal: boolean },
): void {
  const { directories, written, isFinal } = options
  const onWritten = (path: string) => {
    const stats = fileAt(path)
    if (stats) markFile(written, path, stats)
  }
  for (const directory of directories)
    if (state.directories[directory]) syncDirectory({ state, isFinal, onWritten }, directory)
}

/** Keeps what a program has written to a mounted file, because the user's own file does not have it. */
function keepWrittenMounts(state: RunState, written: WrittenFiles): void {
  for (const [path, identity] of Object.entries(state.mounted)) {
    const stats = fileAt(join(state.root, path))
    if (stats === undefined || identityOf(stats, true) === identity) continue
    keepFile(join(state.root, path), state.keepingPlace, relative(state.directory, path))
    if (!isSource(path)) written.mark(path, 'always')
  }
}

/**
 * Passes on the rest of what an ended replica has written, and removes its run directory. If anything cannot be passed on, the
 * whole directory is kept instead. Does nothing if there is none.
 */
export function closeRunDirectory(
  home: Home,
  replica: string,
  options: { readonly written: WrittenFiles; readonly state?: RunState | undefined },
): void {
  const root = join(runsOf(home), replica)
  if (!existsSync(root)) return
  const { written, state = readRunState(home, replica) } = options
  let isSettled = state !== undefined
  if (state) keepWrittenMounts(state, written)
  for (const directory of Object.keys(state?.directories ?? {})) {
    try {
      if (state) syncRunDirectory(state, { directories: [directory], written, isFinal: true })
    } catch {
      isSettled = false
    }
  }
  // Under another name first: a half deleted run directory would look as if the program had deleted its files.
  const place = isSettled ? `${root}.closed` : `${keepingPlace(home, replica)}-whole`
  mkdirSync(dirname(place), { recursive: true, mode: 0o700 })
  if (isSettled) deleteOwn(place)
  renameSync(root, place)
  deleteOwn(stateFileOf(root))
  if (isSettled) deleteOwn(place)
  deleteOwnEntry(runsOf(home))
}
