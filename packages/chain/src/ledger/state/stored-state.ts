import { RLP } from '@ethereumjs/rlp'
import { Account, createAccountFromRLP, equalsBytes, KECCAK256_NULL, KECCAK256_RLP } from '@ethereumjs/util'
import { hexKey } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import { listValues } from '../../trie/edit-trie.ts'
import { findValue } from '../../trie/find-value.ts'
import { decodeNode } from '../../trie/node-encoding.ts'
import { nibblesOf } from '../../trie/trie-node.ts'
import { codeKey } from './code-key.ts'

/** Cache of the accounts of one state by address in hex. An address that was never used has an empty account. */
export interface AccountCache {
  get(address: string): Account | undefined
  set(address: string, account: Account): unknown
}

type Proven<Value> = { readonly value: Value; readonly proof: readonly Uint8Array[] }

/** Reads the accounts after a block without a VM. */
export class StoredState {
  readonly #root: Uint8Array
  readonly #read: (hex: string) => Uint8Array
  readonly #cache: AccountCache | undefined

  /**
   * `read` returns a stored node or code by its key in hex, and throws if it is missing. Accounts are read from `cache`
   * first, and added to it.
   */
  constructor(root: Uint8Array, read: (hex: string) => Uint8Array, cache?: AccountCache) {
    this.#root = root
    this.#read = read
    this.#cache = cache
  }

  /** Returns an account, which the caller must not change; an empty one if the address was never used. */
  account(address: Uint8Array): Account {
    if (this.#cache === undefined) return this.proveAccount(address).value
    const key = hexKey(address)
    const known = this.#cache.get(key)
    if (known !== undefined) return known
    const { value } = this.proveAccount(address)
    this.#cache.set(key, value)
    return value
  }

  proveAccount(address: Uint8Array): Proven<Account> & { readonly exists: boolean } {
    const { value, proof } = this.#prove(this.#root, address)
    const exists = value !== undefined
    return { value: exists ? createAccountFromRLP(value) : new Account(), exists, proof }
  }

  /** Returns the value of a slot without leading zeros. `key` has 32 bytes. */
  slot(address: Uint8Array, key: Uint8Array): Uint8Array {
    return this.proveSlot(this.account(address), key).value
  }

  proveSlot(account: Account, key: Uint8Array): Proven<Uint8Array> {
    const { value, proof } = this.#prove(account.storageRoot, key)
    return { value: value === undefined ? new Uint8Array() : (RLP.decode(value) as Uint8Array), proof }
  }

  /**
   * Returns the slots of a contract in the order of their hashed keys, from `from` on: each hashed key in hex, and the
   * value without leading zeros.
   */
  *slotsFrom(address: Uint8Array, from: Uint8Array): Generator<{ readonly hash: string; readonly value: Uint8Array }> {
    const { storageRoot } = this.account(address)
    const child = equalsBytes(storageRoot, KECCAK256_RLP) ? undefined : storageRoot
    const load = (hash: Uint8Array) => decodeNode(this.#read(hexKey(hash)))
    for (const { path, value } of listValues({ child, from: nibblesOf(from), load }))
      yield {
        hash: Array.from(path, (nibble) => nibble.toString(16)).join(''),
        value: RLP.decode(value) as Uint8Array,
      }
  }

  code(address: Uint8Array): Uint8Array {
    const { codeHash } = this.account(address)
    return equalsBytes(codeHash, KECCAK256_NULL) ? new Uint8Array() : this.#read(codeKey(codeHash))
  }

  /**
   * Returns the value of a key and the encoded nodes on its path. They prove the value or, if it is `undefined`, its absence. Nodes
   * that are embedded in their parent are not repeated.
   */
  #prove(root: Uint8Array, key: Uint8Array): Proven<Uint8Array | undefined> {
    const proof: Uint8Array[] = []
    const value = findValue(equalsBytes(root, KECCAK256_RLP) ? undefined : root, nibblesOf(keccak256(key)), (hash) => {
      const encoded = this.#read(hexKey(hash))
      proof.push(encoded)
      return encoded
    })
    return { value, proof }
  }
}
