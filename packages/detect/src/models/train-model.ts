import { encodeRows, transactionFeatureNames } from '../read/features/encode-rows.ts'
import type { FeatureSubject } from '../read/features/feature-subject.ts'
import { labelFeatures } from '../read/features/transaction-features.ts'
import { type Rows, rowCount } from '../read/features/tree-table.ts'
import { allAtOnce, type Steps } from '../read/waiting/in-turns.ts'
import { boostedTreesInSteps } from './boosted-trees.ts'
import { forestInSteps } from './isolation-forest.ts'
import { type ForestModel, fillMissing, type LabelModel, mediansOf } from './model.ts'

interface ForestSettings {
  readonly trees: number
  readonly sampleSize: number
  readonly seed: number
}

/** Features that leak when and by whom labels were collected, instead of describing attacks. */
const leakingFeatures: ReadonlySet<string> = new Set(['nonce', 'gas_price', 'type'])

/** Features of the model that learns from labels. */
export const labelModelFeatures: readonly string[] = [
  ...transactionFeatureNames.filter((name) => !leakingFeatures.has(name)),
  ...labelFeatures.map(({ name }) => name),
]

/** Trains an isolation forest on transactions. */
export function trainModel(options: {
  readonly subjects: readonly FeatureSubject[]
  readonly settings: ForestSettings
  readonly trainedAtMs: number
}): ForestModel {
  const { subjects, settings, trainedAtMs } = options
  return allAtOnce(trainForest(encodeRows(subjects), settings, trainedAtMs))
}

/** Trains an isolation forest on rows that contain the features of every transaction, in steps. */
export function* trainForest(rows: Rows, settings: ForestSettings, trainedAtMs: number): Steps<ForestModel> {
  const medians = mediansOf(rows)
  const forest = yield* forestInSteps({ rows: fillMissing(rows, medians), ...settings })
  const facts = { trainedAtMs, transactions: rowCount(rows), seed: settings.seed, features: transactionFeatureNames }
  return { kind: 'isolation-forest', ...facts, medians, forest }
}

/** Trains the model that learns from labels, in steps. Unlabelled rows count as benign, because nearly all are. */
export function* trainOnLabels(options: {
  readonly rows: Rows
  readonly isAttack: readonly boolean[]
  readonly seed: number
  readonly trainedAtMs: number
}): Steps<LabelModel> {
  const { rows, isAttack, seed, trainedAtMs } = options
  const features = labelModelFeatures
  const medians = mediansOf(rows)
  const forest = yield* boostedTreesInSteps(fillMissing(rows, medians), isAttack, seed)
  return { kind: 'boosted-trees', trainedAtMs, transactions: isAttack.length, seed, features, medians, forest }
}
