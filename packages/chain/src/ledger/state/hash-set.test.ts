import { createHash } from 'node:crypto'
import { expect, test } from 'vitest'
import { HashSet } from './hash-set.ts'

const hashOf = (value: number) => createHash('sha256').update(String(value)).digest('hex')

test('contains exactly the added hashes while it grows', () => {
  const set = new HashSet()
  const count = 10_000
  const added = Array.from({ length: count }, (_, value) => hashOf(value))
  const others = Array.from({ length: count }, (_, value) => hashOf(count + value))
  expect(added.filter((hash) => !set.add(hash))).toEqual([])
  expect(set.size).toBe(count)
  expect(added.filter((hash) => !set.has(hash) || set.add(hash))).toEqual([])
  expect(others.filter((hash) => set.has(hash))).toEqual([])
})

test('distinguishes code from a trie node with the same bytes', () => {
  const set = new HashSet()
  const node = hashOf(1)
  set.add(`63${node}`)
  expect(set.has(node)).toBe(false)
  expect(set.add(node)).toBe(true)
  expect(set.add(`63${node}`)).toBe(false)
})
