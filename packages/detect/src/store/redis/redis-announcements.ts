import { mayFail } from '@windlass/errors/may-fail'
import { type AnnouncementKeys, type AnnouncementStore, keptAfterReadSeconds, keysOf } from '../announcements.ts'
import type { RedisConnection } from './redis-connection.ts'

type Verdict = 'announced' | 'missing'

/** Sets the verdict on a digest unless it has one, and returns it. A nonce expires only once it has been read. */
const decideScript = `
redis.call('HSETNX', KEYS[1], ARGV[1], ARGV[2])
if ARGV[2] == 'missing' or redis.call('TTL', KEYS[1]) > 0 then redis.call('EXPIRE', KEYS[1], ARGV[3]) end
return redis.call('HGET', KEYS[1], ARGV[1])`

/**
 * Creates the announcements that replicas share. Its methods reject while Redis is unavailable.
 *
 * @param earlier The announcements from before this replica had a Redis. They are stored before anything else is decided.
 */
export function redisAnnouncements(
  connection: RedisConnection,
  earlier: readonly AnnouncementKeys[] = [],
): AnnouncementStore {
  const store = (purpose: string, { slot, digest }: AnnouncementKeys, verdict: Verdict) =>
    connection.run(purpose, (redis) =>
      redis.eval(decideScript, 1, `announcements:${slot}`, digest, verdict, keptAfterReadSeconds),
    )
  let uncopied = earlier
  const copyEarlier = async () => {
    await Promise.all(uncopied.map((keys) => store('store announcements', keys, 'announced')))
    uncopied = []
  }
  // Another replica may read their transactions.
  copyEarlier().catch(mayFail())
  const decide = async (purpose: string, keys: AnnouncementKeys, verdict: Verdict) => {
    await copyEarlier()
    return (await store(purpose, keys, verdict)) === 'announced'
  }
  return {
    announce: (announcement) => decide('store announcements', keysOf(announcement), 'announced'),
    read: (transaction) => decide('return announcements', keysOf(transaction), 'missing'),
  }
}
