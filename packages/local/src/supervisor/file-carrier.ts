import { withRoom } from '../files/disk-reserve.ts'
import type { Home } from '../files/home.ts'
import { carryFilesTo, exchangeFiles } from '../releases/carry-files.ts'
import { recordWrittenFiles } from '../releases/left-files.ts'
import type { DesiredReplica } from '../state/desired-set.ts'
import { runsFromRelease } from '../state/release-directories.ts'

const exchangeMs = 200
const retryMs = 5_000
/** Many files make an exchange slow. The pause after it is this many times as long, so that supervision goes on. */
const pauseFactor = 5

interface CarrierOptions {
  /** Returns the replicas that have a process. */
  readonly running: () => Iterable<{ readonly name: string }>
  readonly onError: (setId: string, error: unknown) => void
}

/** Carries written files between the releases of each set: before a start, after an end, and repeatedly while two releases run. */
export class FileCarrier implements Disposable {
  readonly #home: Home
  readonly #options: CarrierOptions
  readonly #timers = new Map<string, NodeJS.Timeout>()

  constructor(home: Home, options: CarrierOptions) {
    this.#home = home
    this.#options = options
  }

  /** The process must start in the same tick. Throws if it would start without its files. */
  beforeStart(id: string, { name, launch }: DesiredReplica): void {
    const { content } = launch
    if (!runsFromRelease(launch) || content === undefined) return
    withRoom(this.#home.root, () => carryFilesTo(this.#stateOf(id), { replica: name, content }))
    this.#schedule(id, exchangeMs)
  }

  /** Passes on what has changed in a set. `ended` names a replica whose process has just ended. */
  exchange(id: string, ended?: string): void {
    const startedAtMs = performance.now()
    try {
      if (exchangeFiles(this.#stateOf(id, ended))) this.#schedule(id, (performance.now() - startedAtMs) * pauseFactor)
      if (ended !== undefined) recordWrittenFiles(this.#home, id)
    } catch (error) {
      this.#options.onError(id, error)
      this.#schedule(id, retryMs)
    }
  }

  #stateOf(id: string, ended?: string) {
    const names = [...this.#options.running()].map(({ name }) => name)
    return { home: this.#home, id, running: new Set(names.filter((name) => name !== ended)) }
  }

  #schedule(id: string, pauseMs: number): void {
    clearTimeout(this.#timers.get(id))
    this.#timers.set(id, setTimeout(() => this.exchange(id), Math.max(exchangeMs, pauseMs)).unref())
  }

  [Symbol.dispose](): void {
    for (const timer of this.#timers.values()) clearTimeout(timer)
  }
}
