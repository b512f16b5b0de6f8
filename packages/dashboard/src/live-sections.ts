import { setTimeout as delay } from 'node:timers/promises'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import { createWakeup } from '@windlass/interfaces/wakeup'
import type { DashboardSource } from './answers.ts'
import type { DashboardState, SectionName } from './dashboard-state.ts'

const shortestPauseMs = 1_000
/** A section is read for at most this share of the time, so that a slow cluster is not kept busy by an open page. */
const busyShare = 0.2
/** A slow reading mostly waits for replicas that do not answer, which costs the cluster nothing. */
const longestPauseMs = 5_000
/** A page that is reloaded within this time gets the last messages at once; later they may be out of date. */
const freshMs = 5_000
/** Proxies and browsers give up on connections that are silent for longer. */
const heartbeatMs = 15_000

/** Reads all sections repeatedly while the page is open anywhere, and sends each follower the changes. */
export class LiveSections {
  readonly #source: DashboardSource['live']
  readonly #signal: AbortSignal
  /** The last message of each section. */
  readonly #messages = new Map<string, string>()
  /** `news` are the sections that a follower has not been sent yet. */
  readonly #followers = new Set<{ readonly news: Set<string>; readonly wake: () => void }>()
  /** Refreshes that are under way. */
  readonly #refreshes = new Map<SectionName, Promise<void>>()
  /** Counts the readings. */
  #turns = 0
  /** The reading that each message is from. */
  readonly #shown = new Map<SectionName, number>()
  #reading: AbortController | undefined
  #lastReadMs = Number.NEGATIVE_INFINITY

  constructor(options: { readonly source: DashboardSource['live']; readonly signal: AbortSignal }) {
    this.#source = options.source
    this.#signal = options.signal
  }

  /**
   * Yields server-sent events: every section as it is now, then each that changes. A slow follower misses states in
   * between, never the last one.
   */
  async *follow(signal: AbortSignal): AsyncGenerator<string> {
    if (this.#reading === undefined && performance.now() - this.#lastReadMs > freshMs) this.#messages.clear()
    const ended = AbortSignal.any([signal, this.#signal])
    const { wake, wait } = createWakeup(ended)
    const follower = { news: new Set(this.#messages.keys()), wake }
    this.#followers.add(follower)
    this.#reading ??= this.#read()
    try {
      yield 'retry: 1000\n\n'
      while (!ended.aborted) {
        const names = [...follower.news]
        follower.news.clear()
        // The reader's clock may be wrong.
        yield `event: time\ndata: ${Date.now()}\n\n`
        for (const name of names) yield `data: ${this.#messages.get(name)}\n\n`
        await wait(heartbeatMs)
      }
    } finally {
      this.#followers.delete(follower)
      if (this.#followers.size === 0) {
        this.#reading?.abort()
        this.#reading = undefined
      }
    }
  }

  /** Reads one section at once, because something is known to have changed it. */
  async refresh(name: SectionName): Promise<void> {
    const reading = this.#look(name, this.#signal)
    this.#refreshes.set(name, reading)
    await reading
    if (this.#refreshes.get(name) === reading) this.#refreshes.delete(name)
  }

  #read(): AbortController {
    const reading = new AbortController()
    const signal = AbortSignal.any([reading.signal, this.#signal])
    // People wait for the overview, so the others do not compete with it at first.
    const overview = this.#refreshes.get('overview') ?? this.refresh('overview')
    const begins = Promise.race([overview, aborted(signal, shortestPauseMs)])
    for (const name of Object.keys(this.#source) as SectionName[])
      void (name === 'overview' ? overview : begins).then(() => this.#keepReading(name, signal))
    return reading
  }

  async #keepReading(name: SectionName, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const startedMs = performance.now()
      await this.#look(name, signal)
      const tookMs = performance.now() - startedMs
      await aborted(signal, Math.min(longestPauseMs, Math.max(shortestPauseMs, tookMs * (1 / busyShare - 1))))
    }
  }

  async #look<Name extends SectionName>(name: Name, signal: AbortSignal): Promise<void> {
    const turn = ++this.#turns
    const publish = (content: object) => this.#publish(name, turn, JSON.stringify({ section: name, ...content }))
    const show = (value: DashboardState[Name]) => void (signal.aborted || publish({ value }))
    try {
      const value = await this.#source[name](signal, this.#messages.has(name) ? undefined : show)
      if (!signal.aborted) publish({ value })
    } catch (error) {
      if (!signal.aborted) publish({ problem: describeError(error).message })
    }
  }

  #publish(name: SectionName, turn: number, message: string): void {
    // A refresh may have overtaken this reading.
    if (turn < (this.#shown.get(name) ?? 0)) return
    this.#shown.set(name, turn)
    this.#lastReadMs = performance.now()
    if (this.#messages.get(name) === message) return
    this.#messages.set(name, message)
    for (const follower of this.#followers) {
      follower.news.add(name)
      follower.wake()
    }
  }
}

/** Resolves when `signal` aborts, at the latest after `ms`. */
async function aborted(signal: AbortSignal, ms: number): Promise<void> {
  await delay(ms, undefined, { signal }).catch(mayFail())
}
