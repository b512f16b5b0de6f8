import { contentStart, isListAt, itemEnd } from './rlp.ts'
import { isHash, type TrieChild } from './trie-node.ts'

/** Returns an encoded node by its hash. */
type NodeReader = (hash: Uint8Array) => Uint8Array

/** Returns the value at a path; `undefined` if there is none. */
export function findValue(root: TrieChild | undefined, path: Uint8Array, read: NodeReader): Uint8Array | undefined {
  let at = 0
  for (let node = root; node !== undefined; ) {
    if (isHash(node)) return findEncoded(read(node), path, at, read)
    if (node.kind === 'branch') {
      node = node.children[path[at++] ?? 0]
      continue
    }
    for (const nibble of node.path) if (nibble !== path[at++]) return undefined
    if (node.kind === 'leaf') return node.value
    node = node.child
  }
  return undefined
}

/** Follows the path from the nibble `from` on without decoding the nodes, of whose 16 children it needs only one. */
function findEncoded(node: Uint8Array, path: Uint8Array, from: number, read: NodeReader): Uint8Array | undefined {
  let at = from
  const first = contentStart(node, 0)
  let item = itemEnd(node, first)
  if (itemEnd(node, item) < node.length) {
    item = first
    for (let skipped = path[at++] ?? 0; skipped > 0; skipped--) item = itemEnd(node, item)
  } else {
    // A leaf or an extension. The first nibble of its path has the flags for a leaf and for an odd length.
    const start = contentStart(node, first)
    const flags = nibbleAt(node, 2 * start)
    for (let index = 2 * start + (flags & 1 ? 1 : 2); index < 2 * item; index++)
      if (nibbleAt(node, index) !== path[at++]) return undefined
    if (flags & 2) return node.subarray(contentStart(node, item))
  }
  const end = itemEnd(node, item)
  if (isListAt(node, item)) return findEncoded(node.subarray(item, end), path, at, read)
  return end === item + 1 ? undefined : findEncoded(read(node.subarray(item + 1, end)), path, at, read)
}

function nibbleAt(bytes: Uint8Array, index: number): number {
  const byte = bytes[index >> 1] ?? 0
  return index & 1 ? byte & 15 : byte >> 4
}
