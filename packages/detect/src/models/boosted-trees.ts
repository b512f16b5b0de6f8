import { emptyTrees, endTree, type Rows, sortedColumn, sumLeaves, type TreeTable } from '../read/features/tree-table.ts'
import type { Steps } from '../read/waiting/in-turns.ts'
import { seededRandom } from './random.ts'

/**
 * Trees that each correct the previous ones. The log-odds of a row are `prior` plus the sum of the leaves it reaches.
 */
export interface BoostedTrees extends TreeTable {
  /** Log-odds of the label without any tree. */
  readonly prior: number
}

/** Small trees on subsets of rows and features prevent overfitting, since there are few labels. */
const trees = 100
const height = 3
const learningRate = 0.05
const rowShare = 0.7
const featureShare = 0.3
/** L2 regularisation: added to the weight of a leaf, which reduces the effect of leaves with few rows. */
const shrinkage = 5
/** Minimum weight of a leaf. A row weighs p * (1 - p), at most 0.25. */
const minLeafWeight = 1
/** Number of ranges of each feature between which a tree may split. */
const bins = 64

/**
 * Trains gradient-boosted trees with logistic loss (Friedman 2001) and second-order leaf values, with a pause after each
 * tree.
 */
export function* boostedTreesInSteps(rows: Rows, labels: readonly boolean[], seed: number): Steps<BoostedTrees> {
  const { values, features } = rows
  const random = seededRandom({ seed, stream: 0 })
  const positive = labels.filter(Boolean).length
  const table = {
    ...emptyTrees(trees, features, height),
    prior: Math.log((positive + 1) / (labels.length - positive + 1)),
  }
  const edges = Array.from({ length: features }, (_, feature) => edgesOf(rows, feature))
  const varying = edges.flatMap(({ length }, feature) => (length > 0 ? [feature] : []))
  const binOf = values.map(
    (value, at) => (edges[at % features] as Float32Array).findLastIndex((edge) => value >= edge) + 1,
  )
  const sums = new Float64Array(labels.length).fill(table.prior)
  const gradients = new Float64Array(labels.length)
  const weights = new Float64Array(labels.length)

  const grow = (tree: number, node: number, members: Uint32Array, chosen: readonly number[]): void => {
    let [gradient, weight] = [0, 0]
    for (const row of members) {
      gradient += gradients[row] as number
      weight += weights[row] as number
    }
    let best = { feature: -1, bin: 0, gain: gradient ** 2 / (weight + shrinkage) + 1e-6 }
    for (const feature of node < 1 << height ? chosen : []) {
      const [gradientOf, weightOf] = [new Float64Array(bins), new Float64Array(bins)]
      for (const row of members) {
        const bin = binOf[row * features + feature] as number
        gradientOf[bin] = (gradientOf[bin] as number) + (gradients[row] as number)
        weightOf[bin] = (weightOf[bin] as number) + (weights[row] as number)
      }
      let [left, leftWeight] = [0, 0]
      for (let bin = 0; bin < (edges[feature]?.length ?? 0); bin++) {
        left += gradientOf[bin] as number
        leftWeight += weightOf[bin] as number
        if (Math.min(leftWeight, weight - leftWeight) < minLeafWeight) continue
        const gain = left ** 2 / (leftWeight + shrinkage) + (gradient - left) ** 2 / (weight - leftWeight + shrinkage)
        if (gain > best.gain) best = { feature, bin, gain }
      }
    }
    const { feature, bin } = best
    if (feature < 0) {
      endTree(table, tree, node, (learningRate * gradient) / (weight + shrinkage))
      return
    }
    table.splitFeature[(tree << height) + node] = feature
    table.threshold[(tree << height) + node] = edges[feature]?.[bin] as number
    const sideOf = (row: number) => Number((binOf[row * features + feature] as number) > bin)
    for (const side of [0, 1]) {
      const some = members.filter((row) => sideOf(row) === side)
      grow(tree, 2 * node + side, some, chosen)
    }
  }

  for (let tree = 0; tree < trees; tree++) {
    for (let row = 0; row < labels.length; row++) {
      const probability = logistic(sums[row] as number)
      gradients[row] = Number(labels[row]) - probability
      weights[row] = probability * (1 - probability)
    }
    const members = Uint32Array.from(labels.keys()).filter(() => random() < rowShare)
    const order = varying.map((feature) => ({ feature, place: random() })).sort((one, other) => one.place - other.place)
    const chosen = order.slice(0, Math.max(2, Math.round(featureShare * varying.length))).map(({ feature }) => feature)
    grow(tree, 1, members, chosen)
    for (const [row, change] of sumLeaves(table, rows, tree, tree + 1).entries())
      sums[row] = (sums[row] as number) + change
    yield
  }
  return table
}

/** Returns the probability of the label for each row. */
export function scoreBoosted(boosted: BoostedTrees, rows: Rows): Float64Array {
  return sumLeaves(boosted, rows).map((sum) => logistic(boosted.prior + sum))
}

/** Returns the lower edges of all bins except the first, so that bins have about equal numbers of rows. */
function edgesOf(rows: Rows, feature: number): Float32Array {
  const column = sortedColumn(rows, feature)
  const [lowest = 0, highest = 0] = [column[0], column.at(-1)]
  const quantiles = Array.from(
    { length: bins - 1 },
    (_, edge) => column[Math.floor(((edge + 1) * column.length) / bins)] as number,
  )
  const edges = new Set(quantiles.filter((value) => value > lowest))
  // If nearly all rows have the lowest value, put the highest value into its own bin.
  if (edges.size === 0 && highest > lowest) edges.add(highest)
  return Float32Array.from(edges)
}

function logistic(value: number): number {
  return 1 / (1 + Math.exp(-value))
}
