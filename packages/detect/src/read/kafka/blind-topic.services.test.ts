import { beforeEach, expect, test, vi } from 'vitest'
import { redisSpace, savedByRules } from '../../../testing/redis-space.ts'
import { runDetector, type Settings } from '../../../testing/running-detector.ts'
import { servicesOf } from '../../../testing/services.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { Topic } from '../../../testing/topic.ts'
import { transactionMessages } from '../../../testing/transaction-messages.ts'

const { brokers, redisUrl, missing } = servicesOf(process.env)

beforeEach(({ skip }) => skip(missing !== undefined, missing))

const eventually = (check: () => Promise<void>) => vi.waitFor(check, { timeout: 120_000, interval: 50 })

test.each([false, true])(
  'a topic whose producer stops is blind, also after a restart, until it goes on (parallelScoring: %s)',
  async (parallelScoring) => {
    await using topic = await Topic.create({ brokers, partitions: 2 })
    await using redis = redisSpace(redisUrl)
    await using directory = await temporaryDirectory()
    const blocks = (await transactionMessages()).slice(0, 101).map((message, height) => {
      const timestamp = Math.floor(Date.now() / 1_000) - 12 * (100 - height) - (height < 99 ? 86_400 : 0)
      return JSON.stringify({ ...message, blockNumber: `${height}`, timestamp })
    })
    let aheadMs = 0
    const settings: Settings = { role: 'consumer', sources: [topic.source], parallelScoring, redis: redis.config }
    const options = { dataDir: directory.path, settings, now: () => Date.now() + aheadMs }
    const blind = {
      conditions: [
        { kind: 'source-blind', text: expect.stringMatching(/from block 100 on: .* no block for 1\d minutes/) },
      ],
      sources: [{ blind: { isLate: true } }],
    }
    await topic.send(blocks.slice(0, 100))
    {
      await using consumer = await runDetector(options)
      await eventually(async () => expect((await consumer.status()).transactionsScored).toBe(100))
      // The blocks before 99 are a day old, so a small age shows that the rules have read them all.
      await eventually(async () => expect((await consumer.status()).sources[0]?.blockAgeSeconds).toBeLessThan(600))
      expect((await consumer.status()).problems).toEqual([])
      if (parallelScoring)
        await eventually(async () => expect(await savedByRules(redis.config, topic.source.topic)).toBe(100))
      aheadMs = 10 * 60_000
      await eventually(async () => expect(await consumer.status()).toMatchObject(blind))
      expect(await consumer.text('/api/metrics')).toMatch(/^detector_blind\{.*\} 1$/m)
    }
    await using restarted = await runDetector(options)
    await eventually(async () => expect(await restarted.status()).toMatchObject(blind))
    await topic.send(blocks.slice(100))
    await eventually(async () => expect((await restarted.status()).problems).toEqual([]))
    expect(await restarted.text('/api/metrics')).toMatch(/^detector_blind\{.*\} 0$/m)
  },
)
