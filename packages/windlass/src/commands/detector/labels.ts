import { labelSchema, labelsSchema, suggestionsSchema } from '@windlass/detect/label-schemas'
import { mayFail } from '@windlass/errors/may-fail'
import { type CommandContext, type CommandResult, done } from '../../command.ts'
import { type DetectorFlags, withDetector } from '../../operate/call-detector.ts'
import { tableLines } from '../../reporters/text-layout.ts'
import { changingLabels } from './change-labels.ts'

const path = '/api/v1/labels'
const pageSize = 1_000
const dayMs = 24 * 60 * 60 * 1000

/** Lists the labels that people gave to transactions, and what the detector learned from each. */
export function listLabels(flags: DetectorFlags, context: CommandContext): Promise<CommandResult> {
  return withDetector(flags, context, async (ask) => {
    let { labels, total } = await ask({ method: 'GET', path, answer: labelsSchema })
    for (let skip = labels.length; skip < total; skip += pageSize) {
      const earlier = await ask({ method: 'GET', path: `${path}?limit=${pageSize}&skip=${skip}`, answer: labelsSchema })
      labels = [...earlier.labels, ...labels]
    }
    const rows = labels.map(({ hash, label, labelledAtMs, expiresAtMs, author = '-', note = '' }) => [
      hash,
      label,
      new Date(labelledAtMs).toISOString(),
      expiresAtMs === undefined ? 'never' : new Date(expiresAtMs).toISOString(),
      author,
      note,
    ])
    const [header = '', ...listed] = tableLines([['TRANSACTION', 'LABEL', 'WHEN', 'EXPIRES', 'BY', 'NOTE'], ...rows])
    const learned = listed.flatMap((line, row) => [line, `  ${labels[row]?.lesson ?? ''}`.trimEnd()])
    const lines = rows.length === 0 ? ['no labels yet'] : [header, ...learned]
    return done({ labels }, lines)
  })
}

/** Labels a transaction as an attack or as benign, and says what the detector learns from it. */
export function addLabel(
  options: DetectorFlags & {
    readonly hash: string
    readonly label: string
    readonly note?: string
    readonly author?: string
    /** Days from now. */
    readonly expires?: number
  },
  context: CommandContext,
): Promise<CommandResult> {
  const { hash, label, note, author, expires, ...flags } = options
  return withDetector(flags, context, async (ask) => {
    const expiresAtMs = expires && Math.round(Date.now() + expires * dayMs)
    const body = { hash, label, note, author, expiresAtMs }
    const added = await changingLabels(ask)({ method: 'POST', path, body, answer: labelSchema })
    // The label is stored, whether or not its effect can be read.
    const latest = await ask({ method: 'GET', path: `${path}?limit=10`, answer: labelsSchema }).catch(mayFail())
    const lesson = latest?.labels.find((one) => one.hash === added.hash)?.lesson
    return done(added, [`${hash} is labelled ${label}`, ...(lesson ? [lesson] : [])])
  })
}

/** Removes a label, and what the detector learned from it. */
export function removeLabel(
  { hash, ...flags }: DetectorFlags & { readonly hash: string },
  context: CommandContext,
): Promise<CommandResult> {
  return withDetector(flags, context, async (ask) => {
    const request = { method: 'DELETE', path: `${path}/${encodeURIComponent(hash)}`, answer: labelSchema } as const
    const data = await changingLabels(ask)(request)
    return done(data, [`${hash} has no label any more`])
  })
}

/** Suggests which transactions to label next. */
export function suggestLabels(
  { limit, ...flags }: DetectorFlags & { readonly limit: number },
  context: CommandContext,
): Promise<CommandResult> {
  return withDetector(flags, context, async (ask) => {
    const request = { method: 'GET', path: `${path}/suggestions?limit=${limit}` } as const
    const { transactions } = await ask({ ...request, answer: suggestionsSchema })
    const lines = transactions.flatMap(({ hash, explanation = 'Its score reached the threshold.' }) => [
      hash,
      `  ${explanation}`,
    ])
    return done({ transactions }, lines.length === 0 ? ['nothing to label: no alert without a label is listed'] : lines)
  })
}
