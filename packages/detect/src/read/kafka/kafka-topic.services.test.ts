import { beforeEach, expect, test, vi } from 'vitest'
import { allAnomalies, loggedScores } from '../../../testing/consumer-system.ts'
import { startDetectorProcess } from '../../../testing/detector-process.ts'
import { redisSpace } from '../../../testing/redis-space.ts'
import { runDetector, type Settings, type TestedDetector } from '../../../testing/running-detector.ts'
import { servicesOf } from '../../../testing/services.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { Topic } from '../../../testing/topic.ts'
import { transactionMessages } from '../../../testing/transaction-messages.ts'

const services = servicesOf(process.env)
const { brokers, redisUrl, missing, uncrashable } = services
const partitions = 8

beforeEach(({ skip }) => skip(missing !== undefined, missing))

const eventually = <Value>(check: () => Promise<Value>) => vi.waitFor(check, { timeout: 120_000, interval: 5 })
/** Lists every transaction as an anomaly, so that the list shows which ones were scored. */
const keepAll = { anomalyThreshold: 0 } as const
const noLag = new Map(Array.from({ length: partitions }, (_, partition) => [partition, 0]))
const lag = /^kafka_consumer_lag\{topic="[^"]+",partition="(\d+)"\} (\d+)$/gm

async function lagByPartition(detector: TestedDetector): Promise<Map<number, number>> {
  const text = await detector.text('/api/metrics')
  return new Map([...text.matchAll(lag)].map(([, partition, messages]) => [Number(partition), Number(messages)]))
}

test('each of 50,000 messages has one result although consumers, brokers and Redis are killed', async ({ skip }) => {
  skip(uncrashable !== undefined, uncrashable)
  await using topic = await Topic.create({ brokers, partitions })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  await using apiDirectory = await temporaryDirectory()
  const transactions = (await transactionMessages({ times: 31, laterBlocks: true })).slice(0, 49_000)
  const poison = Array.from({ length: 1_000 }, (_, index) => `no JSON ${index}`)
  const messages = poison.flatMap((text, index) => [
    ...transactions.slice(49 * index, 49 * (index + 1)).map((message) => JSON.stringify(message)),
    text,
  ])
  await topic.send(messages)
  const shared = { sources: [topic.source], redis: redis.config, alertsPerDay: 20_000 }
  const config = { ...shared, name: 'consumer-0', role: 'consumer' }
  const untilCommitted = (count: number) =>
    vi.waitFor(async () => expect(await topic.committed()).toBeGreaterThanOrEqual(count), {
      timeout: 300_000,
      interval: 5,
    })
  const untilNextCommit = async () => untilCommitted(Math.min(messages.length, (await topic.committed()) + 1))
  for (const server of [undefined, 'redis', undefined, 'kafka', undefined, 'redis'] as const) {
    await using _ = await startDetectorProcess({ directory: directory.path, config })
    await untilNextCommit()
    if (server === undefined) continue
    await (await services.crash(server)).restart()
    await eventually(untilNextCommit)
  }
  await using _ = await startDetectorProcess({ directory: directory.path, config })
  await untilCommitted(messages.length)

  await topic.send(['the last'])
  const letters = await topic.deadLetters(poison.length + 1)
  expect(letters.map(({ value }) => value).sort()).toEqual([...poison, 'the last'].sort())
  const scores = Map.groupBy(await loggedScores(topic), ({ hash }) => hash)
  expect([...scores.keys()].sort()).toEqual(transactions.map(({ hash }) => hash).sort())
  // A transaction that was analysed twice got the same score, so the restored history was the same.
  expect([...scores.values()].filter((all) => all.some(({ score }) => score !== all[0]?.score))).toEqual([])
  await using api = await runDetector({ dataDir: apiDirectory.path, settings: { role: 'api', redis: redis.config } })
  const alerts = await eventually(() => allAnomalies(api))
  const raised = [...scores].flatMap(([hash, [first]]) => (first?.severity ? [hash] : []))
  expect(raised.length).toBeGreaterThan(0)
  expect(alerts.map(({ hash }) => hash).sort()).toEqual(raised.sort())
}, 900_000)

