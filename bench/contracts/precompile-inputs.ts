/** Valid inputs of precompiled contracts, each with its address. */
import { createHash } from 'node:crypto'
import { bls12_381 } from '@noble/curves/bls12-381'
import { bn254 } from '@noble/curves/bn254'
import { p256 } from '@noble/curves/p256'
import secp256k1 from 'secp256k1'
import { concat, type Hex, hexToBytes, toHex } from 'viem'

export type PrecompileCalls = readonly (readonly [number, Hex])[]

export const hashOf = (text: string): Hex => `0x${createHash('sha256').update(text).digest('hex')}`
const words = (size: number, ...values: (bigint | number)[]): Hex =>
  concat(values.map((value) => toHex(value, { size })))

function bnFirst(factor: bigint): Hex {
  const { x, y } = bn254.G1.ProjectivePoint.BASE.multiply(factor).toAffine()
  return words(32, x, y)
}

function bnSecond(factor: bigint): Hex {
  const { x, y } = bn254.G2.ProjectivePoint.BASE.multiply(factor).toAffine()
  return words(32, x.c1, x.c0, y.c1, y.c0)
}

function blsPair(first: bigint, second: bigint): Hex {
  const point = bls12_381.G1.ProjectivePoint.BASE.multiply(first).toAffine()
  const { x, y } = bls12_381.G2.ProjectivePoint.BASE.multiply(second).toAffine()
  return words(64, point.x, point.y, x.c0, x.c1, y.c0, y.c1)
}

const order = bn254.params.r
const bnPair = (first: bigint, second: bigint): Hex => concat([bnFirst(first), bnSecond(second)])
const long = (name: string): Hex => concat(Array.from({ length: 8 }, (_, index) => hashOf(name + index)))
const [digest, key] = [hexToBytes(hashOf('message')), hexToBytes(hashOf('key'))]
const { signature, recid } = secp256k1.ecdsaSign(digest, key)
const passkey = p256.sign(digest, key)

export const precompileInputs = {
  /** What verifying a Groth16 proof with two public inputs calls. */
  groth16: [
    [7, concat([bnFirst(3n), words(32, BigInt(hashOf('a')) % order)])],
    [6, concat([bnFirst(5n), bnFirst(6n)])],
    [7, concat([bnFirst(4n), words(32, BigInt(hashOf('b')) % order)])],
    [6, concat([bnFirst(7n), bnFirst(8n)])],
    [8, concat([bnPair(2n, 3n), bnPair(5n, 7n), bnPair(11n, 13n), bnPair(order - 92n, 2n)])],
  ],
  rsa: [[5, concat([words(32, 256, 3, 256), long('base'), '0x010001', `0x${long('modulus').slice(2, -1)}1`])]],
  ecrecover: [[1, concat([toHex(digest), words(32, 27 + recid), toHex(signature)])]],
  p256: [
    [256, concat([toHex(digest), words(32, passkey.r, passkey.s), toHex(p256.getPublicKey(key, false).subarray(1))])],
  ],
  blsPairing: [[15, concat([blsPair(6n, 5n), blsPair(bls12_381.params.r - 10n, 3n)])]],
} satisfies Record<string, PrecompileCalls>
