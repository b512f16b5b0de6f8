import { join } from 'node:path'
import { Consumer, MessagesStreamModes } from '@platformatic/kafka'
import type { Program } from '@windlass/interfaces/testing/program'
import { expect, vi } from 'vitest'
import { ModelRegistry } from '../src/models/model-registry.ts'
import { trainModel } from '../src/models/train-model.ts'
import { subjectsOf } from '../src/read/features/feature-subject.ts'
import { directoryFiles } from '../src/read/files/shared-files.ts'
import { decodeScores } from '../src/store/kafka/score-topic.ts'
import type { ScoredTransactionJson } from '../src/store/scored-transaction.ts'
import { startDetectorProcess } from './detector-process.ts'
import { mainnetSample } from './mainnet-sample.ts'
import { redisSpace } from './redis-space.ts'
import { runDetector, type Settings, type TestedDetector } from './running-detector.ts'
import type { Services } from './services.ts'
import { temporaryDirectory } from './temporary-directory.ts'
import { Topic } from './topic.ts'

export const eventually = <Value>(check: () => Promise<Value>) => vi.waitFor(check, { timeout: 600_000, interval: 500 })

/**
 * Creates a topic and starts an API replica, to which a test adds consumers. All have a fixed model, and an inactive copy
 * of it.
 */
export async function startSystem({ brokers, redisUrl }: Services, partitions: number, settings: Settings = {}) {
  await using started = new AsyncDisposableStack()
  const topic = started.use(await Topic.create({ brokers, partitions }))
  const redis = started.use(redisSpace(redisUrl))
  const shared = {
    sources: [topic.source],
    redis: redis.config,
    parallelScoring: true,
    training: { everyHours: 0 },
    ...settings,
  }
  const subjects = (await mainnetSample()).flatMap(subjectsOf)
  const model = trainModel({ subjects, settings: { trees: 100, sampleSize: 256, seed: 1 }, trainedAtMs: 0 })
  const processes = started.use(new AsyncDisposableStack())
  const newDirectory = async () => processes.use(await temporaryDirectory()).path
  const dataDir = await newDirectory()
  const registry = new ModelRegistry(await directoryFiles({ directory: join(dataDir, 'models') }))
  await registry.activate((await registry.save(model)).id)
  const { id: copyOfModel } = await registry.save(model)
  const api = processes.use(await runDetector({ name: 'api', dataDir, settings: { ...shared, role: 'api' } }))
  // A marker, both models and the activation.
  await eventually(async () => expect(await topic.size('-models')).toBeGreaterThanOrEqual(4))
  const running = started.move()
  const spawned: Program[] = []
  return {
    topic,
    redis,
    api,
    copyOfModel,
    run: async (name: string, own: Settings = {}) =>
      processes.use(
        await runDetector({ name, dataDir: await newDirectory(), settings: { ...shared, role: 'consumer', ...own } }),
      ),
    async spawn(name: string) {
      const config = { ...shared, role: 'consumer', name }
      const program = processes.use(await startDetectorProcess({ directory: await newDirectory(), config }))
      spawned.push(program)
      return program
    },
    /** Waits until every message is both scored and analysed. */
    finished: () =>
      eventually(async () => {
        const scored = await topic.committed(`${topic.source.groupId}-scoring`)
        const state = [`scoring has committed ${scored}`, ...spawned.map(({ lastLines }) => lastLines)].join('\n')
        expect(await topic.committed(), state).toBe(await topic.size())
      }),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}

/** Returns all anomalies that the API lists, over all pages. */
export async function allAnomalies(api: TestedDetector): Promise<ScoredTransactionJson[]> {
  const { total } = await api.anomalies('?limit=1')
  const pages = Array.from({ length: Math.ceil(total / 1000) }, (_, page) => `?limit=1000&skip=${page * 1000}`)
  return (await Promise.all(pages.map((page) => api.anomalies(page)))).flatMap(({ anomalies }) => anomalies)
}

/** Returns every entry of the score log. */
export async function loggedScores(topic: Topic): Promise<ScoredTransactionJson[]> {
  const { brokers, groupId } = topic.source
  const reader = new Consumer({ clientId: 'test', bootstrapBrokers: brokers, groupId: `${groupId}-scores` })
  let left = await topic.size('-scores')
  const found: ScoredTransactionJson[] = []
  const topics = [`${topic.source.topic}-scores`]
  for await (const { value } of await reader.consume({
    topics,
    mode: MessagesStreamModes.EARLIEST,
    maxWaitTime: 100,
  })) {
    found.push(...decodeScores(value))
    if (--left === 0) break
  }
  await reader.close(true)
  return found
}

/** Returns the values of all series of a metric. */
export async function samplesOf(detector: TestedDetector, metric: string): Promise<number[]> {
  const lines = (await detector.text('/api/metrics')).split('\n')
  return lines.filter((line) => line.startsWith(`${metric}{`)).map((line) => Number(line.split(' ').at(-1)))
}
