import { z } from 'zod'
import type { AnomalyPage, AnomalyStore, AnomalyStoreOptions, EvictionReason } from '../anomaly-store.ts'
import { type Anomaly, anomalyOf, jsonOf } from '../scored-transaction.ts'
import { type Severity, severities } from '../severity.ts'
import { addScript, clearScript, dropBlocksScript, listScript } from './anomaly-scripts.ts'
import type { RedisConnection } from './redis-connection.ts'

const keyNames = ['by-time', 'json', ...severities, 'own']

/** Indexes in {@link keyNames}, counted from 1 as in Lua. */
const byTimeIndex = 1
const indexOfSeverity = (severity: Severity) => 3 + severities.indexOf(severity)

const countsSchema = z.tuple([z.int(), z.int()])
const pageSchema = z.tuple([z.int(), z.int(), z.array(z.string().nullable())])

type RedisAnomaliesOptions = AnomalyStoreOptions & {
  readonly connection: RedisConnection
  /** The name of a list besides the buffer of recent anomalies. */
  readonly list?: string
}

/**
 * Stores anomalies in Redis for all replicas. A transaction that is scored several times is stored once.
 *
 * Each replica reports only the evictions that it caused itself.
 */
export class RedisAnomalies implements AnomalyStore {
  readonly #options: RedisAnomaliesOptions

  constructor(options: RedisAnomaliesOptions) {
    this.#options = options
  }

  async add(anomalies: readonly Anomaly[]): Promise<void> {
    const values = anomalies.flatMap((anomaly) => [
      anomaly.transaction.hash,
      indexOfSeverity(anomaly.severity),
      anomaly.scoredAtMs,
      JSON.stringify(jsonOf(anomaly)),
    ])
    const surplus = await this.#count('store alerts', addScript, [this.#options.maxSize, ...values])
    this.#reportEvicted('capacity', surplus)
  }

  async list({ severity, ownFirst = false, limit, skip }: Parameters<AnomalyStore['list']>[0]): Promise<AnomalyPage> {
    const index = severity === undefined ? byTimeIndex : indexOfSeverity(severity)
    const answer = await this.#run('list alerts', listScript, [index, skip, skip + limit - 1, Number(ownFirst)])
    const [expired, total, found] = pageSchema.parse(answer)
    this.#reportEvicted('age', expired)
    // The JSON is missing if the server ran out of memory and evicted it.
    return { total, anomalies: found.filter((json) => json !== null).map((json) => anomalyOf(JSON.parse(json))) }
  }

  async find(transactionHash: string): Promise<Anomaly | undefined> {
    const json = await this.#options.connection.run('return alerts', (redis) =>
      redis.hget(this.#keyOf('json'), transactionHash),
    )
    if (json === null) return undefined
    const anomaly = anomalyOf(JSON.parse(json))
    return anomaly.scoredAtMs > this.#tooOldMs() ? anomaly : undefined
  }

  async dropBlocks(hashes: ReadonlySet<string>): Promise<void> {
    this.#reportEvicted('reorg', await this.#count('delete alerts', dropBlocksScript, [...hashes]))
  }

  async clear(): Promise<number> {
    const cleared = await this.#count('delete alerts', clearScript, [])
    this.#reportEvicted('cleared', cleared)
    return cleared
  }

  async #count(purpose: string, script: string, values: readonly (string | number)[]): Promise<number> {
    const [expired, count] = countsSchema.parse(await this.#run(purpose, script, values))
    this.#reportEvicted('age', expired)
    return count
  }

  #run(purpose: string, script: string, values: readonly (string | number)[]): Promise<unknown> {
    const keys = keyNames.map((name) => this.#keyOf(name))
    return this.#options.connection.run(purpose, (redis) =>
      redis.eval(script, keys.length, ...keys, this.#tooOldMs(), ...values),
    )
  }

  /** The shared hash tag keeps all keys on one node of a Redis cluster. */
  #keyOf(name: string): string {
    const { list } = this.#options
    return list === undefined ? `{anomalies}:${name}` : `{anomalies}:${list}:${name}`
  }

  #tooOldMs(): number {
    return this.#options.now() - this.#options.ttlMs
  }

  #reportEvicted(reason: EvictionReason, count: number): void {
    if (count > 0) this.#options.onEvicted(reason, count)
  }
}
