import { isHash, type TrieChild, type TrieNode } from './trie-node.ts'

/** Reads a stored node by its hash. Returns a new object each time, which the caller may change. */
export type NodeLoader = (hash: Uint8Array) => TrieNode

/** Sets the value at a path. Returns the node that replaces `child`; nodes in memory are changed in place. */
export function insertValue(options: {
  readonly child: TrieChild | undefined
  readonly path: Uint8Array
  readonly value: Uint8Array
  readonly load: NodeLoader
}): TrieNode {
  const { child, path, value, load } = options
  if (child === undefined) return { kind: 'leaf', path, value }
  const node = isHash(child) ? load(child) : child
  node.hash = undefined
  if (node.kind === 'branch') {
    const nibble = path[0] ?? 0
    node.children[nibble] = insertValue({ child: node.children[nibble], path: path.subarray(1), value, load })
    return node
  }
  const shared = sharedLength(node.path, path)
  if (shared < node.path.length) return splitPath({ node, path, value, shared })
  if (node.kind === 'leaf') node.value = value
  else node.child = insertValue({ child: node.child, path: path.subarray(shared), value, load })
  return node
}

/** Removes the value at a path. Returns what replaces `child`; nodes in memory are changed in place. */
export function removeValue(child: TrieChild | undefined, path: Uint8Array, load: NodeLoader): TrieChild | undefined {
  if (child === undefined) return undefined
  const node = isHash(child) ? load(child) : child
  node.hash = undefined
  if (node.kind === 'branch') {
    const nibble = path[0] ?? 0
    node.children[nibble] = removeValue(node.children[nibble], path.subarray(1), load)
    return collapsedBranch(node.children, load) ?? node
  }
  if (sharedLength(node.path, path) < node.path.length) return child
  if (node.kind === 'leaf') return undefined
  const below = removeValue(node.child, path.subarray(node.path.length), load)
  return below && withPrefix(node.path, below, load)
}

/** Splits a leaf or extension after `shared` nibbles into a branch with its rest and a new leaf. */
function splitPath(options: {
  readonly node: TrieNode & { readonly kind: 'leaf' | 'extension' }
  readonly path: Uint8Array
  readonly value: Uint8Array
  readonly shared: number
}): TrieNode {
  const { node, path, value, shared } = options
  const children = Array.from<TrieChild | undefined>({ length: 16 })
  const rest = node.path.subarray(shared + 1)
  children[node.path[shared] ?? 0] =
    node.kind === 'extension' && rest.length === 0 ? node.child : { ...node, path: rest }
  children[path[shared] ?? 0] = { kind: 'leaf', path: path.subarray(shared + 1), value }
  const branch: TrieNode = { kind: 'branch', children }
  return shared === 0 ? branch : { kind: 'extension', path: path.subarray(0, shared), child: branch }
}

/** Returns the node that replaces a branch with a single child; `undefined` if the branch has more. */
function collapsedBranch(children: readonly (TrieChild | undefined)[], load: NodeLoader): TrieChild | undefined {
  let only: number | undefined
  for (const [nibble, child] of children.entries()) {
    if (child === undefined) continue
    if (only !== undefined) return undefined
    only = nibble
  }
  const child = only === undefined ? undefined : children[only]
  return only === undefined || child === undefined ? undefined : withPrefix(Uint8Array.of(only), child, load)
}

/** Puts a path before a child. Leaves and extensions absorb it into their own path; a branch needs an extension. */
function withPrefix(path: Uint8Array, child: TrieChild, load: NodeLoader): TrieNode {
  const node = isHash(child) ? load(child) : child
  if (node.kind === 'branch') return { kind: 'extension', path, child }
  return { ...node, path: Uint8Array.from([...path, ...node.path]), hash: undefined }
}

/** Returns the length of the common prefix of two paths. */
function sharedLength(a: Uint8Array, b: Uint8Array): number {
  let length = 0
  while (length < a.length && a[length] === b[length]) length++
  return length
}

/** Returns the values of a trie with their paths, both in the order of the paths, from the path `from` on. */
export function* listValues(options: {
  readonly child: TrieChild | undefined
  readonly from: Uint8Array
  readonly load: NodeLoader
  /** Path of `child`. */
  readonly above?: Uint8Array
}): Generator<{ readonly path: Uint8Array; readonly value: Uint8Array }> {
  const { child, from, load, above = new Uint8Array() } = options
  if (child === undefined || Buffer.compare(above, from.subarray(0, above.length)) < 0) return
  const node = isHash(child) ? load(child) : child
  if (node.kind === 'branch') {
    for (const [nibble, below] of node.children.entries())
      yield* listValues({ child: below, from, load, above: Uint8Array.of(...above, nibble) })
    return
  }
  const path = Uint8Array.of(...above, ...node.path)
  if (node.kind === 'extension') yield* listValues({ child: node.child, from, load, above: path })
  else if (Buffer.compare(path, from) >= 0) yield { path, value: node.value }
}
