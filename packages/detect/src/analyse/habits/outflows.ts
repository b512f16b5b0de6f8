import type { State } from '../../store/state.ts'
import type { Address } from '../history/address.ts'
import type { Payment } from '../history/movement.ts'
import { firstField, groupByLast, RecordTable, seenAtField } from '../history/record-table.ts'
import { allOwnAddresses } from '../own-addresses.ts'
import { ExchangeRates } from './exchange-rates.ts'
import { UnpagedOutflows } from './unpaged-outflows.ts'
import { dayOf, WaitingDays } from './waiting-days.ts'

export const hourSeconds = 3_600
const dayHours = 24
export const daySeconds = dayHours * hourSeconds
const memoryDays = 365
/** More days are kept than the record needs, because labels and age remove some. */
const keptDays = 16
const payerRecords = { least: 2_048, perAddress: 16, most: 32_768 }
/** Few recipients get more than ever before, and are paid again within a week. */
const waitingShare = 1 / 8

/** Stands for all assets with a price, whose sizes are in dollars. */
export const dollars: Address = { head: 0, tail: -1 }

/** Added to the key of an asset, beyond all addresses, so that each kind of payment has its own records. */
const kindOffsets = { swap: 2 ** 48, exchange: 2 ** 49 }
const kinds = [undefined, 'swap', 'exchange'] as const

/**
 * All payments to others; the part of them that went to new recipients; and the part that was traded. Only the second is kept
 * for each kind; the record of plain payments has the other two for all kinds.
 */
const totals = ['paid', 'toNew', 'traded'] as const
type Totals = Record<(typeof totals)[number], number>

/** A recipient's day begins with its first payment after the previous day has ended. */
const recipientField = {
  startedAt: firstField,
  total: firstField + 1,
  highest: firstField + 2,
  isPaged: firstField + 3,
}
const dayFields = 3
const hourFields = 1 + totals.length
const payerField = {
  /** The real balance plus 1; 0 if it is unknown. */
  balance: firstField,
  /** The hour of the latest page, and the totals then. */
  paged: firstField + 1,
  /** A ring of hours, each with its totals. */
  hours: firstField + 1 + hourFields,
  /** The highest days, each with the fields of a {@link Day}. */
  days: firstField + 1 + (1 + dayHours) * hourFields,
}
const payerFields = payerField.days + dayFields * keptDays

/** Identifies the outflows of a payer at some time. The asset is a token, address zero for the coin, or {@link dollars}. */
export interface OutflowKey {
  /** The ID of a payer, or `allOwnAddresses` for the total of those that share the floor. A balance has its own address. */
  readonly payer: Address
  readonly asset: Address
  readonly atSeconds: number
  readonly kind?: Payment['kind']
}

/** Returns the key under which an asset is added up with others: that of dollars if it has a value, and otherwise its own. */
export function pooledKey(key: OutflowKey, unitUsd: number | undefined): OutflowKey {
  return unitUsd === undefined ? key : { ...key, asset: dollars }
}

/** What new recipients got on a UTC day, counted from 1970: all together, and the most that one of them got. */
export interface Day {
  readonly day: number
  readonly toAll: number
  readonly toOne: number
}

/** Stores what each payer has paid in the last 24 hours and on its highest days, and what each recipient has got. */
export class Outflows {
  readonly unpaged: UnpagedOutflows
  readonly rates: ExchangeRates
  readonly waiting: WaitingDays
  readonly #payers: RecordTable
  readonly #recipients: RecordTable

