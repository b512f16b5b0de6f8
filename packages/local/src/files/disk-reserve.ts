import { randomBytes } from 'node:crypto'
import {
  appendFileSync,
  closeSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  renameSync,
  statfsSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { deleteOwnEntry } from '@windlass/data/own-files'
import { lacksSpace } from '@windlass/errors/describe-error'
import { fileAt, ifReadable, isDirectory, upFrom } from './file-facts.ts'

/*
 * A home keeps 4 MiB in reserve, so that its records can be written on a full disk. The reserve consists of many small files. Each
 * also holds an inode, and can become a record without its blocks being free for a moment, in which a busy writer would take them.
 */

const pieceBytes = 32 * 2 ** 10
const pieceCount = 128
const reserveBytes = pieceCount * pieceBytes
/** A disk with less free space counts as full. */
export const fullDiskBytes = 2 ** 20

/** Returns the directory of the reserve, given the root of a home. */
export const reserveOf = (root: string) => join(root, 'supervisor', '.reserve')

/** The free space on the disk of a directory. It is 0 without free inodes, and infinite if the disk does not say. */
export function freeBytesAt(directory: string): number {
  const disk = ifReadable(() => statfsSync(directory))
  if (disk === undefined || disk.blocks === 0) return Number.POSITIVE_INFINITY
  return disk.files > 0 && disk.ffree === 0 ? 0 : disk.bavail * disk.bsize
}

export const isDiskFull = (directory: string) => freeBytesAt(directory) < fullDiskBytes

/** Whether the records of a home can be written, if necessary from its reserve. */
export function hasRoomForRecords(root: string): boolean {
  return !isDiskFull(root) || heldBytes(reserveOf(root)) >= 4 * pieceBytes
}

/** The share of its reserve that a home has left on a full disk. It is 1 while the disk has room. */
export function reserveShare(root: string): number {
  return isDiskFull(root) ? heldBytes(reserveOf(root)) / reserveBytes : 1
}

/** Creates or completes the reserve of a home, as far as that leaves as much space again to the programs. */
export function keepReserve(root: string): void {
  const reserve = reserveOf(root)
  const held = heldBytes(reserve)
  const wantedBytes = Math.min(reserveBytes, held + freeBytesAt(root) - reserveBytes)
  if (wantedBytes <= held) return
  ifReadable(() => mkdirSync(reserve, { mode: 0o700 }))
  grow(reserve, wantedBytes)
}

/** Moves all free space into the reserve of a home, up to its full size. */
export function fillReserve(root: string): void {
  grow(reserveOf(root), reserveBytes)
}

/**
 * Runs a task that writes at `path`. While the disk is full, it repeats the task with more and more space from the reserve of the
 * home around that path. The reserve then takes back what is still free.
 */
export function withRoom<Result>(path: string, task: (loan?: Loan) => Result): Result {
  try {
    return task()
  } catch (error) {
    using loan = borrow(path, error)
    for (;;) {
      try {
        return task(loan)
      } catch (again) {
        loan.extend(again)
      }
    }
  }
}

/** Works like {@link withRoom}, for a task that waits. */
export async function withRoomLater<Result>(path: string, task: () => Promise<Result>): Promise<Result> {
  try {
    return await task()
  } catch (error) {
    using loan = borrow(path, error)
    for (loan.extend(error); ; ) {
      try {
        return await task()
      } catch (again) {
        loan.extend(again)
      }
    }
  }
}

/** Writes a new file that only its owner can read. With a loan, it overwrites a piece of the reserve. */
export function createFile(
  path: string,
  text: string,
  options: { readonly durable: boolean; readonly loan?: Loan | undefined },
) {
  const file = options.loan?.movePieceTo(path) ? openSync(path, 'r+') : openSync(path, 'wx', 0o600)
  try {
    writeFileSync(file, text)
    if (options.loan) ftruncateSync(file, Buffer.byteLength(text))
    if (options.durable) fsyncSync(file)
  } finally {
    closeSync(file)
  }
}

/** Throws the error again, unless it is that of a full disk that has a reserve. */
function borrow(path: string, error: unknown): Loan {
  const reserve = lacksSpace(error) ? upFrom(path).map(reserveOf).find(isDirectory) : undefined
  if (reserve === undefined) throw error
  return new Loan(reserve)
}

/** The use of a reserve by one task. */
class Loan implements Disposable {
  readonly #reserve: string
  readonly #heldBytes: number
  #nextCount = 1

  constructor(reserve: string) {
    this.#reserve = reserve
    this.#heldBytes = heldBytes(reserve)
  }

  /** Frees twice as many pieces as the last time. Throws the error again if that cannot help. */
  extend(error: unknown): void {
    const pieces = piecesOf(this.#reserve).slice(0, this.#nextCount)
    if (!lacksSpace(error) || pieces.length === 0 || this.#nextCount > pieceCount) throw error
    for (const { path } of pieces) ifReadable(() => deleteOwnEntry(path))
    this.#nextCount *= 2
  }

  /** Returns false if there is no piece left. */
  movePieceTo(destination: string): boolean {
    // Another process may take a piece first.
    return piecesOf(this.#reserve).some(({ path }) =>
      ifReadable(() => {
        renameSync(path, destination)
        return true
      }),
    )
  }

  [Symbol.dispose](): void {
    grow(this.#reserve, this.#heldBytes)
  }
}

const pathsOfPieces = (reserve: string) => Array.from({ length: pieceCount }, (_, index) => join(reserve, `${index}`))

/** Lists the pieces that exist, the largest first. */
function piecesOf(reserve: string): { readonly path: string; readonly sizeBytes: number }[] {
  return pathsOfPieces(reserve)
    .flatMap((path) => {
      const stats = fileAt(path)
      return stats ? { path, sizeBytes: stats.size } : []
    })
    .toSorted((a, b) => b.sizeBytes - a.sizeBytes)
}

function heldBytes(reserve: string): number {
  return piecesOf(reserve).reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)
}

/** Grows a reserve until it holds `wantedBytes`, or the disk is full. */
function grow(reserve: string, wantedBytes: number): void {
  let missingBytes = wantedBytes - heldBytes(reserve)
  ifReadable(() => {
    for (const path of pathsOfPieces(reserve)) {
      const addedBytes = Math.min(missingBytes, pieceBytes - (fileAt(path)?.size ?? 0))
      if (addedBytes <= 0) continue
      // A file system that compresses would store zeros in no space.
      appendFileSync(path, randomBytes(addedBytes), { mode: 0o600 })
      missingBytes -= addedBytes
    }
  })
}
