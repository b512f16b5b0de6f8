import { encodeRows } from '../read/features/encode-rows.ts'
import type { FeatureSubject } from '../read/features/feature-subject.ts'
import { pickRows, type Rows, rowCount, sortedColumn } from '../read/features/tree-table.ts'
import { type BoostedTrees, scoreBoosted } from './boosted-trees.ts'
import { type IsolationForest, scoreRows } from './isolation-forest.ts'
import { scorePaymentRow } from './payment-score.ts'

interface ModelFacts {
  readonly trainedAtMs: number
  /** Number of transactions that the model was trained on. */
  readonly transactions: number
  readonly seed: number
  /** Features in row order. Each model has its own list, so that new features do not affect saved models. */
  readonly features: readonly string[]
  /** Medians of the training rows. They replace unknown values and are the baseline of explanations. */
  readonly medians: Float32Array
}

export interface ForestModel extends ModelFacts {
  readonly kind: 'isolation-forest'
  readonly forest: IsolationForest
}

export interface LabelModel extends ModelFacts {
  readonly kind: 'boosted-trees'
  readonly forest: BoostedTrees
}

/** A trained model that has not been saved. */
export type TrainedModel = ForestModel | LabelModel

/** A trained model with its ID in the registry. */
export type Model = TrainedModel & { readonly id: string }

export interface Scored {
  /** A score for each subject, between 0 and 1. */
  readonly scores: Float64Array
  /** The scored rows. NaN marks unknown values, for which the model used the training median. */
  readonly rows: Rows
}

export function scoreTransactions(model: Model, subjects: readonly FeatureSubject[]): Scored {
  const rows = encodeRows(subjects, model.features)
  return { scores: scoreByModel(model, rows), rows }
}

/** Returns whether a model scores payments by their size and their payer's habits. */
export function scoresPayments({ kind, features }: TrainedModel): boolean {
  return kind === 'isolation-forest' && features.includes('over_largest')
}

/**
 * Returns a score between 0 and 1 for each row; higher is more suspicious. A mere payment of a known payer gets the score of
 * that payment. For any other transaction, the trees may raise it.
 */
export function scoreByModel(model: TrainedModel, rows: Rows): Float64Array {
  if (!scoresPayments(model)) return scoreByTrees(model, rows)
  const scores = new Float64Array(rowCount(rows))
  const undecided: number[] = []
  for (let row = 0; row < scores.length; row++) {
    const { score, isDecisive } = scorePaymentRow(rows, model.features, row)
    scores[row] = score
    if (!isDecisive) undecided.push(row)
  }
  if (undecided.length === 0) return scores
  const ofTrees = scoreByTrees(model, undecided.length === scores.length ? rows : pickRows(rows, undecided))
  for (const [at, row] of undecided.entries()) scores[row] = Math.max(scores[row] as number, ofTrees[at] as number)
  return scores
}

/** Returns the scores of the trained part of a model alone. Medians replace unknown values. */
export function scoreByTrees(model: TrainedModel, rows: Rows): Float64Array {
  const known = fillMissing(rows, model.medians)
  return model.kind === 'isolation-forest' ? scoreRows(model.forest, known) : scoreBoosted(model.forest, known)
}

/** Returns the median of each feature over the rows in which it is known; 0 if it is never known. */
export function mediansOf(rows: Rows): Float32Array {
  return Float32Array.from({ length: rows.features }, (_, column) => {
    const known = sortedColumn(rows, column)
    return known[known.length >> 1] ?? 0
  })
}

/** Replaces unknown values with medians. */
export function fillMissing({ values, features }: Rows, medians: Float32Array): Rows {
  const filled = values.slice()
  for (let start = 0; start < filled.length; start += features)
    for (let column = 0; column < features; column++)
      if (Number.isNaN(filled[start + column])) filled[start + column] = medians[column] as number
  return { values: filled, features }
}