  constructor(state: State, size: { readonly addresses: number; readonly recipients: number }) {
    const { least, perAddress, most } = payerRecords
    const records = Math.min(most, Math.max(least, perAddress * size.addresses))
    this.unpaged = new UnpagedOutflows(state, records)
    this.rates = new ExchangeRates(state)
    this.waiting = new WaitingDays(state, waitingShare * size.recipients)
    this.#payers = new RecordTable({
      state,
      name: 'outflows-2',
      records,
      fields: payerFields,
      groupOfKey: groupByLast,
      importantFields: [payerField.days],
    })
    this.#recipients = new RecordTable({
      state,
      name: 'outflow-recipients-2',
      records: size.recipients,
      fields: recipientField.isPaged + 1,
      groupOfKey: groupByLast,
      importantFields: [recipientField.highest],
    })
  }

  /** Lists for each payer and asset the days that have a record, and the day of its last use. */
  recordedDays(): { readonly payer: Address; readonly days: readonly number[]; readonly lastDay: number }[] {
    const { numbers } = this.#payers
    const recorded = []
    for (let at = 0; at < numbers.length; at += payerFields) {
      const record = numbers.subarray(at, at + payerFields)
      const [head = 0, tail = 0, , , seenAt = 0] = record
      const days = seenAt === 0 ? [] : daysIn(record).flatMap(({ day }) => day || [])
      if (days.length > 0) recorded.push({ payer: { head, tail }, days, lastDay: dayOf(seenAt) })
    }
    return recorded
  }

  /** Adds to what a recipient has got from all own addresses today. Returns that total, and its highest day that counts. */
  addToRecipient({ asset, atSeconds }: Omit<OutflowKey, 'payer'>, to: Address, size: number) {
    const { numbers } = this.#recipients
    const key = [allOwnAddresses.head, allOwnAddresses.tail, assetKey(asset) || to.head, to.head + to.tail] as const
    const at = this.#recipients.open(groupByLast(...key), atSeconds, ...key)
    const [startedAt = 0, total = 0, highest = 0] = numbers.subarray(at + firstField, at + recipientField.isPaged)
    // The next day may be an earlier one, since files are added while the chain is read.
    if (Math.abs(atSeconds - startedAt) >= daySeconds) {
      const isForgotten = atSeconds - startedAt > memoryDays * daySeconds
      const ended = { day: dayOf(startedAt), total: total > highest ? total : 0 }
      const counted = this.waiting.add(key, ended, atSeconds)
      numbers.set([atSeconds, 0, isForgotten ? 0 : Math.max(highest, counted), 0], at + firstField)
      numbers[at + seenAtField] = Math.max(numbers[at + seenAtField] as number, atSeconds)
    }
    numbers[at + recipientField.total] = (numbers[at + recipientField.total] as number) + size
    return {
      total: numbers[at + recipientField.total] as number,
      highest: numbers[at + recipientField.highest] as number,
      isPaged: numbers[at + recipientField.isPaged] === 1,
      markPaged: () => numbers.set([1], at + recipientField.isPaged),
    }
  }

  addPayments(key: OutflowKey, { paid, toNew, traded }: Totals): void {
    this.#addToHour({ ...key, kind: undefined }, { paid, toNew: key.kind ? 0 : toNew, traded })
    if (key.kind && toNew > 0) this.#addToHour(key, { paid: 0, toNew, traded: 0 })
  }

  #addToHour(key: OutflowKey, added: Totals): void {
    const { numbers } = this.#payers
    const hour = hourOf(key)
    const at = this.#open(key) + payerField.hours + (hour % dayHours) * hourFields
    if (hour < (numbers[at] as number)) return
    const sums = totals.map((name, index) => added[name] + (hour === numbers[at] ? Number(numbers[at + 1 + index]) : 0))
    numbers.set([hour, ...sums], at)
  }

  /** Adds to what new recipients have got on a UTC day. A new day replaces the lowest one, or one that is forgotten or has an attack. */
  addToDay(key: OutflowKey, added: Omit<Day, 'day'>, hasAttack?: (day: number) => boolean): void {
    const first = this.#open(key) + payerField.days
    const today = dayOf(key.atSeconds)
    const days = daysIn(this.#read(key))
    const sizes = days.map((one) => (one.day > today - memoryDays && !hasAttack?.(one.day) ? one.toAll : 0))
    const known = days.findIndex(({ day }) => day === today)
    const index = known < 0 ? sizes.indexOf(Math.min(...sizes)) : known
    const { toAll = 0, toOne = 0 } = days[known] ?? {}
    this.#payers.numbers.set([today, toAll + added.toAll, Math.max(toOne, added.toOne)], first + dayFields * index)
  }

  /** Returns the highest days of the year before the current day, in no order. */
  earlierDays(key: OutflowKey): Day[] {
    const today = dayOf(key.atSeconds)
    return daysIn(this.#read(key)).filter(({ day }) => day < today && day > today - memoryDays)
  }

  /** Returns the totals of the current hour and the 23 before it. */
  lastDay(key: OutflowKey): Totals {
    return this.#sumOfHours(key, payerField.hours, dayHours)
  }

  /** Returns what new recipients have got in the same hours, in payments of all kinds. */
  toNewOfAllKinds(key: OutflowKey): number {
    return kinds.reduce((sum, kind) => sum + this.lastDay({ ...key, kind }).toNew, 0)
  }

  /** Returns the totals at the latest page; they are 0 once it is a day old. */
  atLastPage(key: OutflowKey): Totals {
    return this.#sumOfHours(key, payerField.paged, 1)
  }

  markPaged(key: OutflowKey, then = this.lastDay(key)): void {
    this.#payers.numbers.set([hourOf(key), ...totals.map((name) => then[name])], this.#open(key) + payerField.paged)
  }

  /** Returns the real balance after the latest transaction, if a node has reported it at a payment. */
  balanceOf(key: OutflowKey): number | undefined {
    const stored = this.#read({ ...key, kind: undefined })[payerField.balance]
    return stored ? stored - 1 : undefined
  }

  setBalance(key: OutflowKey, balance: number): void {
    this.#payers.numbers[this.#open(key) + payerField.balance] = Math.max(0, balance) + 1
  }

  #sumOfHours(key: OutflowKey, first: number, count: number): Totals {
    const record = this.#read(key)
    const sums = { paid: 0, toNew: 0, traded: 0 }
    for (let at = first; at < first + count * hourFields; at += hourFields)
      if (Math.abs(hourOf(key) - (record[at] as number)) < dayHours)
        for (const [index, name] of totals.entries()) sums[name] += record[at + 1 + index] as number
    return sums
  }

  /** Returns the numbers of a record; none if it does not exist. */
  #read(outflow: OutflowKey): Float64Array {
    const key = recordKey(outflow)
    const at = this.#payers.find(groupByLast(...key), ...key)
    return at < 0 ? new Float64Array() : this.#payers.numbers.subarray(at, at + payerFields)
  }

  #open(outflow: OutflowKey): number {
    const { atSeconds } = outflow
    const key = recordKey(outflow)
    const at = this.#payers.open(groupByLast(...key), atSeconds, ...key)
    this.#payers.numbers[at + seenAtField] = Math.max(this.#payers.numbers[at + seenAtField] as number, atSeconds)
    return at
  }
}

function daysIn(record: Float64Array): Day[] {
  return Array.from({ length: keptDays }, (_, index) => {
    const at = payerField.days + dayFields * index
    return { day: record[at] ?? 0, toAll: record[at + 1] ?? 0, toOne: record[at + 2] ?? 0 }
  })
}

function recordKey({ payer, asset, kind }: OutflowKey) {
  return [payer.head, payer.tail, asset.head + (kind ? kindOffsets[kind] : 0), assetKey(asset)] as const
}

/** The key of dollars is 0 and those of single assets are negative, so that no fake token can reach the records of real money. */
function assetKey({ tail }: Address): number {
  return -1 - tail
}

function hourOf({ atSeconds }: OutflowKey): number {
  return Math.floor(atSeconds / hourSeconds)
}
