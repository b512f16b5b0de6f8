import { expect, test } from 'vitest'
import { InvalidMessages } from './invalid-messages.ts'

/** Returns the judge after a thousand messages with one dead letter at each of the times. */
function afterLettersAt(...seconds: number[]) {
  const invalid = new InvalidMessages()
  for (const second of seconds) invalid.note(1_000, ['no JSON'], second * 1_000)
  return invalid
}

test('dead letters that keep coming for a minute raise one alarm, at any share', () => {
  expect(afterLettersAt(0, 25, 50).judge(50_000)).toBeUndefined()
  const alarm = { sinceMs: 0, reason: expect.stringMatching(/^4 of the last 4000 .*no JSON$/), isLate: true }
  expect(afterLettersAt(0, 25, 50, 75).judge(75_000)).toEqual(alarm)
  const irregular = afterLettersAt(0, 25, 50, 75, 400)
  expect(irregular.judge(999_000)).toMatchObject({ sinceMs: 0 })
  expect(irregular.judge(1_000_000)).toBeUndefined()
})

test.each([[[0]], [[0, 61, 122, 183]]])('stray messages at the seconds %j raise none', (seconds) => {
  expect(afterLettersAt(...seconds).judge(Math.max(...seconds) * 1_000)).toBeUndefined()
})

test('a batch that is mostly invalid raises an alarm at once', () => {
  const invalid = new InvalidMessages()
  invalid.note(30, Array(20).fill('no JSON'), 0)
  expect(invalid.judge(0)).toBeDefined()
})
