import { expect, test } from 'vitest'
import { fieldsText } from './fields-text.ts'

test('a logged text cannot hide or reverse a part of the alert', () => {
  const fields = [{ name: 'memo', type: 'string', value: 'für \u202eyou\u2028\n' }]
  expect(fieldsText(fields)).toBe(String.raw`memo "für \u{202e}you\u{2028}\n"`)
})
