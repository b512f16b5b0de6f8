import { isAtLeast } from '@windlass/interfaces/alert-choice'
import { monitorMatchSchema } from '@windlass/interfaces/monitor-match'
import { z } from 'zod'
import { type ModelPrediction, modelPredictionSchema } from '../models/predict.ts'
import { subjectOf } from '../read/features/feature-subject.ts'
import type { TransactionJson } from '../read/transactions/transaction-json.ts'
import type { DetectorSettings } from '../schemas/detector-config.ts'
import { keyNeedingNode } from '../schemas/monitor-config.ts'
import { scoredTransactionSchema } from '../store/scored-transaction.ts'
import { severities } from '../store/severity.ts'
import { limitMatches } from './monitors/match-details.ts'
import type { Watch } from './monitors/watches.ts'
import { Pipeline } from './pipeline.ts'

const severitySchema = z.enum(severities)

export const predictionSchema = modelPredictionSchema.extend({
  finding: scoredTransactionSchema
    .pick({ detector: true, explanation: true, nextStep: true, addresses: true, amounts: true, own: true })
    .extend({ severity: severitySchema })
    .optional()
    .describe('What the built-in rules found; from `high` on, it counts for `isAnomaly` and `severity`'),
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

/** Completes the prediction of a model for a transaction. */
export type JudgeRecord = (prediction: ModelPrediction, transaction: TransactionJson) => Prediction

const notes = {
  modelOnly: 'Only the model judged. `windlass scan` also applies the rules for thefts and your monitors.',
  record: 'Judged without history, balances or inner calls, so thefts and outflows can be missed.',
  noStatus: 'Without the `status` of its receipt, the transaction is assumed to succeed.',
}
/** The history stays empty. */
const accounts = 1_024
const nothingFound: ReturnType<Pipeline['preview']> = { alert: undefined, matches: [] }
const transferSelector = '0xa9059cbb'
const fieldsOfPayment = ['input', 'nonce'] as const
const fieldsOfCall = [...fieldsOfPayment, 'logs', 'internalTransfers'] as const

/** Returns a function that adds what a scan of the same record alone would find. No call affects a later one. */
export function recordJudge(
  settings: Pick<DetectorSettings, 'alertsPerDay' | 'ownAddresses' | 'assets' | 'modelOnlyPredictions'>,
  watches: readonly Watch[],
): JudgeRecord {
  const { alertsPerDay, ownAddresses, assets: tokens, modelOnlyPredictions } = settings
  if (modelOnlyPredictions) return (prediction) => ({ ...prediction, note: notes.modelOnly })
  const pipeline = new Pipeline({ alertsPerDay, ownAddresses, tokens, watches, accounts, models: [] })
  const skipped = [...new Set(watches.filter(keyNeedingNode).map(({ name }) => name))]
  const monitored = new Set<string | null>(watches.map(({ address }) => address))
  return (prediction, transaction) => {
    const isMonitored = monitored.size > 0 && (monitored.has(transaction.from) || monitored.has(transaction.to))
    const { alert, matches } =
      !isMonitored && isPlainTransfer(transaction) ? nothingFound : pipeline.preview(subjectOf(transaction))
    const isDecisive =
      alert !== undefined &&
      isAtLeast(alert.severity, 'high') &&
      isAtLeast(alert.severity, prediction.severity ?? 'low')
    const needed = transaction.input === '0x' ? fieldsOfPayment : fieldsOfCall
    const missingFields: string[] = needed.filter((field) => transaction[field] === undefined)
    // A reverted transaction has no logs.
    const mayHaveFailed = (transaction.status ?? '') === '' && !transaction.logs?.length
    if (mayHaveFailed) missingFields.push('status')
    return {
      hash: prediction.hash,
      score: prediction.score,
      isAnomaly: prediction.isAnomaly || isDecisive,
      severity: isDecisive ? alert.severity : prediction.severity,
      model: prediction.model,
      contributions: prediction.contributions,
      unknownFeatures: prediction.unknownFeatures,
      finding: alert,
      monitors: matches.map(({ monitor: name, severity, text, details }) => ({
        name,
        severity,
        explanation: mayHaveFailed
          ? `${text}, unless the transaction reverted: the request has no \`status\`.`
          : `${text}.`,
        ...limitMatches(details),
      })),
      skippedMonitors: skipped.length > 0 ? skipped : undefined,
      missingFields,
      note: mayHaveFailed ? `${notes.record} ${notes.noStatus}` : notes.record,
    }
  }
}

/** Returns whether the sender only pays with its own coins or tokens. No rule suspects that without a history. */
export function isPlainTransfer({ from, to, input = '0x', logs = [], internalTransfers }: TransactionJson): boolean {
  if (to === null || internalTransfers?.length || logs.length > 1) return false
  if (input !== '0x' && !input.startsWith(transferSelector)) return false
  return logs.every(({ address, topics }) => address === to && topics[1]?.endsWith(from.slice(2)))
}
