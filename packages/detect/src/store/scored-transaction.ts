import { alertSummarySchema, recoverySchema } from '@windlass/interfaces/alert-text'
import { dailyLimitSchema } from '@windlass/interfaces/daily-limit'
import { monitorMatchSchema } from '@windlass/interfaces/monitor-match'
import { z } from 'zod'
import { digitsSchema } from '../read/transactions/quantity.ts'
import type { Transaction } from '../read/transactions/transaction.ts'
import { type Severity, severities } from './severity.ts'

/** The contribution of a feature to a score. */
export const contributionSchema = z.object({
  feature: z.string(),
  value: z.number(),
  /** Median over the training transactions. */
  median: z.number(),
  /** Decrease of the score if the feature is replaced with its median. */
  contribution: z.number(),
})

export type Contribution = Readonly<z.output<typeof contributionSchema>>

const amountSchema = z.object({ amount: z.string(), token: z.string().nullable(), name: z.string().nullable() })

const paymentSchema = amountSchema.extend({
  from: z.string(),
  to: z.string(),
  /** Absent for a plain payment. Both sides of a `swap` have a price, and its amount is their difference. */
  kind: z.enum(['swap', 'exchange']).optional(),
  returns: z.array(amountSchema).readonly().optional(),
  /** The pool or vault that got the money, if the recipient got what that gave for it. */
  via: z.string().optional(),
})

/** A scored transaction as the API returns it and stores keep it. */
export const scoredTransactionSchema = z.object({
  hash: z.string(),
  from: z.string(),
  to: z.string().nullable(),
  /** Wei. */
  value: digitsSchema,
  gas: digitsSchema,
  /** Wei per gas. */
  gasPrice: digitsSchema,
  /** `null` while the transaction is pending. */
  blockNumber: digitsSchema.nullable(),
  /** Unix time of the block in seconds. */
  timestamp: digitsSchema,
  /** `null` if the source does not report block hashes. */
  blockHash: z.string().nullable(),
  source: z.string(),
  model: z.string(),
  score: z.number(),
  scoredAtMs: z.int(),
  /** `null` if the transaction is not an anomaly. */
  severity: z.enum(severities).nullable(),
  contributions: z.array(contributionSchema),
  /** Feature values by name, if they were recorded. */
  features: z.record(z.string(), z.number()).optional(),
  /** The address that gained most, or was allowed to take tokens; absent for a plain payment. */
  beneficiary: z.string().optional(),
  /** The detector or model that raised the alert. */
  detector: z.string().optional(),
  /** The evidence of the alert in one sentence. */
  explanation: z.string().optional(),
  /** The addresses involved, with their roles. */
  addresses: z
    .array(z.object({ address: z.string(), role: z.string() }))
    .readonly()
    .optional(),
  /** The amounts that were moved, as decimal numbers; `token` is `null` for the coin of the chain. */
  amounts: z.array(amountSchema).readonly().optional(),
  /**
   * Who paid what to whom in the end, which is what a label covers. Without an alert, these are the payments of own addresses.
   * A stored transaction may lack them.
   */
  payments: z.array(paymentSchema).readonly().optional(),
  /** The daily limit of the own address that pays. */
  limit: dailyLimitSchema.optional(),
  nextStep: z.string().optional(),
  /** Names of the user's own addresses that the alert concerns. */
  own: z.array(z.string()).readonly().optional(),
  /** Names of the monitors that matched. */
  monitors: z.array(z.string()).readonly().optional(),
  /** What the monitors matched, decoded; `omittedMatches` counts those beyond the first 100. */
  matches: z.array(monitorMatchSchema).readonly().optional(),
  omittedMatches: z.int().optional(),
  /** Whether the alert is about a block, because no transaction is its known cause. `hash` is then that of the block. */
  isBlock: z.boolean().optional(),
  /**
   * A summary is present if the alert stands for several matches, of which this transaction is the worst. It lists up
   * to 100 hashes.
   */
  summary: alertSummarySchema.optional(),
  /** Whether a match is much worse than the recent alerts of its monitor, or on the same payer. */
  isWorse: z.boolean().optional(),
  /** The IDs of the conditions of views and balances that have begun to hold. */
  conditions: z.array(z.string()).readonly().optional(),
  /** Present if this is no alert, but the end of a condition. `hash` is then only an ID. */
  recovery: recoverySchema.optional(),
  /** After a restore, `repeated` alerts are only listed. Receivers get one `summary`, whose `hash` is only an ID. */
  replay: z.enum(['repeated', 'summary']).optional(),
  chainId: z.int().optional(),
  /** The chain in words. */
  chain: z.string().optional(),
  /** The transaction in a block explorer. */
  link: z.string().optional(),
  /** Whether a monitor matched on a node or a topic. Such an alert is news however old its block is. */
  isLive: z.boolean().optional(),
  /** Whether a person asked for this alert, to test its delivery. */
  isTest: z.boolean().optional(),
})

