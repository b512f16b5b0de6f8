import { keccak256 } from '../crypto/keccak256.ts'
import { type EncodedItem, encodeList, encodeString, readList } from './rlp.ts'
import { isHash, nibblesOf, type TrieChild, type TrieNode } from './trie-node.ts'

/** Receives an encoded node with its hash. */
export type NodeSink = (hash: Uint8Array, encoded: Uint8Array) => void

const hashLength = 32
/** First byte of the RLP encoding of a hash. */
const hashPrefix = 0x80 + hashLength

/** Flags of a compact path (yellow paper, appendix C): odd number of nibbles, and leaf. */
const odd = 1
const leaf = 2

/**
 * Returns the root hash of a trie. The root and all nodes in memory below it are passed to `sink`, except those that
 * are small enough to be embedded in their parent.
 */
export function encodeRoot(node: TrieNode, sink: NodeSink): Uint8Array {
  return node.hash ?? hashNode(node, encodeNode(node, sink), sink)
}

/** Decodes a node that {@link encodeRoot} encoded, including its embedded children. */
export function decodeNode(encoded: Uint8Array): TrieNode {
  const items = readList(encoded)
  const [first, second] = items
  if (items.length !== 2 || !first || !second)
    return { kind: 'branch', children: items.slice(0, 16).map((item) => childOf(item)) }
  const nibbles = nibblesOf(first.content)
  const flags = nibbles[0] ?? 0
  const path = nibbles.subarray(flags & odd ? 1 : 2)
  return flags & leaf
    ? { kind: 'leaf', path, value: second.content }
    : { kind: 'extension', path, child: childOf(second) ?? new Uint8Array() }
}

const encodedHashPrefix = Uint8Array.of(hashPrefix)
const encodedEmpty = encodeString(new Uint8Array())

function encodeNode(node: TrieNode, sink: NodeSink): Uint8Array {
  switch (node.kind) {
    case 'leaf':
      return encodeList([encodeString(compactPath(node.path, leaf)), encodeString(node.value)])
    case 'extension':
      return encodeList([encodeString(compactPath(node.path, 0)), encodeChild(node.child, sink)])
    case 'branch':
      return encodeBranch(node.children, sink)
  }
}

function encodeBranch(children: readonly (TrieChild | undefined)[], sink: NodeSink): Uint8Array {
  const items: Uint8Array[] = []
  for (const child of children) {
    // Most children are unchanged, and their hash is not copied before it is part of the list.
    const hash = child === undefined || isHash(child) ? child : child.hash
    if (hash === undefined) items.push(encodeChild(child, sink))
    else items.push(encodedHashPrefix, hash)
  }
  items.push(encodedEmpty)
  return encodeList(items)
}

function encodeChild(child: TrieChild | undefined, sink: NodeSink): Uint8Array {
  if (child === undefined) return encodedEmpty
  if (isHash(child)) return encodeHash(child)
  if (child.hash) return encodeHash(child.hash)
  const encoded = encodeNode(child, sink)
  return encoded.length < hashLength ? encoded : encodeHash(hashNode(child, encoded, sink))
}

function hashNode(node: TrieNode, encoded: Uint8Array, sink: NodeSink): Uint8Array {
  const hash = keccak256(encoded)
  sink(hash, encoded)
  if (encoded.length >= hashLength) node.hash = hash
  return hash
}

function encodeHash(hash: Uint8Array): Uint8Array {
  const encoded = new Uint8Array(1 + hashLength)
  encoded[0] = hashPrefix
  encoded.set(hash, 1)
  return encoded
}

function childOf(item: EncodedItem): TrieChild | undefined {
  if (item.isList) return decodeNode(item.encoding)
  return item.content.length === 0 ? undefined : item.content
}

function compactPath(path: Uint8Array, kind: number): Uint8Array {
  const isOdd = path.length % 2
  const compact = new Uint8Array(1 + (path.length - isOdd) / 2)
  compact[0] = ((kind + isOdd) << 4) | (isOdd ? (path[0] ?? 0) : 0)
  for (let index = 1; index < compact.length; index++) {
    const at = 2 * (index - 1) + isOdd
    compact[index] = ((path[at] ?? 0) << 4) | (path[at + 1] ?? 0)
  }
  return compact
}
