/**
 * A value of 256 bits: a number if it is below 2^31, otherwise a bigint. Most words of a contract are offsets, lengths
 * and counters, for which nothing is allocated. Each value has one form, so equal words are `===`.
 */
export type Word = number | bigint

export const maxSmallWord = 0x7fff_ffff
export const maxWord = 2n ** 256n - 1n

const cachedBigints = Array.from({ length: 1_024 }, (_, value) => BigInt(value))

export function bigintOf(word: Word): bigint {
  if (typeof word === 'bigint') return word
  return word < cachedBigints.length ? (cachedBigints[word] as bigint) : BigInt(word)
}

/** Converts a value from 0 to {@link maxWord}. */
export function wordOf(value: bigint): Word {
  return value <= 0x7fff_ffffn ? Number(value) | 0 : value
}

/** Converts a safe integer that is not negative. */
export function wordOfNumber(value: number): Word {
  return value <= maxSmallWord ? value | 0 : BigInt(value)
}

/** Reads 32 bytes. Each leading part that is zero saves three bigints. */
export function readWord(view: DataView, at: number): Word {
  if ((view.getInt32(at) | view.getInt32(at + 4)) !== 0) {
    const high = (view.getBigUint64(at) << 64n) | view.getBigUint64(at + 8)
    return (((high << 64n) | view.getBigUint64(at + 16)) << 64n) | view.getBigUint64(at + 24)
  }
  if ((view.getInt32(at + 8) | view.getInt32(at + 12)) !== 0)
    return (((view.getBigUint64(at + 8) << 64n) | view.getBigUint64(at + 16)) << 64n) | view.getBigUint64(at + 24)
  if ((view.getInt32(at + 16) | view.getInt32(at + 20)) !== 0)
    return (view.getBigUint64(at + 16) << 64n) | view.getBigUint64(at + 24)
  const low = view.getInt32(at + 28)
  return low >= 0 && view.getInt32(at + 24) === 0 ? low : view.getBigUint64(at + 24)
}

/** Writes 32 bytes. */
export function writeWord(view: DataView, at: number, word: Word): void {
  if (typeof word === 'number') {
    view.setFloat64(at, 0)
    view.setFloat64(at + 8, 0)
    view.setFloat64(at + 16, 0)
    view.setInt32(at + 24, 0)
    view.setInt32(at + 28, word)
    return
  }
  view.setBigUint64(at, word >> 192n)
  view.setBigUint64(at + 8, word >> 128n)
  view.setBigUint64(at + 16, word >> 64n)
  view.setBigUint64(at + 24, word)
}

const scratch = new Uint8Array(32)
const scratchView = new DataView(scratch.buffer)

/** Reads a number of up to 32 bytes. Bytes beyond the end count as zeros. */
export function wordOfBytes(bytes: Uint8Array, start = 0, length = bytes.length): Word {
  const padding = 32 - length
  for (let index = 0; index < 32; index++) {
    const at = start + index - padding
    scratch[index] = index >= padding && at < bytes.length ? (bytes[at] as number) : 0
  }
  return readWord(scratchView, 0)
}

/** Returns the 32 bytes of a word. */
export function bytesOfWord(word: Word): Uint8Array {
  writeWord(scratchView, 0, word)
  return scratch.slice()
}

const scratchBuffer = Buffer.from(scratch.buffer)

/** Returns the last `length` bytes of a word in hex: 20 for an address, 32 for a slot. */
export function hexOfWord(word: Word, length: number): string {
  writeWord(scratchView, 0, word)
  return scratchBuffer.toString('hex', 32 - length)
}
