import type { DailyLimit } from '@windlass/interfaces/daily-limit'
import { lossLevels } from '../detectors/detector.ts'
import { type Address, addressZero, fullAddress, isSameAddress, parseAddress } from '../history/address.ts'
import type { Assets } from '../history/assets.ts'
import type { Lessons } from '../lessons.ts'
import { addressesOf, allOwnAddresses, type OwnAddresses, type OwnEntry, setLimitsOf } from '../own-addresses.ts'
import { daySeconds, dollars, type OutflowKey, type Outflows, pooledKey } from './outflows.ts'
import type { Payers } from './payers.ts'
import { dayOf, waitDays } from './waiting-days.ts'

/** A recipient may get, and a wallet may pay new recipients, this many times its record. */
export const recordFactor = 2
/** The record is the second highest day, so that one sweep or one theft does not set it. */
const recordRank = 2
/** Single payments vary more than days do. */
const oneRecipientFactor = 5
/** A wallet is emptied if one new recipient gets this share of what it holds. Less is usual for one that is refilled. */
const emptiedShare = 0.9
/** The floor of an asset without a price, as a share of the real balance. */
const floorShare = 0.01

export interface LimitContext {
  readonly outflows: Outflows
  readonly own: OwnAddresses
  readonly payers: Payers
  readonly lessons: Lessons
  readonly assets: Assets
}

/** A size in dollars, in coins or in the smallest units of a token. A set limit counts all payments, any other those to new recipients. */
interface Limit extends Pick<DailyLimit, 'origin'> {
  readonly key: OutflowKey
  readonly size: number
}

/** A limit for the payments of one asset, with the size that it counts for each unit of that asset. */
export type AppliedLimit = Limit & { readonly perUnit: number }

/** The payments of one own address in one asset and kind, at some time. */
export interface PaymentKey extends Omit<OutflowKey, 'payer'> {
  readonly from: Address
}

/** What an address holds of an asset, and the dollars of one unit, where these are known. */
interface Holding {
  readonly balance: number | undefined
  readonly unitUsd: number | undefined
}

/** The size of a record, and its UTC day, counted from 1970. */
interface DayRecord {
  readonly size: number
  readonly day?: number
}

type Records = Record<'toAll' | 'toOne', DayRecord>

/** Returns the key of the records to which some payments belong. */
export function outflowKeyOf({ from, asset, atSeconds, kind }: PaymentKey, { payers }: LimitContext): OutflowKey {
  return { payer: payers.of(from).id, asset, atSeconds, kind }
}

/** Returns the set or learned limits for some payments, the lowest first. There are none if nothing can judge them. */
export function limitsOf(paying: PaymentKey, { balance, unitUsd }: Holding, context: LimitContext): AppliedLimit[] {
  const { outflows, own, assets } = context
  const key = outflowKeyOf(paying, context)
  const token = tokenOf(key.asset)
  const pooled = pooledKey(key, unitUsd)
  const limits: Limit[] = []
  for (const [unit, size] of Object.entries(setLimitsOf(own.entryOf(paying.from)))) {
    if (unit === 'usd' && (unitUsd !== undefined || size === 0))
      limits.push({ key: { ...pooled, kind: undefined }, size, origin: 'set' })
    else if (key.asset !== dollars && assets.isNamed(token, unit)) {
      const { units } = assets.named({ token, amount: 1 })
      limits.push({ key: { ...key, kind: undefined }, size: size / units, origin: 'set' })
    }
  }
  if (limits.length === 0) {
    // What new recipients have got within the day must not lower the limits that it counts towards.
    const held = balance ? balance + outflows.toNewOfAllKinds(key) : 0
    const floor = unitUsd === undefined ? floorShare * held : lossLevels.large
    const { toAll, toOne } = recordsOf({ ...paying, asset: pooled.asset }, context)
    const ofRecord = recordFactor * toAll.size
    const ofOne = Math.max(floor, oneRecipientFactor * toOne.size)
    // A thief who has many own addresses must not get the floor in dollars once for each.
    const floorKey = unitUsd === undefined ? key : { ...pooled, payer: allOwnAddresses }
    if (ofRecord > floor) limits.push({ key: pooled, size: ofRecord, origin: 'record' })
    else if (floor > 0) limits.push({ key: floorKey, size: floor, origin: 'floor' })
    if (ofOne > 0 && ofOne < ofRecord) limits.push({ key: pooled, size: ofOne, origin: 'recipient' })
  }
  return lowestFirst(limits.map((one) => ({ ...one, perUnit: one.key.asset === key.asset ? 1 : (unitUsd ?? 1) })))
}

/** Adds the limit for emptying an address to one new recipient, which holds below any other. Small balances have none. */
export function withEmptying(limits: readonly AppliedLimit[], key: OutflowKey, holding: Holding): AppliedLimit[] {
  const { balance = 0, unitUsd } = holding
  const floor = unitUsd === undefined ? 0 : lossLevels.large / unitUsd
  if (balance === 0 || balance < floor) return [...limits]
  return lowestFirst([...limits, { key, size: Math.max(floor, emptiedShare * balance), origin: 'balance', perUnit: 1 }])
}

function lowestFirst(limits: readonly AppliedLimit[]): AppliedLimit[] {
  return limits.toSorted((one, other) => one.size / one.perUnit - other.size / other.perUnit)
}

export function isSharedFloor({ key }: Limit): boolean {
  return key.payer === allOwnAddresses
}

/** Returns whether a limit counts what one new recipient gets, and no total of several. */
export function isForOneRecipient({ origin }: Limit): boolean {
  return origin === 'recipient' || origin === 'balance'
}

