import { type Connection, connectionsConnectsChannel } from '@platformatic/kafka'
import { expect, onTestFinished, test } from 'vitest'
import { runDetector } from '../../../testing/running-detector.ts'
import { servicesOf } from '../../../testing/services.ts'
import { temporaryDirectory } from '../../../testing/temporary-directory.ts'
import { Topic } from '../../../testing/topic.ts'
import { transactionMessages } from '../../../testing/transaction-messages.ts'
import { ModelTopic } from '../../store/kafka/model-topic.ts'
import { directoryFiles } from '../files/shared-files.ts'

const { brokers, missing } = servicesOf(process.env)

/** Collects the connections that Kafka's clients open from now on. */
function collectConnections(): Connection[] {
  const connections: Connection[] = []
  const collect = (event: unknown) => void connections.push((event as { connection: Connection }).connection)
  connectionsConnectsChannel.start.subscribe(collect)
  onTestFinished(() => void connectionsConnectsChannel.start.unsubscribe(collect))
  return connections
}

/** Drops the data in both directions. A proxy would be bypassed, because the broker advertises its own address. */
function silence({ socket }: Connection): void {
  socket.removeAllListeners('data')
  socket.write = () => true
}

test('a consumer replaces connections that go silent, and loses no message', async ({ skip }) => {
  skip(missing !== undefined, missing)
  await using topic = await Topic.create({ brokers, partitions: 2 })
  await using directory = await temporaryDirectory()
  const messages = (await transactionMessages()).map((message) => JSON.stringify(message))
  await topic.send(messages.slice(0, 500))
  const connections = collectConnections()
  const settings = { anomalyThreshold: 0, sources: [topic.source] }
  await using consumer = await runDetector({ dataDir: directory.path, settings })
  const listed = async () => (await consumer.status()).anomalies
  await expect.poll(listed).toBe(500)

  expect(connections).not.toEqual([])
  connections.forEach(silence)
  await topic.send(messages.slice(500))
  await expect.poll(listed, { timeout: 300_000, interval: 500 }).toBe(messages.length)
})

test('replicas share models again after their connections have gone silent', async ({ skip }) => {
  skip(missing !== undefined, missing)
  await using topic = await Topic.create({ brokers, partitions: 1 })
  await using replicas = new AsyncDisposableStack()
  const connections = collectConnections()
  const start = async (clientName: string) => {
    const local = await directoryFiles({ directory: replicas.use(await temporaryDirectory()).path })
    const files = new ModelTopic({ source: topic.source, clientName, local })
    const stop = new AbortController()
    const followed = files.follow({ signal: stop.signal, onFailure: () => {} })
    replicas.defer(() => {
      stop.abort()
      return followed
    })
    return files
  }
  const [writer, reader] = [await start('writer'), await start('reader')]
  const share = (name: string) => writer.write(name, Buffer.from('a model')).then(() => reader.names())
  await expect.poll(() => share('before'), { interval: 500 }).toContain('before')

  connections.forEach(silence)
  await expect.poll(() => share('after'), { timeout: 300_000, interval: 500 }).toContain('after')
})
