import { mayFail } from '@windlass/errors/may-fail'
import type { Redis } from 'ioredis'
import type { SnapshotStore } from '../snapshot-store.ts'
import type { RedisConnection } from './redis-connection.ts'

/** Redis evicts everything else to make room for a value, so a snapshot may take only a part of its memory. */
const maxShare = 0.25
const partBytes = 128 * 1024

/**
 * Creates a store for snapshots from which every consumer of a topic can continue. If Redis refuses one, it is kept in
 * `files`, from which only this consumer can continue.
 */
export function redisSnapshots(connection: RedisConnection, files: SnapshotStore): SnapshotStore {
  const keyOf = (source: string) => `history:${source}`
  return {
    load: async (source) =>
      (await connection.run('return the history', (redis) => redis.getBuffer(keyOf(source)))) ?? files.load(source),
    async save(source, snapshot) {
      try {
        await connection.run('store the history', async (redis) => {
          const limit = Number(
            /maxmemory:(\d+)/.exec(await redis.info('memory').catch(mayFail({ fallback: '' })))?.[1] ?? 0,
          )
          if (limit > 0 && snapshot.length > maxShare * limit) throw tooLarge(snapshot.length, limit)
          await setInParts(redis, keyOf(source), Buffer.from(snapshot))
        })
      } catch (error) {
        if (connection.state.phase === 'away') throw error
        await files.save(source, snapshot)
        await connection.run('delete the old history', (redis) => redis.del(keyOf(source))).catch(mayFail())
      }
    },
  }
}

/** Replaces a value in one transaction. Redis acknowledges each part, so a slow upload is not taken for a silent server. */
async function setInParts(redis: Redis, key: string, value: Buffer): Promise<void> {
  const transaction = redis.multi().del(key)
  // With the last part first, Redis allocates the value only once.
  for (let end = value.length; end > 0; end -= partBytes) {
    const start = Math.max(0, end - partBytes)
    transaction.setrange(key, start, value.subarray(start, end))
  }
  const results = await transaction.exec().catch((error: Error & { previousErrors?: Error[] }) => {
    // The first refusal has the reason, such as a lack of memory.
    throw error.previousErrors?.[0] ?? error
  })
  for (const [error] of results ?? []) if (error !== null) throw error
}

function tooLarge(bytes: number, limitBytes: number): Error {
  const mib = (value: number) => `${Math.ceil(value / 2 ** 20)} MiB`
  return new Error(`${mib(bytes)} are too much for a Redis with ${mib(limitBytes)}; give it ${mib(bytes / maxShare)}`)
}
