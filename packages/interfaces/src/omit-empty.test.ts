import { expect, test } from 'vitest'
import { omitEmpty } from './omit-empty.ts'

test('leaves out undefined, empty lists and empty maps, and keeps the order of the other fields', () => {
  const fields = { z: 0, args: [], labels: {}, name: undefined, text: '', isOn: false, none: null, a: { b: {} } }
  expect(Object.entries(omitEmpty(fields))).toEqual([
    ['z', 0],
    ['text', ''],
    ['isOn', false],
    ['none', null],
    ['a', { b: {} }],
  ])
})

test('keeps objects that are no maps, even without content', () => {
  const fields = { authority: Buffer.alloc(0), at: new Date(0) }
  expect(omitEmpty(fields)).toEqual(fields)
})
