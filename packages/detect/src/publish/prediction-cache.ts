import { createHash } from 'node:crypto'
import type { JudgeRecord, Prediction } from '../analyse/record-verdict.ts'
import type { Model } from '../models/model.ts'
import { type ModelPrediction, predict } from '../models/predict.ts'
import { RecentEntries } from '../models/recent-entries.ts'
import type { TransactionJson } from '../read/transactions/transaction-json.ts'
import type { AnomalyStore } from '../store/anomaly-store.ts'
import type { SharedCache } from '../store/redis/shared-cache.ts'

const warmedAnomalies = 500
/** Longer keys, of transactions with much calldata, would take too much memory. */
const maxKeyLength = 1_000

type LookUpResult = 'hit' | 'miss' | 'error'

export interface PredictionCacheOptions {
  readonly anomalyThreshold: number
  readonly onLookUp: (result: LookUpResult, count: number) => void
  readonly judge: JudgeRecord
  /** The predictions of models alone. Rules and monitors may differ between replicas and releases, so their verdict is never shared. */
  readonly cache?: SharedCache | undefined
}

/** Computes predictions and caches the latest ones, for the same model and the same fields of a transaction. */
export class PredictionCache {
  readonly #options: PredictionCacheOptions
  /** Asked first, because a request to the shared cache takes longer than a prediction. */
  readonly #latest = new RecentEntries<Prediction>({ minKept: 5_000 })

  constructor(options: PredictionCacheOptions) {
    this.#options = options
  }

  /** Returns a prediction for each transaction, in order; at once unless the shared cache has to be asked. */
  predict(model: Model, transactions: readonly TransactionJson[]): Prediction[] | Promise<Prediction[]> {
    const { anomalyThreshold, onLookUp, cache, judge } = this.#options
    const keys = transactions.map((transaction) => keyOf(model, transaction))
    const known = keys.map((key) => this.#latest.get(key))
    const remember = (index: number, ofModel: ModelPrediction) => {
      const prediction = judge(ofModel, transactions[index] as TransactionJson)
      this.#latest.set(keys[index] as string, prediction)
      return prediction
    }
    const complete = (failure: LookUpResult, onComputed?: (index: number, ofModel: ModelPrediction) => void) => {
      const unknown = transactions.filter((_, index) => known[index] === undefined)
      if (unknown.length < known.length) onLookUp('hit', known.length - unknown.length)
      if (unknown.length === 0) return known as Prediction[]
      onLookUp(failure, unknown.length)
      const computed = predict({ model, anomalyThreshold, transactions: unknown }).values()
      return known.map((prediction, index) => {
        if (prediction !== undefined) return prediction
        const ofModel = computed.next().value as ModelPrediction
        onComputed?.(index, ofModel)
        return remember(index, ofModel)
      })
    }
    if (cache === undefined || !known.includes(undefined)) return complete('miss')
    const sharedKeys = keys.map((key) => digestOf(`${anomalyThreshold};${key}`))
    return cache.get(sharedKeys).then((shared) => {
      for (const [index, text] of shared?.entries() ?? []) if (text) known[index] ??= remember(index, JSON.parse(text))
      const added = new Map<string, string>()
      const predictions = complete(shared === undefined ? 'error' : 'miss', (index, ofModel) =>
        added.set(sharedKeys[index] as string, JSON.stringify(ofModel)),
      )
      if (added.size > 0) cache.set(added)
      return predictions
    })
  }

  /** Caches predictions for the listed anomalies, which clients request first. Rejects if these cannot be read. */
  async warmUp(model: Model, anomalies: AnomalyStore): Promise<void> {
    const { anomalies: listed } = await anomalies.list({ limit: warmedAnomalies, skip: 0 })
    const transactions = listed.map(({ transaction }): TransactionJson => {
      const { hash, from, to, gas, blockNumber } = transaction
      const { valueWei: value, gasPriceWei: gasPrice, timestampSeconds: timestamp } = transaction
      return { hash, from, to, value, gas, gasPrice, blockNumber, timestamp }
    })
    if (transactions.length > 0) await this.predict(model, transactions)
  }
}

/** Replicas may have different models with the same ID, so the time of the training is part of the key. */
function keyOf({ id, trainedAtMs }: Model, transaction: TransactionJson): string {
  let key = `${id};${trainedAtMs}`
  for (const name in transaction) {
    const value = transaction[name as keyof TransactionJson]
    key += `;${name}=${typeof value === 'object' ? JSON.stringify(value, name === 'internalTransfers' ? bigintAsText : undefined) : value}`
  }
  return key.length > maxKeyLength ? digestOf(key) : key
}

function bigintAsText(_name: string, value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value
}

function digestOf(text: string): string {
  return createHash('sha256').update(text).digest('base64url')
}