test('no message is lost when the broker crashes, and the consumer reports it meanwhile', async ({ skip }) => {
  skip(uncrashable !== undefined, uncrashable)
  await using topic = await Topic.create({ brokers, partitions })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  let nowMs = Date.now()
  const settings: Settings = { ...keepAll, role: 'consumer', sources: [topic.source], redis: redis.config }
  await using consumer = await runDetector({ dataDir: directory.path, settings, now: () => nowMs })
  const messages = (await transactionMessages()).map((message) => JSON.stringify(message))
  await topic.send(messages.slice(0, 500))
  await eventually(async () => expect(await lagByPartition(consumer)).toHaveProperty('size', partitions))
  await using crashed = await services.crash('kafka')
  await eventually(async () => expect((await consumer.status()).sources[0]).toMatchObject({ phase: 'away' }))
  expect(await lagByPartition(consumer)).toEqual(new Map())
  expect((await consumer.get('/health/ready')).status).toBe(200)
  nowMs += 10_001
  expect((await consumer.get('/health/ready')).status).toBe(200)
  expect((await consumer.status()).problems).toEqual([expect.stringMatching(/^broker of .*: No response/)])
  await crashed.restart()
  // The producer may send twice to a broker that has just restarted.
  await topic.send(messages.slice(500))
  await eventually(async () => expect((await consumer.status()).anomalies).toBe(messages.length))
  await eventually(async () => expect(await lagByPartition(consumer)).toEqual(noLag))
  expect((await consumer.get('/health/ready')).status).toBe(200)
})

test.concurrent.each(['while the consumer is stopped', 'while it runs'])(
  'a topic that is recreated %s is read from its beginning',
  async (when) => {
    await using topic = await Topic.create({ brokers, partitions: 2 })
    await using redis = redisSpace(redisUrl)
    await using directory = await temporaryDirectory()
    const messages = (await transactionMessages()).map((message) => JSON.stringify(message))
    const settings: Settings = { ...keepAll, role: 'consumer', sources: [topic.source], redis: redis.config }
    const start = () => runDetector({ dataDir: directory.path, settings })
    const first = await start()
    await topic.send(messages.slice(0, 120))
    await eventually(async () => expect(await topic.committed()).toBe(120))
    if (when !== 'while it runs') await first[Symbol.asyncDispose]()
    await topic.recreate(2)
    await topic.send(messages.slice(120))
    await using consumer = when === 'while it runs' ? first : await start()
    await eventually(async () => expect((await consumer.status()).anomalies).toBe(messages.length))
    await eventually(async () => expect(await topic.committed()).toBe(messages.length - 120))
    expect(consumer.logged.join('')).toContain('the topic was deleted and created again')
  },
)

test.concurrent('reports how many messages Kafka deleted before they were read', async () => {
  await using topic = await Topic.create({ brokers, partitions: 1 })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  const messages = (await transactionMessages()).map((message) => JSON.stringify(message))
  const settings: Settings = { ...keepAll, role: 'consumer', sources: [topic.source], redis: redis.config }
  {
    await using _ = await runDetector({ dataDir: directory.path, settings })
    await topic.send(messages.slice(0, 100))
    await eventually(async () => expect(await topic.committed()).toBe(100))
  }
  await topic.send(messages.slice(100))
  await topic.deleteBefore(234n)
  await using consumer = await runDetector({ dataDir: directory.path, settings })
  await eventually(async () => expect((await consumer.status()).anomalies).toBe(messages.length - 134))
  expect(consumer.logged.join('')).toContain('Kafka deleted 134 messages before they were read')
})

test.concurrent('consumers share the topics evenly, and take over those of one that stops', async () => {
  await using one = await Topic.create({ brokers, partitions: 2 })
  await using other = await Topic.create({ brokers, partitions: 3 })
  await using redis = redisSpace(redisUrl)
  await using firstDirectory = await temporaryDirectory()
  await using secondDirectory = await temporaryDirectory()
  const sources = [one.source, other.source]
  const settings: Settings = { ...keepAll, role: 'consumer', sources, redis: redis.config }
  const partitionsOf = async (detector: TestedDetector) => (await detector.text('/api/metrics')).match(lag)?.length
  await using second = await runDetector({ name: 'consumer-1', dataDir: secondDirectory.path, settings })
  {
    await using first = await runDetector({ name: 'consumer-0', dataDir: firstDirectory.path, settings })
    await eventually(async () => {
      const read = await Promise.all([first, second].map(partitionsOf))
      expect(read.toSorted()).toEqual([2, 3])
    })
  }
  await eventually(async () => expect(await partitionsOf(second)).toBe(5))
})

