import { generatedInputs } from '@windlass/interfaces/testing/generated-inputs'
import fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { growForest } from '../../testing/grow-forest.ts'
import { readLabelledSet } from '../../testing/labelled-set.ts'
import { randomRows } from '../../testing/random-rows.ts'
import { type Rows, rowCount } from '../read/features/tree-table.ts'
import { scoreRows } from './isolation-forest.ts'
import { rocAuc } from './metrics.ts'
import { seededRandom } from './random.ts'

const small = { trees: 20, sampleSize: 16, seed: 1 }

function rowsOf(rows: readonly (readonly number[])[]): Rows {
  return { values: Float32Array.from(rows.flat()), features: rows[0]?.length ?? 0 }
}

describe('for any rows', () => {
  test('every score lies strictly between 0 and 1', () => {
    fc.assert(
      fc.property(randomRows(), (rows) => {
        for (const score of scoreRows(growForest({ rows, ...small }), rows)) {
          expect(score).toBeGreaterThan(0)
          expect(score).toBeLessThan(1)
        }
      }),
    )
  })

  test('the score of a row does not depend on its position or on the other rows', () => {
    fc.assert(
      fc.property(randomRows(), fc.integer(), (rows, seed) => {
        const forest = growForest({ rows, ...small })
        const scores = scoreRows(forest, rows)
        const random = seededRandom({ seed: seed >>> 0, stream: 0 })
        const order = Array.from(scores.keys()).sort(() => random() - 0.5)
        const { features } = rows
        const moved = order.flatMap((row) => [...rows.values.subarray(row * features, (row + 1) * features)])
        expect([...scoreRows(forest, { values: Float32Array.from(moved), features })]).toEqual(
          order.map((row) => scores[row]),
        )
      }),
    )
  })

  test('the same seed gives the same forest', () => {
    fc.assert(
      fc.property(randomRows(), fc.nat(), (rows, seed) => {
        expect(growForest({ rows, ...small, seed })).toEqual(growForest({ rows, ...small, seed }))
      }),
      { numRuns: generatedInputs(30) },
    )
  })

  test('duplicate rows have the same score', () => {
    fc.assert(
      fc.property(randomRows({ maxRows: 20 }), (rows) => {
        const twice = { values: Float32Array.from([...rows.values, ...rows.values]), features: rows.features }
        const scores = [...scoreRows(growForest({ rows: twice, ...small }), twice)]
        expect(scores.slice(rowCount(rows))).toEqual(scores.slice(0, rowCount(rows)))
      }),
    )
  })

  test('an outlier scores higher than every row of a cluster', () => {
    const coordinate = fc.double({ min: 0, max: 1, noNaN: true })
    const cluster = fc.array(fc.tuple(coordinate, coordinate), {
      minLength: 30,
      maxLength: 100,
    })
    fc.assert(
      fc.property(cluster, fc.nat(), (points, seed) => {
        const rows = rowsOf([...points, [1000, -1000]])
        const scores = scoreRows(growForest({ rows, trees: 50, sampleSize: 256, seed }), rows)
        expect(scores[points.length]).toBeGreaterThan(Math.max(...scores.subarray(0, points.length)))
      }),
    )
  })
})

test('different seeds give different forests', () => {
  const rows = rowsOf(Array.from({ length: 50 }, (_, row) => [row, (row * 7) % 50]))
  expect(growForest({ rows, ...small, seed: 1 })).not.toEqual(growForest({ rows, ...small, seed: 2 }))
})

test('a tree does not depend on the number of trees', () => {
  const rows = rowsOf(Array.from({ length: 50 }, (_, row) => [row, (row * 7) % 50]))
  const few = growForest({ rows, ...small, trees: 3 })
  const many = growForest({ rows, ...small, trees: 9 })
  expect(many.threshold.subarray(0, few.threshold.length)).toEqual(few.threshold)
})

test('identical rows score 0.5', () => {
  const rows = rowsOf(Array.from({ length: 40 }, () => [3, 3]))
  for (const score of scoreRows(growForest({ rows, ...small }), rows)) expect(score).toBeCloseTo(0.5, 6)
})

