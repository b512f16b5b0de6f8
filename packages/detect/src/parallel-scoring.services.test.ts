import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { beforeEach, expect, test } from 'vitest'
import { allAnomalies, eventually, loggedScores, samplesOf, startSystem } from '../testing/consumer-system.ts'
import { endlessChain, type MainnetMessage, mainnetMessages } from '../testing/mainnet-messages.ts'
import { savedByRules } from '../testing/redis-space.ts'
import type { TestedDetector } from '../testing/running-detector.ts'
import { servicesOf } from '../testing/services.ts'
import { temporaryDirectory } from '../testing/temporary-directory.ts'
import { GroupSession } from './read/kafka/group-session.ts'
import type { TopicWork } from './read/sources/source.ts'
import type { KafkaSource } from './schemas/detector-config.ts'

const services = servicesOf(process.env)
const blocks = await mainnetMessages()

beforeEach(({ skip }) => skip(services.missing !== undefined, services.missing))

const textsOf = (messages: readonly object[]) => messages.map((message) => JSON.stringify(message))
const hashesOf = (all: readonly { readonly hash: string }[]) => [...new Set(all.map(({ hash }) => hash))].sort()
const sum = (values: readonly number[]) => values.reduce((total, value) => total + value, 0)
const partitionsOf = (consumers: readonly TestedDetector[], metric: string) =>
  Promise.all(consumers.map(async (consumer) => (await samplesOf(consumer, metric)).length))

/** Describes each alert, without the number of the model. */
async function alertsOf(api: TestedDetector): Promise<string[]> {
  const alerts = (await allAnomalies(api)).filter(({ detector }) => detector !== undefined)
  return alerts
    .map((one) => `${one.hash} ${one.detector?.replace(/^model-\d+$/, 'model')} ${one.severity} ${one.explanation}`)
    .sort()
}

/** Joins a group as the member that gets partition 0, and reads nothing: the group falls behind. */
function stall(source: KafkaSource, work: TopicWork): Promise<GroupSession> {
  const { signal } = new AbortController()
  return GroupSession.join({ source, work, clientName: 'a', allTopics: [source.topic], signal, onLag: () => {} })
}

test('alerts and scores are the same for 1 and 8 partitions, and for 1, 2 and 4 consumers', async () => {
  const sent = await mainnetMessages(process.env['MAINNET_BLOCKS'])
  const resultsOf = async (partitions: number, count: number) => {
    await using system = await startSystem(services, partitions)
    const consumers = await Promise.all(Array.from({ length: count }, (_, index) => system.run(`consumer-${index}`)))
    const shares = consumers.map((_, index) => Math.ceil((partitions - index) / count) || 0)
    await eventually(async () => expect(await partitionsOf(consumers, 'kafka_consumer_lag')).toEqual(shares))
    await system.topic.sendBlocks(sent.map(textsOf))
    await system.finished()
    const scores = (await loggedScores(system.topic)).filter(({ detector }) => detector === undefined)
    return {
      alerts: await alertsOf(system.api),
      scores: [...new Set(scores.map(({ hash, score }) => `${hash} ${score}`))].sort(),
    }
  }
  const first = await resultsOf(1, 1)
  expect(first.scores).toHaveLength(sent.flat().length)
  expect(first.alerts).toContainEqual(expect.stringContaining(' sandwich '))
  for (const count of [2, 4]) expect(await resultsOf(1, count)).toEqual(first)
  for (const count of [1, 2, 4]) expect(await resultsOf(8, count)).toEqual(first)
}, 900_000)

test.concurrent('the rules stay on their consumer while others come and go, and move when it stops', async () => {
  await using system = await startSystem(services, 8)
  const expectShares = (consumers: readonly TestedDetector[], scoring: number[], rules: number[]) =>
    eventually(async () => {
      expect(await partitionsOf(consumers, 'kafka_consumer_lag')).toEqual(scoring)
      expect(await partitionsOf(consumers, 'kafka_rules_lag')).toEqual(rules)
    })
  const last = await system.run('consumer-2')
  await expectShares([last], [8], [8])
  const [first, second] = [await system.run('consumer-0'), await system.run('consumer-1')]
  await expectShares([first, second, last], [3, 3, 2], [0, 0, 8])
  await second[Symbol.asyncDispose]()
  await expectShares([first, last], [4, 4], [0, 8])
  await last[Symbol.asyncDispose]()
  await expectShares([first], [8], [8])
})

