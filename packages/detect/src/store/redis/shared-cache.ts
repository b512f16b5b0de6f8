import { mayFail } from '@windlass/errors/may-fail'
import type { RedisConnection } from './redis-connection.ts'

/** Values that replicas compute once and share for a time. Without Redis, nothing is found and nothing stored. */
export interface SharedCache {
  /** Returns the value of each key, `null` for those that are missing, or `undefined` if the cache does not answer. */
  get(keys: readonly string[]): Promise<readonly (string | null)[] | undefined>
  /** Returns at once: nobody waits until a value is stored. */
  set(values: ReadonlyMap<string, string>): void
}

export function redisCache(connection: RedisConnection, name: string, lifetimeSeconds: number): SharedCache {
  const keyOf = (key: string) => `${name}:${key}`
  return {
    get: (keys) => connection.run(`return ${name}`, (redis) => redis.mget(keys.map(keyOf))).catch(mayFail()),
    set(values) {
      const commands = Array.from(values, ([key, value]) => ['set', keyOf(key), value, 'EX', lifetimeSeconds])
      connection.run(`store ${name}`, (redis) => redis.pipeline(commands).exec()).catch(mayFail())
    },
  }
}
