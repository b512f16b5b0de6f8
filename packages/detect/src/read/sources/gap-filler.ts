import { mayFail } from '@windlass/errors/may-fail'
import type { BlockRange } from '@windlass/interfaces/stream-status'
import { pause, type Wait } from '../waiting/wait.ts'
import type { StateReader } from './block-reader.ts'
import type { Coverage } from './coverage.ts'
import type { JsonRpcClient } from './json-rpc-client.ts'
import { LogSearch } from './log-search.ts'
import { PastBlocks } from './past-blocks.ts'
import { batchOf, type NodeEvents, type SourcedBatch } from './source.ts'

const idleMs = 500
const probeIntervalMs = 60_000

interface GapFillerOptions {
  readonly name: string
  readonly coverage: Coverage
  readonly monitors: StateReader
  readonly callTraces: boolean | undefined
  /** Opens a connection of its own to a node that is known to serve the chain, once there is one. */
  readonly openClient: () => JsonRpcClient | undefined
  readonly events: NodeEvents
  readonly now: () => number
  readonly wait: Wait | undefined
}

/** Reads those of the skipped blocks whose logs concern a monitor, while the follower stays at the head. */
export class GapFiller {
  readonly #options: GapFillerOptions
  readonly #search: LogSearch
  /** When each node last refused the search, by its address. */
  readonly #refusedAtMs = new Map<string, number>()

  constructor(options: GapFillerOptions) {
    this.#options = options
    this.#search = new LogSearch(options.monitors.addresses)
  }

  /** Takes over a range of blocks, unless the node cannot search logs. Returns whether it did. */
  async takeOver(gap: BlockRange, client: JsonRpcClient, signal: AbortSignal): Promise<boolean> {
    const { coverage, now } = this.#options
    if (now() - (this.#refusedAtMs.get(client.url) ?? -Infinity) < probeIntervalMs) return false
    const isOffered = await this.#search.isOffered(client, gap.to, signal)
    if (isOffered) coverage.addGap(gap, now())
    else this.#refusedAtMs.set(client.url, now())
    return isOffered
  }

  /** Yields the blocks of all present and future gaps until `signal` aborts. After a failure, it continues from the last commit. */
  async *batches(signal: AbortSignal): AsyncGenerator<SourcedBatch> {
    const { name, coverage, openClient, events } = this.#options
    let isRepeated = false
    while (!signal.aborted) {
      const [gap] = coverage.gaps
      try {
        using client = gap && openClient()
        if (gap !== undefined && client !== undefined) yield* this.#fill(gap, client, signal)
        isRepeated = false
      } catch (error) {
        if (signal.aborted) return
        events.onFailure(name, error, { isRepeated })
        isRepeated = true
      }
      await pause(idleMs, signal).catch(mayFail())
    }
  }

  async *#fill(gap: BlockRange, client: JsonRpcClient, signal: AbortSignal): AsyncGenerator<SourcedBatch> {
    const { name, coverage, monitors, callTraces, events, wait } = this.#options
    const onUnread = (height: number, reason: string) => events.onUnread(name, height, reason)
    const onGap = (message: string) => events.onGap(name, message)
    const past = new PastBlocks({ client, coverage, monitors, callTraces, wait, onUnread, onGap })
    const commitUpTo = (height: number) => () => {
      gap.from = height + 1
      coverage.gaps = coverage.gaps.filter(({ from, to }) => from <= to)
      return coverage.save()
    }
    for (let from = gap.from; from <= gap.to && coverage.gaps.includes(gap); ) {
      const { heights, to } = await this.#search.next(client, { from, to: gap.to }, signal)
      // The positions have no height, because a block that is read again is no reorganisation.
      for await (const read of past.read(heights.values(), signal))
        yield { ...batchOf({ ...read, dropped: [], commit: commitUpTo(Number(read.block.number)) }), position: {} }
      const isLast = to === gap.to
      yield { subjects: [], dropped: [], position: {}, isLast, isCommitUrgent: isLast, commit: commitUpTo(to) }
      from = to + 1
    }
  }
}
