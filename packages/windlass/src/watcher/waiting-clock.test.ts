import { setImmediate as nextTurn } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { waitingClock } from './waiting-clock.ts'

test('the clock counts a tenth of the time in which the process works', () => {
  using now = vi.spyOn(performance, 'now').mockReturnValue(5_000)
  const startMs = waitingClock.nowMs()
  now.mockReturnValue(6_000)
  expect(waitingClock.nowMs() - startMs).toBeCloseTo(100)
})

test('a sleep also ends in a process that never waits', async ({ signal }) => {
  const startMs = waitingClock.nowMs()
  let isAwake = false
  const sleep = waitingClock.sleep({ ms: 1, signal }).then(() => {
    isAwake = true
  })
  while (!isAwake) await nextTurn(undefined, { signal })
  await sleep
  expect(waitingClock.nowMs()).toBeGreaterThan(startMs)
})
