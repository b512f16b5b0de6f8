import type { Region, State } from '../../store/state.ts'

/** Number of records in a bucket. */
export const ways = 8
const importantLifetime = 4

/** Field indexes of a record. The first four fields are the key; those from `firstField` on belong to the user. */
export const seenAtField = 4
export const firstField = 5

/** Returns the group of a record from the four numbers of its key. */
export type GroupOfKey = (...key: [number, number, number, number]) => number

/**
 * A hash table with a fixed number of records in one flat array. If a bucket is full, a new record replaces the least
 * recently seen one.
 *
 * Records of the same `group` are in the same bucket. The four numbers of a key are separate parameters for speed:
 * lookups run a dozen times for each transaction.
 */
export class RecordTable {
  readonly numbers: Float64Array
  readonly #region: Region
  readonly #fields: number
  readonly #buckets: number
  readonly #importantFields: readonly number[]

  constructor(options: {
    readonly state: State
    readonly name: string
    readonly records: number
    readonly fields: number
    /** Places the records of a table of another size. By default the hash of the first three numbers. */
    readonly groupOfKey?: GroupOfKey
    /** A record with a value in one of these is kept four times as long as others. */
    readonly importantFields?: readonly number[]
  }) {
    const { state, name, records, fields, groupOfKey = hashOf } = options
    this.#buckets = Math.ceil(records / ways)
    this.#region = state.region(name, this.#buckets * ways * fields, fields, (stored) => {
      for (let from = 0; from < stored.length; from += fields) {
        const [key0 = 0, key1 = 0, key2 = 0, key3 = 0, seenAt = 0] = stored.subarray(from, from + firstField)
        const at = this.#oldest(groupOfKey(key0, key1, key2, key3), seenAt)
        if (seenAt > (this.numbers[at + seenAtField] as number))
          this.numbers.set(stored.subarray(from, from + fields), at)
      }
    })
    this.#fields = fields
    this.#importantFields = options.importantFields ?? []
    this.numbers = this.#region.numbers
  }

  /** Returns the index of a record in {@link numbers}, or -1 if it does not exist. */
  find(group: number, key0: number, key1: number, key2: number, key3: number): number {
    const { numbers } = this
    let at = this.firstOf(group)
    for (let way = 0; way < ways; way++, at += this.#fields)
      if (
        numbers[at + 1] === key1 &&
        numbers[at] === key0 &&
        numbers[at + 2] === key2 &&
        numbers[at + 3] === key3 &&
        numbers[at + seenAtField] !== 0
      )
        return at
    return -1
  }

  /**
   * Returns the index of a record whose fields will be changed. A missing record is created with zeros and the current
   * time; an existing one keeps the time at which it was last seen.
   */
  open(group: number, atSeconds: number, key0: number, key1: number, key2: number, key3: number): number {
    const { numbers } = this
    const known = this.find(group, key0, key1, key2, key3)
    const at = known < 0 ? this.#oldest(group, atSeconds) : known
    this.#region.saveOld(at, this.#fields)
    if (known >= 0) return at
    numbers.fill(0, at + firstField, at + this.#fields)
    numbers[at] = key0
    numbers[at + 1] = key1
    numbers[at + 2] = key2
    numbers[at + 3] = key3
    numbers[at + seenAtField] = atSeconds
    return at
  }

  #oldest(group: number, atSeconds: number): number {
    let oldest = this.firstOf(group)
    for (let way = 0, at = oldest, highest = -Infinity; way < ways; way++, at += this.#fields) {
      const seenAt = this.numbers[at + seenAtField] as number
      if (seenAt === 0) return at
      const isImportant = this.#importantFields.some((field) => this.numbers[at + field] !== 0)
      const age = (atSeconds - seenAt) / (isImportant ? importantLifetime : 1)
      if (age > highest) oldest = at
      highest = Math.max(highest, age)
    }
    return oldest
  }

  /** Returns the index of the first record of a group. Records of other groups may be in the same bucket. */
  firstOf(group: number): number {
    // The remainder of unsigned 32-bit integers is ten times as fast as that of other numbers.
    return ((group >>> 0) % (this.#buckets >>> 0)) * ways * this.#fields
  }
}

/** For tables that hash the first two numbers of a key and its last. */
export const groupByLast: GroupOfKey = (key0, key1, _, key3) => hashOf(key0, key1, key3)

/** Hashes numbers below 2^53 to an evenly distributed integer below 2^32. */
export function hashOf(one: number, other: number, third = 0): number {
  return mix(mix(mix(0x9e3779b9, one), other), third) >>> 0
}

function mix(hash: number, part: number): number {
  const low = Math.imul(hash ^ (part | 0), 0x85ebca6b)
  const high = Math.imul(low ^ (low >>> 13) ^ ((part / 2 ** 32) | 0), 0xc2b2ae35)
  return high ^ (high >>> 16)
}
