import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { ifPresent } from '../files/atomic-file.ts'

export function sizeOf(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0
}

/** Reads up to `length` bytes from `offset` on; fewer if the file is gone, or shorter because it has just been truncated. */
export function readRange(path: string, offset: number, length: number): Buffer {
  const file = ifPresent(() => openSync(path, 'r'))
  if (file === undefined) return Buffer.alloc(0)
  try {
    const bytes = Buffer.alloc(Math.min(length, Math.max(0, sizeOf(path) - offset)))
    return bytes.subarray(0, readSync(file, bytes, 0, bytes.length, offset))
  } finally {
    closeSync(file)
  }
}
