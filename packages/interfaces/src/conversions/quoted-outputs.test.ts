import { expect, test } from 'vitest'
import { outputsAsStored } from './quoted-outputs.ts'

test('only a value that was stored with its quotes or its comment keeps them', () => {
  const text = 'kept="a"\r\nnoted=b # why\nchanged="c"\nplain="d"\n'
  const stored: Record<string, string> = { kept: '"a"', noted: 'b # why', changed: '"old"', plain: 'd' }
  const values = outputsAsStored(text, Object.keys(stored), (name, value) => stored[name] === value)
  expect(Object.fromEntries(values)).toEqual({ kept: '"a"', noted: 'b # why', changed: 'c', plain: 'd' })
})
