import { type FSWatcher, lstatSync, mkdirSync, watch } from 'node:fs'
import { dirname, isAbsolute, join, relative, resolve } from 'node:path'
import { deleteOwn, deleteOwnEntry } from '@windlass/data/own-files'
import { describeError } from '@windlass/errors/describe-error'
import { changesToUndo } from '../code/changes-to-undo.ts'
import { programChanged, storedFile } from '../code/code-store.ts'
import { isDocument, isSource } from '../code/file-kinds.ts'
import { flushRecentFiles } from '../code/find-written.ts'
import {
  type CodeChange,
  type CodeVersion,
  codeDirectory,
  type Manifest,
  manifestPath,
  readManifestAt,
} from '../code/manifest.ts'
import { readCode } from '../code/read-code.ts'
import {
  closeRunDirectory,
  createRunDirectory,
  emptyRunState,
  readRunState,
  restoreFile,
  saveRunState,
  syncRunDirectory,
} from '../code/run-directory.ts'
import type { RunState } from '../code/run-directory-sync.ts'
import { identityOf } from '../code/run-directory-sync.ts'
import { storeEarlierCode } from '../conversions/code-copies.ts'
import { ifReadable, inRealDirectory, isDirectory, realDirectory } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import type { Mount } from '../processes/private-mounts.ts'
import { canMount } from '../processes/private-mounts.ts'
import type { Launch } from '../state/desired-set.ts'
import type { RunnerContext } from './runner-context.ts'

/** A program of the user is started with these settings. */
export interface Program extends Pick<Launch, 'entry' | 'arguments' | 'directory'> {
  readonly mounts?: readonly Mount[]
  /** The client of a container passes these variables on. */
  readonly variables?: Readonly<Record<string, string>>
}

/** Changes that follow each other within this time are passed on together. */
const settleMs = 20
/** A full synchronisation at this interval catches the changes that file notifications have missed. */
const fullSyncMs = 10_000

function ownDirectory(described: string, { rule }: Manifest): string {
  return realDirectory(described) === rule.directory ? described : rule.directory
}

/** The program of a replica runs in its own directory, if necessary under mounts of stored code, or in a run directory. */
export class ProgramPlace {
  readonly #context: RunnerContext
  readonly #replica: string
  #state: RunState | undefined
  readonly #watchers = new Map<string, FSWatcher | undefined>()
  readonly #changed = new Set<string>()
  #timer: NodeJS.Timeout | undefined

  constructor(context: RunnerContext, replica: string) {
    this.#context = context
    this.#replica = replica
  }

