import { firstListed, listed } from '@windlass/interfaces/wording'
import { shortAddress } from '../history/address.ts'
import type { Amount, Assets } from '../history/assets.ts'

/** Only a node can tell whether an address is new. */
export const unseenAddress = 'an address with no known history'

/** Formats an amount with its unit. Amounts of unknown tokens are left out, because their decimals are unknown. */
export function amountText(moved: Amount, assets: Assets): string {
  const { units, name } = assets.named(moved)
  if (name !== null || moved.token === undefined) return `${roundedText(units)} ${name}`
  return units === 0 ? '0 tokens' : `tokens of ${shortAddress(moved.token)}`
}

/** The owner of a contract knows the decimals of its tokens, so the smallest units are of use. */
export function ownerAmountText({ amount, token }: Amount, assets: Assets): string {
  if (token === undefined || assets.named({ amount, token }).name !== null) return amountText({ amount, token }, assets)
  const units = amount === 1 ? 'unit' : 'units'
  return `${amount.toLocaleString('en', { maximumSignificantDigits: 15 })} ${units} of ${shortAddress(token)}`
}

const maxNamedRecipients = 3

/** Lists the first recipients, and counts the rest. */
export function recipientsText(names: readonly string[]): string {
  return names.length > maxNamedRecipients ? firstListed(names, maxNamedRecipients) : listed(names)
}

export function dollarsText(usd: number): string {
  return `about ${roundedText(Number(usd.toPrecision(2)))} dollars`
}

export function percentText(share: number): string {
  return `${Math.round(100 * Math.min(1, share))} %`
}

/** Formats a share of a balance. Unless a node has reported the balance, it is only the sum of the observed transfers. */
export function shareText(share: number, realBalance: number | undefined): string {
  return `${percentText(share)} of its ${realBalance === undefined ? 'observed ' : ''}balance`
}

export function coinsText(amount: number, assets: Assets): string {
  return amountText({ amount, token: undefined }, assets)
}

function roundedText(amount: number): string {
  const rounded = Number(amount.toPrecision(3))
  if (rounded >= 1e6 && rounded < 1e9) return `${Number((rounded / 1e6).toPrecision(3))} million`
  const digits = rounded === 0 ? 0 : Math.max(0, 2 - Math.floor(Math.log10(rounded)))
  return rounded.toLocaleString('en', { maximumFractionDigits: Math.min(18, digits) })
}

/** Formats how long ago something happened. */
export function agoText({ from, to }: { readonly from: number; readonly to: number }): string {
  const seconds = Math.max(0, to - from)
  if (seconds < 90) return 'a moment ago'
  if (seconds < 2 * 3_600) return `${Math.round(seconds / 60)} minutes ago`
  if (seconds < 36 * 3_600) return `${Math.round(seconds / 3_600)} hours ago`
  return seconds < 48 * 3_600 ? 'yesterday' : `${Math.round(seconds / 86_400)} days ago`
}

/** Formats a duration, rounded up. */
export function minutesText({ from, to }: { readonly from: number; readonly to: number }): string {
  const minutes = Math.ceil((to - from + 1) / 60)
  if (minutes === 1) return 'a minute'
  return minutes < 120 ? `${minutes} minutes` : `${Math.round(minutes / 60)} hours`
}
