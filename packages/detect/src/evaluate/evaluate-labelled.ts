import { describePayments } from '../analyse/habits/describe-payments.ts'
import { Pipeline } from '../analyse/pipeline.ts'
import { averagePrecision, precisionAt, type Ranking, rocAuc } from '../models/metrics.ts'
import { fillMissing, mediansOf, scoreByModel, scoreByTrees } from '../models/model.ts'
import { seededRandom } from '../models/random.ts'
import { labelModelFeatures, trainForest, trainOnLabels } from '../models/train-model.ts'
import { encodeRows, transactionFeatureNames } from '../read/features/encode-rows.ts'
import type { FeatureSubject } from '../read/features/feature-subject.ts'
import { type Rows, sliceRows } from '../read/features/tree-table.ts'
import { allAtOnce } from '../read/waiting/in-turns.ts'
import { detectorSettingsSchema } from '../schemas/detector-config.ts'
import type { LabelledRows } from './read-labelled.ts'

/** A metric over several seeds. */
export interface Figure {
  readonly mean: number
  readonly least: number
  readonly most: number
}

interface LabelledFigures {
  readonly method: string
  readonly rocAuc: Figure
  readonly averagePrecision: Figure
  readonly precisionAtBudget: Figure
  /** Ranking with the first seed, for curves. */
  readonly ranking: Ranking
}

export interface LabelledReport {
  /** Number of scored rows. */
  readonly rows: number
  readonly anomalies: number
  /** Number of alerts in the budget. */
  readonly budget: number
  readonly methods: readonly LabelledFigures[]
  /** Whether the models used the features of a running detector. */
  readonly isDeployable: boolean
  readonly notes: readonly string[]
}

export const notDeployableNote =
  'these models cannot be deployed: they use columns of this data, and a detector uses only the features of transactions'

const knownLabels = 0.05
/** Alert budget as a share of the rows. */
export const budgetShare = 0.01

const { forest: settings } = detectorSettingsSchema.parse({})

/** Trains the models of the detector on the earlier half of the rows and scores the later one. */
export function evaluateLabelled(data: LabelledRows, seeds: readonly number[], alertsPerDay: number): LabelledReport {
  const transactions = data.transactions && describePayments(data.transactions)
  const isDeployable = transactions !== undefined
  const forestRows = isDeployable ? encodeRows(transactions) : logarithmsOf(data)
  const { values, features } = isDeployable ? fillMissing(forestRows, mediansOf(forestRows)) : data
  const names = isDeployable ? transactionFeatureNames : data.names
  const middle = data.labels.length >> 1
  const labels = data.labels.slice(middle)
  const budget = Math.max(1, Math.round(budgetShare * labels.length))
  const methods: LabelledFigures[] = []
  const measure = (method: string, scoreOf: (seed: number) => ArrayLike<number>) => {
    const rankings = seeds.map((seed) => ({ scores: scoreOf(seed), labels }))
    methods.push(figuresOf(method, rankings, budget))
  }
  const single = names.flatMap((name, column) =>
    [1, -1].map((sign) => {
      const scores = Float64Array.from(
        labels,
        (_, row) => sign * (values[(middle + row) * features + column] as number),
      )
      return { name: `${sign > 0 ? 'high' : 'low'} ${name} alone`, scores, area: rocAuc({ scores, labels }) }
    }),
  )
  const [best] = single.sort((one, other) => other.area - one.area)
  const scoreByForest = isDeployable ? scoreByModel : scoreByTrees
  const forestOf = (seed: number) =>
    allAtOnce(trainForest(sliceRows(forestRows, 0, middle), { ...settings, trees: 300, seed }, 0))
  const labelRows = transactions === undefined ? data : encodeRows(transactions, labelModelFeatures)
  const learned = (share: number) => (seed: number) => {
    const random = seededRandom({ seed, stream: 0 })
    const isAttack = data.labels.slice(0, middle).map((label) => random() < share && label)
    const model = allAtOnce(trainOnLabels({ rows: sliceRows(labelRows, 0, middle), isAttack, seed, trainedAtMs: 0 }))
    return scoreByModel(model, sliceRows(labelRows, middle))
  }
  const detector = (subjects: readonly FeatureSubject[]) => (seed: number) =>
    new Pipeline({ alertsPerDay, models: [{ id: 'isolation-forest', ...forestOf(seed) }] })
      .analyze(subjects)
      .slice(middle)
      .map((analysis) => analysis?.score ?? 0)
  if (best !== undefined) measure(best.name, () => best.scores)
  if (transactions !== undefined) measure('the detector, no labels', detector(transactions))
  measure('isolation forest, no labels', (seed) => scoreByForest(forestOf(seed), sliceRows(forestRows, middle)))
  measure(`boosted trees, ${100 * knownLabels} % of the labels`, learned(knownLabels))
  measure('boosted trees, all labels', learned(1))
  const notes = isDeployable ? data.notes : [...data.notes, notDeployableNote]
  return { rows: labels.length, anomalies: labels.filter(Boolean).length, budget, methods, isDeployable, notes }
}

/** Computes the figures of a method from its rankings, one for each seed. */
export function figuresOf(
  method: string,
  rankings: readonly Ranking[],
  budget: number,
  average = (measure: (ranking: Ranking) => number, ranking: Ranking) => measure(ranking),
): LabelledFigures {
  const figureOf = (measure: (ranking: Ranking) => number): Figure => {
    const values = rankings.map((ranking) => average(measure, ranking))
    const sum = values.reduce((total, value) => total + value, 0)
    return { mean: sum / values.length, least: Math.min(...values), most: Math.max(...values) }
  }
  return {
    method,
    rocAuc: figureOf(rocAuc),
    averagePrecision: figureOf(averagePrecision),
    precisionAtBudget: figureOf((ranking) => precisionAt(ranking, budget)),
    ranking: rankings[0] ?? { scores: [], labels: [] },
  }
}

/** A forest splits uniformly in the range of a feature, so amounts need a logarithmic scale. */
function logarithmsOf({ values, features }: Rows): Rows {
  return { values: values.map((value) => Math.sign(value) * Math.log10(1 + Math.abs(value))), features }
}
