import { lacksPanic, panicAbove, readDumpLines } from '@windlass/interfaces/log-text'
import type { Home } from '../files/home.ts'
import { readRange, sizeOf } from './file-ranges.ts'
import { logPartsOf, logPathOf } from './log-files.ts'
import { LineSplitter, type LogChunk, newlineByte, type TimedLine, withCloserEstimates } from './timed-lines.ts'

/** The files of one run of a replica, oldest first. */
export function filesOfRun(home: Home, replica: string, run: number, previous: boolean): string[] {
  const wanted = previous ? run - 1 : run
  const parts = logPartsOf(home, replica)
    .filter((part) => part.run === wanted)
    .map((part) => part.path)
  return previous ? parts : [...parts, logPathOf(home, replica)]
}

/** The last `count` lines of consecutive files. */
export function lastLines(files: readonly string[], count: number): string[] {
  return lastTimedLines(files, count).map(({ text }) => text)
}

/** The last `count` lines of consecutive files, with their times. The last file is read only up to `endBytes`, if given. */
export function lastTimedLines(files: readonly string[], count: number, endBytes?: number): TimedLine[] {
  if (count === 0) return []
  const splitter = new LineSplitter()
  const lines = lastChunks(files, count, endBytes).flatMap((chunk) => splitter.split(chunk))
  return withCloserEstimates([...lines, ...splitter.unfinished()].slice(-count))
}

/** The last `count` lines of a run. If they are the end of a dump of goroutines, its panic precedes them. */
export function lastLinesWithPanic(files: readonly string[], count: number): string[] {
  const lines = lastLines(files, count)
  return lacksPanic(lines) ? [...panicAbove(lastLines(files, readDumpLines)), ...lines] : lines
}

const chunkBytes = 64 * 1024
/** Longer texts would take gigabytes of memory; a log is rotated long before. */
const mostBytes = 256 * 2 ** 20

/** Reads from the end, so that the length of the log does not matter, and at most {@link mostBytes}. */
function lastChunks(files: readonly string[], lineCount: number, endBytes = Number.POSITIVE_INFINITY): LogChunk[] {
  const chunks: LogChunk[] = []
  let newlines = 0
  // One more newline than lines is needed: it ends the line before the first wanted one.
  const needsMore = () => newlines <= lineCount && chunks.length * chunkBytes < mostBytes
  for (const path of files.toReversed()) {
    const sizeBytes = path === files.at(-1) ? Math.min(endBytes, sizeOf(path)) : sizeOf(path)
    for (let end = sizeBytes; end > 0 && needsMore(); end -= chunkBytes) {
      const startBytes = Math.max(0, end - chunkBytes)
      const bytes = readRange(path, startBytes, end - startBytes)
      for (let at = bytes.indexOf(newlineByte); at >= 0; at = bytes.indexOf(newlineByte, at + 1)) newlines++
      chunks.push({ path, startBytes, bytes })
    }
  }
  return chunks.toReversed()
}