export type ScoredTransactionJson = z.output<typeof scoredTransactionSchema>

/** The details that a reader of an alert needs in order to act. */
export type AlertDetails = Readonly<
  Pick<
    ScoredTransactionJson,
    | 'addresses'
    | 'amounts'
    | 'payments'
    | 'limit'
    | 'nextStep'
    | 'own'
    | 'monitors'
    | 'matches'
    | 'omittedMatches'
    | 'isWorse'
    | 'conditions'
  >
>

type AnomalyFields =
  | 'detector'
  | 'explanation'
  | 'summary'
  | 'recovery'
  | 'replay'
  | 'chainId'
  | 'chain'
  | 'link'
  | 'isLive'
  | 'isTest'
  | 'isBlock'
type ScoreFields = 'blockHash' | 'source' | 'model' | 'score' | 'scoredAtMs' | 'features' | 'beneficiary' | 'payments'

/** A transaction of a source with its score. */
export interface ScoredTransaction extends Readonly<Pick<ScoredTransactionJson, ScoreFields>> {
  /** Anomalies are kept without calldata and logs, which may be large. */
  readonly transaction: Omit<Transaction, 'input' | 'logs'>
}

/** A transaction that raised an alert, or whose score reached the threshold. Only the former has a detector. */
export interface Anomaly extends ScoredTransaction, AlertDetails, Readonly<Pick<ScoredTransactionJson, AnomalyFields>> {
  readonly severity: Severity
  readonly contributions: readonly Contribution[]
}

export function isAnomaly(scored: ScoredTransaction): scored is Anomaly {
  return 'severity' in scored
}

export function jsonOf(scored: ScoredTransaction | Anomaly): ScoredTransactionJson {
  const { transaction, source, model, score, scoredAtMs, blockHash, features, beneficiary, payments } = scored
  const json: ScoredTransactionJson = {
    hash: transaction.hash,
    from: transaction.from,
    to: transaction.to,
    value: `${transaction.valueWei}`,
    gas: `${transaction.gas}`,
    gasPrice: `${transaction.gasPriceWei}`,
    blockNumber: transaction.blockNumber === null ? null : `${transaction.blockNumber}`,
    timestamp: `${transaction.timestampSeconds}`,
    blockHash,
    source,
    model,
    score,
    scoredAtMs,
    features,
    beneficiary,
    payments,
    severity: null,
    contributions: [],
  }
  if (!isAnomaly(scored)) return json
  const { transaction: _, contributions, ...found } = scored
  return { ...json, ...found, contributions: [...contributions] }
}

const anomalyJsonSchema = scoredTransactionSchema.extend({ severity: z.enum(severities) })

/** Parses an anomaly written by {@link jsonOf}. Throws a ZodError if the JSON has another form. */
export function anomalyOf(json: unknown): Anomaly {
  const stored = anomalyJsonSchema.parse(json)
  const { hash, from, to, value, gas, gasPrice, blockNumber, timestamp, ...found } = stored
  return { ...found, transaction: storedTransactionOf(stored) }
}

export function storedTransactionOf({ hash, from, to, ...json }: ScoredTransactionJson): Transaction {
  const amounts = { valueWei: BigInt(json.value), gas: BigInt(json.gas), gasPriceWei: BigInt(json.gasPrice) }
  const blockNumber = json.blockNumber === null ? null : BigInt(json.blockNumber)
  return { hash, from, to, ...amounts, blockNumber, timestampSeconds: BigInt(json.timestamp) }
}
