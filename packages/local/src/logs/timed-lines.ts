import { logTimeMs } from '@windlass/interfaces/log-text'
import { marksOfRange, presentMark, type TimeMark } from './log-times.ts'

export interface TimedLine {
  readonly text: string
  readonly timeMs: number
  /** The time was not recorded, so the line was written at `timeMs` or before. */
  readonly isTimeEstimated?: true
}

/** Consecutive bytes of a log file. */
export interface LogChunk {
  readonly path: string
  readonly startBytes: number
  readonly bytes: Buffer
}

export const newlineByte = 0x0a

/** Splits the chunks of a log into lines, each with the time at which it was completed. A line may span chunks and files. */
export class LineSplitter {
  /** The start of a line that is not complete yet. */
  #rest: Buffer[] = []
  #restTimeMs = 0

  /** `isFresh` says that the caller has just seen the chunk appear, perhaps before the supervisor has. */
  split({ path, startBytes, bytes }: LogChunk, { isFresh = false } = {}): TimedLine[] {
    const unrecorded = { ...presentMark(path), isLate: !isFresh }
    const marks = marksOfRange(path, startBytes, startBytes + bytes.length)
    let index = 0
    const markAt = (endBytes: number): TimeMark => {
      while ((marks[index]?.endBytes ?? endBytes) < endBytes) index++
      return marks[index] ?? unrecorded
    }
    const lines: TimedLine[] = []
    let start = 0
    for (let end = bytes.indexOf(newlineByte); end >= 0; end = bytes.indexOf(newlineByte, start)) {
      const text = Buffer.concat([...this.#rest, bytes.subarray(start, end)]).toString()
      this.#rest = []
      start = end + 1
      const { timeMs, isLate, endBytes } = markAt(startBytes + start)
      lines.push(isLate && endBytes !== startBytes + start ? unrecordedLine(text, timeMs) : { text, timeMs })
    }
    if (start < bytes.length) {
      this.#rest.push(bytes.subarray(start))
      this.#restTimeMs = markAt(startBytes + bytes.length).timeMs
    }
    return lines
  }

  /** The last line, if it has no line break yet. */
  unfinished(): TimedLine[] {
    return this.#rest.length === 0 ? [] : [{ text: Buffer.concat(this.#rest).toString(), timeMs: this.#restTimeMs }]
  }
}

const leadingTime = /^\W?(\d{4}-\d\d-\d\d[T ][\d:.]+ ?(Z|UTC|[+-]\d\d:?\d\d))/
/** An earlier time comes from a field that counts seconds, or that means something else. */
const earliestMs = Date.UTC(2000, 0)

/** A line that nobody saw appear has the time that it shows itself, or else the latest possible one. */
function unrecordedLine(text: string, latestMs: number): TimedLine {
  const shownMs = logTimeMs(text) ?? Date.parse(leadingTime.exec(text)?.[1] ?? '')
  if (shownMs > earliestMs) return { text, timeMs: Math.min(shownMs, latestMs) }
  return { text, timeMs: latestMs, isTimeEstimated: true }
}

/** Improves the estimated times of consecutive lines: no line is younger than the one that follows it. */
export function withCloserEstimates(lines: readonly TimedLine[]): TimedLine[] {
  let nextMs = Number.POSITIVE_INFINITY
  const newestFirst = lines.toReversed().map((line) => {
    if (line.isTimeEstimated && line.timeMs > nextMs) return { ...line, timeMs: nextMs }
    nextMs = line.timeMs
    return line
  })
  return newestFirst.toReversed()
}
