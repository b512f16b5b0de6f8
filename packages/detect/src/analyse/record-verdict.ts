import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { monitorMatchSchema } from '@windlass/interfaces/monitor-match'
import { z } from 'zod'
import { type Model, scoresPayments } from '../models/model.ts'
import { paymentScore, unusualScore } from '../models/payment-score.ts'
import { type ModelPrediction, modelPredictionSchema, predict } from '../models/predict.ts'
import { type FeatureSubject, subjectOf } from '../read/features/feature-subject.ts'
import { publicChains } from '../read/transactions/public-chains.ts'
import type { TransactionJson } from '../read/transactions/transaction-json.ts'
import { keyNeedingNode } from '../schemas/monitor-config.ts'
import type { Label } from '../store/label.ts'
import { scoredTransactionSchema } from '../store/scored-transaction.ts'
import { type Severity, severities } from '../store/severity.ts'
import { lossLevels } from './detectors/detector.ts'
import { sentByExchange } from './detectors/drains/busy-wallet.ts'
import { minPayments } from './habits/habits.ts'
import { aboutRecipient } from './habits/limit-alert.ts'
import { isPlainPayment } from './habits/payments.ts'
import { limitMatches } from './monitors/match-details.ts'
import { Pipeline, type PipelineOptions, type Preview } from './pipeline.ts'

const severitySchema = z.enum(severities)

/** These addresses stand in for a sender and a recipient that a request leaves out. */
export const unknownParties = { from: `0x${'f1'.repeat(20)}`, to: `0x${'f2'.repeat(20)}` } as const
const parties = ['from', 'to'] as const

export const predictionSchema = modelPredictionSchema.extend({
  hash: z.string().describe('The hash of the request'),
  is_anomaly: z.boolean().describe('The same as `isAnomaly`'),
  anomaly_score: z.number().describe('The same as `score`'),
  labelModel: modelPredictionSchema
    .pick({ model: true, isAnomaly: true, explanation: true })
    .extend({ score: z.number() })
    .optional()
    .describe('The result of the active boosted trees; their anomaly counts as `medium`'),
  history: z
    .object({
      source: z.string(),
      kind: z.enum(['live', 'file', 'profiles']),
      knowsPayer: z.boolean().describe("Whether a payment was compared with its payer's habits"),
    })
    .nullable()
    .describe('The history that the verdict is based on; null if there is none'),
  finding: scoredTransactionSchema
    .pick({ detector: true, explanation: true, nextStep: true, addresses: true, amounts: true, own: true, limit: true })
    .extend({ severity: severitySchema })
    .optional()
    .describe(
      'What the built-in rules found; from `high` on, or for a look-alike or an attacker, it counts for `isAnomaly` and `severity`',
    ),
  monitors: z
    .array(
      z.object({
        name: z.string(),
        severity: severitySchema,
        explanation: z.string(),
        matches: z.array(monitorMatchSchema).readonly(),
        omittedMatches: z.int().optional(),
      }),
    )
    .optional()
    .describe('The monitors that matched; they change neither `isAnomaly` nor `severity`'),
  skippedMonitors: z.array(z.string()).optional().describe('The monitors that need a node'),
  missingFields: z.array(z.string()).optional().describe('Fields that the rules need and the request lacks'),
  note: z.string().describe('What the verdict could not take into account'),
})

export type Prediction = z.output<typeof predictionSchema>

/** A history that predictions can read. */
export interface KnownHistory {
  /** `profiles` are the own and monitored addresses of another process's history. */
  readonly kind: 'live' | 'file' | 'profiles'
  readonly source: string
  readonly chainId: number | undefined
  readonly pipeline: Pipeline
  /** Changes whenever the history, or any other field, does. */
  readonly revision: string
  /** Whether a file is still being added to it. */
  readonly isIncomplete?: boolean
  /** The time of profiles that are no longer updated. */
  readonly staleSinceMs?: number | undefined
}

export interface RecordJudgeOptions {
  readonly pipeline: Omit<PipelineOptions, 'models'>
  readonly modelOnlyPredictions?: boolean | undefined
  readonly histories?: () => readonly KnownHistory[]
  /** Returns the active models. */
  readonly models?: () => readonly Model[]
}

