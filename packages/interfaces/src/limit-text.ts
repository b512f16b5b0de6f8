import type { AddressLimits, DailyLimit } from './daily-limit.ts'

const origins: Readonly<Record<DailyLimit['origin'], string>> = {
  set: 'set by dailyLimit',
  record: 'twice its second highest day',
  recipient: 'five times its record for one recipient',
  balance: 'most of its real balance',
  floor: 'the floor',
}

export function limitAmountText({ amount, unit }: Pick<DailyLimit, 'amount' | 'unit'>): string {
  const digits = amount < 1_000 ? { maximumSignificantDigits: 4 } : { maximumFractionDigits: 0 }
  return `${amount.toLocaleString('en', digits)} ${unit}`
}

/** Names a limit and where it came from: `27,000 dollars (twice its second highest day)`. */
export function limitText(limit: DailyLimit): string {
  const date = limit.recordDate === undefined ? '' : `, ${limit.recordDate}`
  return `${limitAmountText(limit)} (${origins[limit.origin]}${date})`
}

const counted: Partial<Record<DailyLimit['origin'], string>> = {
  set: 'others',
  recipient: 'one new recipient',
  balance: 'one new recipient',
}

/** Lists the limits of an address, each with the payments that it counts. */
export function limitsText({ limits }: Pick<AddressLimits, 'limits'>): string {
  return limits.map((one) => `${limitText(one)} to ${countedText(one)}`).join('; ')
}

/** Names the recipients whose payments a limit counts. */
export function countedText({ origin }: Pick<DailyLimit, 'origin'>): string {
  return counted[origin] ?? 'new recipients'
}
