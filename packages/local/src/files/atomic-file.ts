import { randomUUID } from 'node:crypto'
import { closeSync, fsyncSync, openSync, readdirSync, readFileSync, renameSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { systemCode } from '@windlass/errors/describe-error'
import { createFile, withRoom } from './disk-reserve.ts'
import { nameOfFile } from './home.ts'

/**
 * Replaces a file atomically: a reader sees either the old or the new text, whichever process is killed when.
 *
 * `durable` also survives a crash of the host, at the cost of some milliseconds. On a full disk, it uses the reserve of the home.
 */
export function writeFileAtomic(path: string, text: string, options: { readonly durable: boolean }): void {
  const temporary = join(dirname(path), `.${basename(path)}.${randomUUID()}`)
  withRoom(path, (loan) => {
    try {
      createFile(temporary, text, { durable: options.durable, loan })
      renameSync(temporary, path)
    } catch (error) {
      deleteOwn(temporary)
      throw error
    }
  })
  if (options.durable) syncDirectory(dirname(path))
}

/** Returns what `read` returns; `undefined` if its file does not exist. */
export function ifPresent<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return undefined
    throw error
  }
}

export function readFileIfPresent(path: string): string | undefined {
  return ifPresent(() => readFileSync(path, 'utf8'))
}

/** Sorted names of the documents in a directory that start with `prefix`; empty if the directory does not exist. */
export function listDocuments(directory: string, prefix: string): string[] {
  return listFiles(directory)
    .flatMap((file) => nameOfFile(file) ?? [])
    .filter((name) => name.startsWith(prefix))
    .toSorted()
}

/** Names of the files in a directory; empty if the directory does not exist. */
export function listFiles(directory: string): string[] {
  return ifPresent(() => readdirSync(directory)) ?? []
}

/** Syncs the file names of a directory to disk: without this a renamed file may be missing after a power failure. */
export function syncDirectory(directory: string): void {
  const handle = openSync(directory, 'r')
  try {
    fsyncSync(handle)
  } finally {
    closeSync(handle)
  }
}
