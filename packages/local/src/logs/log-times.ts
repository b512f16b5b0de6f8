import { appendFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { readRange, sizeOf } from './file-ranges.ts'

/*
 * A log file has the output of a program unchanged, because its relay only copies. The times of its lines are therefore in
 * a second file, `<log>.times`. After a header, each line of that file is a mark: a size of the log, and the
 * time at which it was reached. All lines have the same length, so a reader finds a mark without reading the others.
 */

/** The log had this size at this time. */
export interface TimeMark {
  readonly endBytes: number
  readonly timeMs: number
  /** Whether nobody watched the log since the previous mark, so that all lines but the last one may be much older. */
  readonly isLate: boolean
}

const markBytes = 32
const header = padded('windlass log times 1')

function padded(text: string): string {
  return `${text.padEnd(markBytes - 1)}\n`
}

function markText({ endBytes, timeMs, isLate }: TimeMark): string {
  return padded(`${endBytes} ${timeMs}${isLate ? ' ~' : ''}`)
}

export function timesPathOf(logPath: string): string {
  return `${logPath}.times`
}

/** The present size of a log, with the time of its last write. */
export function presentMark(logPath: string): Omit<TimeMark, 'isLate'> {
  const { size = 0, mtimeMs = 0 } = statSync(logPath, { throwIfNoEntry: false }) ?? {}
  return { endBytes: size, timeMs: Math.floor(mtimeMs) }
}

/** Adds a mark, unless the log has not grown. */
export function appendMark(logPath: string, mark: TimeMark): void {
  const count = markCount(logPath)
  const markedBytes = count === 0 ? 0 : (readMarks(logPath, count - 1, 1)[0]?.endBytes ?? 0)
  if (mark.endBytes === markedBytes) return
  // A log that has shrunk was emptied by the user.
  if (count === 0 || mark.endBytes < markedBytes) {
    writeMarks(logPath, [mark])
    return
  }
  const path = timesPathOf(logPath)
  // A full disk may have left half a mark.
  if (sizeOf(path) % markBytes !== 0) truncateSync(path, (count + 1) * markBytes)
  appendFileSync(path, markText(mark))
}

/** Replaces all marks of a log. */
export function writeMarks(logPath: string, marks: readonly TimeMark[]): void {
  writeFileSync(timesPathOf(logPath), header + marks.map(markText).join(''), { mode: 0o600 })
}

/** The marks that cover a range of a log, oldest first. A log may have none. */
export function marksOfRange(logPath: string, startBytes: number, endBytes: number): TimeMark[] {
  const count = markCount(logPath)
  if (count === 0) return []
  const firstReaching = (sizeBytes: number): number => {
    let [low, high] = [0, count]
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if ((readMarks(logPath, middle, 1)[0]?.endBytes ?? 0) < sizeBytes) low = middle + 1
      else high = middle
    }
    return low
  }
  const first = firstReaching(startBytes + 1)
  return readMarks(logPath, first, Math.max(0, firstReaching(endBytes) - first + 1))
}

/** A file in another format counts as empty. */
function markCount(logPath: string): number {
  const path = timesPathOf(logPath)
  return readRange(path, 0, markBytes).toString() === header ? Math.floor(sizeOf(path) / markBytes) - 1 : 0
}

/** Leaves out damaged marks, such as the zeros that a power cut leaves. */
function readMarks(logPath: string, first: number, count: number): TimeMark[] {
  const text = readRange(timesPathOf(logPath), (first + 1) * markBytes, count * markBytes).toString()
  return [...text.matchAll(/(\d+) (\d+)( ~)? *\n/g)].map(([, endBytes, timeMs, late]) => ({
    endBytes: Number(endBytes),
    timeMs: Number(timeMs),
    isLate: late !== undefined,
  }))
}
