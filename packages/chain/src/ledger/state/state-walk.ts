import { RLP } from '@ethereumjs/rlp'
import { equalsBytes, KECCAK256_NULL, KECCAK256_RLP } from '@ethereumjs/util'
import { hexKey } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import { decodeNode } from '../../trie/node-encoding.ts'
import { isHash, type TrieChild } from '../../trie/trie-node.ts'
import { codeKey } from './code-key.ts'
import type { NodeReader } from './state-database.ts'

/**
 * Visits every record of the state below `root`: trie nodes of accounts and of contract storage, and code. `enter`
 * returns false to skip a record whose subtree was visited before.
 *
 * Yields the keys of missing or damaged records, and `undefined` each time `pause` returns true.
 */
export function* walkState(options: {
  readonly root: Uint8Array
  readonly read: NodeReader
  readonly enter: (key: string) => boolean
  readonly pause?: () => boolean
}): Generator<string | undefined> {
  const { root, read, enter, pause } = options
  const pending: { readonly key: string; readonly holds: 'accounts' | 'values' | 'code' }[] = []
  const add = (hash: Uint8Array, holds: 'accounts' | 'values'): void => {
    if (!equalsBytes(hash, KECCAK256_RLP)) pending.push({ key: hexKey(hash), holds })
  }
  const visitAccount = (value: Uint8Array): void => {
    const [, , storageRoot, codeHash] = RLP.decode(value) as Uint8Array[]
    if (storageRoot) add(storageRoot, 'values')
    if (codeHash && !equalsBytes(codeHash, KECCAK256_NULL)) pending.push({ key: codeKey(codeHash), holds: 'code' })
  }
  const visitChild = (child: TrieChild | undefined, holds: 'accounts' | 'values'): void => {
    if (child === undefined) return
    if (isHash(child)) add(child, holds)
    else if (child.kind === 'branch') for (const below of child.children) visitChild(below, holds)
    else if (child.kind === 'extension') visitChild(child.child, holds)
    else if (holds === 'accounts') visitAccount(child.value)
  }
  add(root, 'accounts')
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    const { key, holds } = next
    if (pause?.()) yield undefined
    if (!enter(key)) continue
    const record = read(key)
    if (record === undefined || !key.endsWith(hexKey(keccak256(record)))) yield key
    else if (holds !== 'code') visitChild(decodeNode(record), holds)
  }
}