test('a constant feature is never used for a split', () => {
  const rows = rowsOf(Array.from({ length: 40 }, (_, row) => [7, row]))
  const forest = growForest({ rows, ...small })
  const splits = forest.splitFeature.filter((_, slot) => Number.isFinite(forest.threshold[slot]))
  expect(new Set(splits)).toEqual(new Set([1]))
})

test('separates adjacent floating-point numbers', () => {
  const rows = rowsOf([...Array.from({ length: 15 }, () => [1]), [1 + 2 ** -23]])
  const scores = scoreRows(growForest({ rows, ...small }), rows)
  expect(scores[15]).toBeGreaterThan(scores[0] as number)
})

describe.each([
  { trees: 1, sampleSize: 2, rows: 2 },
  { trees: 3, sampleSize: 5000, rows: 3000 },
  { trees: 7, sampleSize: 256, rows: 1031 },
  { trees: 130, sampleSize: 64, rows: 500 },
])('with $trees trees of $sampleSize from $rows rows', ({ trees, sampleSize, rows: count }) => {
  const random = seededRandom({ seed: 5, stream: 5 })
  const rows = rowsOf(Array.from({ length: count }, () => [random(), random()]))
  const forest = growForest({ rows, trees, sampleSize, seed: 1 })

  test('rows have the same score in a block as alone', () => {
    const together = scoreRows(forest, rows)
    for (const row of [0, 1, count - 1])
      expect(scoreRows(forest, { values: rows.values.slice(2 * row, 2 * row + 2), features: 2 })[0]).toBe(together[row])
  })

  test('the height is the limit for the sample size', () => {
    expect(forest.height).toBe(Math.ceil(Math.log2(Math.min(sampleSize, count))))
  })
})

test('rejects invalid rows with the reason', () => {
  const grow = (rows: Rows, sampleSize = 16) => growForest({ rows, trees: 1, sampleSize, seed: 1 })
  const refused = (message: RegExp) =>
    expect.objectContaining({ code: 'DETECT_FOREST_ROWS', message: expect.stringMatching(message) })
  expect(() => grow(rowsOf([[1]]))).toThrow(refused(/1 rows/))
  expect(() =>
    grow(
      rowsOf([
        [1, 2],
        [Number.NaN, 1],
      ]),
    ),
  ).toThrow(refused(/row 1 feature 0 is NaN/))
  expect(() => grow({ values: new Float32Array(5), features: 2 })).toThrow(
    refused(/5 values are not divisible into rows of 2/),
  )
  expect(() => grow({ values: new Float32Array(600), features: 300 })).toThrow(refused(/300 features/))
  expect(() => grow(rowsOf([[1], [2]]), 70_000)).toThrow(refused(/sample size of 70000/))
})

test('rejects rows with another number of features than the training rows', () => {
  const forest = growForest({
    rows: rowsOf([
      [1, 2],
      [3, 4],
    ]),
    ...small,
  })
  expect(() => scoreRows(forest, rowsOf([[1]]))).toThrow(expect.objectContaining({ code: 'DETECT_FOREST_FEATURES' }))
})

/**
 * The published ROC-AUC of isolation forests is about 0.93 (cardio), 0.86 (mammography) and 0.98 (thyroid). The medians
 * of this one over 20 seeds are 0.92, 0.86 and 0.98. The bounds are the results of the worst of these seeds.
 */
test.each([
  { name: '6_cardio', atLeast: 0.9 },
  { name: '23_mammography', atLeast: 0.845 },
  { name: '38_thyroid', atLeast: 0.97 },
] as const)('finds the labelled anomalies of $name with an AUROC of $atLeast', async ({ name, atLeast }) => {
  const { rows, isAnomaly } = await readLabelledSet(name)
  for (const seed of [1, 2, 3]) {
    const forest = growForest({ rows, trees: 100, sampleSize: 256, seed })
    expect(rocAuc({ scores: scoreRows(forest, rows), labels: isAnomaly })).toBeGreaterThan(atLeast)
  }
})
