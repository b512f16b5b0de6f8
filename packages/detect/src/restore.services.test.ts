import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { allAnomalies, eventually, startSystem } from '../testing/consumer-system.ts'
import { mainnetMessages } from '../testing/mainnet-messages.ts'
import { backUp } from '../testing/redis-space.ts'
import { servicesOf } from '../testing/services.ts'
import { temporaryDirectory } from '../testing/temporary-directory.ts'
import type { ScoredTransactionJson } from './store/scored-transaction.ts'

const services = servicesOf(process.env)
const blocks = (await mainnetMessages()).map((block) => block.map((message) => JSON.stringify(message)))
const [early, middle, late] = [blocks.slice(0, 2), blocks.slice(2, 12), blocks.slice(12)]

beforeEach(({ skip }) => skip(services.missing !== undefined, services.missing))

type System = Awaited<ReturnType<typeof startSystem>>

const hashesOf = (alerts: readonly ScoredTransactionJson[]) => alerts.map(({ hash }) => hash).sort()

async function consume(system: System, sent: readonly (readonly string[])[]): Promise<void> {
  await system.topic.sendBlocks(sent)
  await using _ = await system.run('consumer-0')
  await system.finished()
}

async function startReceiver() {
  const received: ScoredTransactionJson[] = []
  const server = createServer(async (request, response) => {
    received.push(Object(await json(request)).data)
    response.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const directory = await temporaryDirectory()
  onTestFinished(async () => {
    server.close()
    await directory[Symbol.asyncDispose]()
  })
  const secretFile = join(directory.path, 'secret')
  await writeFile(secretFile, 'a secret of this test, long enough')
  return { received, webhooks: [{ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, secretFile }] }
}

test.each([true, false])(
  'a restore lists the lost alerts again, and sends one summary (parallelScoring: %s)',
  async (parallelScoring) => {
    await using system = await startSystem(services, 2, { parallelScoring })
    await consume(system, early)
    const restore = await backUp(system.redis.config)
    const saved = hashesOf(await allAnomalies(system.api))
    await consume(system, [...middle, ['no JSON']])
    const lost = hashesOf(await allAnomalies(system.api)).filter((hash) => !saved.includes(hash))
    expect(lost).not.toEqual([])
    const deadLetters = await system.topic.size('-dead-letter')

    await restore()
    await system.topic.sendBlocks(late)
    const { received, webhooks } = await startReceiver()
    const consumer = await system.run('consumer-1', { webhooks })
    await system.finished()
    const listed = (await allAnomalies(system.api)).filter(({ hash }) => !saved.includes(hash))
    const { repeated = [], summary = [], fresh = [] } = Object.groupBy(listed, ({ replay }) => replay ?? 'fresh')
    expect(hashesOf(repeated)).toEqual(lost)
    expect(summary).toMatchObject([{ summary: { matches: lost.length } }])
    expect(fresh).not.toEqual([])
    await expect.poll(() => hashesOf(received)).toEqual(hashesOf([...summary, ...fresh]))
    expect(await system.topic.size('-dead-letter')).toBe(deadLetters)
    expect((await consumer.status()).problems).toEqual([])
  },
)

test('a restore reports the messages that Kafka no longer has, and replays the others without new ones', async () => {
  await using system = await startSystem(services, 1, { parallelScoring: false })
  await consume(system, early)
  const restore = await backUp(system.redis.config)
  await consume(system, middle)
  await restore()
  await system.topic.deleteBefore(BigInt(early.flat().length + 7))
  const consumer = await system.run('consumer-0')
  const status = { problems: [expect.stringContaining('Kafka deleted 7 messages')], sources: [{ lagMessages: 0 }] }
  await expect.poll(consumer.status).toMatchObject(status)
  await expect.poll(() => allAnomalies(system.api)).toContainEqual(expect.objectContaining({ replay: 'summary' }))
})

test('offsets that an operator has moved count', async () => {
  await using system = await startSystem(services, 1)
  await consume(system, early)
  await system.topic.sendBlocks(middle)
  const end = await system.topic.size()
  await eventually(() => system.topic.resetOffset(BigInt(end)))
  await system.topic.sendBlocks(late.slice(0, 1))
  const consumer = await system.run('consumer-0')
  await system.finished()
  const skipped = middle.flat().join()
  expect((await allAnomalies(system.api)).filter(({ hash }) => skipped.includes(hash))).toEqual([])
  const { notes, problems } = await consumer.status()
  expect(notes).toContainEqual(expect.stringContaining(`skips ${middle.flat().length} messages`))
  expect(problems).toEqual([])
})
