import { z } from 'zod'
import type { RedisConnection } from './redis-connection.ts'

/** A hash with an entry for each source. Its records are under a key of their own, which a full Redis may evict. */
const indexKey = 'profiles'
const recordsKey = (source: string) => `profiles:${source}`

/** Profiles that no consumer has confirmed for this long are dropped. */
export const profileLifetimeSeconds = 24 * 60 * 60

const entrySchema = z.object({
  version: z.literal(1),
  source: z.string(),
  chainId: z.number().optional(),
  /** Changes whenever the records do. */
  digest: z.string(),
  /** The most records of one table. */
  records: z.int(),
  /** When a consumer last confirmed them. */
  atMs: z.number(),
})

export type ProfileEntry = z.output<typeof entrySchema>

/** The part of each history that concerns own and monitored addresses. The methods reject while Redis is unavailable. */
export interface SharedProfiles {
  publish(entry: ProfileEntry, snapshot: Uint8Array): Promise<void>
  /** Leaves out entries in a format that this version does not know. */
  list(): Promise<readonly ProfileEntry[]>
  load(source: string): Promise<Uint8Array | undefined>
}

export function redisProfiles(connection: RedisConnection): SharedProfiles {
  const list = async () => {
    const texts = await connection.run('return the profiles', (redis) => redis.hvals(indexKey))
    return texts.flatMap((text) => entrySchema.safeParse(JSON.parse(text)).data ?? [])
  }
  return {
    list,
    async publish(entry, snapshot) {
      const key = recordsKey(entry.source)
      const isSame = (await list()).some(({ source, digest }) => source === entry.source && digest === entry.digest)
      await connection.run('store the profiles', async (redis) => {
        const isStored = isSame && (await redis.expire(key, profileLifetimeSeconds)) === 1
        if (!isStored) await redis.set(key, Buffer.from(snapshot), 'EX', profileLifetimeSeconds)
        await redis.hset(indexKey, entry.source, JSON.stringify(entry))
      })
    },
    load: async (source) =>
      (await connection.run('return the profiles', (redis) => redis.getBuffer(recordsKey(source)))) ?? undefined,
  }
}
