import { CodedError } from '@windlass/errors/coded-error'
import { LRUCache } from 'lru-cache'

/** Number of nodes in the cache; the upper levels of the trie are read for every account. */
const cachedNodes = 20_000

/** Returns a stored node by its hex key. */
export type NodeReader = (hex: string) => Uint8Array | undefined

/**
 * Storage of the state tries: nodes on disk, and new nodes in memory until they are written with their block. Nodes are
 * not deleted, so the state of every block stays readable unless the pruner removes old ones.
 */
export class StateDatabase {
  readonly #read: NodeReader
  /** Nodes that are on disk. */
  readonly #stored: LRUCache<string, Uint8Array>
  #added = new Map<string, Uint8Array>()
  #onUse: ((key: string) => void) | undefined

  constructor(read: NodeReader, stored = new LRUCache<string, Uint8Array>({ max: cachedNodes })) {
    this.#read = read
    this.#stored = stored
  }

  /** Returns a node by the hex of its hash; throws if it is missing. */
  node(key: string): Uint8Array {
    const known = this.#added.get(key) ?? this.#stored.get(key)
    if (known !== undefined) return known
    const read = this.#read(key)
    if (read === undefined) throw missingNode(key)
    this.#stored.set(key, read)
    return read
  }

  add(key: string, value: Uint8Array): void {
    this.#onUse?.(key)
    if (!this.#stored.has(key)) this.#added.set(key, value)
  }

  /** Returns the nodes added since the last call. They are readable again only once they are {@link stored}. */
  take(): ReadonlyMap<string, Uint8Array> {
    const added = this.#added
    this.#added = new Map()
    return added
  }

  /** Marks nodes that {@link take} returned as stored on disk. */
  stored(nodes: ReadonlyMap<string, Uint8Array>): void {
    for (const [key, value] of nodes) this.#stored.set(key, value)
  }

  /** Calls `onUse` with the key of every node that a new state adds, even if the node is already stored. */
  watch(onUse: ((key: string) => void) | undefined): void {
    this.#onUse = onUse
  }

  /** Removes nodes that were deleted from the disk. */
  forget(keys: readonly string[]): void {
    for (const key of keys) this.#stored.delete(key)
  }

  /** Returns a database with the same stored nodes whose additions are separate. */
  view(): StateDatabase {
    return new StateDatabase(this.#read, this.#stored)
  }
}

function missingNode(key: string): CodedError {
  return new CodedError('CHAIN_STATE_MISSING', `the node ${key} of a state trie is not in the database`, {
    hint: 'Restart the node: it returns to the last block with a complete state and syncs from there.',
    details: { key },
  })
}
