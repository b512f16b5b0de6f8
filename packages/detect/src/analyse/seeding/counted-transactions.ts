import type { Transaction } from '../../read/transactions/transaction.ts'
import type { Region, State } from '../../store/state.ts'
import { parseHex } from '../history/address.ts'
import { hashOf } from '../history/record-table.ts'

/** Number of keys in a bucket. A new one replaces the oldest. */
const ways = 16
const liveCapacity = 2 ** 15
const seededCapacity = 2 ** 19
const fileCapacity = 256

const field = { live: 0, firstLiveAt: 1, lastLiveAt: 2, chainId: 3, seeded: 4 } as const

/** The latest of a set of numbers above 0. */
class Keys {
  readonly #region: Region

  constructor(state: State, name: string, capacity: number) {
    this.#region = state.region(name, capacity, ways)
  }

  has(key: number): boolean {
    const start = this.#bucketOf(key)
    for (let at = start; at < start + ways; at++) if (this.#region.numbers[at] === key) return true
    return false
  }

  add(key: number): void {
    const { numbers, saveOld } = this.#region
    const start = this.#bucketOf(key)
    saveOld(start, ways)
    for (let at = start + ways - 1; at > start; at--) numbers[at] = numbers[at - 1] as number
    numbers[start] = key
  }

  #bucketOf(key: number): number {
    return (hashOf(key, 0) * ways) & (this.#region.numbers.length - 1)
  }
}

/**
 * Remembers which transactions and files a history contains, so that each counts once. It is part of that history's state:
 * what a crash or a reorganisation undoes is forgotten here too, and is then added again.
 */
export class CountedTransactions {
  readonly #facts: Region
  readonly #live: Keys
  readonly #seeded: Keys
  readonly #files: Keys

  constructor(state: State) {
    this.#facts = state.region('counted-facts', ways)
    this.#live = new Keys(state, 'counted-live', liveCapacity)
    this.#seeded = new Keys(state, 'counted-seeded', seededCapacity)
    this.#files = new Keys(state, 'counted-files', fileCapacity)
  }

  /** The chain of the source, which may have no ID; `undefined` before its first transaction. */
  get chain(): { readonly id: number | undefined } | undefined {
    return this.#read('live') === 0 ? undefined : { id: this.#read('chainId') || undefined }
  }

  /** Notes a transaction of the history's own source. Returns `false` if a file has added it already. */
  addLive({ hash, timestampSeconds, chainId }: Transaction): boolean {
    const { numbers, saveOld } = this.#facts
    saveOld(0, ways)
    numbers[field.live] = this.#read('live') + 1
    numbers[field.firstLiveAt] ||= Number(timestampSeconds)
    numbers[field.lastLiveAt] = Number(timestampSeconds)
    if (chainId !== undefined) numbers[field.chainId] = chainId
    const key = keyOf(hash)
    this.#live.add(key)
    return this.#read('seeded') === 0 || !this.#seeded.has(key)
  }

  /** Notes a row of a file. Returns `false` if the source or a file has added it already. */
  addSeeded({ hash, timestampSeconds }: Transaction): boolean {
    const key = keyOf(hash)
    if (this.#seeded.has(key) || this.#live.has(key)) return false
    // Once hashes of the source are forgotten, its time shows whether it has delivered a row.
    const isInLiveTime = timestampSeconds >= this.#read('firstLiveAt') && timestampSeconds <= this.#read('lastLiveAt')
    if (isInLiveTime && this.#read('live') > liveCapacity / 4) return false
    this.#seeded.add(key)
    this.#facts.saveOld(0, ways)
    this.#facts.numbers[field.seeded] = this.#read('seeded') + 1
    return true
  }

  /** Returns whether all rows of the file with this digest were added. */
  hasFile(digest: string): boolean {
    return this.#files.has(keyOf(digest))
  }

  addFile(digest: string): void {
    this.#files.add(keyOf(digest))
  }

  #read(name: keyof typeof field): number {
    return this.#facts.numbers[field[name]] as number
  }
}

/** Uses both ends of a hash, because a ledger may number its rows. The block is left out, because it may have none. */
function keyOf(hash: string): number {
  return 1 + parseHex(hash, 2, 15) + parseHex(hash, 54, 66)
}
