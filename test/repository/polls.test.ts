import { expect, test } from 'vitest'
import { pollWhileProgressing } from '../support/vitest/poll-while-progressing.ts'

const limits = { stalledMs: 0, timeout: 600_000, interval: 1 }

test('a wait without progress fails with the last state', async () => {
  const surroundings = async () => 'db-0 Pending'
  const wait = pollWhileProgressing(
    () => ({ height: 3 }),
    () => expect.fail(),
    { ...limits, surroundings },
  )
  await expect(wait).rejects.toThrow(/nothing has changed.*{ height: 3 }\ndb-0 Pending/s)
})

test('`expect.poll` waits until its matcher passes, also a negated one, and fails otherwise', async () => {
  let height = 0
  await expect.poll(() => height++).not.toBeLessThan(3)
  expect(height).toBe(4)
  await expect(expect.poll(() => height, { timeout: 1 }).toBe(5)).rejects.toThrow('The last state:\n4')
})
