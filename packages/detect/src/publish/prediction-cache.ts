import { createHash } from 'node:crypto'
import type { Prediction, RecordJudge } from '../analyse/record-verdict.ts'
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
  readonly anomalyThreshold: number | undefined
  readonly onLookUp: (result: LookUpResult, count: number) => void
  readonly judge: RecordJudge
  /** The predictions of models alone. Rules and monitors may differ between replicas and releases, so their verdict is never shared. */
  readonly cache?: SharedCache | undefined
}

/** Computes predictions and caches the latest ones, as long as the models, the histories and the labels stay the same. */
export class PredictionCache {
  readonly #options: PredictionCacheOptions
  /** Asked first, because a request to the shared cache takes longer than a prediction. */
  readonly #latest = new RecentEntries<{ readonly basis: string; readonly prediction: Prediction }>({ minKept: 5_000 })

  constructor(options: PredictionCacheOptions) {
    this.#options = options
  }

  /** Returns a prediction for each transaction, in order; at once unless the shared cache has to be asked. */
  predict(model: Model, transactions: readonly TransactionJson[]): Prediction[] | Promise<Prediction[]> {
    const { anomalyThreshold, onLookUp, cache, judge } = this.#options
    const { basis } = judge
    const predictions: Prediction[] = []
    const open = transactions.flatMap((transaction, index) => {
      const key = keyOf(model, transaction)
      const known = this.#latest.get(key)
      if (known?.basis !== basis) return [{ index, key, record: judge.inspect(transaction) }]
      predictions[index] = known.prediction
      return []
    })
    /** Completes the predictions, and returns those of the model that `shared` lacks, by their place in `open`. */
    const complete = (shared: readonly (string | null)[] | undefined) => {
      const subjects = open.filter((_, at) => !shared?.[at]).map(({ record }) => record.subject)
      if (subjects.length < transactions.length) onLookUp('hit', transactions.length - subjects.length)
      if (subjects.length > 0) onLookUp(shared === undefined ? 'error' : 'miss', subjects.length)
      const computed = (subjects.length === 0 ? [] : predict({ model, anomalyThreshold, subjects })).values()
      return open.flatMap(({ index, key, record }, at) => {
        const text = shared?.[at]
        const ofModel: ModelPrediction = text ? JSON.parse(text) : computed.next().value
        const prediction = judge.conclude(ofModel, record)
        predictions[index] = prediction
        this.#latest.set(key, { basis, prediction })
        return text ? [] : [{ at, ofModel }]
      })
    }
    if (cache === undefined || open.length === 0) {
      complete([])
      return predictions
    }
    // The payment holds all that the model knows of the history.
    const sharedKeys = open.map(({ key, record }) =>
      digestOf(`${anomalyThreshold};${key};${JSON.stringify(record.subject.payment)}`),
    )
    return cache.get(sharedKeys).then((shared) => {
      const added = complete(shared).map(
        ({ at, ofModel }) => [sharedKeys[at] as string, JSON.stringify(ofModel)] as const,
      )
      if (added.length > 0) cache.set(new Map(added))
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
