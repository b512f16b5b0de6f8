import { statfsSync } from 'node:fs'
import { describeError } from '@windlass/errors/describe-error'
import { latestManifests } from '../code/code-store.ts'
import { markWritten, type WriteWindow, writableCodeOf } from '../code/find-written.ts'
import { codeDirectory } from '../code/manifest.ts'
import { unwatchedWindows } from '../code/unwatched-writes.ts'
import { WrittenFiles } from '../code/written-files.ts'
import { ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { sizeOf } from '../logs/file-ranges.ts'
import { logPathOf } from '../logs/log-files.ts'
import { groupOf, processIds, type WriteCounts, writeCounts } from '../processes/process-identity.ts'
import type { Launch } from '../state/desired-set.ts'

/** A running program that may write among the user's files. */
interface Writer {
  readonly pid: number
  readonly only: WriteWindow['only']
  /** Whether its file system counts the pages that are written. Those in memory do not. */
  readonly countsPages: boolean
  isStarting: boolean
  /** Processes of its group whose parent has ended. */
  orphans: readonly number[]
  last: { readonly atMs: number; readonly counts: WriteCounts | undefined; readonly logBytes: number }
  /** The start of the program's writes for which no scan of the files has run yet. */
  pending: Pick<WriteWindow, 'fromMs' | 'isStarting'> | undefined
}

interface FollowedProgram {
  readonly pid: number
  readonly launch: Launch
  /** The moment before the process was spawned. Missing if an earlier supervisor has started it. */
  readonly launchedAtMs?: number
}

const sampleMs = 500
const orphanLookMs = 10_000
/** The pause after a look at the files, as a multiple of its time: a program that always writes costs 1 % of a core. */
const pauseFactor = 100
/** ext4, XFS, Btrfs, F2FS and OverlayFS. */
const countingFileSystems: readonly number[] = [0xef53, 0x58465342, 0x9123683e, 0xf2f52010, 0x794c7630]

/**
 * Finds out which of the user's files programs write. Linux counts what a process writes, but does not name the files. So a
 * file counts as written if it changed while these counts rose; where there are none, while a program ran.
 */
export class WriteWatch implements Disposable {
  readonly written: WrittenFiles
  readonly #home: Home
  readonly #onError: (error: ReturnType<typeof describeError>) => void
  readonly #writers = new Map<string, Writer>()
  #ended: WriteWindow[]
  #timer: NodeJS.Timeout | undefined
  #nextLookMs = 0
  #nextOrphanLookMs = 0

  /** Call it before the status of the previous supervisor is replaced. */
  constructor(home: Home, onError: (error: ReturnType<typeof describeError>) => void) {
    this.#home = home
    this.#onError = onError
    this.written = new WrittenFiles(home)
    this.#ended = [...unwatchedWindows(home, this.written)]
    if (this.#ended.length > 0) this.check()
  }

  /** Begins to watch a program of the user. */
  follow(replica: string, { pid, launch, launchedAtMs }: FollowedProgram): void {
    const isNew = launchedAtMs !== undefined
    const directory = codeDirectory(launch.entry, launch.directory)
    const only = writableCodeOf(launch)
    const countsPages = countingFileSystems.includes(ifReadable(() => statfsSync(directory).type) ?? 0)
    const last = isNew
      ? { atMs: launchedAtMs, counts: { chars: 0, pageBytes: 0 }, logBytes: 0 }
      : { atMs: Date.now(), counts: writeCounts([pid]), logBytes: sizeOf(logPathOf(this.#home, replica)) }
    this.#writers.set(replica, { pid, only, countsPages, isStarting: isNew, orphans: [], last, pending: undefined })
    this.#timer ??= setInterval(() => this.#tick(), sampleMs)
  }

  /** Notes that a program is ready. */
  started(replica: string): void {
    const writer = this.#writers.get(replica)
    if (!writer?.isStarting) return
    this.#sample(replica, writer)
    writer.isStarting = false
    if (writer.pending) this.check()
  }

  /** Notes that a program has ended. Its last counts are lost with it, so its last moment counts as writing. */
  ended(replica: string): void {
    const writer = this.#writers.get(replica)
    if (writer === undefined) return
    const { only, isStarting, last, pending } = writer
    this.#ended.push({ fromMs: last.atMs, isStarting, ...pending, untilMs: Date.now(), only })
    this.#writers.delete(replica)
    if (this.#writers.size === 0) this[Symbol.dispose]()
    this.check()
  }

  /** Marks all that has been written until now, and records that. */
  check(): void {
    const atMs = Date.now()
    this.#guarded(() => {
      for (const [replica, writer] of this.#writers) this.#sample(replica, writer)
      this.#look()
      this.written.save(atMs)
    })
  }

  /** Records marks that were added from outside. */
  saveMarks(): void {
    if (this.written.isChanged) this.#guarded(() => this.written.save(this.written.checkedAtMs ?? 0))
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #tick(): void {
    const atMs = Date.now()
    this.#guarded(() => {
      if (atMs > this.#nextOrphanLookMs) this.#findOrphans()
      for (const [replica, writer] of this.#writers) this.#sample(replica, writer)
      if (atMs < this.#nextLookMs) return
      this.#look()
      if (this.written.isChanged) this.written.save(atMs)
    })
  }

  #findOrphans(): void {
    this.#nextOrphanLookMs = Date.now() + orphanLookMs
    const groups = Map.groupBy(processIds(), groupOf)
    for (const writer of this.#writers.values()) writer.orphans = groups.get(writer.pid) ?? []
  }

  #sample(replica: string, writer: Writer): void {
    const { last, isStarting, countsPages } = writer
    const atMs = Date.now()
    const counts = writeCounts([writer.pid, ...writer.orphans])
    const logBytes = sizeOf(logPathOf(this.#home, replica))
    writer.last = { atMs, counts, logBytes }
    if (counts && last.counts) {
      const chars = counts.chars - last.counts.chars
      const hasOnlyLogged = chars > 0 && chars === logBytes - last.logBytes
      // The character count includes writes to sockets, so the page count is more reliable.
      const hasWritten = countsPages ? counts.pageBytes !== last.counts.pageBytes : chars !== 0
      if (hasOnlyLogged || !hasWritten) return
    }
    writer.pending ??= { fromMs: last.atMs, isStarting }
  }

  #look(): void {
    const beganMs = Date.now()
    const writers = [...this.#writers.values()]
    const open = writers.flatMap(({ pending, only }) => (pending ? [{ ...pending, only }] : []))
    // Open windows end shortly after now, so that files dated in the future are not attributed to a program.
    const windows = [...this.#ended, ...open.map((window) => ({ ...window, untilMs: beganMs + sampleMs }))]
    if (windows.length === 0) return
    markWritten({ home: this.#home, manifests: latestManifests(this.#home), windows, written: this.written })
    this.#ended = []
    for (const writer of writers) writer.pending = undefined
    this.#nextLookMs = Date.now() + pauseFactor * (Date.now() - beganMs)
  }

  /** A full disk must not end the supervision. */
  #guarded(task: () => void): void {
    try {
      task()
    } catch (error) {
      this.#onError(describeError(error))
    }
  }
}
