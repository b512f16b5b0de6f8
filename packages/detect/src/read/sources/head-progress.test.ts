import { expect, test } from 'vitest'
import { HeadProgress } from './head-progress.ts'

function advancedAt(seconds: readonly number[]): HeadProgress {
  const head = new HeadProgress()
  for (const [height, at] of seconds.entries()) head.note(height, 1_000 * at)
  return head
}

test('a head is frozen after ten usual block times', () => {
  const head = advancedAt(Array.from({ length: 11 }, (_, height) => 12 * height))
  expect([200_000, 250_000].map((nowMs) => head.frozenSinceMs(nowMs, false))).toEqual([undefined, 120_000])
})

test('a chain without a steady pace may rest, unless it is a public one', () => {
  const head = advancedAt([0, 1, 2, 3, 4, 5, 300, 301, 302, 303, 304])
  expect([false, true].map((isPublic) => head.frozenSinceMs(9e6, isPublic))).toEqual([undefined, 304_000])
})