test.concurrent('a transaction that a producer delivers twice counts once', async () => {
  await using topic = await Topic.create({ brokers, partitions })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  const messages = (await transactionMessages()).map((message) => JSON.stringify(message))
  const settings: Settings = { ...keepAll, role: 'consumer', sources: [topic.source], redis: redis.config }
  await using consumer = await runDetector({ dataDir: directory.path, settings })
  await topic.send([...messages.slice(0, 1_000), ...messages.slice(500)])
  await eventually(async () => expect(await topic.committed()).toBe(messages.length + 500))
  expect(await consumer.status()).toMatchObject({ transactionsScored: messages.length, anomalies: messages.length })
})

test.concurrent('an invalid message goes unchanged to the dead-letter topic and does not block the partition', async () => {
  await using topic = await Topic.create({ brokers, partitions: 1 })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  const [good, fractional] = await transactionMessages()
  const poison = ['not JSON', '{}', JSON.stringify({ ...fractional, value: 1.5 })]
  await topic.send([...poison, JSON.stringify(good)])
  const settings: Settings = { ...keepAll, role: 'consumer', sources: [topic.source], redis: redis.config }
  await using consumer = await runDetector({ dataDir: directory.path, settings })
  await eventually(async () => expect(await topic.committed()).toBe(4))
  expect((await consumer.status()).transactionsScored).toBe(1)
  const letters = await topic.deadLetters(poison.length)
  expect(letters.map(({ value }) => value)).toEqual(poison)
  expect(letters.map(({ headers }) => headers)).toEqual([
    {
      'origin-topic': topic.source.topic,
      'origin-partition': '0',
      'origin-offset': '0',
      problem: 'not valid JSON',
    },
    expect.objectContaining({ 'origin-offset': '1', problem: expect.stringMatching(/hash: .*from: /) }),
    expect.objectContaining({ 'origin-offset': '2', problem: expect.stringMatching(/^value: /) }),
  ])
  expect(await consumer.text('/api/metrics')).toContain(`kafka_dead_letters_total{topic="${topic.source.topic}"} 3`)
})

test.concurrent('dead letters that together exceed the request size limit of Kafka are all sent', async () => {
  await using topic = await Topic.create({ brokers, partitions: 1 })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  const [good] = await transactionMessages()
  const large = Array.from({ length: 3 }, (_, index) => `${index}`.repeat(600_000))
  for (const message of large) await topic.send([message])
  await topic.send([JSON.stringify(good)])
  const settings: Settings = { ...keepAll, role: 'consumer', sources: [topic.source], redis: redis.config }
  await using consumer = await runDetector({ dataDir: directory.path, settings })
  expect((await topic.deadLetters(large.length)).map(({ value }) => value)).toEqual(large)
  await eventually(async () => expect(await topic.committed()).toBe(4))
  expect((await consumer.status()).transactionsScored).toBe(1)
})

test.concurrent('a message too large for the dead-letter topic is sent there without its content', async () => {
  await using topic = await Topic.create({ brokers, partitions: 1, deadLetterBytes: 10_000 })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  const messages = ['a', 'b'.repeat(20_000), 'c'.repeat(8_000), 'd'.repeat(8_000)]
  await topic.send(messages)
  const settings: Settings = { ...keepAll, role: 'consumer', sources: [topic.source], redis: redis.config }
  await using _ = await runDetector({ dataDir: directory.path, settings })
  const letters = await topic.deadLetters(messages.length)
  expect(letters.map(({ value }) => value)).toEqual(['a', undefined, ...messages.slice(2)])
  expect(letters[1]?.headers).toMatchObject({ 'origin-offset': '1', 'left-out': expect.stringContaining('20000') })
})