/** What a history, the rules and the monitors say about a request. */
interface InspectedRecord extends Preview {
  readonly request: TransactionJson
  readonly history: KnownHistory | undefined
}

const notes = {
  modelOnly: 'Only the model judged. `windlass scan` also applies the rules for thefts and your monitors.',
  noParties: 'Without `from` and `to`, only the amount and the gas were judged: no habits, rules or monitors.',
  unreadCall: 'No payment was recognised in this call. If it moves funds, send the `logs` of a simulation too.',
  noHistory: 'Judged without history, balances or inner calls, so thefts and outflows can be missed.',
  history: "Judged without a node's balances or inner calls.",
  profiles: 'This replica knows only the history of own and monitored addresses.',
  incomplete: 'A file is still being added to the history.',
  unknownPayer: `The history has fewer than ${minPayments} such payments of the payer, so its habits are unknown.`,
  noRecord: 'The wallet has no record yet, so each payment alone was compared with the floor.',
  earlierModel:
    'The active model is from an earlier version and ignores habits; `windlass models train` trains a new one.',
  noStatus: 'Without the `status` of its receipt, the transaction is assumed to succeed.',
}
/** The size of the history that stays empty. */
const accounts = 1_024
const ethereumId = 1
const fieldsOfPayment = ['input', 'nonce'] as const
const fieldsOfCall = [...fieldsOfPayment, 'logs', 'internalTransfers'] as const

/** Judges the transactions of requests by the history of their chain and the labels. It changes neither. */
export class RecordJudge {
  readonly #options: RecordJudgeOptions
  readonly #withoutHistory: Pipeline
  readonly #skippedMonitors: string[] | undefined
  #labels: readonly Label[] | undefined
  #labelChanges = 0

  constructor(options: RecordJudgeOptions) {
    this.#options = options
    this.#withoutHistory = new Pipeline({ ...options.pipeline, accounts, models: [] })
    const skipped = new Set(options.pipeline.watches?.filter(keyNeedingNode).map(({ name }) => name))
    this.#skippedMonitors = skipped.size > 0 ? [...skipped] : undefined
  }

  /** A text that changes whenever a verdict may. */
  get basis(): string {
    const labels = this.#options.pipeline.labels?.()
    if (labels !== this.#labels) this.#labelChanges++
    this.#labels = labels
    const revisions = this.#options.histories?.().map(({ source, revision }) => `${source} ${revision}`)
    return `${this.#labelChanges};${this.#labelModel?.id};${revisions}`
  }

  get #labelModel(): Model | undefined {
    return this.#options.models?.().find(({ kind }) => kind === 'boosted-trees')
  }

