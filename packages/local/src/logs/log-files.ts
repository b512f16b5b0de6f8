import { appendFileSync, renameSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { ifPresent, listFiles } from '../files/atomic-file.ts'
import { fillReserve, freeBytesAt, isDiskFull, reserveShare, withRoom } from '../files/disk-reserve.ts'
import { fileAt, ifReadable } from '../files/file-facts.ts'
import { type Home, homeAt, supervisorLogOf } from '../files/home.ts'
import { runCommandSync } from '../run-command.ts'
import { readRange, sizeOf } from './file-ranges.ts'
import { appendMark, marksOfRange, presentMark, timesPathOf, writeMarks } from './log-times.ts'

/** The newest finished files of a replica always stay. Short runs must not displace a long one, so more stay while there is room. */
const keptParts = 3
const mostParts = 30
const roomBytes = 32 * 2 ** 20
const partBytes = 2 ** 20
const keptEndBytes = 2 ** 18
/** Logs leave this much of the disk to the data of the programs. */
const keptFreeBytes = 16 * 2 ** 20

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
  if (sizeOf(live) > 0) {
    endLastLine(live)
    const part = nextPart(home, replica, run)
    withRoom(live, () => {
      moveTimes(live, part)
      renameSync(live, part)
    })
  }
  dropOldParts(home, replica)
  return run + 1
}

/** A reader that follows the log would join an unfinished line to the first one of the next run. The line keeps its time. */
function endLastLine(live: string): void {
  const { endBytes, timeMs } = presentMark(live)
  if (readRange(live, endBytes - 1, 1).toString() === '\n') return
  try {
    appendMark(live, { endBytes: endBytes + 1, timeMs, isLate: true })
    appendFileSync(live, '\n')
  } catch {
    // A full disk must not prevent the next run.
  }
}

/**
 * Moves the output of a running process to a finished file once it, or the file with its times, exceeds `maxBytes`. Without room
 * for that copy, only its end stays.
 */
export function rotateBySize(home: Home, replica: string, run: number, maxBytes: number): void {
  const live = logPathOf(home, replica)
  if (Math.max(sizeOf(live), sizeOf(timesPathOf(live))) <= maxBytes) return
  if (freeBytesAt(home.logs) < sizeOf(live) + keptFreeBytes) {
    keepEnd(live)
    return
  }
  const part = nextPart(home, replica, run)
  const copy = `${part}.copy`
  using leftover = new DisposableStack()
  leftover.defer(() => deleteOwn(copy))
  const movedBytes = moveOutput(live, copy)
  const staying = marksOfRange(live, movedBytes, Number.POSITIVE_INFINITY)
  moveTimes(live, part)
  // A reader that sees the part knows that the current file has lost as many bytes.
  renameSync(copy, part)
  dropOldParts(home, replica)
  writeMarks(
    live,
    staying.map((mark) => ({ ...mark, endBytes: mark.endBytes - movedBytes })),
  )
}

export const lacksRoomForLogs = (path: string) => freeBytesAt(path) < keptFreeBytes

/** Cuts a log down to its end if the disk is nearly full. Returns the number of bytes that were dropped. */
export function cutForRoom(live: string): number {
  const sizeBytes = sizeOf(live)
  if (sizeBytes <= partBytes || !lacksRoomForLogs(live)) return 0
  keepEnd(live)
  return sizeBytes - keptEndBytes
}

/** Gives back the space of a run that has ended on a full disk. Its last lines stay. */
export function shrinkOnFullDisk(home: Home, replica: string, run: number): void {
  if (!isDiskFull(home.logs)) return
  for (const part of logPartsOf(home, replica)) if (part.run === run) deletePart(part)
  cutForRoom(logPathOf(home, replica))
}

/** A rollback needs less than this share of the reserve. */
const shareForRollback = 0.5

/** Refills a spent reserve of the home at `root` with the space of finished logs, the oldest first. Returns how many it has deleted. */
export function giveLogsToReserve(root: string): number {
  const isSpent = () => reserveShare(root) < shareForRollback
  if (!isSpent()) return 0
  const { logs } = homeAt(root)
  const parts = listFiles(logs)
    .filter((name) => /\.log\.\d+\.\d+$/.test(name))
    .map((name) => ({ path: join(logs, name), atMs: fileAt(join(logs, name))?.mtimeMs ?? 0 }))
    .toSorted((one, other) => other.atMs - one.atMs)
  let count = 0
  for (fillReserve(root); isSpent(); count++) {
    const oldest = parts.pop()
    if (oldest === undefined) break
    deletePart(oldest)
    fillReserve(root)
  }
  return count
}

function keepEnd(live: string): void {
  const end = readRange(live, Math.max(0, sizeOf(live) - keptEndBytes), keptEndBytes)
  truncateSync(live)
  deleteOwn(timesPathOf(live))
  // Another writer may have taken the space.
  ifReadable(() => appendFileSync(live, end.subarray(end.indexOf('\n') + 1)))
}

/**
 * Moves the start of a file to which a process appends, and returns the number of bytes moved.
 *
 * On ext4 and XFS, `fallocate` cuts out whole blocks in one step, so nothing is lost. Elsewhere the file is truncated, which
 * loses a line that is written between the last read and the truncation.
 */
function moveOutput(live: string, copy: string): number {
  const { size, blksize } = statSync(live)
  let copiedBytes = 0
  const copyUntil = (endBytes: number): void => {
    while (copiedBytes < endBytes) {
      const bytes = readRange(live, copiedBytes, Math.min(partBytes, endBytes - copiedBytes))
      if (bytes.length === 0) return
      appendFileSync(copy, bytes)
      copiedBytes += bytes.length
    }
  }
  writeFileSync(copy, '', { mode: 0o600 })
  // The blocks that are cut out must not reach the end of the file.
  copyUntil(Math.floor((size - 1) / blksize) * blksize)
  const cut = ['--collapse-range', '--offset', '0', '--length', String(copiedBytes), live]
  if (copiedBytes > 0 && runCommandSync(['fallocate', ...cut]).state === 'succeeded') return copiedBytes
  copyUntil(Number.POSITIVE_INFINITY)
  truncateSync(live)
  return copiedBytes
}

function moveTimes(fromLog: string, toLog: string): void {
  ifPresent(() => renameSync(timesPathOf(fromLog), timesPathOf(toLog)))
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
  let totalBytes = 0
  for (const [index, part] of logPartsOf(home, replica).toReversed().entries()) {
    totalBytes += sizeOf(part.path) + sizeOf(timesPathOf(part.path))
    if (index < keptParts || (index < mostParts && totalBytes <= roomBytes)) continue
    deletePart(part)
  }
}

function deletePart({ path }: Pick<LogPart, 'path'>): void {
  deleteOwn(timesPathOf(path))
  deleteOwn(path)
}
