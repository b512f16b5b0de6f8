/** Time of look-ups and of an import of labels with a week of scores in a topic of `KAFKA_BROKERS`. */
import { hash as digest } from 'node:crypto'
import { ScoreTopic } from '../packages/detect/src/store/kafka/score-topic.ts'
import { maxImportedCases } from '../packages/detect/src/store/label.ts'
import { mainnetSample } from '../packages/detect/testing/mainnet-sample.ts'
import { Topic } from '../packages/detect/testing/topic.ts'
import { freePort } from '../packages/interfaces/testing/free-ports.ts'
import { cpuSecondsBetween, MeasuredProgram, memoryMiB } from './measure/measured-program.ts'
import type { Benchmark } from './measure/version.ts'

export const defaultRuns = 1

const scores = Number(process.env['SCORES'] ?? 8_000_000)
const weekMs = 7 * 24 * 3_600_000
/** A live consumer stores about one block of Ethereum with each commit. */
const blockTransactions = 160

const hashOf = (text: string | number) => `0x${digest('sha256', String(text))}`

export const measure: Benchmark = async ({ version, directory, signal }) => {
  const brokers = process.env['KAFKA_BROKERS']?.split(',')
  if (brokers === undefined) throw new Error('KAFKA_BROKERS names no servers')
  await using topic = await Topic.create({ brokers, partitions: 1 })
  await writeWeek(topic, signal)
  const apiPort = await freePort()
  const url = `http://127.0.0.1:${apiPort}`
  const config = { name: 'detector', dataDir: directory, apiPort, sources: [topic.source] }
  const metricsUrl = `${url}/api/metrics`
  await using detector = await MeasuredProgram.start({ version, program: 'detect', metricsUrl, directory, config })
  const before = await detector.until(() => detector.lastLines.includes('model trained'), signal)
  const secondsOf = async (...requests: (readonly [path: string, body?: object])[]) => {
    const startedMs = performance.now()
    const send = async ([path, body]: (typeof requests)[number]) => {
      const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
      const reply = await fetch(`${url}/api/v1/${path}`, body === undefined ? { signal } : { ...post, signal })
      if (!reply.ok) throw new Error(`${path}: ${await reply.text()}`)
    }
    await Promise.all(requests.map(send))
    return (performance.now() - startedMs) / 1_000
  }
  const lookUp = (index: number) => [`transactions/${hashOf(index)}`] as const
  const cases = Array.from({ length: maxImportedCases }, (_, index) => ({
    hash: hashOf(Math.floor((index * scores) / maxImportedCases)),
    label: 'benign',
  }))
  const importSeconds = await secondsOf(['labels/import', { cases }])
  const after = await detector.metrics()
  return {
    'import of 5,000 hashes from the whole week, s': importSeconds,
    'CPU time of that import, s': cpuSecondsBetween(before, after),
    'memory after it, MiB': memoryMiB(after),
    'look-up of a score from an hour ago, s': await secondsOf(lookUp(Math.floor((scores * 167) / 168))),
    'look-up of the oldest score, s': await secondsOf(lookUp(1)),
    'five such look-ups at once, s': await secondsOf(...[2, 3, 4, 5, 6].map(lookUp)),
  }
}

/** Stores the real transactions of the sample again and again, each time with another hash and score. */
async function writeWeek({ source }: Topic, signal: AbortSignal): Promise<void> {
  await using log = new ScoreTopic({ source, clientName: 'benchmark', days: 7 })
  const sample = (await mainnetSample()).flatMap(({ transactions }) => transactions)
  const startMs = Date.now() - weekMs
  for (let first = 0; first < scores; first += blockTransactions) {
    signal.throwIfAborted()
    const scoredAtMs = startMs + Math.floor((weekMs * first) / scores)
    const block = { blockNumber: BigInt(first / blockTransactions), timestampSeconds: BigInt(scoredAtMs) / 1_000n }
    const common = { source: source.topic, model: 'model-000001', blockHash: hashOf(`block ${first}`), scoredAtMs }
    const indexes = Array.from({ length: Math.min(blockTransactions, scores - first) }, (_, index) => first + index)
    await log.write(
      indexes.flatMap((index) => {
        const transaction = sample[index % sample.length]
        if (transaction === undefined) return []
        return {
          ...common,
          transaction: { ...transaction, ...block, hash: hashOf(index) },
          score: Math.sin(index) ** 2,
        }
      }),
    )
  }
}
