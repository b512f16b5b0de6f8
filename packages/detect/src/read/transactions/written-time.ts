import { timestampLimitSeconds } from './transaction-json.ts'

export const dateOrders = ['dmy', 'mdy'] as const
export type DateOrder = (typeof dateOrders)[number]

/** Says how to write a time that no reader can mistake. */
export const timeHint = 'Write Unix seconds, or 2024-12-24 08:56:40 in UTC.'

const units = ['milliseconds', 'microseconds', 'nanoseconds'] as const
const months = 'january february march april may june july august september october november december'.split(' ')

/** Each form of a date ends with the rest of the text. */
const yearFirst = /^(\d{4})[-/.](\d\d?)[-/.](\d\d?)(\D.*)?$/
const yearLast = /^(\d\d?)[-/.](\d\d?)[-/.](\d{4})(\D.*)?$/
const dayAndName = /^(\d\d?)\.?[ -]([a-z]{3,9})\.?,?[ -](\d{4})(\D.*)?$/i
const nameAndDay = /^([a-z]{3,9})\.?[ -](\d\d?),?[ -](\d{4})(\D.*)?$/i
const timeOfDay = /^(?:(?:T|,? )(\d\d?):(\d\d)(?::(\d\d)(?:\.\d+)?)?(?:\s?([AP])M)?)?( ?UTC|Z|[+-]\d\d(?::?\d\d)?)?$/

interface WrittenDate {
  readonly year: string
  readonly month: number
  readonly day: number
  readonly rest: string
}

/** Returns the orders of day and month that a date allows; `undefined` unless it begins with these two as different numbers. */
export function possibleOrders(text: string): DateOrder[] | undefined {
  const [, first, second] = yearLast.exec(text) ?? []
  if (first === undefined || Number(first) === Number(second)) return undefined
  return dateOrders.filter((order) => Number(order === 'dmy' ? second : first) <= months.length)
}

/** Rewrites a date that ends with its year so that it begins with it. */
export function withYearFirst(text: string, order: DateOrder): string {
  return text.replace(yearLast, order === 'dmy' ? '$3-$2-$1$4' : '$3-$1-$2$4')
}

function dateIn(text: string): WrittenDate | undefined {
  const [order = 'dmy', other] = possibleOrders(text) ?? []
  if (other !== undefined) return undefined
  const monthNamed = (name = '') => 1 + months.findIndex((month) => month.startsWith(name.toLowerCase()))
  const dateOf = (year = '', month = 0, day = '', rest = '') => ({ year, month, day: Number(day), rest })
  const numeric = yearFirst.exec(withYearFirst(text, order))
  if (numeric !== null) return dateOf(numeric[1], Number(numeric[2]), numeric[3], numeric[4])
  const british = dayAndName.exec(text)
  if (british !== null) return dateOf(british[3], monthNamed(british[2]), british[1], british[4])
  const american = nameAndDay.exec(text)
  return american === null ? undefined : dateOf(american[3], monthNamed(american[1]), american[2], american[4])
}

/** Parses a date with an optional time of day and zone. Returns `undefined` if it is none, or if day and month are in doubt. */
function timeIn(
  text: string,
): { readonly seconds: number; readonly hasZone: boolean; readonly isExact: boolean } | undefined {
  const date = dateIn(text)
  const time = date && timeOfDay.exec(date.rest)
  if (!date || !time) return undefined
  const { year, month, day } = date
  const [, clockHour = '0', minute = '00', second, half, zone] = time
  const hour = half === undefined ? Number(clockHour) : (Number(clockHour) % 12) + (half === 'P' ? 12 : 0)
  const offset = /^[+-]/.test(zone ?? '') ? `${zone?.slice(0, 3)}:${zone?.slice(3).replace(':', '') || '00'}` : 'Z'
  const padded = (number: number) => `${number}`.padStart(2, '0')
  const ms = Date.parse(`${year}-${padded(month)}-${padded(day)}T${padded(hour)}:${minute}:${second ?? '00'}${offset}`)
  // `Date` moves a day beyond the end of its month into the next one.
  if (Number.isNaN(ms) || new Date(Date.UTC(Number(year), month - 1, day)).getUTCDate() !== day) return undefined
  return { seconds: ms / 1000, hasZone: zone !== undefined, isExact: second !== undefined }
}

/** Returns whether a value is a date that lacks the time of day, or its seconds. */
export function isRoughTime(value: unknown): boolean {
  return typeof value === 'string' && timeIn(value)?.isExact === false
}

/** Converts timestamps in smaller units and written dates to Unix time in seconds. Returns other values unchanged. */
export function correctTimestamp(value: unknown, corrections: string[]): unknown {
  const isWhole =
    typeof value === 'number' ? Number.isSafeInteger(value) : /^(\d{1,20}|0x[0-9a-fA-F]{1,16})$/.test(String(value))
  if (typeof value !== 'number' && typeof value !== 'string') return value
  if (!isWhole) {
    const time = timeIn(String(value))
    if (time?.hasZone === false) corrections.push(`timestamp: ${value} was read as UTC`)
    return time?.seconds ?? value
  }
  let seconds = BigInt(value)
  let thousands = 0
  while (seconds >= timestampLimitSeconds && thousands < units.length) {
    seconds /= 1000n
    thousands++
  }
  if (thousands === 0 || seconds >= timestampLimitSeconds) return value
  corrections.push(`timestamp: ${value} was read as ${units[thousands - 1]}`)
  return `${seconds}`
}
