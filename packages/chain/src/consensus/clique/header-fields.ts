import type { BlockHeader } from '@ethereumjs/block'
import { RLP } from '@ethereumjs/rlp'
import { equalsBytes } from '@ethereumjs/util'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import { recoverPublicKey } from '../../crypto/signature-recovery.ts'
import { cliqueExtraBytes } from '../../schemas/genesis.ts'
import { cliqueDifficulty } from '../clique-engine.ts'
import type { SignedHeader } from './snapshot.ts'

export const { vanity: vanityBytes, seal: sealBytes } = cliqueExtraBytes
const addressBytes = cliqueExtraBytes.address
const extraDataPosition = 12

export const voteNonce = { authorize: new Uint8Array(8).fill(0xff), drop: new Uint8Array(8) }

/** Returns the hash that the signer signs: that of the header without the seal. */
export function cliqueSealHash(header: BlockHeader): Uint8Array {
  const fields = header.raw()
  fields[extraDataPosition] = header.extraData.subarray(0, -sealBytes)
  return keccak256(RLP.encode(fields))
}

/** Recovers the signer of a header. Throws if the seal is not a valid signature. */
export function signerOf(header: BlockHeader): string {
  const cached = signers.get(header)
  if (cached !== undefined) return cached
  const seal = header.extraData.subarray(-sealBytes)
  const publicKey = recoverPublicKey(
    cliqueSealHash(header),
    BigInt(seal[64] ?? 0) + 27n,
    seal.subarray(0, 32),
    seal.subarray(32, 64),
  )
  const signer = bytesToHex(keccak256(publicKey).subarray(-addressBytes))
  signers.set(header, signer)
  return signer
}

const signers = new WeakMap<BlockHeader, string>()

/** Returns the signers in the extra data of a checkpoint. */
export function listedSigners({ extraData }: Pick<BlockHeader, 'extraData'>): readonly string[] {
  const list = extraData.subarray(vanityBytes, -sealBytes)
  return Array.from({ length: list.length / addressBytes }, (_, index) =>
    bytesToHex(list.subarray(index * addressBytes, (index + 1) * addressBytes)),
  )
}

export function signedHeaderOf(header: BlockHeader): SignedHeader {
  const candidate = header.coinbase.toString()
  const authorize = equalsBytes(header.nonce, voteNonce.authorize)
  return {
    number: Number(header.number),
    signer: signerOf(header),
    claimsTurn: header.difficulty === cliqueDifficulty.inTurn,
    vote: header.coinbase.isZero() && !authorize ? undefined : { candidate, authorize },
  }
}
