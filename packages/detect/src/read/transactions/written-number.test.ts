import { expect, test } from 'vitest'
import { wholeDigits } from './written-number.ts'

test.each([
  ['1E+18', '1000000000000000000'],
  ['1.23457e18', '1234570000000000000'],
  ['1,5E+18', '1500000000000000000'],
  ['21000.0', '21000'],
  ['21,000', '21000'],
  ['999 097 000', '999097000'],
  ['1.250.000', '1250000'],
  // One group may be a fraction, and a part of a wei is none.
  ['21.000', '21.000'],
  ['1.5E+0', '1.5E+0'],
])('%s as an amount is %s', (text, digits) => {
  expect(wholeDigits(text, { isExact: false })).toBe(digits)
})

test('a number that lost its last digits stays as it is where they matter', () => {
  expect(wholeDigits('1.771324775E+09', { isExact: true })).toBe('1771324775')
  expect(wholeDigits('1.77132E+09', { isExact: true })).toBe('1.77132E+09')
})
