import type { State } from '../../store/state.ts'
import { type Address, addressZero } from '../history/address.ts'
import { firstField, groupByLast, RecordTable, seenAtField } from '../history/record-table.ts'
import { minPayments } from './habits.ts'

const daySeconds = 86_400
/** A recipient may get this many times its highest earlier day before it counts as a stranger again. */
const trustFactor = { occasional: 3, regular: 10 }
const daysOfRegular = 3
/** Payments that pass only because of trust raise it by at most this factor a day, which doubles it in about a week. */
const dailyTrustGrowth = 1.1
/** The highest days that are stored. Up to two of them are ignored as outliers, one for every five days of history. */
const rankedDays = 3
const daysPerOutlier = 5

/** The payer of the records that all own addresses share. */
export const allOwnAddresses: Address = { head: -2, tail: -2 }

/** Both tables have these fields. A day begins with the first payment after the previous one has ended. */
const dayField = { startedAt: firstField, earlierDays: firstField + 1, total: firstField + 2 } as const
const recipientField = {
  highest: firstField + 3,
  /** What the current day will count for once it has ended, unless it is reported. */
  earned: firstField + 4,
  isReported: firstField + 5,
  trustedDays: firstField + 6,
} as const
const payerField = {
  toOne: firstField + 3,
  payments: firstField + 4,
  earlierPayments: firstField + 5,
  reportedTotal: firstField + 6,
  isOverdrawn: firstField + 7,
  learnedTotal: firstField + 8,
  firstInternalAt: firstField + 9,
  /** The number of payments to own addresses, minus that of unreported payments to others. */
  internalLead: firstField + 10,
  highestTotals: firstField + 11,
  highestToOne: firstField + 11 + rankedDays,
} as const

/** Identifies the outflows of one payer in dollars, or in one asset without a price. */
export interface OutflowKey {
  readonly payer: Address
  /** The asset if it has no price, with address zero for the coin. */
  readonly unpriced: Address | undefined
  readonly atSeconds: number
}

/** What strangers get in a day: all together, and the most that one of them gets. */
export interface DayOutflow {
  readonly total: number
  readonly toOne: number
}

interface Today extends DayOutflow {
  /** The part of the total that later limits are based on. */
  readonly learnedTotal: number
  /** The total at the day's latest finding about it. */
  readonly reportedTotal: number
  /** Whether the payer has ever paid more than its observed balance, which is therefore too low. */
  readonly isOverdrawn: boolean
}

export interface PayerOutflows {
  readonly today: Today & { readonly payments: number }
  /** The highest earlier day, without outliers. */
  readonly busyDay: DayOutflow
  /** Whether earlier days have enough payments to judge others by. */
  readonly isKnown: boolean
  /** Whether it has paid own addresses for over a day, and at least as often as others. */
  readonly isCold: boolean
}

/** Stores what own addresses pay strangers each day. Sizes are in dollars, or else in the amount of the asset. */
export class Outflows {
  readonly #payers: RecordTable
  readonly #recipients: RecordTable

