import type { DailyLimit } from '@windlass/interfaces/daily-limit'
import { lossLevels } from '../detectors/detector.ts'
import { type Address, addressZero, fullAddress } from '../history/address.ts'
import type { Assets } from '../history/assets.ts'
import type { Lessons } from '../lessons.ts'
import type { OwnAddresses } from '../own-addresses.ts'
import { daySeconds, dollars, type OutflowKey, type Outflows, pooledKey } from './outflows.ts'

/** A recipient may get, and a wallet may pay new recipients, this many times its record. */
export const recordFactor = 2
/** The record is the second highest day, so that one sweep or one theft does not set it. */
const recordRank = 2
/** Single payments vary more than days do. */
const oneRecipientFactor = 5
const balanceShare = 0.5
/** The floor of an asset without a price, as a share of the real balance. */
const floorShare = 0.01

export interface LimitContext {
  readonly outflows: Outflows
  readonly own: OwnAddresses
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

/** What a payer holds of an asset, and the dollars of one unit, where these are known. */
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

/** Returns the limits for a payer's payments of one asset and kind, the lowest first. There are none if nothing can judge it. */
export function limitsOf(key: OutflowKey, { balance, unitUsd }: Holding, context: LimitContext): AppliedLimit[] {
  const { outflows, own, assets } = context
  // What new recipients have got within the day must not lower the limits that it counts towards.
  const held = balance ? balance + outflows.toNewOfAllKinds(key) : 0
  const token = tokenOf(key.asset)
  const pooled = pooledKey(key, unitUsd)
  const limits: Limit[] = []
  for (const [unit, size] of Object.entries(own.dailyLimitOf(key.payer))) {
    if (unit === 'usd' && (unitUsd !== undefined || size === 0))
      limits.push({ key: { ...pooled, kind: undefined }, size, origin: 'set' })
    else if (key.asset !== dollars && assets.isNamed(token, unit)) {
      const { units } = assets.named({ token, amount: 1 })
      limits.push({ key: { ...key, kind: undefined }, size: size / units, origin: 'set' })
    }
  }
  const floor = unitUsd === undefined ? floorShare * held : lossLevels.large
  const atLeast = (least: number, limit: Limit): Limit =>
    limit.size > least ? limit : { ...limit, size: least, origin: 'floor' }
  if (limits.length === 0) {
    const { toAll, toOne } = recordsOf(pooled, context)
    const learned = atLeast(floor, { key: pooled, size: recordFactor * toAll.size, origin: 'record' })
    if (learned.size > 0) limits.push(learned)
    const size = Math.max(floor, oneRecipientFactor * toOne.size)
    if (size > 0 && size < learned.size) limits.push({ key: pooled, size, origin: 'recipient' })
  }
  if (held > 0) limits.push(atLeast(floor / (unitUsd ?? 1), { key, size: balanceShare * held, origin: 'balance' }))
  return limits
    .map((limit) => ({ ...limit, perUnit: limit.key.asset === key.asset ? 1 : (unitUsd ?? 1) }))
    .sort((one, other) => one.size / one.perUnit - other.size / other.perUnit)
}

export function hasRecord(key: OutflowKey, context: LimitContext): boolean {
  return recordsOf(key, context).toAll.size > 0
}

/** Returns the records of a kind. What a wallet pays for nothing, it may also exchange, but not the other way round. */
function recordsOf(key: OutflowKey, context: LimitContext): Records {
  const ofKind = recordsOfKind(key, context)
  if (key.kind === undefined) return ofKind
  const plain = recordsOfKind({ ...key, kind: undefined }, context)
  const higherOf = (name: keyof Records) => (ofKind[name].size > plain[name].size ? ofKind : plain)[name]
  return { toAll: higherOf('toAll'), toOne: higherOf('toOne') }
}

function recordsOfKind(key: OutflowKey, context: LimitContext): Records {
  const days = context.outflows
    .earlierDays(key)
    .filter(({ day }) => !context.lessons.labelledDays.hasAttack(key.payer, day))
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

/** Returns the size of the payments within a day from some time whose alerts are labelled benign. */
export function dismissedSince(seconds: number, { payer, asset, kind }: OutflowKey, context: LimitContext): number {
  const { lessons, assets } = context
  return lessons.labelledDays.dismissed(payer, seconds, assets).reduce((sum, payment) => {
    if (payment.kind !== kind) return sum
    if (asset === dollars) return sum + (assets.usdOf(payment) ?? 0)
    return sum + ((payment.token ?? addressZero).tail === asset.tail ? payment.amount : 0)
  }, 0)
}

/** Describes a limit, or another size in its unit, as alerts and the status have it. */
export function limitJson({ key: { asset }, size, origin }: Limit, assets: Assets): DailyLimit {
  const { units, name } =
    asset === dollars ? { units: size, name: 'dollars' } : assets.named({ token: tokenOf(asset), amount: size })
  return { amount: Number(units.toPrecision(12)), unit: name ?? `units of ${fullAddress(asset)}`, origin }
}

/** Returns the limits in force for an own address: that in dollars, and those of the named assets that have their own. */
export function limitsInForce(payer: Address, atSeconds: number, context: LimitContext): DailyLimit[] {
  const { outflows, assets } = context
  const limits = [dollars, ...assets.addresses].flatMap((asset) => {
    const key = { payer, asset, atSeconds }
    const unitUsd = asset === dollars ? 1 : assets.usdOf({ token: tokenOf(asset), amount: 1 })
    return limitsOf(key, { balance: outflows.balanceOf(key), unitUsd }, context).filter(
      (limit, rank) =>
        limit.key.asset === asset &&
        (rank === 0 || asset === dollars || limit.origin === 'set' || limit.origin === 'record'),
    )
  })
  return limits.map((limit) => ({ ...limitJson(limit, assets), ...recordDateOf(limit, context) }))
}

/** Returns the date of the record from which a limit is learned; nothing for any other limit. */
function recordDateOf({ key, origin, size }: Limit, context: LimitContext): Pick<DailyLimit, 'recordDate'> {
  const { toAll, toOne } = recordsOf(key, context)
  const isOfOne = origin === 'recipient' && size === oneRecipientFactor * toOne.size
  const day = origin === 'record' ? toAll.day : isOfOne ? toOne.day : undefined
  return day === undefined ? {} : { recordDate: new Date(1_000 * daySeconds * day).toISOString().replace(/T.*/, '') }
}

function tokenOf(asset: Address): Address | undefined {
  return asset.head === 0 && asset.tail === 0 ? undefined : asset
}
