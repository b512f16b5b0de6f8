import type { Region, State } from '../../store/state.ts'
import { firstField, groupByLast, RecordTable, seenAtField } from '../history/record-table.ts'

const daySeconds = 86_400
/** A day raises limits only from this age on, so that a thief cannot raise them day by day. */
export const waitDays = 7
/** Each waiting day of a recipient has its number and its total. */
const dayFields = 2
const fields = firstField + waitDays * dayFields

type RecipientKey = readonly [number, number, number, number]

/** A UTC day, counted from 1970, and what a recipient got on it. */
interface RecipientDay {
  readonly day: number
  readonly total: number
}

export function dayOf(atSeconds: number): number {
  return Math.floor(atSeconds / daySeconds)
}

/** Decides from when a day raises allowances and records, and keeps the days of recipients until then. */
export class WaitingDays {
  /** The day of the first payment of any own address; 0 before it. */
  readonly #firstDay: Region
  /** Up to this day, every day counts at once. Only a converted history has one. */
  readonly #lastEarlierDay: Region
  readonly #recipients: RecordTable

  constructor(state: State, records: number) {
    this.#firstDay = state.region('first-outflow-day', 1)
    this.#lastEarlierDay = state.region('last-earlier-outflow-day', 1)
    this.#recipients = new RecordTable({ state, name: 'waiting-days', records, fields, groupOfKey: groupByLast })
  }

  notePayment(atSeconds: number): void {
    const { numbers, saveOld } = this.#firstDay
    if (numbers[0] !== 0 && (numbers[0] as number) <= dayOf(atSeconds)) return
    saveOld(0, 1)
    numbers[0] = dayOf(atSeconds)
  }

  /** Returns whether a day is a week old, or belongs to the first week of the history, which has nothing older. */
  counts(day: number, today: number): boolean {
    const firstDay = this.#firstDay.numbers[0] || day
    return today - day >= waitDays || day < firstDay + waitDays || day <= (this.#lastEarlierDay.numbers[0] as number)
  }

  /** Adds a day of a recipient that has ended. Returns the highest of its days that have come to count, or 0. */
  add(key: RecipientKey, ended: RecipientDay, atSeconds: number): number {
    const { numbers } = this.#recipients
    const known = this.#recipients.find(groupByLast(...key), ...key)
    const stored = Array.from({ length: known < 0 ? 0 : waitDays }, (_, index) => {
      const at = known + firstField + index * dayFields
      return { day: numbers[at] as number, total: numbers[at + 1] as number }
    })
    const days = [...stored, ended].filter(({ total }) => total > 0).sort((one, other) => other.total - one.total)
    const highest = days.find(({ day }) => this.counts(day, dayOf(atSeconds)))?.total ?? 0
    const waiting = days.filter(({ total }) => total > highest).slice(0, waitDays)
    if (known < 0 && waiting.length === 0) return highest
    const at = this.#recipients.open(groupByLast(...key), atSeconds, ...key)
    numbers[at + seenAtField] = Math.max(numbers[at + seenAtField] as number, atSeconds)
    numbers.fill(0, at + firstField, at + fields)
    for (const [index, { day, total }] of waiting.entries())
      numbers.set([day, total], at + firstField + index * dayFields)
    return highest
  }
}
