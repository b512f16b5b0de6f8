import { join } from 'node:path'
import type { Logger } from '@windlass/service/logger'
import { ModelRegistry } from './models/model-registry.ts'
import { directoryFiles } from './read/files/shared-files.ts'
import { oneByOne } from './read/waiting/wait.ts'
import type { DetectorConfig } from './schemas/detector-config.ts'
import type { SharedCache } from './store/redis/shared-cache.ts'
import { ScoreFiles } from './store/score-files.ts'
import { cachedScores, type ScoreLog } from './store/score-log.ts'
import { jsonOf, type ScoredTransaction } from './store/scored-transaction.ts'

const defaultDays = 7

/**
 * Opens the model registry: a Kafka topic shared by all processes if there is a Kafka source, else a directory.
 * `followed` resolves after `signal` has aborted.
 */
export async function openRegistry(
  { name, dataDir, sources }: Pick<DetectorConfig, 'name' | 'dataDir' | 'sources'>,
  logger: Logger,
  signal: AbortSignal,
): Promise<{ readonly registry: ModelRegistry; readonly followed: Promise<void> }> {
  const local = await directoryFiles({ directory: join(dataDir, 'models') })
  const source = sources.find(({ kind }) => kind === 'kafka')
  if (source?.kind !== 'kafka') return { registry: new ModelRegistry(local), followed: Promise.resolve() }
  // Import lazily: loading the Kafka client is slow.
  const { ModelTopic } = await import('./store/kafka/model-topic.ts')
  const topic = new ModelTopic({ source, clientName: name, local })
  const followed = topic.follow({
    signal,
    onFailure: (error, { isRepeated }) =>
      logger[isRepeated ? 'debug' : 'warn']({ err: error }, 'cannot read the models of other processes at present'),
  })
  return { registry: new ModelRegistry(topic), followed }
}

/**
 * Opens the score log: a Kafka topic if there is a Kafka source, else files. If other processes cannot read the files,
 * the scores are in `shared`, for a shorter time. Returns `undefined` if the log is disabled.
 *
 * A failure to store scores is logged, once per outage, and not thrown: a full disk or an unavailable broker must not
 * prevent alerts. Only `write` throws, for the scoring group, which raises none.
 */
export async function openScoreLog(
  config: Pick<DetectorConfig, 'name' | 'role' | 'sources' | 'dataDir' | 'scoreLogDays'>,
  shared: SharedCache | undefined,
  logger: Logger,
  now: () => number,
): Promise<(ScoreLog & AsyncDisposable) | undefined> {
  const { scoreLogDays: days = defaultDays, sources, role, dataDir, name: clientName } = config
  if (days === 0) return undefined
  const source = sources.find(({ kind }) => kind === 'kafka')
  if (source?.kind === 'kafka') {
    const { ScoreTopic } = await import('./store/kafka/score-topic.ts')
    return reported(new ScoreTopic({ source, clientName, days }), logger)
  }
  if (role === 'all')
    return reported(buffered(new ScoreFiles({ directory: join(dataDir, 'scores'), days, now })), logger)
  return shared && reported(redisScores(shared), logger)
}

function redisScores(shared: SharedCache): ScoreLog {
  return {
    async add(scored) {
      shared.set(new Map(scored.map((one) => [one.transaction.hash, JSON.stringify(jsonOf(one))])))
    },
    flush: async () => {},
    find: (hashes) => cachedScores(shared, [...hashes]),
  }
}

function reported(log: ScoreLog & Partial<AsyncDisposable>, logger: Logger): ScoreLog & AsyncDisposable {
  let hasFailed = false
  const store = async (stored: Promise<void>) => {
    try {
      await stored
      hasFailed = false
    } catch (error) {
      const problem = 'cannot store scores; their transactions cannot be labelled later'
      logger[hasFailed ? 'debug' : 'warn']({ err: error }, problem)
      hasFailed = true
    }
  }
  return {
    add: (scored) => store(log.add(scored)),
    flush: () => store(log.flush()),
    write: async (scored) => log.write?.(scored),
    find: (hashes) => log.find(hashes),
    [Symbol.asyncDispose]: async () => log[Symbol.asyncDispose]?.(),
  }
}

const maxWaiting = 100

/** Joins small writes until the next commit. A ledger has a block for each row, which would each wait for the disk. */
function buffered(log: ScoreLog & AsyncDisposable): ScoreLog & AsyncDisposable {
  const inOrder = oneByOne()
  let waiting: readonly ScoredTransaction[] = []
  const add = (scored: readonly ScoredTransaction[], leastWritten: number) =>
    inOrder(async () => {
      const all = waiting.concat(scored)
      const isDue = all.length >= leastWritten
      if (isDue) await log.add(all)
      waiting = isDue ? [] : all
    })
  return {
    add: (scored) => add(scored, maxWaiting),
    flush: () => add([], 1).then(() => log.flush()),
    find: async (hashes) => {
      const unwritten = waiting.filter(({ transaction }) => hashes.has(transaction.hash)).map(jsonOf)
      const rest = new Set(hashes)
      for (const { hash } of unwritten) rest.delete(hash)
      const written = rest.size === 0 ? [] : await log.find(rest)
      return new Map([...written, ...unwritten.map((one) => [one.hash, one] as const)])
    },
    // What still waits was not committed, so its source delivers it again.
    [Symbol.asyncDispose]: () => log[Symbol.asyncDispose](),
  }
}