  /** Reads the history of a request's chain. Of several, the one that knows its payer best counts. */
  inspect(request: TransactionJson): InspectedRecord {
    const subject = subjectOf(request)
    if (missingParties(request).length > 0) {
      const { subject: described } = this.#withoutHistory.preview(subject)
      return { subject: described, alert: undefined, matches: [], request, history: undefined }
    }
    const { chainId } = subject.transaction
    const ofChain = this.#options.histories?.().filter((history) => mayBeOfChain(history, chainId)) ?? []
    const live = ofChain.filter(({ kind }) => kind !== 'file')
    let best: InspectedRecord | undefined
    for (const history of live.length > 0 ? live : ofChain) {
      // The chain chooses the prices, which must be those of the history.
      const onChain =
        chainId === undefined && history.chainId !== undefined
          ? subjectOf({ ...request, chainId: history.chainId })
          : subject
      const { subject: described, alert, matches, lacksRecord } = history.pipeline.preview(onChain)
      if (best === undefined || paymentsKnown(described) > paymentsKnown(best.subject))
        best = { subject: described, alert, matches, lacksRecord, request, history }
    }
    return best ?? { request, history: undefined, ...this.#withoutHistory.preview(subject) }
  }

  /** Joins the prediction of the forest with all else that is known about a request. */
  conclude(prediction: ModelPrediction, record: InspectedRecord): Prediction {
    const { request, subject, alert, matches } = record
    const knowsPayer = subject.payment?.habit !== undefined
    const history = record.history ? { source: record.history.source, kind: record.history.kind, knowsPayer } : null
    if (this.#options.modelOnlyPredictions) {
      const { isAnomaly, score } = prediction
      return { ...prediction, is_anomaly: isAnomaly, anomaly_score: score, history, note: notes.modelOnly }
    }
    const model = this.#labelModel
    const [learned] = model ? predict({ model, subjects: [subject] }) : []
    const found = [
      severityOfScore(prediction.severity, subject),
      learned?.isAnomaly ? 'medium' : null,
      alert !== undefined && (isAtLeast(alert.severity, 'high') || aboutRecipient.has(alert.detector))
        ? alert.severity
        : null,
    ]
    const severity = severities.findLast((one) => found.includes(one)) ?? null
    const needed = request.input === '0x' ? fieldsOfPayment : fieldsOfCall
    const missingFields: string[] = [
      ...missingParties(request),
      ...needed.filter((field) => request[field] === undefined),
    ]
    // A reverted transaction has no logs.
    const mayHaveFailed = (request.status ?? '') === '' && !request.logs?.length
    if (mayHaveFailed) missingFields.push('status')
    const limits = this.#limitsOf(record)
    return {
      hash: prediction.hash,
      score: prediction.score,
      isAnomaly: severity !== null,
      is_anomaly: severity !== null,
      anomaly_score: prediction.score,
      severity,
      model: prediction.model,
      explanation: prediction.explanation,
      contributions: prediction.contributions,
      unknownFeatures: prediction.unknownFeatures,
      labelModel: learned && {
        model: learned.model,
        score: learned.score,
        isAnomaly: learned.isAnomaly,
        explanation: learned.explanation,
      },
      history,
      finding: alert,
      monitors: matches.map(({ monitor: name, severity, text, details }) => ({
        name,
        severity,
        explanation: mayHaveFailed
          ? `${text}, unless the transaction reverted: the request has no \`status\`.`
          : `${text}.`,
        ...limitMatches(details),
      })),
      skippedMonitors: this.#skippedMonitors,
      missingFields,
      note: mayHaveFailed ? `${limits} ${notes.noStatus}` : limits,
    }
  }

  #limitsOf({ request, history, lacksRecord, subject: { payment } }: InspectedRecord): string {
    if (missingParties(request).length > 0) return notes.noParties
    if (history === undefined) return lacksRecord ? `${notes.noHistory} ${notes.noRecord}` : notes.noHistory
    const { kind, isIncomplete, staleSinceMs } = history
    const limits = [
      !payment && (request.input ?? '0x') !== '0x' && request.logs === undefined && notes.unreadCall,
      notes.history,
      kind === 'profiles' && notes.profiles,
      staleSinceMs && `No consumer has updated it since ${new Date(staleSinceMs).toISOString()}.`,
      isIncomplete && notes.incomplete,
      lacksRecord && notes.noRecord,
      payment && !payment.habit && notes.unknownPayer,
      payment?.habit && this.#options.models?.().some(scoresPayments) === false && notes.earlierModel,
    ]
    return limits.filter(Boolean).join(' ')
  }
}

function missingParties(request: TransactionJson): string[] {
  return parties.filter((party) => request[party] === unknownParties[party])
}

/** A source that names no chain may follow Ethereum, or a private chain. */
function mayBeOfChain(history: KnownHistory, chainId: number | undefined): boolean {
  if (chainId === undefined) return true
  return history.chainId === undefined
    ? chainId === ethereumId || !publicChains.has(chainId)
    : history.chainId === chainId
}

function paymentsKnown({ payment }: FeatureSubject): number {
  return payment?.habit?.payments ?? 0
}

/** Limits the severity of a score to `medium` for a plain payment of a small or usual amount. */
function severityOfScore(severity: Severity | null, { transaction, payment }: FeatureSubject): Severity | null {
  if (severity === null || !isAtLeast(severity, 'high') || !isPlainPayment(transaction)) return severity
  if (payment === undefined) return 'medium'
  const { usd, habit } = payment
  // An exchange or an issuer pays millions every day, so only its habits can show that an amount is unusual.
  if (habit === undefined && Number(transaction.nonce) > sentByExchange) return 'medium'
  // Without a price, only the habits of its payer can show that an amount is large.
  const isSmall = usd === undefined ? habit === undefined : usd < lossLevels.large
  return isSmall || (habit !== undefined && paymentScore(payment) < unusualScore) ? 'medium' : severity
}
