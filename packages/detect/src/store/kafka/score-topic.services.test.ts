import { Consumer } from '@platformatic/kafka'
import { expect, test, vi } from 'vitest'
import { anomaly } from '../../../testing/anomaly.ts'
import { hashOf } from '../../../testing/rpc-blocks.ts'
import { servicesOf } from '../../../testing/services.ts'
import { Topic } from '../../../testing/topic.ts'
import { ScoreTopic } from './score-topic.ts'

const { brokers, missing } = servicesOf(process.env)
const hourMs = 3_600_000

/** All of these go to the same partition. */
const hashAt = (id: number) => `${hashOf(`${id}`).slice(0, -1)}0`

function score(id: number, blockHour: number, scoredHour = blockHour) {
  const { transaction, source, model, blockHash } = anomaly(1, 0)
  const ofBlock = { ...transaction, hash: hashAt(id), timestampSeconds: BigInt(3_600 * blockHour) }
  return { transaction: ofBlock, source, model, blockHash, score: 0.1, scoredAtMs: hourMs * scoredHour }
}

test('finds the latest scores, an alert behind its later score, and a recent one without the old ones', async ({
  skip,
}) => {
  skip(missing !== undefined, missing)
  await using topic = await Topic.create({ brokers, partitions: 1 })
  await using log = new ScoreTopic({ source: topic.source, clientName: 'test', days: 7 })
  const find = (...ids: number[]) => log.find(new Set(ids.map(hashAt)))
  expect((await find(1)).size).toBe(0)
  const alert = { ...anomaly(1, 0), ...score(1_000, 110), detector: 'dusting' }
  // One message for each hour.
  for (let hour = 0; hour < 150; hour++) {
    const inHour = [score(hour, hour)]
    if (hour === 110) inHour.push(alert)
    if (hour === 125) inHour.push(score(1_000, 110, hour), score(3, hour))
    await log.write(inHour)
  }
  const found = await find(0, 3, 149, 1_000, 9_999)
  expect([0, 3, 149].map((id) => found.get(hashAt(id))?.scoredAtMs)).toEqual([0, 125 * hourMs, 149 * hourMs])
  expect(found.size).toBe(4)
  expect((await find(1_000)).get(hashAt(1_000))).toMatchObject({ detector: 'dusting' })

  using fetch = vi.spyOn(Consumer.prototype, 'fetch')
  expect((await find(140)).size).toBe(1)
  const offsets = fetch.mock.calls.map(([{ topics }]) => Number(topics[0]?.partitions[0]?.fetchOffset))
  expect(Math.min(...offsets)).toBeGreaterThan(100)
})
