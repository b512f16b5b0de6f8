import { randomUUID } from 'node:crypto'
import { Redis } from 'ioredis'

export interface RedisSpace extends AsyncDisposable {
  readonly config: { readonly url: string; readonly keyPrefix: string }
}

/** Returns a Redis configuration with a unique key prefix. All its keys are deleted at the end of the scope. */
export function redisSpace(url: string): RedisSpace {
  const keyPrefix = `test-${randomUUID()}:`
  return {
    config: { url, keyPrefix },
    async [Symbol.asyncDispose]() {
      const redis = new Redis(url)
      const keys = await redis.keys(`${keyPrefix}*`)
      if (keys.length > 0) await redis.del(keys)
      redis.disconnect()
    },
  }
}

/** Returns the number of messages that the latest snapshot of the rules' own group covers. */
export async function savedByRules({ url, keyPrefix }: RedisSpace['config'], topic: string): Promise<number> {
  const redis = new Redis(url)
  const [header] = (await redis.getrange(`${keyPrefix}history:${topic}`, 0, 65_535)).split('\n')
  redis.disconnect()
  return Object.values<string>(JSON.parse(header || '{}').ruleOffsets ?? {}).reduce(
    (sum, offset) => sum + Number(offset),
    0,
  )
}

/** Copies all keys of a space, and returns the function that restores them. */
export async function backUp({ url, keyPrefix }: RedisSpace['config']): Promise<() => Promise<void>> {
  const redis = new Redis(url)
  const keys = await redis.keys(`${keyPrefix}*`)
  const dumps = await Promise.all(keys.map(async (key) => ({ key, dump: await redis.dumpBuffer(key) })))
  return async () => {
    await redis.del(await redis.keys(`${keyPrefix}*`))
    for (const { key, dump } of dumps) if (dump) await redis.restore(key, 0, dump, 'REPLACE')
    redis.disconnect()
  }
}
