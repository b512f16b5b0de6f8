import { type Announcement, type AnnouncementStore, keptAfterReadSeconds, keysOf } from '../announcements.ts'
import type { RedisConnection } from './redis-connection.ts'

/** Sets the verdict on a digest unless it has one, and returns it. A nonce expires only once it has been read. */
const decideScript = `
redis.call('HSETNX', KEYS[1], ARGV[1], ARGV[2])
if ARGV[2] == 'missing' or redis.call('TTL', KEYS[1]) > 0 then redis.call('EXPIRE', KEYS[1], ARGV[3]) end
return redis.call('HGET', KEYS[1], ARGV[1])`

/** Creates the announcements that replicas share. Its methods reject while Redis is unavailable. */
export function redisAnnouncements(connection: RedisConnection): AnnouncementStore {
  const decide = async (purpose: string, announcement: Announcement, verdict: 'announced' | 'missing') => {
    const { slot, digest } = keysOf(announcement)
    const stored = await connection.run(purpose, (redis) =>
      redis.eval(decideScript, 1, `announcements:${slot}`, digest, verdict, keptAfterReadSeconds),
    )
    return stored === 'announced'
  }
  return {
    announce: (announcement) => decide('store announcements', announcement, 'announced'),
    read: (transaction) => decide('return announcements', transaction, 'missing'),
  }
}
