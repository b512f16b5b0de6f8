import { fullAddress, shortAddress } from '../history/address.ts'
import type { Movement } from '../history/movement.ts'

export interface Token {
  readonly address: string
  readonly name: string
  readonly decimals: number
}

/** The tokens of Ethereum that most alerts are about. */
export const commonTokens: readonly Token[] = [
  { address: '0xdac17f958d2ee523a2206206994597c13d831ec7', name: 'USDT', decimals: 6 },
  { address: '0xa0b86991c6218b36c1d19d4a2e9eb0ce3606eb48', name: 'USDC', decimals: 6 },
  { address: '0x6b175474e89094c44da98b954eedeac495271d0f', name: 'DAI', decimals: 18 },
  { address: '0xc02aaa39b223fe8d0a0e5c4f27ead9083c756cc2', name: 'WETH', decimals: 18 },
  { address: '0x2260fac5e5542a773aa44fbcfedf7c193bc2c599', name: 'WBTC', decimals: 8 },
  { address: '0xae7ab96520de3a18e5e111b5eaab095312d7fe84', name: 'stETH', decimals: 18 },
]

export type Amount = Pick<Movement, 'amount' | 'token'>

/** Returns an amount in whole coins or tokens, with their name; in the smallest units if the token is unknown. */
export function namedAmount({ amount, token }: Amount, tokens: readonly Token[]) {
  if (token === undefined) return { units: amount, name: 'ETH' }
  const full = fullAddress(token)
  const { name = null, decimals = 0 } = tokens.findLast(({ address }) => address.toLowerCase() === full) ?? {}
  return { units: amount / 10 ** decimals, name }
}

/** Formats an amount with its unit. Amounts of unknown tokens are left out, because their decimals are unknown. */
export function amountText(moved: Amount, tokens: readonly Token[]): string {
  const { units, name } = namedAmount(moved, tokens)
  if (name !== null || moved.token === undefined) return `${roundedText(units)} ${name}`
  return units === 0 ? '0 tokens' : `tokens of ${shortAddress(moved.token)}`
}

export function coinsText(amount: number): string {
  return `${roundedText(amount)} ETH`
}

function roundedText(amount: number): string {
  const rounded = Number(amount.toPrecision(3))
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
