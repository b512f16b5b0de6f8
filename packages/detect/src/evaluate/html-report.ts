import { type Ranking, thresholds } from '../models/metrics.ts'
import { severities } from '../store/severity.ts'
import type { Evaluation } from './evaluate.ts'
import type { Figure } from './evaluate-labelled.ts'
import type { RealReport } from './evaluate-real.ts'

/** Both coordinates from 0 to 1. */
type Points = readonly (readonly [number, number])[]

const size = 360
const colours = ['#2563eb', '#dc2626', '#059669', '#d97706', '#7c3aed']

/** Renders a report with tables and curves as a self-contained HTML page. */
export function htmlReport(evaluation: Evaluation): string {
  const title = htmlText(`Detector on ${evaluation.data}`)
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${title}</title>
<style>
body { font: 16px/1.5 system-ui, sans-serif; max-width: 60rem; margin: 2rem auto; padding: 0 1rem; color: #1f2937 }
table { border-collapse: collapse; margin: 1rem 0 } th, td { padding: .3rem .8rem; text-align: left; border-bottom: 1px solid #e5e7eb }
td + td { text-align: right } figure { display: inline-block; margin: 1rem 2rem 1rem 0 }
</style>
<h1>${title}</h1>
${evaluation.kind === 'attacks' ? attacksPart(evaluation) : labelledPart(evaluation)}
</html>
`
}

function attacksPart(evaluation: Extract<Evaluation, { kind: 'attacks' }>): string {
  const { pipeline, forest, curve, alertsPerDay, transactions, seeds } = evaluation
  const most = Math.max(...curve.map((point) => point.alertsPerDay))
  const rows = pipeline.attacks.map(({ attack, found, instances, medianTransaction = '-' }, index) => {
    const byForest = forest.attacks[index]?.found ?? 0
    return [attack, `${found} of ${instances}`, `${medianTransaction}`, `${byForest} of ${instances}`]
  })
  const points: Points = curve.map((point) => [point.alertsPerDay / most, point.found])
  const real = (evaluation.real ? realTables(evaluation.real) : []).map(
    ({ title, rows: [header = [], ...cells] }) => `<p>${htmlText(title)}</p>\n${table(header, cells)}\n`,
  )
  return `${real.join('')}<p>${transactions.toLocaleString('en')} real transactions with simulated attacks of ${seeds} seeds. Budget: ${alertsPerDay} alerts a day;
raised on ordinary transactions: ${Math.round(pipeline.alertsPerDay)}, by the forest alone with a fixed threshold ${Math.round(forest.alertsPerDay)}.</p>
${table(['attack', 'found', 'at transaction (median)', 'found by the forest alone'], rows)}
${figure('Attacks found by alerts a day', `0 to ${most} alerts a day`, new Map([['all attacks', points]]))}`
}

function labelledPart(evaluation: Extract<Evaluation, { kind: 'labelled' }>): string {
  const { methods, rows, anomalies, budget, notes, seeds } = evaluation
  const cells = methods.map(({ method, rocAuc, averagePrecision, precisionAtBudget }) => [
    method,
    ...[rocAuc, averagePrecision, precisionAtBudget].map(figureText),
  ])
  const curves = (pointOf: (found: number, wrong: number, precision: number) => readonly [number, number]) =>
    new Map(methods.map(({ method, ranking }) => [method, curveOf(ranking, pointOf)]))
  return `<p>${rows.toLocaleString('en')} later rows, ${anomalies} of them anomalies; ${seeds} seeds. ${htmlText(notes.join('; '))}</p>
${table(['method', 'ROC-AUC', 'average precision', `precision at ${budget} alerts`], cells)}
${figure(
  'ROC',
  'share of ordinary rows',
  curves((found, wrong) => [wrong, found]),
)}
${figure(
  'Precision by recall',
  'share of anomalies found',
  curves((found, _, precision) => [found, precision]),
)}`
}

function curveOf(
  ranking: Ranking,
  pointOf: (found: number, wrong: number, precision: number) => readonly [number, number],
) {
  const steps = thresholds(ranking)
  const last = steps.at(-1) ?? { anomalies: 1, ordinary: 1 }
  return steps.map(({ anomalies, ordinary }) =>
    pointOf(anomalies / last.anomalies, ordinary / last.ordinary, anomalies / Math.max(1, anomalies + ordinary)),
  )
}

/** Formats the mean and the range over the seeds. */
export function figureText({ mean, least, most }: Figure): string {
  const range = most - least < 0.0005 ? '' : ` (${least.toFixed(3)} to ${most.toFixed(3)})`
  return `${mean.toFixed(3)}${range}`
}

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[], tag: string) =>
    `<tr>${cells.map((cell) => `<${tag}>${htmlText(cell)}</${tag}>`).join('')}</tr>`
  return `<table>${line(header, 'th')}${rows.map((row) => line(row, 'td')).join('\n')}</table>`
}

function figure(title: string, across: string, curves: ReadonlyMap<string, Points>): string {
  const parts = [...curves].map(([name, points], index) => {
    const colour = colours[index % colours.length]
    const path = points.map(([x, y]) => `${(x * size).toFixed(1)},${((1 - y) * size).toFixed(1)}`).join(' ')
    const line = `<polyline fill="none" stroke="${colour}" stroke-width="2" points="${path}"/>`
    return { line, legend: `<br><span style="color:${colour}">${htmlText(name)}</span>` }
  })
  return `<figure><figcaption><b>${title}</b>${parts.map(({ legend }) => legend).join('')}</figcaption>
<svg width="${size}" height="${size}" viewBox="-2 -2 ${size + 4} ${size + 4}"><rect width="${size}" height="${size}" fill="none" stroke="#9ca3af"/>${parts.map(({ line }) => line).join('')}</svg>
<br>${across}</figure>`
}

function htmlText(text: string): string {
  return text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`)
}

/** Returns the figures on real blocks as tables, each with its header as the first row. */
export function realTables({ data, blocks, falseAlerts, exploits }: RealReport): { title: string; rows: string[][] }[] {
  const alertRows = falseAlerts.map(({ replay, transactions, alerts }) => [
    replay,
    ...severities.map((severity) => `${alerts[severity]}`),
    ((10_000 * (alerts.high + alerts.critical)) / transactions).toFixed(1),
  ])
  const exploitRows = exploits.map(({ exploit, instances, withBalance, withoutHistory }) => [
    exploit,
    `${withBalance} of ${instances}`,
    `${withoutHistory} of ${instances}`,
  ])
  return [
    {
      title: `alerts on ${falseAlerts[0]?.transactions} real transactions in ${blocks} blocks of ${data}, all counted as false`,
      rows: [['blocks', ...severities, 'high or critical per 10,000'], ...alertRows],
    },
    {
      title:
        'exploits after these blocks that raised a high or critical alert; they are rebuilt, and real ones vary more',
      rows: [['exploit', 'balance known', 'without history'], ...exploitRows],
    },
  ]
}
