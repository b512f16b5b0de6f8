import { streamStatusSchema } from '@windlass/interfaces/stream-status'
import { z } from 'zod'
import type { RedisConnection } from './redis-connection.ts'

/** A hash with the latest report of each consumer. It does not expire, so that a full cache does not evict it. */
const key = 'consumers'

/** A full Redis refuses HSET, but completes a script that has already written. So a consumer can still report that Redis is full. */
const replaceReport = "redis.call('HDEL', KEYS[1], ARGV[1]) redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])"

const reportSchema = z.object({
  version: z.literal(1),
  name: z.string(),
  atMs: z.number(),
  /** Whether this is the last report of a consumer that was stopped. */
  isLast: z.boolean(),
  status: streamStatusSchema.pick({
    sources: true,
    monitors: true,
    limits: true,
    problems: true,
    conditions: true,
    notes: true,
  }),
})

export type ConsumerReport = z.output<typeof reportSchema>

/** The status of each consumer, for the replicas of the API. The methods reject while Redis is unavailable. */
export interface ConsumerReports {
  publish(report: ConsumerReport): Promise<void>
  /** Leaves out reports in a format that this version does not know. */
  list(): Promise<readonly ConsumerReport[]>
  remove(name: string): Promise<void>
}

export function redisConsumerReports(connection: RedisConnection): ConsumerReports {
  return {
    async publish(report) {
      await connection.run('store the status', (redis) =>
        redis.eval(replaceReport, 1, key, report.name, JSON.stringify(report)),
      )
    },
    async list() {
      const texts = await connection.run('return the status', (redis) => redis.hvals(key))
      return texts.flatMap((text) => reportSchema.safeParse(JSON.parse(text)).data ?? [])
    },
    async remove(name) {
      await connection.run('store the status', (redis) => redis.hdel(key, name))
    },
  }
}
