import type { TypedTransaction } from '@ethereumjs/tx'
import { Address } from '@ethereumjs/util'
import { LRUCache } from 'lru-cache'
import { hexKey } from '../crypto/bytes-to-hex.ts'
import { keccak256 } from '../crypto/keccak256.ts'

/** Number of cached signers: a transaction is seen first in the pool and then in a block. */
const maxCachedSigners = 65_536

interface Signer {
  readonly publicKey: Uint8Array
  readonly address: Address
}

/** Recovers the sender of each transaction once per hash, as this is the most expensive step of accepting it. */
export class Senders {
  readonly #addresses = new WeakMap<TypedTransaction, Address>()
  readonly #signers = new LRUCache<string, Signer>({ max: maxCachedSigners })

  /** Returns the sender. Throws if the signature is invalid. */
  senderOf(transaction: TypedTransaction): Address {
    const address = this.#addresses.get(transaction)
    if (address) return address
    const signer = this.#signerOf(transaction)
    // The EVM library reads the key from the transaction when it executes it.
    transaction.cache.senderPubKey = signer.publicKey
    this.#addresses.set(transaction, signer.address)
    return signer.address
  }

  #signerOf(transaction: TypedTransaction): Signer {
    const key = hexKey(transaction.hash())
    const known = this.#signers.get(key)
    if (known) return known
    const publicKey = transaction.getSenderPublicKey()
    const signer = { publicKey, address: new Address(keccak256(publicKey).slice(12)) }
    this.#signers.set(key, signer)
    return signer
  }
}
