import { expect, test } from 'vitest'
import { type Answer, answers, opened } from '../../../testing/api-server.ts'
import { createObject } from './collection.ts'
import { SharedInformers } from './shared-informers.ts'
import { WatchCache } from './watch-cache.ts'

const collection = { path: '/api/v1/namespaces/shop/services', detail: 'whole' } as const
const { signal } = new AbortController()
const listOf = (...items: object[]) => answers(200, { items, metadata: { resourceVersion: '1' } })
const silentWatch: Answer = (_, reply) => reply.flushHeaders()

test('a watched collection takes no request, unless its watch lacks a write of the caller', async () => {
  const service = { metadata: { name: 'api', resourceVersion: '2' } }
  await using api = await opened([listOf(), silentWatch, answers(201, service), listOf(service)])
  const informers = new SharedInformers(api.connection)
  const cache = new WatchCache(informers)
  const connection = cache.trackWrites(api.connection)
  const list = async () => (await cache.list({ connection, collection, signal })).objects
  await informers.watch(collection, signal).next()
  await expect.poll(() => cache.isWatched(collection), { timeout: 10_000 }).toBe(true)
  expect(await list()).toEqual([])
  expect(api.server.received).toHaveLength(2)

  await createObject(connection, collection.path, service, { signal })
  expect([await list(), await list()]).toEqual([[service], [service]])
})
