import type { Home } from '../files/home.ts'
import { logPartsOf, logPathOf, readRange, sizeOf } from './log-files.ts'

/** The files of one run of a replica, oldest first. */
export function filesOfRun(home: Home, replica: string, run: number, previous: boolean): string[] {
  const wanted = previous ? run - 1 : run
  const parts = logPartsOf(home, replica)
    .filter((part) => part.run === wanted)
    .map((part) => part.path)
  return previous ? parts : [...parts, logPathOf(home, replica)]
}

/** The last `count` lines of consecutive files; of the last file only up to `endBytes`, if given. */
export function lastLines(files: readonly string[], count: number, endBytes?: number): string[] {
  let lines: string[] = []
  for (const [index, file] of [...files.entries()].toReversed()) {
    if (lines.length >= count) break
    const end = index === files.length - 1 ? endBytes : undefined
    lines = [...lastLinesOfFile(file, count - lines.length, end), ...lines]
  }
  return lines
}

const chunkBytes = 64 * 1024
/** Longer texts would take gigabytes of memory; a log is rotated long before. */
const mostBytes = 256 * 2 ** 20

/** Reads from the end, so that the length of the log does not matter, and at most {@link mostBytes}. */
function lastLinesOfFile(path: string, count: number, endBytes?: number): string[] {
  const end = Math.min(endBytes ?? Number.POSITIVE_INFINITY, sizeOf(path))
  const chunks: Buffer[] = []
  let newlines = 0
  // One more newline than lines: it ends the line before the first wanted one.
  for (let start = end; start > 0 && newlines <= count && end - start < mostBytes; start -= chunkBytes) {
    const chunk = readRange(path, Math.max(0, start - chunkBytes), Math.min(chunkBytes, start))
    for (let at = chunk.indexOf(newlineByte); at >= 0; at = chunk.indexOf(newlineByte, at + 1)) newlines++
    chunks.push(chunk)
  }
  const lines = Buffer.concat(chunks.toReversed()).toString('utf8').split('\n')
  if (lines.at(-1) === '') lines.pop()
  return lines.slice(-count)
}

const newlineByte = 0x0a
