import type { State } from '../../store/state.ts'
import type { Address } from '../history/address.ts'
import { firstField, groupByLast, RecordTable, seenAtField } from '../history/record-table.ts'

const hourSeconds = 3_600
const daySeconds = 24 * hourSeconds
/** The last 24 hours reach into one more hour of the clock. */
const hours = 25
/** Each hour has the time of its latest payment, and its total. */
const hourFields = 2
const fields = firstField + hours * hourFields

interface Key {
  readonly payer: Address
  readonly asset: Address
  readonly atSeconds: number
}

/** Sums up what counts towards each set limit since its latest page, so that no 24 hours can exceed the limit without a page. */
export class UnpagedOutflows {
  readonly #table: RecordTable

  constructor(state: State, records: number) {
    this.#table = new RecordTable({ state, name: 'unpaged-outflows', records, fields, groupOfKey: groupByLast })
  }

  add(key: Key, size: number): void {
    const { numbers } = this.#table
    const hour = Math.floor(key.atSeconds / hourSeconds)
    const at = this.#open(key) + firstField + (hour % hours) * hourFields
    const [latestAt = 0, total = 0] = numbers.subarray(at, at + hourFields)
    const storedHour = Math.floor(latestAt / hourSeconds)
    if (hour >= storedHour)
      numbers.set([Math.max(latestAt, key.atSeconds), size + (hour === storedHour ? total : 0)], at)
  }

  /** Returns the total of the last 24 hours. An hour of the clock counts in full until its latest payment is a day old. */
  lastDay(key: Key): number {
    const { numbers } = this.#table
    const record = this.#open(key)
    let total = 0
    for (let at = record + firstField; at < record + fields; at += hourFields)
      if (Math.abs(key.atSeconds - (numbers[at] as number)) < daySeconds) total += numbers[at + 1] as number
    return total
  }

  markPaged(key: Key): void {
    const record = this.#open(key)
    this.#table.numbers.fill(0, record + firstField, record + fields)
  }

  #open({ payer, asset, atSeconds }: Key): number {
    const key = [payer.head, payer.tail, asset.head, asset.tail] as const
    const at = this.#table.open(groupByLast(...key), atSeconds, ...key)
    this.#table.numbers[at + seenAtField] = Math.max(this.#table.numbers[at + seenAtField] as number, atSeconds)
    return at
  }
}
