import type { Habit } from '../../read/features/payment.ts'
import type { State } from '../../store/state.ts'
import { type Address, addressZero } from '../history/address.ts'
import { firstField, groupByLast, RecordTable, seenAtField } from '../history/record-table.ts'

/** Number of payments from which the habits of a payer count as known. */
export const minPayments = 20

const daySeconds = 86_400
/** The usual payment follows about this many of the latest. */
const usualPayments = 1_000
/** An earlier day's total was only a test if the current one is this many times as large. */
const testFactor = 100
/** A payer with this many recipients pays customers. What it pays old recipients, such as a sweep, says nothing about others. */
const manyRecipients = 100
/** Payments to new recipients raise a payer's limits by at most this factor a day, so that one theft does not excuse the next. */
const dailyGrowth = 2
/** Records of the user's addresses count as this much younger, so that other traffic does not displace them. */
const keptSeconds = 10 * 365 * daySeconds

/** Both tables have these fields. A day begins with the first payment after the previous one has ended. */
const dayField = { startedAt: firstField, total: firstField + 1, busiest: firstField + 2 } as const
const pairFields = firstField + 3
const payerField = {
  payments: pairFields,
  recipients: pairFields + 1,
  meanLog: pairFields + 2,
  largest: pairFields + 3,
  largestToNew: pairFields + 4,
  /** The most that a payment to a new recipient counts for on the current day; 0 until it is set. */
  ceiling: pairFields + 5,
} as const

const internalHabit: Habit = {
  payments: 0,
  overUsual: 1,
  overLargest: 1,
  isNewRecipient: false,
  pace: undefined,
  recipientPace: undefined,
}

interface Transfer {
  readonly from: Address
  readonly to: Address
  /** The asset if it has no price, with address zero for the coin. Each such asset has its own habits. */
  readonly unpriced: Address | undefined
  /** Dollars, or else the amount of the asset. */
  readonly size: number
  readonly atSeconds: number
  /** Whether the payer is an own or a monitored address. */
  readonly isKept: boolean
  /** Whether both addresses are the user's. Such a transfer is never unusual, and is no model for payments to others. */
  readonly isInternal: boolean
  /** The size that labels allow for this recipient in a day. */
  readonly allowance: number
  /** Whether a label marks the recipient as an attacker, whom earlier payments then do not make known. */
  readonly isToAttacker: boolean
}

/** What each address usually pays, and to whom, in a fixed amount of memory. */
export class Habits {
  readonly #payers: RecordTable
  readonly #pairs: RecordTable

  constructor(state: State, records: number) {
    const common = { state, groupOfKey: groupByLast, importantFields: [dayField.busiest] }
    const fields = payerField.ceiling + 1
    this.#payers = new RecordTable({ ...common, name: 'payer-habits', records: records / 2, fields })
    this.#pairs = new RecordTable({ ...common, name: 'recipient-habits', records, fields: pairFields })
  }

  /** Compares a transfer with the earlier ones of its payer, and then adds it to them. */
  add(transfer: Transfer): { readonly habit: Habit | undefined; readonly wasPaidBefore: boolean } {
    if (transfer.isInternal) return { habit: internalHabit, wasPaidBefore: false }
    const { to, unpriced, size, atSeconds, allowance, isToAttacker } = transfer
    const payers = this.#payers.numbers
    const pairs = this.#pairs.numbers
    // The keys of unpriced assets are negative, so that no fake token can reach the records of real money.
    const asset = unpriced === undefined ? 0 : -1 - unpriced.tail
    const payer = open(this.#payers, transfer, (unpriced ?? addressZero).head, asset)
    const pair = open(this.#pairs, transfer, asset || to.head, to.head + to.tail)
    const payments = payers[payer + payerField.payments] as number
    const wasPaidBefore = pairs[pair + dayField.startedAt] !== 0
    if (startDayIfDue(payers, payer, atSeconds)) payers[payer + payerField.ceiling] = 0
    startDayIfDue(pairs, pair, atSeconds)

    const recipientTotal = increase(pairs, pair + dayField.total, size)
    const paidInADay = isToAttacker ? 0 : (pairs[pair + dayField.busiest] as number)
    const isNewRecipient = recipientTotal > Math.max(testFactor * paidInADay, allowance)
    const paysCustomers = (payers[payer + payerField.recipients] as number) >= manyRecipients
    const toAnyone = payers[payer + (paysCustomers ? payerField.largestToNew : payerField.largest)] as number
    const largest = isNewRecipient ? toAnyone : Math.max(toAnyone, paidInADay, allowance)
    const busiest = payers[payer + dayField.busiest] as number
    const total = (payers[payer + dayField.total] as number) + size
    const habit = {
      payments,
      overUsual: size / Math.exp(payers[payer + payerField.meanLog] as number),
      overLargest: size / largest,
      isNewRecipient,
      pace: busiest > 0 ? total / busiest : undefined,
      recipientPace: busiest > 0 ? recipientTotal / busiest : undefined,
    }

    const isKnown = payments >= minPayments && largest > 0
    if (isKnown && isNewRecipient) payers[payer + payerField.ceiling] ||= dailyGrowth * largest
    const counted = isKnown && isNewRecipient ? Math.min(size, payers[payer + payerField.ceiling] as number) : size
    this.#learn(payer, counted, isNewRecipient)
    // A payment that a label covers must not make the day's other payments look like a flood.
    if (recipientTotal > allowance) increase(payers, payer + dayField.total, counted)
    if (!wasPaidBefore) increase(payers, payer + payerField.recipients, 1)
    return { habit: isKnown ? habit : undefined, wasPaidBefore }
  }

  #learn(payer: number, size: number, isNewRecipient: boolean): void {
    const { numbers } = this.#payers
    const payments = increase(numbers, payer + payerField.payments, 1)
    const deviation = Math.log(size) - (numbers[payer + payerField.meanLog] as number)
    increase(numbers, payer + payerField.meanLog, deviation / Math.min(payments, usualPayments))
    raise(numbers, payer + payerField.largest, size)
    // At the start of a history, the payer's regular recipients look new too.
    if (isNewRecipient && payments > minPayments) raise(numbers, payer + payerField.largestToNew, size)
  }
}

function open(table: RecordTable, { from, atSeconds, isKept }: Transfer, key2: number, key3: number): number {
  const at = table.open(groupByLast(from.head, from.tail, key2, key3), atSeconds, from.head, from.tail, key2, key3)
  raise(table.numbers, at + seenAtField, atSeconds + (isKept ? keptSeconds : 0))
  return at
}

/** Returns whether another day has begun. It may be an earlier one, because a file is added while the chain is read. */
function startDayIfDue(numbers: Float64Array, at: number, atSeconds: number): boolean {
  if (Math.abs(atSeconds - (numbers[at + dayField.startedAt] as number)) < daySeconds) return false
  raise(numbers, at + dayField.busiest, numbers[at + dayField.total] as number)
  numbers[at + dayField.startedAt] = atSeconds
  numbers[at + dayField.total] = 0
  return true
}

function increase(numbers: Float64Array, at: number, by: number): number {
  numbers[at] = (numbers[at] as number) + by
  return numbers[at]
}

function raise(numbers: Float64Array, at: number, value: number): void {
  if (value > (numbers[at] as number)) numbers[at] = value
}
