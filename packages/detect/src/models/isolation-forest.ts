import { CodedError } from '@windlass/errors/coded-error'
import {
  emptyTrees,
  endTree,
  pickRows,
  type Rows,
  rowCount,
  sumLeaves,
  type TreeTable,
} from '../read/features/tree-table.ts'
import type { Steps } from '../read/waiting/in-turns.ts'
import { type Random, seededRandom } from './random.ts'

/** Maximum sample size of a tree: a tree of height 16 has 2^16 leaves. */
export const maxSampleSize = 65_536

/** Maximum number of features: a split stores the index of its feature in one byte. */
export const maxFeatures = 256

/** Number of trees that decide whether a row is ordinary. Only unusual rows are scored by all trees, to rank them. */
const firstTrees = 100
const ordinaryScore = 0.55

/** Isolation trees. The value of a leaf is its depth plus the average path length of a subtree for its rows. */
export interface IsolationForest extends TreeTable {
  /** Number of rows that each tree was trained on. */
  readonly sampleSize: number
}

export interface GrowOptions {
  readonly rows: Rows
  readonly trees: number
  /** Rows drawn for each tree; all rows if there are fewer. */
  readonly sampleSize: number
  readonly seed: number
}

/**
 * Trains an isolation forest (Liu, Ting and Zhou, ICDM 2008). Each tree gets rows drawn without replacement, which
 * random splits divide until each row is isolated or the height limit of ceil(log2(sample size)) is reached. Pauses after
 * each tree.
 *
 * @throws CodedError `DETECT_FOREST_ROWS` if the rows are invalid.
 */
export function* forestInSteps({ rows, trees, sampleSize, seed }: GrowOptions): Steps<IsolationForest> {
  refuseInvalid(rows, sampleSize)
  const count = rowCount(rows)
  const drawn = Math.min(sampleSize, count)
  const forest = { ...emptyTrees(trees, rows.features, Math.ceil(Math.log2(drawn))), sampleSize: drawn }
  const pathLengths = Float64Array.from({ length: drawn + 1 }, (_, size) => averagePathLength(size))
  const order = new Uint32Array(count)
  for (let tree = 0; tree < trees; tree++) {
    const random = seededRandom({ seed, stream: tree })
    // Reset the order, so that a tree does not depend on the previous ones.
    for (let row = 0; row < count; row++) order[row] = row
    for (let place = 0; place < drawn; place++) swap(order, place, place + Math.floor(random() * (count - place)))
    const pool = Uint32Array.from({ length: rows.features }, (_, feature) => feature)
    const grow = (node: number, depth: number, from: number, to: number): void => {
      const split = depth < forest.height ? randomSplit(rows, pool, order, from, to, random) : undefined
      if (split === undefined) {
        endTree(forest, tree, node, depth + (pathLengths[to - from] as number))
        return
      }
      const [feature, threshold] = split
      const slot = (tree << forest.height) + node
      forest.splitFeature[slot] = feature
      forest.threshold[slot] = threshold
      let middle = from
      for (let place = from; place < to; place++)
        if ((rows.values[(order[place] as number) * rows.features + feature] as number) < threshold)
          swap(order, place, middle++)
      grow(2 * node, depth + 1, from, middle)
      grow(2 * node + 1, depth + 1, middle, to)
    }
    grow(1, 0, 0, drawn)
    yield
  }
  return forest
}

/**
 * Returns the anomaly score of every row, between 0 and 1: 2 ^ -(mean path length / c(sample size)). Scores up to about
 * 0.5 are ordinary; near 1, a row was isolated almost at once. Throws like {@link sumLeaves}.
 */
export function scoreRows(forest: IsolationForest, rows: Rows): Float64Array {
  const { trees, sampleSize } = forest
  const usual = averagePathLength(sampleSize)
  const scoreOf = (sum: number, count: number) => 2 ** (sum * (-1 / (count * usual)))
  const first = Math.min(firstTrees, trees)
  const sums = sumLeaves(forest, rows, 0, first)
  const scores = sums.map((sum) => scoreOf(sum, first))
  if (first === trees) return scores
  const unusual = [...scores.keys()].filter((row) => (scores[row] as number) > ordinaryScore)
  const others = sumLeaves(forest, pickRows(rows, unusual), first)
  for (const [at, row] of unusual.entries())
    scores[row] = scoreOf((sums[row] as number) + (others[at] as number), trees)
  return scores
}

/** Returns a random feature that varies within the rows, and a threshold in its range; `undefined` for identical rows. */
function randomSplit(
  { values, features }: Rows,
  pool: Uint32Array,
  order: Uint32Array,
  from: number,
  to: number,
  random: Random,
): [number, number] | undefined {
  for (let untried = to - from > 1 ? features : 0; untried > 0; untried--) {
    const pick = Math.floor(random() * untried)
    const feature = pool[pick] as number
    let low = Number.POSITIVE_INFINITY
    let high = Number.NEGATIVE_INFINITY
    for (let place = from; place < to; place++) {
      const value = values[(order[place] as number) * features + feature] as number
      if (value < low) low = value
      if (value > high) high = value
    }
    if (low === high) {
      swap(pool, pick, untried - 1)
      continue
    }
    // Above the minimum, so that both sides get rows.
    const threshold = Math.fround(low + random() * (high - low))
    return [feature, threshold > low ? Math.min(threshold, high) : high]
  }
  return undefined
}

/** Returns the average path length of an unsuccessful search in a binary search tree of `count` values. */
function averagePathLength(count: number): number {
  if (count < 2) return 0
  let harmonic = 0
  for (let term = count - 1; term >= 1; term--) harmonic += 1 / term
  return 2 * harmonic - (2 * (count - 1)) / count
}

function refuseInvalid(rows: Rows, sampleSize: number): void {
  const refuse = (what: string, hint: string) => {
    throw new CodedError('DETECT_FOREST_ROWS', `cannot train a forest: ${what}`, { hint })
  }
  const count = rowCount(rows)
  if (rows.features < 1 || rows.features > maxFeatures)
    refuse(`rows with ${rows.features} features`, `Use between 1 and ${maxFeatures} features.`)
  if (!Number.isInteger(count))
    refuse(`${rows.values.length} values are not divisible into rows of ${rows.features}`, 'Pass complete rows.')
  if (count < 2) refuse(`only ${count} rows`, 'Train on at least two rows.')
  if (sampleSize < 2 || sampleSize > maxSampleSize)
    refuse(`a sample size of ${sampleSize}`, `Set forest.sampleSize between 2 and ${maxSampleSize}.`)
  const broken = rows.values.findIndex((value) => !Number.isFinite(value))
  if (broken >= 0)
    refuse(
      `row ${Math.floor(broken / rows.features)} feature ${broken % rows.features} is ${rows.values[broken]}`,
      'Replace missing values before training.',
    )
}

function swap(items: Uint32Array, left: number, right: number): void {
  const kept = items[left] as number
  items[left] = items[right] as number
  items[right] = kept
}
