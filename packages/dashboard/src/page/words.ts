import { durationText as exactDurationText } from '@windlass/interfaces/duration-text'
import { firstListed, listed } from '@windlass/interfaces/wording'

const secondMs = 1_000
const minuteMs = 60 * secondMs

/** `0.4 s`, `12 s`, `3 min 12 s`, `5 h 3 min`, `2 d 4 h` */
export function durationText(ms: number): string {
  if (ms < 10 * secondMs) return `${(Math.floor(ms / 100) / 10).toFixed(1)} s`
  return ms < minuteMs ? `${Math.floor(ms / secondMs)} s` : exactDurationText(ms)
}

/** The time of day in the reader's time zone: `18:04:05` */
export function clockText(seconds: number): string {
  return new Date(seconds * 1_000).toLocaleTimeString('en-GB')
}

/** A moment in the reader's time zone: `5 Jan 2027, 18:04:05` */
export function dateText(atMs: number): string {
  return new Date(atMs).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' })
}

export function numberText(value: number | bigint): string {
  return value.toLocaleString('en')
}

/** `1 replica`, `3 replicas` */
export function countText(count: number, noun: string): string {
  return `${numberText(count)} ${noun}${count === 1 ? '' : 's'}`
}

/** `node-0, node-1 and node-2`; of many only the first, and how many more there are. */
export function listText(names: readonly string[], most = 4): string {
  return names.length > most ? firstListed(names, most - 1) : listed(names)
}

/** `node-0 and node-1 are stopped` */
export function stoppedText(names: readonly string[]): string {
  return `${listText(names)} ${names.length === 1 ? 'is' : 'are'} stopped`
}

export function cpuText(millis: number): string {
  return `${(millis / 1_000).toFixed(millis >= 1_000 ? 1 : 2)} CPU`
}

/** Ether from wei, with at most six decimal places: `1.5 ETH`; `3 gwei` and `7 wei` for small amounts. */
export function amountText(wei: string): string {
  const value = BigInt(wei)
  if (value === 0n) return '0 ETH'
  if (value < 10n ** 9n) return `${numberText(value)} wei`
  if (value < 10n ** 12n) return `${decimalText(value, 9)} gwei`
  return `${decimalText(value, 18)} ETH`
}

function decimalText(value: bigint, digits: number): string {
  const unit = 10n ** BigInt(digits)
  const rest = (value % unit).toString().padStart(digits, '0').slice(0, 6).replace(/0+$/, '')
  return `${numberText(value / unit)}${rest === '' ? '' : `.${rest}`}`
}

/** `0x1234ab…9f01` */
export function shortHash(hash: string): string {
  return hash.length <= 14 ? hash : `${hash.slice(0, 8)}…${hash.slice(-4)}`
}