test.concurrent.each(['scoring', 'rules'] as const)(
  'with %s behind, a transaction is listed and counted once, with its alert',
  async (work) => {
    await using system = await startSystem(services, 1, { anomalyThreshold: 0 })
    const { topic, api } = system
    const messages = blocks.slice(0, 10).flat()
    await topic.send(['no JSON', ...textsOf(messages)])
    const stalled = await stall(topic.source, work)
    const consumer = await system.run('consumer-0')
    const otherLag = work === 'rules' ? 'kafka_consumer_lag' : 'kafka_rules_lag'
    await eventually(async () => expect(await samplesOf(consumer, otherLag)).toEqual([0]))
    await stalled[Symbol.asyncDispose]()
    await system.finished()
    const listed = await allAnomalies(api)
    expect(listed.map(({ hash }) => hash).sort()).toEqual(hashesOf(messages))
    const raised = (await loggedScores(topic)).filter(({ detector }) => detector !== undefined)
    expect(hashesOf(listed.filter(({ detector }) => detector !== undefined))).toEqual(hashesOf(raised))
    for (const counter of ['transactions_processed_total', 'anomalies_detected_total'])
      expect(sum(await samplesOf(consumer, counter))).toBe(messages.length)
    expect(await samplesOf(consumer, 'kafka_dead_letters_total')).toEqual([1])
    await api.send('DELETE', '/api/v1/anomalies')
    expect(await api.get(`/api/v1/transactions/${raised[0]?.hash}`)).toMatchObject({
      status: 200,
      body: { detector: raised[0]?.detector },
    })
  },
)

test.concurrent.each(['scoring', 'rules'] as const)(
  'switching on, and off with a backlog of %s, loses no score and no alert',
  async (work) => {
    const [before, during, after] = [blocks.slice(0, 4).flat(), blocks.slice(4, 8).flat(), blocks.slice(8, 12).flat()]
    await using reference = await startSystem(services, 1, { parallelScoring: false })
    await reference.topic.send(textsOf([...before, ...during, ...after]))
    await reference.run('consumer-0')
    await using system = await startSystem(services, 1)
    const { topic } = system
    await topic.send(textsOf(before))
    const single = await system.run('consumer-0', { parallelScoring: false })
    await system.finished()
    await single[Symbol.asyncDispose]()
    await topic.send(textsOf(during))
    {
      await using _ = await stall(topic.source, work)
      await using parallel = await system.run('consumer-0')
      const otherLag = work === 'rules' ? 'kafka_consumer_lag' : 'kafka_rules_lag'
      await eventually(async () => expect(await samplesOf(parallel, otherLag)).toEqual([0]))
      const saved = () => savedByRules(system.redis.config, topic.source.topic)
      if (work === 'scoring') await eventually(async () => expect(await saved()).toBe(before.length + during.length))
      expect((await parallel.status()).transactionsScored).toBe(work === 'rules' ? during.length : 0)
      expect(await topic.committed()).toBe(before.length)
    }
    await topic.send(textsOf(after))
    await system.run('consumer-0', { parallelScoring: false })
    await Promise.all([system.finished(), reference.finished()])
    expect(hashesOf(await loggedScores(topic))).toEqual(hashesOf([...before, ...during, ...after]))
    expect(await alertsOf(system.api)).toEqual(await alertsOf(reference.api))
  },
)

test.concurrent('without the rules, transactions are scored and a model is trained, and the status says so', async () => {
  await using system = await startSystem(services, 2, { rules: false, forest: { trees: 10 } })
  const { topic, api } = system
  await topic.send(textsOf(blocks.flat()))
  await system.run('consumer-0')
  const sources = [{ areRulesOff: true, transactionsScored: blocks.flat().length }]
  await eventually(async () => expect(await api.status()).toMatchObject({ sources, anomalies: 0, problems: [] }))
  await api.send('POST', '/api/v1/models', {})
  await eventually(async () => expect(await api.models()).toHaveLength(3))
})

