import {
  appendFileSync,
  closeSync,
  openSync,
  readSync,
  renameSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/contract/own-files'
import { ifPresent, listFiles } from '../files/atomic-file.ts'
import { type Home, supervisorLogOf } from '../files/home.ts'

/** Finished files kept per replica, besides the current one. */
const keptParts = 3
const partBytes = 2 ** 20

/** A finished log file: a whole run, or one part of a run with much output. */
export interface LogPart {
  readonly run: number
  readonly part: number
  readonly path: string
}

export function logPathOf(home: Home, replica: string): string {
  return join(home.logs, `${replica}.log`)
}

/** The finished files of a replica's log, oldest first. */
export function logPartsOf(home: Home, replica: string): LogPart[] {
  const prefix = `${replica}.log.`
  return listFiles(home.logs)
    .flatMap((file) => {
      const [, run, part] = (file.startsWith(prefix) && /^(\d+)\.(\d+)$/.exec(file.slice(prefix.length))) || []
      return run === undefined ? [] : [{ run: Number(run), part: Number(part), path: join(home.logs, file) }]
    })
    .toSorted(compareParts)
}

export function compareParts(a: Omit<LogPart, 'path'>, b: Omit<LogPart, 'path'>): number {
  return a.run - b.run || a.part - b.part
}

/**
 * Sets the log of the previous run aside and returns the number of the next run. Call it only while no process writes
 * to the log.
 */
export function beginRun(home: Home, replica: string, lastRun: number): number {
  const live = logPathOf(home, replica)
  const run = Math.max(lastRun, logPartsOf(home, replica).at(-1)?.run ?? 0)
  if (sizeOf(live) > 0) renameSync(live, nextPart(home, replica, run))
  dropOldParts(home, replica)
  return run + 1
}

/**
 * Copies the output of a running process to a finished file once it exceeds `maxBytes`, and truncates the current file.
 *
 * The process has the file open for appending and is not notified, so a line that it writes between the last copied
 * byte and the truncation is lost.
 */
export function rotateBySize(home: Home, replica: string, run: number, maxBytes: number): void {
  const live = logPathOf(home, replica)
  if (sizeOf(live) <= maxBytes) return
  const part = nextPart(home, replica, run)
  const copy = `${part}.copy`
  writeFileSync(copy, '', { mode: 0o600 })
  for (const bytes of readOn(live, 0)) appendFileSync(copy, bytes)
  truncateSync(live)
  // Rename last: a reader that sees the part knows that the current file has restarted from zero.
  renameSync(copy, part)
  dropOldParts(home, replica)
}

/** Keeps only the end of the supervisor's log, as `supervisor.log.1`, once it exceeds 1 MiB. */
export function limitSupervisorLog(home: Home): void {
  const live = supervisorLogOf(home)
  const sizeBytes = sizeOf(live)
  if (sizeBytes <= partBytes) return
  const end = readRange(live, sizeBytes - partBytes, partBytes)
  // First, so that a full disk has room for the copy.
  truncateSync(live)
  writeFileSync(`${live}.1`, end.subarray(end.indexOf('\n') + 1), { mode: 0o600 })
}

function nextPart(home: Home, replica: string, run: number): string {
  const parts = logPartsOf(home, replica).filter((part) => part.run === run)
  return `${logPathOf(home, replica)}.${run}.${(parts.at(-1)?.part ?? 0) + 1}`
}

function dropOldParts(home: Home, replica: string): void {
  for (const part of logPartsOf(home, replica).slice(0, -keptParts)) deleteOwn(part.path)
}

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

/** Reads a file from `offset` to its end in parts, including what is written meanwhile. */
export function* readOn(path: string, offset: number): Generator<Buffer> {
  for (let at = offset; ; ) {
    const bytes = readRange(path, at, partBytes)
    if (bytes.length === 0) return
    at += bytes.length
    yield bytes
  }
}
