import { type FSWatcher, watch } from 'node:fs'
import { createWakeup } from '@windlass/interfaces/wakeup'

/**
 * Yields once at the start and then after every change in one of the directories, many changes as one; ends when
 * `signal` aborts.
 *
 * Also yields every `atLeastEveryMs`: some file systems report no changes, and a process that was killed writes none.
 */
export async function* directoryChanges(
  directories: readonly string[],
  atLeastEveryMs: number,
  signal: AbortSignal,
): AsyncGenerator<void> {
  const { wake, wait } = createWakeup()
  const watchers = directories.map((directory) => watchQuietly(directory, wake))
  signal.addEventListener('abort', wake)
  try {
    while (!signal.aborted) {
      yield
      if (!signal.aborted) await wait(atLeastEveryMs)
    }
  } finally {
    signal.removeEventListener('abort', wake)
    for (const watcher of watchers) watcher?.close()
  }
}

/** If the system has no more file watches, the regular check of the directory must suffice. */
function watchQuietly(directory: string, onChange: () => void): FSWatcher | undefined {
  try {
    return watch(directory, onChange).on('error', onChange)
  } catch {
    return undefined
  }
}