test('a consumer that was killed scores with the model that was activated meanwhile', async () => {
  await using system = await startSystem(services, 1)
  const { topic, api, copyOfModel } = system
  const [before, after] = [blocks.slice(0, 2).flat(), blocks.slice(2, 4).flat()]
  await topic.send(textsOf(before))
  const consumer = await system.spawn('consumer-0')
  await system.finished()
  await consumer.kill()
  expect(await api.send('POST', `/api/v1/models/${copyOfModel}/activate`, {})).toMatchObject({ status: 200 })
  await topic.send(textsOf(after))
  await consumer.start()
  await system.finished()
  const later = new Set(hashesOf(after))
  const scores = (await loggedScores(topic)).filter(({ hash, detector }) => later.has(hash) && detector === undefined)
  expect(new Set(scores.map(({ model }) => model))).toEqual(new Set([copyOfModel]))
})

/** Returns the messages of a block with separate logs. Every eighth is padded, so that its partition is slow to read. */
function exported(block: readonly MainnetMessage[]): string[] {
  const messages = block.flatMap(({ logs = [], ...transaction }) => {
    const place = { type: 'log', transaction_hash: transaction.hash, block_number: transaction.blockNumber }
    return [transaction, ...logs.map((log, index) => ({ ...log, ...place, log_index: index }))]
  })
  return textsOf(messages).map((json, index) => (index % 8 === 7 ? json.padEnd(4_000) : json))
}

test('200,000 messages with separate logs survive a slow partition, an activation, kills and rebalances', async () => {
  const chain: MainnetMessage[][] = []
  const messages: string[][] = []
  for (const block of endlessChain(blocks)) {
    chain.push(block)
    messages.push(exported(block))
    if (sum(messages.map(({ length }) => length)) >= 200_000) break
  }
  const deliveries: { readonly id: unknown; readonly hash: string; readonly detector: string }[] = []
  await using receiver = createServer(async (request, response) => {
    const body = await text(request).catch(() => undefined)
    if (body !== undefined) deliveries.push({ ...JSON.parse(body).data, id: request.headers['webhook-id'] })
    response.setHeader('connection', 'close').end()
  }).listen(0, '127.0.0.1')
  await once(receiver, 'listening')
  await using directory = await temporaryDirectory()
  const secretFile = join(directory.path, 'secret')
  await writeFile(secretFile, 'only-for-tests')
  const webhooks = [{ url: `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`, secretFile }]
  const alertsPerDay = 5_000

  await using reference = await startSystem(services, 1, { alertsPerDay })
  await reference.topic.send(messages.flat().map((json) => json.trimEnd()))
  await reference.spawn('consumer-0')
  await using system = await startSystem(services, 8, { alertsPerDay, webhooks })
  const { topic, api, copyOfModel } = system
  const fifth = Math.ceil(messages.length / 5)
  const sendMore = () => topic.sendBlocks(messages.splice(0, fifth))
  await sendMore()
  const first = await system.spawn('consumer-0')
  await eventually(async () => expect(deliveries.length).toBeGreaterThan(0))
  const second = await system.spawn('consumer-1')
  await sendMore()
  await first.kill()
  await system.spawn('consumer-2')
  await sendMore()
  expect(await api.send('POST', `/api/v1/models/${copyOfModel}/activate`, {})).toMatchObject({ status: 200 })
  await first.start()
  await system.finished()
  await sendMore()
  await second.kill()
  await sendMore()
  await second.start()
  await Promise.all([system.finished(), reference.finished()])

  const scores = (await loggedScores(topic)).filter(({ detector }) => detector === undefined)
  expect(hashesOf(scores)).toEqual(hashesOf(chain.flat()))
  const lastScores = scores.filter(({ blockNumber }) => Number(blockNumber) === chain.length - 1)
  expect(new Set(lastScores.map(({ model }) => model))).toEqual(new Set([copyOfModel]))
  expect(await alertsOf(api)).toEqual(await alertsOf(reference.api))
  await eventually(async () => expect(hashesOf(deliveries)).toEqual(hashesOf(await allAnomalies(api))))
  const byAlert = Map.groupBy(deliveries, ({ hash, detector }) => `${hash} ${detector}`)
  expect(new Set(deliveries.map(({ id }) => id)).size).toBe(byAlert.size)
}, 900_000)

test('a consumer with a monitor scores a backlog with the stored model from its first message on', async () => {
  const monitors = [{ name: 'shop', address: `0x${'1'.repeat(40)}`, event: 'Closed()' }]
  await using system = await startSystem(services, 1, { monitors })
  await system.topic.send(textsOf(blocks.slice(0, 2).flat()))
  await system.run('consumer-0')
  await system.finished()
  expect(new Set((await loggedScores(system.topic)).map(({ model }) => model))).toEqual(new Set(['model-000001']))
})