  constructor(state: State, records: number) {
    const common = { state, groupOfKey: groupByLast, importantFields: [dayField.earlierDays] }
    const fields = payerField.highestToOne + rankedDays
    this.#payers = new RecordTable({ ...common, name: 'own-outflows', records: records / 8, fields })
    this.#recipients = new RecordTable({
      ...common,
      name: 'own-recipients',
      records,
      fields: recipientField.trustedDays + 1,
    })
  }

  /** Adds a payment to what a recipient got from all own addresses today. Returns that total, and up to which it is trusted. */
  addToRecipient(key: OutflowKey, to: Address, size: number): { readonly received: number; readonly trusted: number } {
    const { numbers } = this.#recipients
    const at = this.#openRecipient(key, to)
    const read = (field: number) => numbers[at + field] as number
    const received = read(dayField.total) + size
    const highest = read(recipientField.highest)
    numbers[at + dayField.total] = received
    numbers[at + recipientField.earned] = Math.max(
      read(recipientField.earned),
      Math.min(received, dailyTrustGrowth * highest),
    )
    const factor = read(recipientField.trustedDays) >= daysOfRegular ? trustFactor.regular : trustFactor.occasional
    return { received, trusted: factor * highest }
  }

  /** Lets all that a recipient has got today count for its trust on later days. */
  grantTrust(key: OutflowKey, to: Address): void {
    const { numbers } = this.#recipients
    const at = this.#openRecipient(key, to)
    numbers[at + recipientField.earned] = numbers[at + dayField.total] as number
  }

  /** Lets nothing that a recipient gets today count for its trust. */
  withholdTrust(key: OutflowKey, to: Address): void {
    this.#recipients.numbers[this.#openRecipient(key, to) + recipientField.isReported] = 1
  }

  /** Counts whether a payment stays among own addresses, which shows whether its payer is a cold wallet. */
  countDestination(key: OutflowKey, destination: 'own' | 'other'): void {
    const { numbers } = this.#payers
    const at = this.#recordOf(key)
    const { internalLead, firstInternalAt } = payerField
    numbers[at + internalLead] = (numbers[at + internalLead] as number) + (destination === 'own' ? 1 : -1)
    if (destination === 'own')
      numbers[at + firstInternalAt] = Math.min(numbers[at + firstInternalAt] || Infinity, key.atSeconds)
  }

  /** Returns the outflows of a payer, after starting a new day if one is due. */
  of(key: OutflowKey): PayerOutflows {
    const at = this.#open(key)
    const read = (field: number) => this.#payers.numbers[at + field] as number
    const rank = Math.min(rankedDays - 1, Math.floor(read(dayField.earlierDays) / daysPerOutlier))
    const internalSeconds = key.atSeconds - (read(payerField.firstInternalAt) || Infinity)
    return {
      today: {
        learnedTotal: read(payerField.learnedTotal),
        total: read(dayField.total),
        toOne: read(payerField.toOne),
        payments: read(payerField.payments),
        reportedTotal: read(payerField.reportedTotal),
        isOverdrawn: read(payerField.isOverdrawn) === 1,
      },
      busyDay: { total: read(payerField.highestTotals + rank), toOne: read(payerField.highestToOne + rank) },
      isKnown: read(payerField.earlierPayments) >= minPayments,
      isCold: internalSeconds > daySeconds && read(payerField.internalLead) >= 0,
    }
  }

  /** Counts a payment to a stranger, and raises the day's figures. The shared record gets the highest of any payer. */
  addToPayer(key: OutflowKey, today: Today): void {
    const { numbers } = this.#payers
    for (const payer of [key.payer, allOwnAddresses]) {
      const at = this.#open({ ...key, payer })
      const raise = (field: number, value: number) => {
        numbers[at + field] = Math.max(numbers[at + field] as number, value)
      }
      raise(dayField.total, today.total)
      raise(payerField.learnedTotal, today.learnedTotal)
      raise(payerField.toOne, today.toOne)
      raise(payerField.reportedTotal, today.reportedTotal)
      raise(payerField.isOverdrawn, Number(today.isOverdrawn))
      numbers[at + payerField.payments] = (numbers[at + payerField.payments] as number) + 1
    }
  }

  #openRecipient({ unpriced, atSeconds }: OutflowKey, to: Address): number {
    const { numbers } = this.#recipients
    const key = [allOwnAddresses.head, allOwnAddresses.tail, assetKey(unpriced) || to.head, to.head + to.tail] as const
    const at = this.#recipients.open(groupByLast(...key), atSeconds, ...key)
    if (startDayIfDue(numbers, at, atSeconds) === 0) return at
    const read = (field: number) => numbers[at + field] as number
    const { highest, earned, isReported, trustedDays } = recipientField
    if (read(isReported) === 0) {
      numbers[at + highest] = Math.max(read(highest), read(earned))
      numbers[at + trustedDays] = read(trustedDays) + 1
    }
    numbers[at + earned] = 0
    numbers[at + isReported] = 0
    return at
  }

  #recordOf({ payer, unpriced, atSeconds }: OutflowKey): number {
    const key = [payer.head, payer.tail, (unpriced ?? addressZero).head, assetKey(unpriced)] as const
    return this.#payers.open(groupByLast(...key), atSeconds, ...key)
  }

  #open(key: OutflowKey): number {
    const { numbers } = this.#payers
    const at = this.#recordOf(key)
    if (startDayIfDue(numbers, at, key.atSeconds) === 0) return at
    const read = (field: number) => numbers[at + field] as number
    insertRanked(numbers, at + payerField.highestTotals, read(payerField.learnedTotal))
    insertRanked(numbers, at + payerField.highestToOne, read(payerField.toOne))
    // A day with only reported payments is no part of the payer's history.
    if (read(payerField.learnedTotal) === 0) numbers[at + dayField.earlierDays] = read(dayField.earlierDays) - 1
    else numbers[at + payerField.earlierPayments] = read(payerField.earlierPayments) + read(payerField.payments)
    for (const field of [payerField.toOne, payerField.payments, payerField.reportedTotal, payerField.learnedTotal])
      numbers[at + field] = 0
    return at
  }
}

/** The keys of unpriced assets are negative, so that no fake token can reach the records of real money. */
function assetKey(unpriced: Address | undefined): number {
  return unpriced === undefined ? 0 : -1 - unpriced.tail
}

/** Returns the total of the day that has ended, or 0. The next day may be earlier, since files are added while the chain is read. */
function startDayIfDue(numbers: Float64Array, at: number, atSeconds: number): number {
  if (Math.abs(atSeconds - (numbers[at + dayField.startedAt] as number)) < daySeconds) return 0
  const total = numbers[at + dayField.total] as number
  if (total > 0) numbers[at + dayField.earlierDays] = (numbers[at + dayField.earlierDays] as number) + 1
  numbers[at + seenAtField] = Math.max(numbers[at + seenAtField] as number, atSeconds)
  numbers[at + dayField.startedAt] = atSeconds
  numbers[at + dayField.total] = 0
  return total
}

/** Inserts a value into a descending list of the highest ones. */
function insertRanked(numbers: Float64Array, at: number, value: number): void {
  const ranked = [...numbers.subarray(at, at + rankedDays), value].sort((one, other) => other - one)
  numbers.set(ranked.slice(0, rankedDays), at)
}
