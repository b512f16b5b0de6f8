import type { State } from '../../store/state.ts'
import { type Address, addressKey, addressZero } from '../history/address.ts'
import { type Amount, type Assets, sumOf } from '../history/assets.ts'
import { firstField, groupByLast, RecordTable, seenAtField } from '../history/record-table.ts'
import type { OwnPayment } from '../losses/own-payments.ts'
import { allOwnAddresses } from '../own-addresses.ts'

/** An exchange may cost this many times its earlier rate, because prices drift. */
const driftFactor = 1.25
/** Fewer smallest units are items, such as liquidity positions, whose number says nothing about their value. */
const leastUnits = 100
const records = 4_096

/** Dollars, for all that has a value, or else the amount of one asset. */
interface Side {
  readonly asset: Address | 'dollars'
  readonly amount: number
}

/** The payments for one return, such as both assets of a deposit into a pair. */
interface Exchange {
  readonly payments: readonly OwnPayment[]
  readonly paid: Side
  readonly returned: readonly Side[]
}

/** Remembers the rates at which the own addresses have exchanged assets without a price, in either direction. */
export class ExchangeRates {
  /** Each record has the amounts of its two assets that were exchanged for each other. */
  readonly #table: RecordTable

  constructor(state: State) {
    const fields = firstField + 2
    this.#table = new RecordTable({ state, name: 'exchange-rates', records, fields, groupOfKey: groupByLast })
  }

  /** Returns the share of each exchange that its return does not support at the earlier rate, and then learns the new rates. */
  add(payments: readonly OwnPayment[], assets: Assets, atSeconds: number): Map<OwnPayment, number> {
    const exchanges = exchangesOf(payments, assets)
    const overpaidShares = new Map<OwnPayment, number>()
    for (const exchange of exchanges) {
      const share = this.#overpaidShareOf(exchange)
      for (const payment of exchange.payments) if (!payment.isRedemption) overpaidShares.set(payment, share)
    }
    for (const { paid, returned } of exchanges) {
      const [only, second] = returned
      if (only && !second && hasRate(paid) && hasRate(only)) this.#learn(paid, only, atSeconds)
    }
    return overpaidShares
  }

  /** Without any earlier rate, nothing is overpaid. Beside an asset that has one, the others are worth nothing. */
  #overpaidShareOf({ paid, returned }: Exchange): number {
    const { numbers } = this.#table
    const worth = returned.flatMap((side) => {
      const { key, paidField, returnedField } = layoutOf(paid, side)
      const at = this.#table.find(groupByLast(...key), ...key)
      return at < 0
        ? []
        : { amount: (side.amount * Number(numbers[at + paidField])) / Number(numbers[at + returnedField]) }
    })
    return worth.length === 0 ? 0 : Math.max(0, 1 - (driftFactor * sumOf(worth)) / paid.amount)
  }

  /** Averages the rates by their amounts, so that small trades cannot prepare a large theft. The past weighs as much as its largest trade. */
  #learn(paid: Side, returned: Side, atSeconds: number): void {
    const { numbers } = this.#table
    const { key, paidField, returnedField } = layoutOf(paid, returned)
    const at = this.#table.open(groupByLast(...key), atSeconds, ...key)
    const sides = [
      { index: at + paidField, earlier: Number(numbers[at + paidField]), added: paid.amount },
      { index: at + returnedField, earlier: Number(numbers[at + returnedField]), added: returned.amount },
    ]
    const keptShare = Math.max(...sides.map(({ earlier, added }) => Math.max(earlier, added) / (earlier + added)))
    for (const { index, earlier, added } of sides) numbers[index] = keptShare * (earlier + added)
    numbers[at + seenAtField] = Math.max(Number(numbers[at + seenAtField]), atSeconds)
  }
}

function exchangesOf(payments: readonly OwnPayment[], assets: Assets): Exchange[] {
  const exchanged = payments.filter(({ kind }) => kind === 'exchange')
  const byReturn = Map.groupBy(exchanged, ({ returns }) => returns?.[0])
  return [...byReturn.values()].flatMap((ofReturn) => {
    const returned = totalsOf(ofReturn[0]?.returns ?? [], (one) => sideOf(one, assets.usdOf({ ...one, amount: 1 })))
    return totalsOf(ofReturn, (one) => sideOf(one, one.unitUsd)).map((paid) => ({
      payments: paid.parts,
      paid,
      returned: returned.filter((side) => nameOf(side) !== nameOf(paid)),
    }))
  })
}

/** Adds up the parts that count in the same asset. */
function totalsOf<Part>(all: readonly Part[], sideOfPart: (part: Part) => Side): (Side & { parts: Part[] })[] {
  return Array.from(Map.groupBy(all, (part) => nameOf(sideOfPart(part))).values(), (parts) => {
    const sides = parts.map(sideOfPart)
    return { asset: (sides[0] as Side).asset, amount: sumOf(sides), parts }
  })
}

function sideOf({ token = addressZero, amount }: Amount, unitUsd: number | undefined): Side {
  return unitUsd === undefined ? { asset: token, amount } : { asset: 'dollars', amount: unitUsd * amount }
}

function nameOf({ asset }: Side): string {
  return asset === 'dollars' ? asset : addressKey(asset)
}

function hasRate({ asset, amount }: Side): boolean {
  return amount > 0 && (asset === 'dollars' || asset === addressZero || amount >= leastUnits)
}

/** Returns the key of two assets, which is the same in both directions, and the field of each. */
function layoutOf(paid: Side, returned: Side) {
  const numberOf = ({ asset }: Side) => (asset === 'dollars' ? -1 : asset.head + asset.tail)
  const [one, other] = [numberOf(paid), numberOf(returned)]
  return {
    key: [allOwnAddresses.head, allOwnAddresses.tail, Math.min(one, other), Math.max(one, other)] as const,
    paidField: firstField + Number(one > other),
    returnedField: firstField + Number(one <= other),
  }
}
