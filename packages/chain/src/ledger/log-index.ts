import { setImmediate as nextTurn } from 'node:timers/promises'
import { bigIntMin } from '@ethereumjs/util'
import { mayFail } from '@windlass/errors/may-fail'
import type { ChainStore } from './chain-store.ts'
import type { RecordWrite } from './database.ts'
import { anyLog, digestOf, heightBytes, heightOf, indexedFromKey, keyOf, logIndexRecords } from './log-index-records.ts'

/** Heights read for each value in the first batch. */
const initialBatchHeights = 1_024
/** Maximum heights of a batch, reached if all values are common. */
const maxBatchHeights = 8 * initialBatchHeights
/** Up to this number of heights, each is looked up by itself; above it, a whole range is read. */
const maxSingleLookups = 4_096
const maxLookups = 1_000_000
/** Heights indexed per write, so that the node stays responsive. */
const heightsPerWrite = 256n

/** Digests of alternative values: a log matches if it contains one of them. */
type DigestGroup = readonly Uint8Array[]

/**
 * Index of the heights at which a contract logged or a topic occurred.
 *
 * Each distinct address and topic of a stored block has one record: a digest, followed by the height. Records of
 * non-canonical blocks stay, so a reorg needs no update, but a reader must check the block at each height.
 */
export class LogIndex implements AsyncDisposable {
  readonly #store: ChainStore
  #indexedFrom: bigint
  readonly #stopped = new AbortController()
  #completed: Promise<void> = Promise.resolve()

  private constructor(store: ChainStore, indexedFrom: bigint) {
    this.#store = store
    this.#indexedFrom = indexedFrom
  }

  /** Opens the index. The stored blocks that it lacks are indexed in the background, newest first. */
  static async open(store: ChainStore): Promise<LogIndex> {
    const stored = await store.record(indexedFromKey)
    const indexedFrom = stored ? Buffer.from(stored).readBigUInt64BE() : await heightAbove(store)
    const index = new LogIndex(store, indexedFrom)
    // A failed write, as on a full disk, leaves the rest to the next start. Queries then read those blocks instead.
    index.#completed = index.#complete().catch(mayFail())
    return index
  }

  /** Resolves when every block is indexed or the index is closed. */
  get completed(): Promise<void> {
    return this.#completed
  }

  /**
   * Returns heights from `from` to `to` whose blocks may have logs with one value of every group; without groups, all
   * heights with logs. Heights that are not indexed yet are all included. They come in batches, in ascending order, so
   * that a reader can stop early.
   */
  async *heights(
    groups: readonly (readonly Uint8Array[])[],
    from: bigint,
    to: bigint,
  ): AsyncGenerator<readonly bigint[]> {
    const unindexed: bigint[] = []
    for (let height = from; height <= to && height < this.#indexedFrom; height++) unindexed.push(height)
    yield unindexed
    const digests = groups.map((values) => values.map(digestOf))
    for (let next = from > this.#indexedFrom ? from : this.#indexedFrom; next <= to; ) {
      const { selective, heights, last } = await this.#mostSelective([...digests, [anyLog]], next, to)
      const others = digests.filter((group) => group !== selective)
      yield await this.#inEach(others, heights)
      next = last + 1n
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopped.abort()
    await this.#completed
  }

  /**
   * Returns the group that occurs at the fewest heights, and these heights up to `last`. All groups are read one batch
   * at a time until one is complete, so that a contract that logs in every block costs nothing if the topic is rare.
   */
  async #mostSelective(groups: readonly DigestGroup[], from: bigint, to: bigint) {
    for (let batchHeights = initialBatchHeights; ; batchHeights *= 8) {
      let farthest: { selective: DigestGroup; heights: readonly bigint[]; last: bigint } | undefined
      for (const selective of groups) {
        const limit = Math.ceil(batchHeights / selective.length)
        const found = await Promise.all(selective.map((digest) => this.#heightsOf(digest, { from, to, limit })))
        const last = bigIntMin(to, ...found.flatMap((heights) => (heights.length < limit ? [] : heights.slice(-1))))
        const group = { selective, heights: merged(found).filter((height) => height <= last), last }
        if (last === to) return group
        if (farthest === undefined || last > farthest.last) farthest = group
      }
      if (farthest !== undefined && batchHeights >= maxBatchHeights) return farthest
    }
  }

  /** Returns the `heights` at which every group occurs. Groups with too many values are left to the reader to check. */
  async #inEach(groups: readonly DigestGroup[], heights: readonly bigint[]): Promise<readonly bigint[]> {
    let left = heights
    for (const group of groups) {
      const [from, to] = [left.at(0), left.at(-1)]
      if (from === undefined || to === undefined) break
      const lookups = left.length * group.length
      if (lookups <= maxSingleLookups) {
        left = left.filter((height) => group.some((digest) => this.#store.hasKey(keyOf(digest, height))))
      } else if (lookups <= maxLookups) {
        const limit = Number(to - from) + 1
        const found = await Promise.all(group.map((digest) => this.#heightsOf(digest, { from, to, limit })))
        const all = new Set(found.flat())
        left = left.filter((height) => all.has(height))
      }
    }
    return left
  }

  async #heightsOf(
    digest: Uint8Array,
    { from, to, limit }: { readonly from: bigint; readonly to: bigint; readonly limit: number },
  ): Promise<readonly bigint[]> {
    const keys = await this.#store.keysBetween(keyOf(digest, from), keyOf(digest, to), limit)
    return keys.map(heightOf)
  }

  async #complete(): Promise<void> {
    while (this.#indexedFrom > 0n && !this.#stopped.signal.aborted) {
      const from = this.#indexedFrom > heightsPerWrite ? this.#indexedFrom - heightsPerWrite : 0n
      const writes: RecordWrite[] = []
      for await (const { number, hash } of this.#store.blocksFrom(from)) {
        if (number >= this.#indexedFrom) break
        writes.push(...logIndexRecords(number, (await this.#store.receipts(hash)) ?? []))
      }
      writes.push({ type: 'put', key: indexedFromKey, value: heightBytes(from) })
      await this.#store.write(writes)
      this.#indexedFrom = from
      await nextTurn()
    }
  }
}

async function heightAbove(store: ChainStore): Promise<bigint> {
  let height = 0n
  for await (const { number } of store.blocksFrom(0n)) height = number + 1n
  return height
}

/** Merges ascending lists of heights into one without duplicates. */
function merged(lists: readonly (readonly bigint[])[]): readonly bigint[] {
  const [only, ...others] = lists
  if (only !== undefined && others.length === 0) return only
  return [...new Set(lists.flat())].sort((a, b) => (a < b ? -1 : 1))
}
