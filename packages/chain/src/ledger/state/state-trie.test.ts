import { MerklePatriciaTrie } from '@ethereumjs/mpt'
import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { expect, test } from 'vitest'
import { StateDatabase } from './state-database.ts'
import { StateTrie } from './state-trie.ts'

/** Few keys, so that many of them are changed and removed several times. */
const keys = fc.integer({ min: 0, max: 60 }).map((key) => Uint8Array.of(key))
// Short values create nodes that are embedded in their parents, like the slots of a contract.
const values = fc.oneof(fc.uint8Array({ minLength: 1, maxLength: 4 }), fc.uint8Array({ minLength: 60, maxLength: 90 }))
const steps = fc.array(
  fc.oneof(
    { weight: 6, arbitrary: fc.record({ kind: fc.constant('put' as const), key: keys, value: values }) },
    { weight: 4, arbitrary: fc.record({ kind: fc.constant('delete' as const), key: keys }) },
    { weight: 1, arbitrary: fc.record({ kind: fc.constant('root' as const) }) },
  ),
  { maxLength: 120, size: 'max' },
)

test('has the same root and values as the trie of the EVM library', async () => {
  await fc.assert(
    fc.asyncProperty(steps, async (changes) => {
      const stored = new Map<string, Uint8Array>()
      const database = new StateDatabase((key) => stored.get(key))
      const trie = new StateTrie(database)
      const reference = new MerklePatriciaTrie({ useKeyHashing: true })
      for (const change of changes) {
        if (change.kind === 'put') {
          trie.put(change.key, change.value)
          await reference.put(change.key, change.value)
        }
        if (change.kind === 'delete') {
          trie.delete(change.key)
          await reference.del(change.key)
        }
        if (change.kind === 'root') expect(trie.root()).toEqual(reference.root())
      }
      expect(trie.root()).toEqual(reference.root())

      for (const [key, node] of database.take()) stored.set(key, node)
      const reopened = new StateTrie(new StateDatabase((key) => stored.get(key)), trie.root())
      for (let key = 0; key <= 60; key++)
        expect(reopened.get(Uint8Array.of(key)) ?? null).toEqual(await reference.get(Uint8Array.of(key)))
    }),
    { numRuns: generatedInputs(40) },
  )
})

test('a missing node is an error, not an absent value', () => {
  const database = new StateDatabase(() => undefined)
  const trie = new StateTrie(database)
  for (let key = 0; key < 20; key++) trie.put(Uint8Array.of(key), new Uint8Array(40).fill(1))
  const root = trie.root()
  const nodes = new Map(database.take())
  const [lost] = [...nodes.keys()].filter((key) => key !== Buffer.from(root).toString('hex'))
  nodes.delete(lost ?? '')
  const damaged = new StateTrie(new StateDatabase((key) => nodes.get(key)), root)
  const readAll = () => Array.from({ length: 20 }, (_, key) => damaged.get(Uint8Array.of(key)))
  expect(readAll).toThrow(expect.objectContaining({ code: 'CHAIN_STATE_MISSING' }))
})
