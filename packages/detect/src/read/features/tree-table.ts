import { CodedError } from '@windlass/errors/coded-error'

/**
 * Decision trees, padded to complete binary trees of the same height and stored in flat arrays.
 *
 * Tree `t` starts at slot `t * 2^height`. Inner node `i` (the root is 1, slot 0 is unused) sends a row to `2i` if its
 * `splitFeature` is below `threshold`, else to `2i + 1`; below the last inner level, this number minus `2^height` is
 * the index of the leaf. If a branch ends early, infinite thresholds lead to the left, and all leaves below have the
 * same value. So every row takes the same number of steps, without branch mispredictions.
 */
export interface TreeTable {
  readonly trees: number
  /** Number of values in a row. */
  readonly features: number
  readonly height: number
  readonly splitFeature: Uint8Array
  readonly threshold: Float32Array
  readonly leafValue: Float32Array
}

/** A row-major table with `features` values per row, all finite. */
export interface Rows {
  readonly values: Float32Array
  readonly features: number
}

export function rowCount(rows: Rows): number {
  return rows.values.length / rows.features
}

/** Returns the known values of a feature, in ascending order. */
export function sortedColumn(rows: Rows, column: number): Float32Array {
  const all = Float32Array.from(
    { length: rowCount(rows) },
    (_, row) => rows.values[row * rows.features + column] as number,
  )
  return all.filter((value) => !Number.isNaN(value)).sort()
}

export function pickRows({ values, features }: Rows, rows: ArrayLike<number>): Rows {
  const picked = new Float32Array(rows.length * features)
  for (let at = 0; at < rows.length; at++) {
    const start = (rows[at] as number) * features
    picked.set(values.subarray(start, start + features), at * features)
  }
  return { values: picked, features }
}

/** Returns the rows from `first` up to, but not including, `end`. */
export function sliceRows({ values, features }: Rows, first: number, end?: number): Rows {
  return { values: values.subarray(first * features, end === undefined ? undefined : end * features), features }
}

export function joinRows(parts: readonly Rows[], features: number): Rows {
  const values = new Float32Array(parts.reduce((sum, part) => sum + part.values.length, 0))
  let at = 0
  for (const part of parts) {
    values.set(part.values, at)
    at += part.values.length
  }
  return { values, features }
}

/** Creates trees that consist of a single leaf, to be filled. */
export function emptyTrees(trees: number, features: number, height: number): TreeTable {
  const slots = trees << height
  return {
    trees,
    features,
    height,
    splitFeature: new Uint8Array(slots),
    threshold: new Float32Array(slots).fill(Number.POSITIVE_INFINITY),
    leafValue: new Float32Array(slots),
  }
}

/** Ends a branch of a tree at a node: gives all leaves below it the same value. */
export function endTree({ height, leafValue }: TreeTable, tree: number, node: number, value: number): void {
  const depth = 31 - Math.clz32(node)
  const firstLeaf = (tree << height) + ((node - (1 << depth)) << (height - depth))
  leafValue.fill(value, firstLeaf, firstLeaf + (1 << (height - depth)))
}

/** Rows that pass through one tree together. The rows and the tree fit into the L1 cache. */
const blockRows = 512

/**
 * Returns, for each row, the sum of the leaf values it reaches in the trees from `from` up to, but not including, `to`.
 * A row's sum does not depend on the other rows.
 *
 * @throws CodedError `DETECT_FOREST_FEATURES` if the number of features differs from the training rows.
 */
export function sumLeaves(table: TreeTable, rows: Rows, from = 0, to = table.trees): Float64Array {
  if (rows.features !== table.features)
    throw new CodedError(
      'DETECT_FOREST_FEATURES',
      `the forest was trained on rows with ${table.features} features, not ${rows.features}`,
      { hint: 'Train a new model, or score with the version that trained this one.' },
    )
  const count = rowCount(rows)
  const sums = new Float64Array(count)
  for (let first = 0; first < count; first += blockRows)
    for (let tree = from; tree < to; tree++)
      addLeaves(table, tree, rows, first, Math.min(count, first + blockRows), sums)
  return sums
}

/**
 * Adds the value of the leaf that each row reaches in one tree to `sums`. The steps of one row depend on each other, but
 * those of four rows overlap in the processor; V8 does not unroll an inner loop over them.
 */
function addLeaves(table: TreeTable, tree: number, rows: Rows, first: number, end: number, sums: Float64Array): void {
  const { splitFeature, threshold, leafValue, height } = table
  const { values, features } = rows
  const slot = tree << height
  const leaf = slot - (1 << height)
  let row = first
  for (; row + 4 <= end; row += 4) {
    const start0 = row * features
    const start1 = start0 + features
    const start2 = start1 + features
    const start3 = start2 + features
    let node0 = 1
    let node1 = 1
    let node2 = 1
    let node3 = 1
    for (let level = 0; level < height; level++) {
      node0 = child(node0, start0, slot, values, splitFeature, threshold)
      node1 = child(node1, start1, slot, values, splitFeature, threshold)
      node2 = child(node2, start2, slot, values, splitFeature, threshold)
      node3 = child(node3, start3, slot, values, splitFeature, threshold)
    }
    sums[row] = (sums[row] as number) + (leafValue[leaf + node0] as number)
    sums[row + 1] = (sums[row + 1] as number) + (leafValue[leaf + node1] as number)
    sums[row + 2] = (sums[row + 2] as number) + (leafValue[leaf + node2] as number)
    sums[row + 3] = (sums[row + 3] as number) + (leafValue[leaf + node3] as number)
  }
  for (; row < end; row++) {
    let node = 1
    for (let level = 0; level < height; level++)
      node = child(node, row * features, slot, values, splitFeature, threshold)
    sums[row] = (sums[row] as number) + (leafValue[leaf + node] as number)
  }
}

/** A plain function with many parameters, because V8 inlines it; a closure is a quarter slower. */
function child(
  node: number,
  start: number,
  slot: number,
  values: Float32Array,
  splitFeature: Uint8Array,
  threshold: Float32Array,
): number {
  const feature = splitFeature[slot + node] as number
  // In an integer sum, V8 converts the comparison to a number without a branch.
  return ((node << 1) + +((values[start + feature] as number) >= (threshold[slot + node] as number))) | 0
}