test.concurrent('each invalid message becomes exactly one dead letter, even if consumers are killed', async () => {
  await using topic = await Topic.create({ brokers, partitions: 1 })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  const messages = Array.from({ length: 5_000 }, (_, index) => `no JSON ${index}`)
  await topic.send(messages)
  const config = { ...keepAll, name: 'consumer-0', role: 'consumer', sources: [topic.source], redis: redis.config }
  for (const share of [0, 0.4]) {
    await using consumer = await startDetectorProcess({ directory: directory.path, config })
    await eventually(async () => expect(await topic.committed()).toBeGreaterThan(share * messages.length))
    await consumer.kill()
  }
  await using last = await runDetector({ name: 'consumer-0', dataDir: directory.path, settings: config as Settings })
  await eventually(async () => expect(await topic.committed()).toBe(messages.length))
  await topic.send(['the last'])
  const letters = await topic.deadLetters(messages.length + 1)
  expect(letters.map(({ value }) => value)).toEqual([...messages, 'the last'])
  expect(await last.get('/health/ready')).toMatchObject({ status: 200 })
  expect((await last.status()).problems).toEqual([expect.stringContaining('messages are invalid')])
})

test.concurrent('one consumer reads two topics, each in its own group', async () => {
  await using one = await Topic.create({ brokers, partitions: 2 })
  await using other = await Topic.create({ brokers, partitions: 3 })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  const settings: Settings = {
    ...keepAll,
    role: 'consumer',
    sources: [one.source, other.source],
    redis: redis.config,
  }
  await using consumer = await runDetector({ dataDir: directory.path, settings })
  const messages = (await transactionMessages()).map((message) => JSON.stringify(message))
  await one.send(messages.slice(0, 300))
  await other.send(messages.slice(300, 1000))
  await eventually(async () => expect((await consumer.status()).anomalies).toBe(1000))
  // A batch is counted once its anomalies are stored.
  await eventually(async () =>
    expect((await consumer.status()).sources.map(({ transactionsScored }) => transactionsScored)).toEqual([300, 700]),
  )
  await eventually(async () => expect((await consumer.text('/api/metrics')).match(lag)).toHaveLength(5))
})

test.concurrent('one consumer reads all partitions, and another one continues from its last commit', async () => {
  await using topic = await Topic.create({ brokers, partitions })
  await using redis = redisSpace(redisUrl)
  await using firstDirectory = await temporaryDirectory()
  await using secondDirectory = await temporaryDirectory()
  const messages = (await transactionMessages()).map((message) => JSON.stringify(message))
  const settings: Settings = { ...keepAll, role: 'consumer', sources: [topic.source], redis: redis.config }
  await using second = await runDetector({ name: 'consumer-1', dataDir: secondDirectory.path, settings })
  {
    await using first = await runDetector({ name: 'consumer-0', dataDir: firstDirectory.path, settings })
    await eventually(async () => {
      const assigned = await Promise.all([first, second].map(lagByPartition))
      expect(assigned.map(({ size }) => size)).toEqual([partitions, 0])
    })
    await topic.send(messages.slice(0, 1000))
    await eventually(async () => expect(await topic.committed()).toBe(1000))
    expect((await first.status()).transactionsScored).toBe(1000)
    expect((await second.get('/health/ready')).status).toBe(200)
    await topic.send(messages.slice(1000))
  }
  await eventually(async () => expect(await lagByPartition(second)).toEqual(noLag))
  expect(await topic.committed()).toBe(messages.length)
  expect((await second.status()).anomalies).toBe(messages.length)
})

