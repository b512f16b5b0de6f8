import { writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { type Evaluation, evaluate as evaluateDetector } from '@windlass/detect/evaluate'
import type { RealReport } from '@windlass/detect/evaluate-real'
import { figureText, htmlReport, realTables } from '@windlass/detect/evaluation-report'
import { type CommandContext, type CommandResult, done } from '../../command.ts'
import { tableLines } from '../../reporters/text-layout.ts'

interface EvaluateFlags {
  readonly file: string | undefined
  /** Alerts per day. */
  readonly budget: number
  readonly seeds: number
  readonly label?: string
  readonly report?: string
}

/** Measures what the detector finds, on simulated attacks or on labelled data. */
export async function evaluate(options: EvaluateFlags, context: CommandContext): Promise<CommandResult> {
  const { file, budget, seeds, label, report } = options
  const { stderr } = context.terminal
  const evaluation = await evaluateDetector({
    path: file === undefined ? undefined : resolve(context.directory, file),
    label,
    alertsPerDay: budget,
    seeds,
    signal: context.interruption.drain,
    onProgress: (done) => stderr.isTerminal && stderr.write(`${done}\n`),
  })
  if (report !== undefined) await writeFile(resolve(context.directory, report), htmlReport(evaluation))
  return done(plainResult(evaluation), evaluationLines(evaluation))
}

/** Omits the scores of single rows. */
function plainResult(evaluation: Evaluation): object {
  if (evaluation.kind === 'attacks') return evaluation
  return { ...evaluation, methods: evaluation.methods.map(({ ranking: _, ...figures }) => figures) }
}

function evaluationLines(evaluation: Evaluation): readonly string[] {
  if (evaluation.kind === 'attacks') {
    const { data, transactions, seeds, alertsPerDay, pipeline, forest, ordinary } = evaluation
    const rows = pipeline.attacks.map(({ attack, found, instances, medianTransaction }, index) => [
      attack,
      `${found} of ${instances}`,
      `${medianTransaction ?? '-'}`,
      `${forest.attacks[index]?.found ?? 0} of ${instances}`,
    ])
    return [
      ...(evaluation.real === undefined ? [] : realLines(evaluation.real)),
      `${transactions} transactions of ${data}, one attack of each kind for each of ${seeds} seeds, budget ${alertsPerDay} alerts per day`,
      '',
      ...tableLines([['attack', 'found', 'at transaction', 'forest alone'], ...rows]),
      '',
      ...tableLines([
        ['ordinary event', 'alerts'],
        ...ordinary.map(({ attack, found, instances }) => [attack, `${found} of ${instances}`]),
      ]),
      '',
      `alerts per day on ordinary transactions: ${Math.round(pipeline.alertsPerDay)}, forest alone ${Math.round(forest.alertsPerDay)}`,
    ]
  }
  const { data, rows, anomalies, seeds, budget, methods, notes } = evaluation
  const cells = methods.map(({ method, rocAuc, averagePrecision, precisionAtBudget }) => [
    method,
    ...[rocAuc, averagePrecision, precisionAtBudget].map(figureText),
  ])
  return [
    `the last ${rows} rows of ${data}, ${anomalies} of them anomalies; mean and range of ${seeds} seeds`,
    '',
    ...tableLines([['method', 'ROC-AUC', 'average precision', `precision at ${budget} alerts`], ...cells]),
    ...(notes.length > 0 ? ['', ...notes] : []),
  ]
}

function realLines(real: RealReport): readonly string[] {
  return realTables(real).flatMap(({ title, rows }) => [title, '', ...tableLines(rows), ''])
}
