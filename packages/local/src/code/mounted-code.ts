import { lstatSync, mkdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { deleteOwn, deleteOwnEntry } from '@windlass/data/own-files'
import type { Home } from '../files/home.ts'
import { canMount, type Mount } from '../processes/private-mounts.ts'
import { programChanged, storedFile } from './code-store.ts'
import { isDocument, isSource } from './file-kinds.ts'
import type { CodeChange, Manifest } from './manifest.ts'
import { emptyRunState, restoreFile, saveRunState } from './run-directory.ts'
import { identityOf, type RunState } from './run-directory-sync.ts'

/** Each takes a process of `mount`. */
const mostMounts = 500

/**
 * Prepares stored files to be mounted over the user's, so that a program runs earlier code in its own directory. `undefined` if
 * that is not possible: a mount can neither add nor hide a file, and a program cannot replace a mounted one, as it may do with data.
 */
export async function prepareMounts(options: {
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