test.concurrent('alerts are the same with one consumer as with four of which one is killed', async () => {
  const messages = (await transactionMessages({ times: 4, laterBlocks: true })).map((message) =>
    JSON.stringify(message),
  )
  const alertsOf = async (consumers: number) => {
    await using started = new AsyncDisposableStack()
    const topic = started.use(await Topic.create({ brokers, partitions }))
    const redis = started.use(redisSpace(redisUrl))
    const { path } = started.use(await temporaryDirectory())
    const common = { alertsPerDay: 20_000, sources: [topic.source], redis: redis.config }
    const processes = []
    for (let index = 0; index < consumers; index++) {
      const directory = started.use(await temporaryDirectory()).path
      const config = { ...common, name: `consumer-${index}`, role: 'consumer' }
      processes.push(started.use(await startDetectorProcess({ directory, config })))
    }
    await topic.send(messages.slice(0, messages.length / 2))
    await eventually(async () => expect(await topic.committed()).toBeGreaterThan(0))
    if (consumers > 1) await processes[0]?.kill()
    await topic.send(messages.slice(messages.length / 2))
    await eventually(async () => expect(await topic.committed()).toBe(messages.length))
    const api = started.use(await runDetector({ dataDir: path, settings: { role: 'api', redis: redis.config } }))
    const alerts = await eventually(() => allAnomalies(api))
    // Consumers that start together may each train the first model: identical models with different numbers.
    const name = (detector = '') => detector.replace(/^model-\d+$/, 'model')
    return alerts
      .map(({ hash, score, detector, explanation }) => `${hash} ${score} ${name(detector)} ${explanation}`)
      .sort()
  }
  const alerts = await alertsOf(1)
  expect(alerts.length).toBeGreaterThan(0)
  expect(await alertsOf(4)).toEqual(alerts)
})

test.concurrent('consumers read partitions that are added to the topic while they run', async () => {
  await using topic = await Topic.create({ brokers, partitions: 1 })
  await using redis = redisSpace(redisUrl)
  await using firstDirectory = await temporaryDirectory()
  await using secondDirectory = await temporaryDirectory()
  const settings: Settings = { ...keepAll, role: 'consumer', sources: [topic.source], redis: redis.config }
  await using first = await runDetector({ name: 'consumer-0', dataDir: firstDirectory.path, settings })
  await using second = await runDetector({ name: 'consumer-1', dataDir: secondDirectory.path, settings })
  const assigned = async () => (await Promise.all([first, second].map(lagByPartition))).map(({ size }) => size)
  await eventually(async () => expect(await assigned()).toEqual([1, 0]))
  await topic.growTo(4)
  await eventually(async () => expect(await assigned()).toEqual([4, 0]))
  const messages = (await transactionMessages()).map((message) => JSON.stringify(message))
  await topic.send(messages)
  await eventually(async () => expect(await topic.committed()).toBe(messages.length))
})

test.concurrent('anomalies of reorganised blocks are removed, but their transactions can still be labelled', async () => {
  await using topic = await Topic.create({ brokers, partitions: 2 })
  await using redis = redisSpace(redisUrl)
  await using directory = await temporaryDirectory()
  await using apiDirectory = await temporaryDirectory()
  const shared = { sources: [topic.source], redis: redis.config }
  await using _ = await runDetector({ dataDir: directory.path, settings: { ...keepAll, ...shared, role: 'consumer' } })
  await using api = await runDetector({ name: 'api', dataDir: apiDirectory.path, settings: { ...shared, role: 'api' } })
  const [one, other, third] = await transactionMessages()
  const on = (branch: string, height: number) => ({ blockNumber: height, blockHash: `0x${branch.repeat(64)}` })
  const send = async (...messages: object[]) => {
    await topic.send(messages.map((message) => JSON.stringify(message)))
    const hashes = async () => (await allAnomalies(api)).map(({ hash }) => hash).sort()
    return (expected: typeof messages) =>
      eventually(async () =>
        expect(await hashes()).toEqual(expected.map((message) => Reflect.get(message, 'hash')).sort()),
      )
  }
  const [first, replaced, replacing] = [
    { ...one, ...on('a', 7) },
    { ...other, ...on('b', 8) },
    { ...third, ...on('c', 8) },
  ]
  await (await send(first, replaced))([first, replaced])
  await (await send(replacing))([first, replacing])

  const label = async (hash: string) => api.send('POST', '/api/v1/labels', { hash, label: 'benign' })
  // It is no longer listed, but the score log still contains it.
  await eventually(async () => expect(await label(replaced.hash ?? '')).toMatchObject({ status: 200 }))
  expect(await label(`0x${'0'.repeat(64)}`)).toMatchObject({ status: 404 })
})
