import { cpSync, linkSync, mkdirSync, readFileSync, renameSync, statSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { systemCode } from '@windlass/errors/describe-error'

/* Each of these steps is atomic, so a running program sees either the earlier file or the new one. */

/** A file has this name until it is complete. */
export const partialName = '.windlass-partial'

/** Gives a file a second name. A hard link also gets what is still being written; another file system gets a copy. */
export function placeFile(file: string, destination: string): void {
  try {
    linkSync(file, destination)
  } catch {
    replaceWithFile(file, destination)
  }
}

function replaceWithFile(file: string, destination: string): void {
  replace(destination, (partial) => {
    try {
      linkSync(file, partial)
    } catch (error) {
      if (systemCode(error) === 'ENOENT') throw error
      cpSync(file, partial, { preserveTimestamps: true })
    }
  })
}

export function placeLink(target: string, destination: string): void {
  replace(destination, (partial) => symlinkSync(target, partial))
}

function replace(destination: string, create: (partial: string) => void): void {
  const partial = join(dirname(destination), partialName)
  mkdirSync(dirname(destination), { recursive: true })
  deleteOwnEntry(partial)
  try {
    create(partial)
    renameSync(partial, destination)
  } finally {
    deleteOwnEntry(partial)
  }
}

export function hasSameContent(one: string, other: string): boolean {
  const [first, second] = [statSync(one), statSync(other)]
  if (first.dev === second.dev && first.ino === second.ino) return true
  if (!first.isFile() || !second.isFile() || first.size !== second.size) return false
  return readFileSync(one).equals(readFileSync(other))
}