export function hasRecord(paying: PaymentKey, context: LimitContext): boolean {
  return recordsOf(paying, context).toAll.size > 0
}

/** Returns the records of a kind. What a wallet pays for nothing, it may also exchange, but not the other way round. */
function recordsOf(paying: PaymentKey, context: LimitContext): Records {
  const ofKind = recordsOfKind(paying, context)
  if (paying.kind === undefined) return ofKind
  const plain = recordsOfKind({ ...paying, kind: undefined }, context)
  const higherOf = (name: keyof Records) => (ofKind[name].size > plain[name].size ? ofKind : plain)[name]
  return { toAll: higherOf('toAll'), toOne: higherOf('toOne') }
}

function recordsOfKind(paying: PaymentKey, context: LimitContext): Records {
  const { outflows, payers } = context
  const { labelledDays } = context.lessons
  const key = outflowKeyOf(paying, context)
  const isPayer = belongsTo(key, context)
  const earlier = outflows.earlierDays(key)
  // A wallet that joins a longer history has a first week of its own.
  const firstDay = Math.min(dayOf(payers.of(paying.from).listedAtSeconds), ...earlier.map(({ day }) => day))
  const counts = (day: number) =>
    outflows.waiting.counts(day, dayOf(key.atSeconds)) ||
    day < firstDay + waitDays ||
    labelledDays.hasBenign(isPayer, day)
  const days = earlier
    .filter(({ day }) => counts(day) && !labelledDays.hasAttack(isPayer, day))
    .map(({ day, toAll, toOne }) => {
      const dismissed = dismissedSince(day * daySeconds, key, context)
      return { day, toAll: toAll - dismissed, toOne: toOne - dismissed }
    })
  const recordOf = (name: keyof Records): DayRecord => {
    const record = days.toSorted((one, other) => other[name] - one[name])[recordRank - 1]
    return record && record[name] > 0 ? { size: record[name], day: record.day } : { size: 0 }
  }
  return { toAll: recordOf('toAll'), toOne: recordOf('toOne') }
}

/** Returns a test of whether an address is, or once was, one of a payer's. */
export function belongsTo({ payer }: OutflowKey, { payers }: LimitContext): (address: Address) => boolean {
  return (address) => isSameAddress(payers.of(address).id, payer)
}

/** Returns the size of the payments within a day from some time that count towards a key, and whose alerts are labelled benign. */
export function dismissedSince(seconds: number, key: OutflowKey, context: LimitContext): number {
  const { lessons, assets, own } = context
  const { asset, atSeconds, kind } = key
  const isPayer = belongsTo(key, context)
  const sharesFloor = (from: Address, token: Address | undefined) => {
    const holding = { balance: undefined, unitUsd: assets.usdOf({ token, amount: 1 }) }
    const paying = { from, asset: token ?? addressZero, atSeconds, kind }
    return own.isListed(from) && limitsOf(paying, holding, context).some(isSharedFloor)
  }
  return lessons.labelledDays.dismissed(seconds, assets).reduce((sum, payment) => {
    const { from, token } = payment
    if (payment.kind !== kind || !(key.payer === allOwnAddresses ? sharesFloor(from, token) : isPayer(from))) return sum
    if (asset === dollars) return sum + (assets.usdOf(payment) ?? 0)
    return sum + ((token ?? addressZero).tail === asset.tail ? payment.amount : 0)
  }, 0)
}

/** Describes a limit, or another size in its unit, as alerts and the status have it. */
export function limitJson({ key: { asset }, size, origin }: Limit, assets: Assets): DailyLimit {
  const { units, name } =
    asset === dollars ? { units: size, name: 'dollars' } : assets.named({ token: tokenOf(asset), amount: size })
  return { amount: Number(units.toPrecision(12)), unit: name ?? `units of ${fullAddress(asset)}`, origin }
}

/** Returns the limits in force for an entry: that in dollars, and those of the named assets that have their own. */
export function limitsInForce(entry: OwnEntry, atSeconds: number, context: LimitContext): DailyLimit[] {
  const { outflows, assets } = context
  const [first = '', ...others] = addressesOf(entry)
  const from = parseAddress(first)
  return [dollars, ...assets.addresses].flatMap((asset) => {
    const paying = { from, asset, atSeconds }
    const unitUsd = asset === dollars ? 1 : assets.usdOf({ token: tokenOf(asset), amount: 1 })
    // Each address of a list has a balance of its own.
    const balance = others.length > 0 ? undefined : outflows.balanceOf({ payer: from, asset, atSeconds })
    const holding = { balance, unitUsd }
    return withEmptying(limitsOf(paying, holding, context), outflowKeyOf(paying, context), holding)
      .filter(
        ({ key, origin }, rank) =>
          key.asset === asset && (rank === 0 || asset === dollars || origin === 'set' || origin === 'record'),
      )
      .map((limit) => ({ ...limitJson(limit, assets), ...recordDateOf(limit, recordsOf(paying, context)) }))
  })
}

/** Returns the date of the record from which a limit is learned; nothing for any other limit. */
function recordDateOf({ origin, size }: Limit, { toAll, toOne }: Records): Pick<DailyLimit, 'recordDate'> {
  const isOfOne = origin === 'recipient' && size === oneRecipientFactor * toOne.size
  const day = origin === 'record' ? toAll.day : isOfOne ? toOne.day : undefined
  return day === undefined ? {} : { recordDate: new Date(1_000 * daySeconds * day).toISOString().replace(/T.*/, '') }
}

function tokenOf(asset: Address): Address | undefined {
  return asset.head === 0 && asset.tail === 0 ? undefined : asset
}
