import type { LogLine, LogOptions } from '@windlass/target/target'
import { listFiles } from '../files/atomic-file.ts'
import { directoryChanges } from '../files/directory-changes.ts'
import type { Home } from '../files/home.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { readSetStatuses } from '../state/set-status.ts'
import { swapOrdinal } from '../state/side-by-side.ts'
import { readRange, sizeOf } from './file-ranges.ts'
import { compareParts, type LogPart, lacksRoomForLogs, logPartsOf, logPathOf } from './log-files.ts'
import { filesOfRun, lastTimedLines } from './tail-log.ts'
import { LineSplitter, type TimedLine } from './timed-lines.ts'

/** Log lines of a home: the last ones of every requested replica, then new ones if `follow` is set. */
export async function* readLogs(home: Home, options: LogOptions): AsyncGenerator<LogLine> {
  const { tailLines, follow, previous = false, sinceMs = 0, signal } = options
  signal.throwIfAborted()
  const cursors = new Map<string, LogCursor>()
  for (const { component, replica, run } of loggedReplicas(home, options)) {
    const cursor = new LogCursor({ home, replica, from: 'end' })
    cursors.set(replica, cursor)
    const files = filesOfRun(home, replica, run, previous)
    const tail = lastTimedLines(files, tailLines, previous ? undefined : cursor.offset)
    const earlier = sinceMs > 0 && !previous ? earlierLines(home, { replica, run, sinceMs, tailLines }) : []
    for (const line of [...earlier, ...tail].slice(-tailLines))
      if (line.timeMs >= sinceMs) yield { component, replica, ...line }
  }
  if (!follow) return
  for await (const _ of directoryChanges([home.logs, home.status], 1_000, signal)) {
    for (const { component, replica } of loggedReplicas(home, options)) {
      const cursor = cursors.get(replica) ?? new LogCursor({ home, replica, from: 'start' })
      cursors.set(replica, cursor)
      for (const line of cursor.read()) yield { component, replica, ...line }
    }
  }
}

/** The lines of the kept runs before `run` that have written something since then. */
function earlierLines(
  home: Home,
  { replica, run, sinceMs, tailLines }: { replica: string; run: number; sinceMs: number; tailLines: number },
): TimedLine[] {
  const parts = logPartsOf(home, replica).filter((part) => part.run < run)
  return [...Map.groupBy(parts, (part) => part.run).values()]
    .map((ofRun) => ofRun.map(({ path }) => path))
    .filter((files) => lastTimedLines(files, 1).some(({ timeMs }) => timeMs >= sinceMs))
    .flatMap((files) => lastTimedLines(files, tailLines))
}

/** The requested replicas that are wanted or have a status, each once. Only a status has the number of the run. */
function loggedReplicas(home: Home, options: LogOptions) {
  const logged = new Map<string, { component: string; replica: string; run: number }>()
  const sets = readDesiredSets(home)
  const chosen = sets.find(({ component }) => component === options.component)
  const slot = options.replica === undefined ? undefined : swapOrdinal(chosen, options.replica)
  for (const { component, replicas } of [...sets, ...readSetStatuses(home)])
    for (const one of replicas) {
      const isRequested = component === (options.component ?? component) && one.ordinal === (slot ?? one.ordinal)
      if (isRequested) logged.set(one.name, { component, replica: one.name, run: 'run' in one ? one.run : 0 })
    }
  for (const { component, name, ordinal } of keptLogs(home)) {
    if (logged.has(name) || component !== options.component || ordinal !== (options.replica ?? ordinal)) continue
    logged.set(name, { component, replica: name, run: (logPartsOf(home, name).at(-1)?.run ?? 0) + 1 })
  }
  return logged.values()
}

/** The replicas that have a log, also those that no longer run. */
export function keptLogs(home: Home): readonly { component: string; name: string; ordinal: number }[] {
  const sets = new Map(readDesiredSets(home).map((set) => [set.component, set]))
  return listFiles(home.logs).flatMap((file) => {
    const [, name, component, ordinal] = /^((.+)-(\d+))\.log$/.exec(file) ?? []
    return name && component ? [{ component, name, ordinal: swapOrdinal(sets.get(component), Number(ordinal)) }] : []
  })
}

const chunkBytes = 2 ** 20

/** Reads new lines of a replica's log, across runs and rotated parts. */
export class LogCursor {
  readonly #home: Home
  readonly #replica: string
  /** The last finished part at the time of the last read. */
  #finished: Omit<LogPart, 'path'>
  #offset: number
  readonly #splitter = new LineSplitter()

  /** Starts at the current end of the log, or at the start of its current file. */
  constructor(options: { readonly home: Home; readonly replica: string; readonly from: 'start' | 'end' }) {
    this.#home = options.home
    this.#replica = options.replica
    this.#finished = logPartsOf(options.home, options.replica).at(-1) ?? { run: 0, part: 0 }
    this.#offset = options.from === 'end' ? sizeOf(logPathOf(options.home, options.replica)) : 0
  }

  /** Bytes of the current file that count as read. */
  get offset(): number {
    return this.#offset
  }

  /** The lines that were completed since the last call. */
  *read(): Generator<TimedLine> {
    for (;;) {
      // After a rotation, the new part holds the file that was being read, or the start of that file.
      const part = logPartsOf(this.#home, this.#replica).find((one) => compareParts(one, this.#finished) > 0)
      const path = part?.path ?? logPathOf(this.#home, this.#replica)
      // A log that is cut for lack of room leaves no part.
      if (part === undefined && lacksRoomForLogs(path)) this.#offset = Math.min(this.#offset, sizeOf(path))
      const startBytes = this.#offset
      const bytes = readRange(path, startBytes, chunkBytes)
      this.#offset += bytes.length
      if (bytes.length > 0) yield* this.#splitter.split({ path, startBytes, bytes }, { isFresh: true })
      else if (part === undefined) return
      else {
        this.#finished = part
        // Bytes that were read beyond the end of the part have stayed in the next file.
        this.#offset -= sizeOf(path)
      }
    }
  }
}
