import { randomUUID } from 'node:crypto'
import { expect, test, vi } from 'vitest'
import { MemoryApi } from '../../../testing/memory-api.ts'
import { KubernetesLock } from '../lock/lease-lock.ts'
import { CachedRecords } from './cached-records.ts'
import { SecretRecords } from './secret-records.ts'

const signal = new AbortController().signal
const name = 'baseline'

async function setUp() {
  const api = new MemoryApi()
  const scope = { connection: api.connect(), namespace: 'xai', stack: 'xai' }
  const lock = new KubernetesLock(scope, { now: () => api.nowMs, randomId: randomUUID, delay: async () => {} })
  const store = new SecretRecords(scope, { randomId: randomUUID })
  const records = new CachedRecords(store, lock)
  await store.write({ name, value: 'first', signal })
  return {
    api,
    store,
    records,
    read: () => records.read({ name, isWrittenUnderLock: true, signal }),
    async acquire() {
      const result = await lock.acquire({ holder: 'deploy', ttlMs: 30_000, signal })
      if (result.state !== 'acquired') throw new Error('the lock is held')
      return result.lease
    },
  }
}

test('the holder of the lock requests a record once, and sees its own writes', async () => {
  const { store, records, read, acquire } = await setUp()
  await using _ = await acquire()
  const requests = vi.spyOn(store, 'read')
  expect([await read(), await read()]).toEqual(['first', 'first'])
  await records.write({ name, value: 'second', signal })
  expect(await read()).toBe('second')
  expect(requests).toHaveBeenCalledOnce()
  await records.remove({ name, signal })
  expect(await read()).toBeUndefined()
})

test('a record that others may write is always requested', async () => {
  const { store, records, acquire } = await setUp()
  await using _ = await acquire()
  await records.read({ name, signal })
  await store.write({ name, value: 'second', signal })
  expect(await records.read({ name, signal })).toBe('second')
})

test('nothing is served from the cache after a release of the lock, under a later lease, or once a lease may have expired', async () => {
  const { api, store, read, acquire } = await setUp()
  const first = await acquire()
  await read()
  await first[Symbol.asyncDispose]()
  await store.write({ name, value: 'second', signal })
  expect(await read()).toBe('second')
  await using _ = await acquire()
  expect(await read()).toBe('second')
  api.nowMs += 60_000
  await store.write({ name, value: 'third', signal })
  expect(await read()).toBe('third')
})

test('a write whose response is lost invalidates the cached record', async () => {
  const { store, records, read, acquire } = await setUp()
  await using _ = await acquire()
  await read()
  vi.spyOn(store, 'write').mockImplementationOnce(async (request) => {
    await store.write(request)
    throw new Error('no response')
  })
  await expect(records.write({ name, value: 'second', signal })).rejects.toThrow('no response')
  expect(await read()).toBe('second')
})

test('a read that a write has overtaken is not cached', async () => {
  const { store, records, read, acquire } = await setUp()
  await using _ = await acquire()
  const slow = Promise.withResolvers<string>()
  vi.spyOn(store, 'read').mockReturnValueOnce(slow.promise)
  const reading = read()
  await records.write({ name, value: 'second', signal })
  slow.resolve('first')
  await reading
  expect(await read()).toBe('second')
})

test('the holder of the lock lists records again only after it has added or removed one', async () => {
  const { store, records, acquire } = await setUp()
  await using _ = await acquire()
  const requests = vi.spyOn(store, 'list')
  const list = () => records.list({ prefix: 'base', isWrittenUnderLock: true, signal })
  await list()
  await records.write({ name, value: 'second', signal })
  await records.write({ name: 'other', value: 'first', signal })
  expect(await list()).toEqual([name])
  expect(requests).toHaveBeenCalledOnce()
  await records.write({ name: 'basement', value: 'first', signal })
  expect(await list()).toEqual([name, 'basement'])
  await records.remove({ name, signal })
  expect(await list()).toEqual(['basement'])
})
