/**
 * A node of a Merkle Patricia trie (Ethereum yellow paper, appendix D) in which no key is a prefix of another, so that
 * branches have no values. This is true for keys of equal length and for the RLP of integers.
 */
export type TrieNode = (LeafNode | ExtensionNode | BranchNode) & {
  /** Hash of its encoding; undefined if it or a node below has changed, or if it is embedded in its parent. */
  hash?: Uint8Array | undefined
}

/** A node in memory, or the hash of a stored node. */
export type TrieChild = TrieNode | Uint8Array

interface LeafNode {
  readonly kind: 'leaf'
  /** Rest of the key as nibbles. */
  path: Uint8Array
  value: Uint8Array
}

interface ExtensionNode {
  readonly kind: 'extension'
  /** Common nibbles of all keys below. */
  path: Uint8Array
  child: TrieChild
}

interface BranchNode {
  readonly kind: 'branch'
  /** Children by the next nibble of the key; always 16 entries. */
  readonly children: (TrieChild | undefined)[]
}

/** Whether the child is given only by its hash. */
export function isHash(child: TrieChild): child is Uint8Array {
  return child instanceof Uint8Array
}

/** Returns the nibbles of a key, the high one of each byte first. */
export function nibblesOf(key: Uint8Array): Uint8Array {
  const nibbles = new Uint8Array(key.length * 2)
  for (let index = 0; index < key.length; index++) {
    const byte = key[index] ?? 0
    nibbles[2 * index] = byte >> 4
    nibbles[2 * index + 1] = byte & 15
  }
  return nibbles
}
