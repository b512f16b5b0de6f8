import { expect, test } from 'vitest'
import { reuseEqual } from './live-state.ts'

test('keeps the parts that did not change as the same objects', () => {
  const last = { rows: [{ name: 'a', use: { cpu: 1 } }, { name: 'b' }], atMs: 1 }
  const next = { rows: [{ name: 'a', use: { cpu: 1 } }, { name: 'c' }], atMs: 1 }
  const merged = reuseEqual(last, next)
  expect(merged).toEqual(next)
  expect(merged.rows[0]).toBe(last.rows[0])
  expect(merged.rows[1]).not.toBe(last.rows[1])
  expect(reuseEqual(last, structuredClone(last))).toBe(last)
})

test.each([
  [[1, 2], [1]],
  [{ a: undefined }, { b: undefined }],
  [null, {}],
  [{ a: [] }, { a: {} }],
])('takes %j for different from %j', (last, next) => {
  expect(reuseEqual(last, next)).toEqual(next)
  expect(reuseEqual(last, next)).not.toBe(last)
})
