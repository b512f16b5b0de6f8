import { basename } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { type PaymentSettings, paymentDescriber } from '../analyse/habits/describe-payments.ts'
import { minPayments } from '../analyse/habits/habits.ts'
import { explain, reasonOf } from '../models/explain.ts'
import { scoreTransactions } from '../models/model.ts'
import { decodeModel } from '../models/model-bytes.ts'
import { refuseUnknownFeatures } from '../models/model-registry.ts'
import { type FeatureSubject, subjectsOf } from '../read/features/feature-subject.ts'
import { BlockFiles } from '../read/sources/block-files.ts'
import { exportOptionsOf, type FileInput } from './scan-input.ts'

export interface ScoreFileOptions {
  readonly input: FileInput
  /** A file of earlier transactions in the same form, which are not scored. */
  readonly historyPath?: string | undefined
  /** The file of a model, with the settings of its detector. */
  readonly model: PaymentSettings & { readonly id: string; readonly base64: string; readonly threshold: number }
  readonly signal: AbortSignal
}

interface ScoredRow {
  readonly hash: string
  /** Unix time in seconds. */
  readonly timestamp: string
  /** Who pays whom; `usd` is absent without a price. */
  readonly payment: { readonly payer: string; readonly recipient: string; readonly usd: number | undefined } | undefined
  readonly score: number
  readonly isAnomaly: boolean
  /** Only anomalies are explained. */
  readonly explanation: string | undefined
}

export interface ScoredFile {
  readonly model: string
  /** All transactions, oldest first. */
  readonly transactions: readonly ScoredRow[]
  /** Whether no row had to be left out. */
  readonly isComplete: boolean
  readonly notes: readonly string[]
}

/**
 * Scores each transaction of a file against those before it, with the features that a running detector computes.
 *
 * @throws CodedError `DETECT_MODEL_FEATURES`, or an error of {@link BlockFiles.blocks}.
 */
export async function scoreFile({ input, historyPath, model: stored, signal }: ScoreFileOptions): Promise<ScoredFile> {
  const model = decodeModel({ bytes: Buffer.from(stored.base64, 'base64'), origin: stored.id })
  refuseUnknownFeatures(model)
  const describe = paymentDescriber(stored)
  const notes = new Set<string>()
  let isComplete = true
  const onNote = (note: string, isIncomplete: boolean) => {
    notes.add(note)
    isComplete &&= !isIncomplete
  }
  async function* blocksIn(path: string): AsyncGenerator<FeatureSubject[]> {
    const file = new BlockFiles({
      ...exportOptionsOf(input),
      assets: stored.assets,
      path,
      name: basename(path),
      onNote,
    })
    for await (const { block } of file.blocks({ signal })) {
      yield subjectsOf(block)
      await nextTurn()
    }
    signal.throwIfAborted()
  }
  const learnBefore = async (path: string, { transaction: first }: FeatureSubject) => {
    // If the files overlap, a theft must not be compared with itself.
    for await (const subjects of blocksIn(path))
      for (const subject of subjects)
        if (subject.transaction.timestampSeconds < first.timestampSeconds) describe(subject)
  }

  const transactions: ScoredRow[] = []
  let withoutHabits = 0
  for await (const block of blocksIn(input.path)) {
    if (historyPath !== undefined && transactions.length === 0 && block[0]) await learnBefore(historyPath, block[0])
    const subjects = block.map(describe)
    const { scores, rows } = scoreTransactions(model, subjects)
    for (const [row, { transaction, payment }] of subjects.entries()) {
      const score = scores[row] as number
      const isAnomaly = score >= stored.threshold
      const explanation = isAnomaly
        ? reasonOf({ model, score, payment }, () => explain({ model, rows, row }))
        : undefined
      transactions.push({
        hash: transaction.hash,
        timestamp: `${transaction.timestampSeconds}`,
        payment: payment && { payer: payment.payer, recipient: payment.recipient, usd: payment.usd },
        score,
        isAnomaly,
        explanation,
      })
      if (payment !== undefined && payment.habit === undefined) withoutHabits++
    }
  }
  if (withoutHabits > 0)
    notes.add(
      `${withoutHabits} payments were not compared with their payer's habits, which takes ${minPayments} earlier ones; --history adds a file of those`,
    )
  return { model: model.id, transactions, isComplete, notes: [...notes] }
}
