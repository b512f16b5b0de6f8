import type { FeatureSubject } from './feature-subject.ts'
import { type Feature, labelFeatures, transactionFeatures } from './transaction-features.ts'
import type { Rows } from './tree-table.ts'

const allFeatures: readonly Feature[] = [...transactionFeatures, ...labelFeatures]
const featureOfName = new Map(allFeatures.map((feature) => [feature.name, feature]))

export const transactionFeatureNames: readonly string[] = transactionFeatures.map(({ name }) => name)
export const allFeatureNames: readonly string[] = allFeatures.map(({ name }) => name)

/** Cache of the rows with the features of every transaction, so that a batch is encoded once for all models. */
const computed = new WeakMap<readonly FeatureSubject[], Rows>()

/**
 * Computes a row for each subject with a value for each feature; NaN if it is unknown.
 *
 * @param names Features in row order. Each model has its own list, so that new features do not affect it.
 */
export function encodeRows(subjects: readonly FeatureSubject[], names = transactionFeatureNames): Rows {
  const isUsual =
    names.length === transactionFeatures.length && transactionFeatureNames.every((name, at) => name === names[at])
  const known = isUsual ? computed.get(subjects) : undefined
  if (known !== undefined) return known
  const features = names.map((name) => {
    const feature = featureOfName.get(name)
    if (feature === undefined) throw new RangeError(`there is no feature ${name}`)
    return feature
  })
  const rows = { values: new Float32Array(subjects.length * features.length), features: features.length }
  let at = 0
  for (const subject of subjects) for (const feature of features) rows.values[at++] = feature.read(subject)
  if (isUsual) computed.set(subjects, rows)
  return rows
}

/** Selects columns of rows by name. */
export function chooseColumns({ values, features }: Rows, names: readonly string[], wanted: readonly string[]): Rows {
  const chosen = wanted.map((name) => names.indexOf(name))
  const picked = new Float32Array((values.length / features) * chosen.length)
  for (let start = 0, at = 0; start < values.length; start += features)
    for (const column of chosen) picked[at++] = values[start + column] ?? Number.NaN
  return { values: picked, features: chosen.length }
}

/** Returns the known features of a row by name, rounded to four decimals to save space in the score log. */
export function knownFeatures(subjects: readonly FeatureSubject[], row: number): Record<string, number> {
  const { values } = computed.get(subjects) ?? encodeRows(subjects)
  const features: Record<string, number> = {}
  let at = row * transactionFeatures.length
  for (const { name } of transactionFeatures) {
    const value = values[at++] as number
    if (!Number.isNaN(value)) features[name] = Math.round(value * 1e4) / 1e4
  }
  // The called function is no feature of a model, but shows whether a later call is similar.
  const input = subjects[row]?.transaction.input ?? '0x'
  if (input.length >= 10) features['selector'] = Number(input.slice(0, 10))
  return features
}