  /** Prepares a start, and returns the program as it must be started. */
  async open(version: CodeVersion, launch: Launch): Promise<Program> {
    this.close()
    const { home, writes } = this.#context
    const manifest = await this.#manifestOf(version, launch)
    if (manifest === undefined) return launch
    writes.check()
    flushRecentFiles(manifest)
    const { written } = writes
    const present = await readCode({ home, rule: manifest.rule, known: manifest, written })
    const changes = await changesToUndo(home, manifest, present)
    // The working directory may be a symbolic link that now points to another version of the code.
    const inPlace = { ...launch, directory: launch.directory && ownDirectory(launch.directory, manifest) }
    if (changes.length === 0) return inPlace
    const earlier = { home, replica: this.#replica, manifest, changes }
    const mounted = await prepareMounts(earlier)
    this.#state = mounted?.state
    if (mounted) return { ...inPlace, mounts: mounted.mounts }
    const state = await createRunDirectory({ ...earlier, written })
    this.#follow(state)
    const moved = (word: string) => {
      const path = isAbsolute(word) ? inRealDirectory(word) : undefined
      return path && (manifest.files[relative(state.directory, path)] || path === state.directory)
        ? join(state.root, path)
        : word
    }
    const directory = launch.directory && join(state.root, state.directory)
    return { entry: moved(launch.entry), arguments: launch.arguments.map(moved), directory }
  }

  /** Continues with the run directory of a process that another supervisor started, if it has one. */
  adopt(): void {
    const state = ifReadable(() => readRunState(this.#context.home, this.#replica))
    if (state) this.#follow(state)
  }

  /** Synchronises the last files that the program wrote. Call this method after the program has exited. */
  close(): void {
    const { home, writes } = this.#context
    clearTimeout(this.#timer)
    for (const watcher of this.#watchers.values()) watcher?.close()
    this.#watchers.clear()
    this.#changed.clear()
    closeRunDirectory(home, this.#replica, { written: writes.written, state: this.#state })
    this.#state = undefined
    writes.saveMarks()
  }

  async #manifestOf(version: CodeVersion, launch: Launch): Promise<Manifest | undefined> {
    const { home } = this.#context
    if (launch.container) return undefined
    const directory = codeDirectory(launch.entry, launch.directory)
    const stored = readManifestAt(manifestPath(home, version))
    if (stored) return isDirectory(stored.rule.directory) ? stored : { ...stored, rule: { ...stored.rule, directory } }
    return storeEarlierCode(home, version, { launch, directory })
  }

  #follow(state: RunState): void {
    this.#state = state
    this.#sync(Object.keys(state.directories))
  }

  #sync(directories: readonly string[]): void {
    const state = this.#state
    if (state === undefined) return
    const { writes, log } = this.#context
    this.#changed.clear()
    for (const directory of directories) this.#watch(state, directory)
    try {
      const before = JSON.stringify(state.directories)
      syncRunDirectory(state, { directories, written: writes.written, isFinal: false })
      if (JSON.stringify(state.directories) !== before) saveRunState(state, { durable: false })
      writes.saveMarks()
    } catch (error) {
      log('cannot pass on files', { replica: this.#replica, error: describeError(error) })
    }
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#sync(Object.keys(state.directories)), fullSyncMs)
    for (const path of this.#watchers.keys()) {
      if (state.directories[path] ?? state.directories[path.slice(state.root.length)]) continue
      this.#watchers.get(path)?.close()
      this.#watchers.delete(path)
    }
    // A new directory may have got files before it was watched.
    for (const directory of Object.keys(state.directories))
      if (!this.#watchers.has(join(state.root, directory))) this.#notice(directory)
  }

  #watch({ root, passages }: RunState, directory: string): void {
    const onEvent = (event: string) => event === 'rename' && this.#notice(directory)
    // Directories such as /tmp change all the time.
    for (const path of [join(root, directory), ...(passages.includes(directory) ? [] : [directory])])
      if (!this.#watchers.has(path))
        this.#watchers.set(
          path,
          ifReadable(() => watch(path, onEvent).on('error', () => this.#notice(directory))),
        )
  }

  #notice(directory: string): void {
    if (this.#changed.size === 0) {
      clearTimeout(this.#timer)
      this.#timer = setTimeout(() => this.#sync([...this.#changed]), settleMs)
    }
    this.#changed.add(directory)
  }
}

/** Each takes a process of `mount`. */
const mostMounts = 500

/**
 * Prepares stored files to be mounted over the user's, so that a program runs earlier code in its own directory. `undefined` if
 * that is not possible: a mount can neither add nor hide a file, and a program cannot replace a mounted one, as it may do with data.
 */
async function prepareMounts(options: {
  readonly home: Home
  readonly replica: string
  readonly manifest: Manifest
  readonly changes: readonly CodeChange[]
}): Promise<{ readonly state: RunState; readonly mounts: readonly Mount[] } | undefined> {
  const { home, replica, manifest, changes } = options
  const { directory } = manifest.rule
  const isMountable = ({ path }: CodeChange) =>
    path in manifest.files &&
    (isSource(path, manifest.files[path]?.isExecutable) || isDocument(path)) &&
    lstatSync(resolve(directory, path), { throwIfNoEntry: false })?.isFile() === true
  if (process.platform !== 'linux' || changes.length > mostMounts || !changes.every(isMountable)) return undefined
  if (!(await canMount(resolve(directory, changes[0]?.path ?? '')))) return undefined
  const state = emptyRunState({ home, replica, directory, changes })
  const mounts: Mount[] = []
  try {
    for (const { path: name } of changes) {
      const over = resolve(directory, name)
      const file = join(state.root, over)
      const stored = manifest.files[name]
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
      if (stored === undefined) continue
      if (!(await restoreFile(storedFile(home, stored.hash), file, stored))) {
        if (isSource(name, stored.isExecutable)) throw programChanged(over)
        continue
      }
      state.mounted[over] = identityOf(lstatSync(file), true)
      mounts.push({ file, over })
    }
    saveRunState(state, { durable: true })
    return { state, mounts }
  } catch (error) {
    deleteOwn(state.root)
    deleteOwnEntry(dirname(state.root))
    throw error
  }
}
