/** The instructions that compute a word from others. Parameters are in the order of the stack, from its top. */
import { bigintOf, maxSmallWord, maxWord, type Word, wordOf, wordOfNumber } from './word.ts'

const signedOf = (word: Word): bigint => BigInt.asIntN(256, bigintOf(word))
const wrapped = (value: bigint): Word => wordOf(BigInt.asUintN(256, value))

export function isZero(a: Word): boolean {
  return typeof a === 'number' && a === 0
}

export function add(a: Word, b: Word): Word {
  if (typeof a === 'number' && typeof b === 'number') return wordOfNumber(a + b)
  const sum = bigintOf(a) + bigintOf(b)
  return sum > maxWord ? wordOf(sum & maxWord) : sum
}

export function subtract(a: Word, b: Word): Word {
  if (typeof a === 'number' && typeof b === 'number' && a >= b) return a - b
  const difference = bigintOf(a) - bigintOf(b)
  return wordOf(difference < 0n ? difference & maxWord : difference)
}

export function multiply(a: Word, b: Word): Word {
  if (typeof a === 'number' && typeof b === 'number' && a * b <= maxSmallWord) return (a * b) | 0
  const product = bigintOf(a) * bigintOf(b)
  return wordOf(product > maxWord ? product & maxWord : product)
}

export function divide(a: Word, b: Word): Word {
  if (isZero(b)) return 0
  return typeof a === 'number' && typeof b === 'number' ? (a / b) | 0 : wordOf(bigintOf(a) / bigintOf(b))
}

export function remainder(a: Word, b: Word): Word {
  if (isZero(b)) return 0
  return typeof a === 'number' && typeof b === 'number' ? (a % b) | 0 : wordOf(bigintOf(a) % bigintOf(b))
}

export function signedDivide(a: Word, b: Word): Word {
  return isZero(b) ? 0 : wrapped(signedOf(a) / signedOf(b))
}

export function signedRemainder(a: Word, b: Word): Word {
  return isZero(b) ? 0 : wrapped(signedOf(a) % signedOf(b))
}

export function addModulo(a: Word, b: Word, modulus: Word): Word {
  return isZero(modulus) ? 0 : wordOf((bigintOf(a) + bigintOf(b)) % bigintOf(modulus))
}

export function multiplyModulo(a: Word, b: Word, modulus: Word): Word {
  return isZero(modulus) ? 0 : wordOf((bigintOf(a) * bigintOf(b)) % bigintOf(modulus))
}

export function power(base: Word, exponent: Word): Word {
  const factor = bigintOf(base)
  let result = 1n
  for (const bit of exponent.toString(2)) {
    result = (result * result) & maxWord
    if (bit === '1') result = (result * factor) & maxWord
  }
  return wordOf(result)
}

export function signExtend(lastByte: Word, a: Word): Word {
  return typeof lastByte === 'number' && lastByte < 31 ? wrapped(BigInt.asIntN(8 * lastByte + 8, bigintOf(a))) : a
}

export function isLess(a: Word, b: Word): boolean {
  if (typeof a === 'number') return typeof b !== 'number' || a < b
  return typeof b !== 'number' && a < b
}

export function isSignedLess(a: Word, b: Word): boolean {
  const isNegative = isLess(maxSignedWord, a)
  return isNegative === isLess(maxSignedWord, b) ? isLess(a, b) : isNegative
}

const maxSignedWord = maxWord >> 1n

export function isEqual(a: Word, b: Word): boolean {
  if (typeof a === 'number') return typeof b === 'number' && a === b
  return typeof b !== 'number' && a === b
}

export function and(a: Word, b: Word): Word {
  return typeof a === 'number' && typeof b === 'number' ? a & b : wordOf(bigintOf(a) & bigintOf(b))
}

export function or(a: Word, b: Word): Word {
  return typeof a === 'number' && typeof b === 'number' ? a | b : bigintOf(a) | bigintOf(b)
}

export function xor(a: Word, b: Word): Word {
  return typeof a === 'number' && typeof b === 'number' ? a ^ b : wordOf(bigintOf(a) ^ bigintOf(b))
}

export function not(a: Word): Word {
  return wordOf(maxWord - bigintOf(a))
}

/** Byte 0 is the most significant one. */
export function byteOf(index: Word, a: Word): Word {
  return typeof index === 'number' && index < 32 ? and(shiftRight(248 - 8 * index, a), 0xff) : 0
}

export function shiftLeft(bits: Word, a: Word): Word {
  if (typeof bits !== 'number' || bits > 255) return 0
  if (typeof a === 'number' && bits < Math.clz32(a)) return a << bits
  const shifted = bigintOf(a) << bigintOf(bits)
  return wordOf(shifted > maxWord ? shifted & maxWord : shifted)
}

export function shiftRight(bits: Word, a: Word): Word {
  if (typeof bits !== 'number' || bits > 255) return 0
  if (typeof a === 'number') return bits > 30 ? 0 : a >> bits
  return wordOf(a >> bigintOf(bits))
}

export function signedShiftRight(bits: Word, a: Word): Word {
  return wrapped(signedOf(a) >> (isLess(bits, 256) ? bigintOf(bits) : 256n))
}

export function bitLength(a: Word): number {
  if (typeof a === 'number') return 32 - Math.clz32(a)
  const digits = a.toString(16)
  return 4 * (digits.length - 1) + bitLength(Number.parseInt(digits.charAt(0), 16))
}
