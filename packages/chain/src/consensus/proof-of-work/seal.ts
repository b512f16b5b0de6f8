import type { BlockHeader } from '@ethereumjs/block'
import { RLP } from '@ethereumjs/rlp'
import { bytesToBigInt } from '@ethereumjs/util'
import { keccak256 } from '../../crypto/keccak256.ts'

/** Position of the seal in a header: `mixHash`, which stays zero, and `nonce`. */
const sealPosition = 13

/** Returns the hash of a header without its seal, for which a nonce is searched. */
export function sealHash(header: BlockHeader): Uint8Array {
  return keccak256(RLP.encode(header.raw().toSpliced(sealPosition, 2)))
}

/** Returns the highest valid proof-of-work hash for a difficulty: on average, one in `difficulty` hashes is valid. */
export function maxHash(difficulty: bigint): bigint {
  return (2n ** 256n - 1n) / difficulty
}

/** Returns the proof-of-work hash of a header: Keccak-256 of the seal hash followed by the nonce. */
export function proofOfWorkHash(header: BlockHeader): bigint {
  return bytesToBigInt(keccak256(Buffer.concat([sealHash(header), header.nonce])))
}

/** Returns the first nonce of a range whose proof-of-work hash is valid, and the number of nonces tried. */
export function searchNonce(search: {
  readonly sealHash: Uint8Array
  readonly difficulty: bigint
  /** First nonce to try. */
  readonly from: bigint
  /** Number of consecutive nonces to try. */
  readonly count: number
}): { readonly nonce: Uint8Array | undefined; readonly tried: number } {
  const message = Buffer.concat([search.sealHash, Buffer.alloc(8)])
  const target = Buffer.from(maxHash(search.difficulty).toString(16).padStart(64, '0'), 'hex')
  for (let tried = 0; tried < search.count; tried++) {
    message.writeBigUInt64BE(BigInt.asUintN(64, search.from + BigInt(tried)), 32)
    if (Buffer.compare(keccak256(message), target) <= 0)
      return { nonce: Uint8Array.from(message.subarray(32)), tried: tried + 1 }
  }
  return { nonce: undefined, tried: search.count }
}
