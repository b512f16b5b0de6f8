/**
 * The first and the last 12 of the 40 hex digits of an address, each as a number. They include the digits that wallets
 * show, and identify an address: generating another one with the same 24 digits takes 2^96 attempts.
 */
export interface Address {
  readonly head: number
  readonly tail: number
  /** All 40 digits. Addresses in keys of the history lack them. */
  readonly digits?: string | undefined
}

const digits = 12

/** @param text 0x and 40 hex digits. */
export function parseAddress(text: string): Address {
  return addressAt(text, 2)
}

/** Parses the address in an ABI word or log topic, which is in its last 20 bytes. */
export function addressInWord(text: string, wordStart: number): Address {
  return addressAt(text, wordStart + 24)
}

function addressAt(text: string, start: number): Address {
  const end = start + 40
  const head = parseHex(text, start, start + digits)
  return { head, tail: parseHex(text, end - digits, end), digits: text.slice(start, end) }
}

/** Returns all digits in lower case; those at the ends only if the others are unknown. */
export function fullAddress(address: Address): string {
  return address.digits === undefined ? endsOf(address, digits) : `0x${address.digits.toLowerCase()}`
}

/** Adds the 16 digits in the middle, from two numbers of 8 digits. */
export function withMiddle({ head, tail }: Address, high: number, low: number): Address {
  return { head, tail, digits: `${hex(head)}${hex(high).slice(-8)}${hex(low).slice(-8)}${hex(tail)}` }
}

/** Parses the hex digits from `start` to `end`. The result is exact for up to 13 digits. */
export function parseHex(text: string, start: number, end: number): number {
  let value = 0
  for (let at = start; at < end; ) {
    // Parse up to seven digits at a time, because 32-bit arithmetic is several times as fast.
    const partEnd = Math.min(end, at + 7)
    const scale = 1 << (4 * (partEnd - at))
    let part = 0
    for (; at < partEnd; at++) {
      const code = text.charCodeAt(at)
      // The low four bits are 0 to 9 for digits and 1 to 6 for letters in either case. Only letters have bit 64.
      part = (part << 4) | ((code & 15) + 9 * (code >> 6))
    }
    value = value * scale + part
  }
  return value
}

/** `undefined`, which stands for the coin among tokens, is the same as itself. */
export function isSameAddress(one: Address | undefined, other: Address | undefined): boolean {
  return one?.head === other?.head && one?.tail === other?.tail
}

/** Returns a text that identifies an address in a map; `undefined` stands for the coin among tokens. */
export function addressKey(address: Address | undefined): string {
  return `${address?.head} ${address?.tail}`
}

/** New tokens come from this address. */
export const addressZero: Address = { head: 0, tail: 0 }

/** Shortens an address as wallets do: 0xab12…9f92. */
export function shortAddress(address: Address): string {
  return endsOf(address, 4)
}

function endsOf({ head, tail }: Address, shown: number): string {
  return `0x${hex(head).slice(0, shown)}…${hex(tail).slice(-shown)}`
}

/** Shortens two addresses, with enough digits to show the difference. */
export function shortAddresses(one: Address, other: Address): [string, string] {
  let shown = 4
  while (shown < digits && endsOf(one, shown) === endsOf(other, shown)) shown += 2
  return [endsOf(one, shown), endsOf(other, shown)]
}

/** Counts the common leading and trailing digits of two addresses, without leading zeros, which many contracts have. */
export function sharedDigits(one: Address, other: Address): { readonly leading: number; readonly trailing: number } {
  const [oneHead, otherHead, oneTail, otherTail] = [hex(one.head), hex(other.head), hex(one.tail), hex(other.tail)]
  const zeros = oneHead.length - oneHead.replace(/^0+/, '').length
  let leading = 0
  while (leading < digits && oneHead[leading] === otherHead[leading]) leading++
  let trailing = 0
  while (trailing < digits && oneTail.at(-1 - trailing) === otherTail.at(-1 - trailing)) trailing++
  return { leading: Math.max(0, leading - zeros), trailing }
}

function hex(part: number): string {
  return part.toString(16).padStart(digits, '0')
}
