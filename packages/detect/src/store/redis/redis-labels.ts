import { randomUUID } from 'node:crypto'
import { earlierLabelsKey } from '../../analyse/conversions/earlier-stores.ts'
import type { SharedJournal } from '../label-store.ts'
import type { RedisConnection } from './redis-connection.ts'

/** A list whose first item is the ID of the journal. */
const journalKey = 'labels:journal'
const itemsAtOnce = 1_000

/** Creates the journal with which replicas exchange labels. Its methods reject while Redis is unavailable. */
export function redisLabels(connection: RedisConnection): SharedJournal {
  let id: string | undefined
  let next = 1
  /** The entry before `next`. */
  let lastEntry: string | undefined
  return {
    async read() {
      let found = await connection.run('return labels', (redis) => redis.lindex(journalKey, 0))
      // A restored journal has the same ID, but lacks its end. Another replica may have given it a new one since.
      const isRestored =
        next > 1 && (await connection.run('return labels', (redis) => redis.lindex(journalKey, next - 1))) !== lastEntry
      const isNew = found === null || found !== id || isRestored
      if (found === null) {
        await connection.run('store labels', (redis) => redis.rpush(journalKey, randomUUID()))
        found = await connection.run('return labels', (redis) => redis.lindex(journalKey, 0))
      }
      const entries = isNew ? await connection.run('return labels', (redis) => redis.hvals(earlierLabelsKey)) : []
      let at = isNew ? 1 : next
      while (true) {
        const some = await connection.run('return labels', (redis) =>
          redis.lrange(journalKey, at, at + itemsAtOnce - 1),
        )
        for (const entry of some) entries.push(entry)
        at += some.length
        if (some.length < itemsAtOnce) break
      }
      id = found ?? undefined
      next = at
      lastEntry = entries.at(-1) ?? lastEntry
      return { entries, isNew }
    },
    async add(entries) {
      for (let first = 0; first < entries.length; first += itemsAtOnce) {
        const some = entries.slice(first, first + itemsAtOnce)
        const length = await connection.run('store labels', (redis) => redis.rpush(journalKey, ...some))
        // If other replicas added entries meanwhile, the next call reads all of them, these included.
        if (length !== next + some.length) continue
        next = length
        lastEntry = some.at(-1)
      }
    },
  }
}
