import { createHash } from 'node:crypto'
import { createReadStream, type Dirent, readdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs'
import { basename, dirname, join, sep } from 'node:path'

/** Returns what `read` returns; `undefined` if the file is missing, forbidden, or behind a loop of links. */
export function ifReadable<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}

/** The facts of a regular file, also through a link. */
export function fileAt(path: string): Stats | undefined {
  const stats = ifReadable(() => statSync(path, { throwIfNoEntry: false }))
  return stats?.isFile() ? stats : undefined
}

export function isDirectory(path: string): boolean {
  return ifReadable(() => statSync(path, { throwIfNoEntry: false }))?.isDirectory() === true
}

export function isExecutable({ mode }: Stats): boolean {
  return (mode & 0o100) !== 0
}

export function entriesOf(directory: string): Dirent[] {
  return ifReadable(() => readdirSync(directory, { withFileTypes: true })) ?? []
}

/** A directory without links in its path; as it is if it does not exist. */
export function realDirectory(directory: string): string {
  return ifReadable(() => realpathSync(directory)) ?? directory
}

/** The path of a file without links among its directories. */
export function inRealDirectory(path: string): string {
  return join(realDirectory(dirname(path)), basename(path))
}

export function isInside(path: string, directory: string): boolean {
  return path === directory || path.startsWith(directory.endsWith(sep) ? directory : directory + sep)
}

/** A directory and all above it, the root last. */
export function upFrom(directory: string): readonly string[] {
  return dirname(directory) === directory ? [directory] : [directory, ...upFrom(dirname(directory))]
}

/** SHA-256 of a file of any size, or of its first bytes. */
export async function hashFile(path: string, bytes = Number.POSITIVE_INFINITY): Promise<string> {
  const hash = createHash('sha256')
  for await (const part of createReadStream(path, { end: bytes - 1 })) hash.update(part)
  return hash.digest('hex')
}

/** Smaller files are read at once, which is faster than a stream. */
export const smallFileBytes = 2 ** 20

export async function hashSource(path: string, { size }: Stats): Promise<string> {
  return size > smallFileBytes ? hashFile(path) : createHash('sha256').update(readFileSync(path)).digest('hex')
}

/** Whether two paths lead to the same directory, for example through a symbolic link. */
export function isSameDirectory(one: string, other: string): boolean {
  const [a, b] = [one, other].map((path) => ifReadable(() => statSync(path)))
  return a !== undefined && b !== undefined && a.ino === b.ino && a.dev === b.dev
}
