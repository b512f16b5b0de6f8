import { expect, test } from 'vitest'
import { orAborted } from '../api/connection/exchange.ts'
import { batchReads } from './batch-reads.ts'

const { signal } = new AbortController()

/** Each read returns its number, once `finish` has been called. */
function slowReads() {
  const finished = Promise.withResolvers<void>()
  let count = 0
  const read = batchReads(async (own) => {
    own.throwIfAborted()
    const number = ++count
    await orAborted(finished.promise, own)
    return number
  })
  return { read, finish: finished.resolve, count: () => count }
}

test('callers that arrive during a read share the next one', async () => {
  const { read, finish, count } = slowReads()
  const early = [read(signal), read(signal)]
  await expect.poll(count).toBe(1)
  const late = Array.from({ length: 20 }, () => read(signal))
  finish()
  expect(await Promise.all(early)).toEqual([1, 1])
  expect(new Set(await Promise.all(late))).toEqual(new Set([2]))
  expect(await read(signal)).toBe(3)
})

test('a caller that gives up fails nobody else', async () => {
  const { read, finish, count } = slowReads()
  const impatient = new AbortController()
  const [first, second] = [read(impatient.signal), read(signal)]
  await expect.poll(count).toBe(1)
  impatient.abort(new Error('gave up'))
  await expect(first).rejects.toThrow('gave up')
  finish()
  expect(await second).toBe(2)
})
