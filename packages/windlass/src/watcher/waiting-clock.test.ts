import { spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { waitingClock } from './waiting-clock.ts'

test('the clock stands still while the process works, and advances while it waits', async () => {
  const startMs = waitingClock.nowMs()
  spawnSync(process.execPath, ['--version'])
  expect(waitingClock.nowMs()).toBe(startMs)
  await waitingClock.sleep({ ms: 1, signal: new AbortController().signal })
  expect(waitingClock.nowMs()).toBeGreaterThan(startMs)
})
