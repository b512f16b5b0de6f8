import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { createWakeup } from './wakeup.ts'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers())

test('an endless wait sets no timer, and ends when it is woken', async () => {
  const { wait, wake } = createWakeup()
  const waiting = wait(Number.POSITIVE_INFINITY)
  expect(vi.getTimerCount()).toBe(0)
  wake()
  await expect(waiting).resolves.toBeUndefined()
})
