/** CPU time and memory of consumers for real transactions with their logs, through `KAFKA_BROKERS` and `REDIS_URL`. */
import { randomUUID } from 'node:crypto'
import { mkdtemp, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { GroupSession } from '../packages/detect/src/read/kafka/group-session.ts'
import { endlessChain, mainnetMessages } from '../packages/detect/testing/mainnet-messages.ts'
import { redisSpace, savedByRules } from '../packages/detect/testing/redis-space.ts'
import { servicesOf } from '../packages/detect/testing/services.ts'
import { Topic } from '../packages/detect/testing/topic.ts'
import { freePort } from '../packages/interfaces/testing/free-ports.ts'
import { cpuSecondsOf } from './measure/cpu-seconds.ts'
import { MeasuredProgram } from './measure/measured-program.ts'
import type { Benchmark } from './measure/version.ts'

const partitions = 8
const transactions = Number(process.env['TRANSACTIONS'] ?? 200_000)
const { brokers, redisUrl, missing } = servicesOf(process.env)

interface Setup {
  readonly consumers: number
  readonly settings: object
  /** Whether idle members hold all partitions of scoring, so that the consumer runs only the rules. */
  readonly isRulesOnly?: boolean
}

const scoring = { parallelScoring: true, rules: false }
const setups: Readonly<Record<string, Setup>> = {
  'one group': { consumers: 1, settings: {} },
  rules: { consumers: 1, settings: { parallelScoring: true }, isRulesOnly: true },
  'scoring alone': { consumers: 1, settings: scoring },
  'scoring, busiest of four': { consumers: 4, settings: scoring },
  'both groups': { consumers: 1, settings: { parallelScoring: true } },
}

/** All setups read the same backlog at the same time. `SETUPS` is a pattern that selects some. */
export const measure: Benchmark = async (options) => {
  if (missing !== undefined) throw new Error(missing)
  const schema = await readFile(join(options.version.root, 'stacks/windlass.schema.json'), 'utf8')
  const pattern = new RegExp(schema.includes('parallelScoring') ? (process.env['SETUPS'] ?? '') : 'one group')
  await using topic = await Topic.create({ brokers, partitions })
  await using started = new AsyncDisposableStack()
  const groups = []
  for (const [name, setup] of Object.entries(setups))
    if (pattern.test(name)) groups.push({ name, ...(await startGroup({ ...options, topic, setup, started })) })
  // The consumers have started and joined. They see the whole backlog at once, when its transaction is committed.
  const blocks = await mainnetMessages()
  const chain = endlessChain(blocks).take(Math.ceil((transactions * blocks.length) / blocks.flat().length))
  const sent = await topic.sendAtOnce(chain.map((block) => block.map((message) => JSON.stringify(message))))
  const figures = groups.map(async ({ name, processIds, isDone }) => {
    const before = processIds.map(cpuSecondsOf)
    while (!(await isDone(sent))) await delay(1_000, undefined, { signal: options.signal })
    const seconds = Math.max(...processIds.map((id, index) => cpuSecondsOf(id) - (before[index] ?? 0)))
    return [
      [`${name}: CPU time for each transaction of the topic, µs`, (1e6 * seconds) / sent],
      [`${name}: peak memory, MiB`, Math.max(...(await Promise.all(processIds.map(peakMemoryMiB))))],
    ]
  })
  return Object.fromEntries((await Promise.all(figures)).flat())
}

/** Starts consumers in a group of their own, and waits until each has its partitions. */
async function startGroup(
  options: Parameters<Benchmark>[0] & {
    readonly topic: Topic
    readonly setup: Setup
    readonly started: AsyncDisposableStack
  },
) {
  const { version, topic, setup, started, signal } = options
  const source = { ...topic.source, groupId: randomUUID() }
  const redis = started.use(redisSpace(redisUrl)).config
  // Partitions are dealt out by name.
  const idle = Array.from({ length: setup.isRulesOnly ? partitions : 0 }, (_, index) =>
    GroupSession.join({ source, work: 'scoring', clientName: `a-${index}`, allTopics: [], signal, onLag: () => {} }),
  )
  for (const member of await Promise.all(idle)) started.use(member)
  const starting = Array.from({ length: setup.consumers }, async () => {
    const [apiPort, directory] = [await freePort(), await mkdtemp(join(options.directory, 'consumer-'))]
    const metricsUrl = `http://127.0.0.1:${apiPort}/api/metrics`
    const config = {
      ...setup.settings,
      name: `consumer-${apiPort}`,
      role: 'consumer',
      dataDir: directory,
      apiPort,
      redis,
      sources: [source],
    }
    const program = started.use(
      await MeasuredProgram.start({ version, program: 'detect', metricsUrl, directory, config }),
    )
    const lags = setup.isRulesOnly ? /^kafka_rules_lag\{/gm : /^kafka_consumer_lag\{/gm
    while (!program.failed) {
      const metrics = await fetch(metricsUrl).then(
        (response) => response.text(),
        () => '',
      )
      if (metrics.match(lags)?.length === partitions / setup.consumers) return program
      await delay(1_000, undefined, { signal })
    }
    throw new Error(program.lastLines)
  })
  const programs = await Promise.all(starting)
  const groupId = setup.settings === scoring ? `${source.groupId}-scoring` : source.groupId
  return {
    processIds: programs.map(({ processId }) => processId ?? 0),
    isDone: async (sent: number) =>
      (setup.isRulesOnly ? await savedByRules(redis, source.topic) : await topic.committed(groupId)) >= sent,
  }
}

async function peakMemoryMiB(processId: number): Promise<number> {
  return Number(/VmHWM:\s*(\d+)/.exec(await readFile(`/proc/${processId}/status`, 'utf8'))?.[1]) / 1024
}
