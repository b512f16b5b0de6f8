import { createECDH } from 'node:crypto'
import { bytesToHex } from './bytes-to-hex.ts'

const prime = 0xffffffff00000001000000000000000000000000ffffffffffffffffffffffffn
const order = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n
const curveConstant = 0x5ac635d8aa3a93e7b3ebbd55769886bc651d06b0cc53b0f63bce3c3e27d2604bn

const exchange = createECDH('prime256v1')

const modulo = (value: bigint, modulus: bigint): bigint => ((value % modulus) + modulus) % modulus
const hexOf = (value: bigint): string => value.toString(16).padStart(64, '0')
const numberAt = (bytes: Uint8Array, start: number): bigint => BigInt(bytesToHex(bytes.subarray(start, start + 32)))

/**
 * Verifies an ECDSA signature on P-256, given as hash, r, s and the public key (EIP-7951). Returns `undefined` for an
 * invalid input and for the special cases of the addition of points.
 *
 * Node verifies only messages that it hashes itself, but its key exchange multiplies points. The point of ECDSA,
 * (hash / s) G + (r / s) Q, equals (r / s) (Q + (hash / r) G): a public key, an addition and a shared secret.
 */
export function verifyP256(input: Uint8Array): boolean | undefined {
  if (input.length !== 160) return undefined
  const [hash = 0n, r = 0n, s = 0n, x = 0n, y = 0n] = [0, 32, 64, 96, 128].map((start) => numberAt(input, start))
  if (r === 0n || r >= order || s === 0n || s >= order || hash % order === 0n) return undefined
  if (x >= prime || y >= prime || (x ** 3n - 3n * x + curveConstant - y * y) % prime !== 0n) return undefined
  const inverseOfBoth = inverse((r * s) % order, order)

  exchange.setPrivateKey(hexOf((hash * s * inverseOfBoth) % order), 'hex')
  const point = exchange.getPublicKey()
  const [otherX, otherY] = [numberAt(point, 1), numberAt(point, 33)]
  if (otherX === x) return undefined
  const slope = modulo((otherY - y) * inverse(modulo(otherX - x, prime), prime), prime)
  const sumX = modulo(slope * slope - x - otherX, prime)
  const sumY = modulo(slope * (x - sumX) - y, prime)

  exchange.setPrivateKey(hexOf((r * r * inverseOfBoth) % order), 'hex')
  return numberAt(exchange.computeSecret(`04${hexOf(sumX)}${hexOf(sumY)}`, 'hex'), 0) % order === r
}

/** The extended Euclidean algorithm. */
function inverse(value: bigint, modulus: bigint): bigint {
  let [remainder, nextRemainder, factor, nextFactor] = [modulus, value, 0n, 1n]
  while (nextRemainder !== 0n) {
    const quotient = remainder / nextRemainder
    ;[remainder, nextRemainder] = [nextRemainder, remainder - quotient * nextRemainder]
    ;[factor, nextFactor] = [nextFactor, factor - quotient * nextFactor]
  }
  return modulo(factor, modulus)
}
