import { equalsBytes, KECCAK256_RLP } from '@ethereumjs/util'
import { hexKey } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import { insertValue, type NodeLoader, removeValue } from '../../trie/edit-trie.ts'
import { findValue } from '../../trie/find-value.ts'
import { decodeNode, encodeRoot } from '../../trie/node-encoding.ts'
import { nibblesOf, type TrieChild } from '../../trie/trie-node.ts'
import type { StateDatabase } from './state-database.ts'

/** Number of changes after which decoded nodes are dropped from memory; until then they need not be read again. */
const maxCachedChanges = 10_000

/**
 * The trie of accounts, or of the slots of one contract. Keys are hashed.
 *
 * Changes are made in memory. Computing the root encodes and hashes each changed node once.
 */
export class StateTrie {
  readonly #nodes: StateDatabase
  readonly #load: NodeLoader
  #top: TrieChild | undefined
  #changes = 0

  constructor(database: StateDatabase, root: Uint8Array = KECCAK256_RLP) {
    this.#nodes = database
    this.#load = (hash) => decodeNode(database.node(hexKey(hash)))
    this.#top = equalsBytes(root, KECCAK256_RLP) ? undefined : root
  }

  get(key: Uint8Array): Uint8Array | undefined {
    return findValue(this.#top, nibblesOf(keccak256(key)), (hash) => this.#nodes.node(hexKey(hash)))
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#changes++
    this.#top = insertValue({ child: this.#top, path: nibblesOf(keccak256(key)), value, load: this.#load })
  }

  delete(key: Uint8Array): void {
    this.#top = removeValue(this.#top, nibblesOf(keccak256(key)), this.#load)
  }

  /** Returns the root hash, after adding all changed nodes to the database. */
  root(): Uint8Array {
    if (this.#top === undefined) return KECCAK256_RLP
    if (this.#top instanceof Uint8Array) return this.#top
    const root = encodeRoot(this.#top, (hash, encoded) => this.#nodes.add(hexKey(hash), encoded))
    if (this.#changes > maxCachedChanges) {
      this.#top = root
      this.#changes = 0
    }
    return root
  }
}
