import { resolve } from 'node:path'
import { modelFileSchema } from '@windlass/detect/model-schemas'
import { type ScoredFile, scoreFile as score } from '@windlass/detect/score-file'
import { type CommandContext, type CommandResult, exitCode } from '../../command.ts'
import { type FileFlags, fileOptionsOf } from '../../load/column-flags.ts'
import { type DetectorFlags, withDetector } from '../../operate/call-detector.ts'

interface ScoreFlags extends DetectorFlags, FileFlags {
  readonly export: string
  /** The ID of the model. */
  readonly model?: string
  readonly history?: string
}

const shownAnomalies = 20

/** Scores the transactions of a file with a model of the running detector, which learns nothing from them. */
export async function scoreFile(flags: ScoreFlags, context: CommandContext): Promise<CommandResult> {
  const input = {
    kind: 'file',
    path: resolve(context.directory, flags.export),
    ...fileOptionsOf(flags),
  } as const
  const path = `/api/v1/models/${encodeURIComponent(flags.model ?? 'active')}/file`
  const model = await withDetector(flags, context, (ask) => ask({ method: 'GET', path, answer: modelFileSchema }))
  const historyPath = flags.history === undefined ? undefined : resolve(context.directory, flags.history)
  const scored = await score({ input, historyPath, model, signal: context.interruption.drain })
  return { exitCode: scored.isComplete ? exitCode.done : exitCode.failed, data: scored, lines: scoredLines(scored) }
}

function anomalyLines({ score, hash, timestamp, payment, explanation }: ScoredFile['transactions'][number]): string[] {
  const time = new Date(1_000 * Number(timestamp)).toISOString()
  const dollars = payment?.usd === undefined ? '' : ` ${Math.round(payment.usd).toLocaleString('en')} dollars`
  const paid = payment === undefined ? '' : ` ${payment.payer} paid ${payment.recipient}${dollars}`
  return [`${score.toFixed(3)} ${hash}`, `  ${explanation}`, `  ${time}${paid}`]
}

function scoredLines({ model, transactions, notes }: ScoredFile): string[] {
  const anomalies = transactions.filter(({ isAnomaly }) => isAnomaly).sort((one, other) => other.score - one.score)
  return [
    ...anomalies.slice(0, shownAnomalies).flatMap(anomalyLines),
    ...notes.map((note) => `note: ${note}`),
    `${model} finds ${anomalies.length} of ${transactions.length} transactions unusual; --json lists every score`,
  ]
}
