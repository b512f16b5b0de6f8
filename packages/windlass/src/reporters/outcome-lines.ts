import { roughDurationText } from '@windlass/interfaces/duration-text'
import { harmlessRemark, isRisk } from '@windlass/rollout/unverified'
import { type Verdict, verdictLines } from '@windlass/rollout/verdict-schema'

/** The log is shortened to keep a failure within this many lines. Warnings and next steps never are. */
const mostFailureLines = 12
const mostLogLines = 4
const longestLogLine = 300

/** Tells that a change has completed. The last line has the verdict, the time and the addresses. `subject` is `Release 2`. */
export function successLines(
  subject: string,
  { outcome, unverified, untestedServices }: Verdict,
  { tookMs, addresses = [] }: { readonly tookMs: number; readonly addresses?: readonly string[] | undefined },
): readonly string[] {
  if (outcome === 'failed') return [`${subject} has failed, and stays in effect (${roughDurationText(tookMs)}).`]
  const remarks = new Set(unverified.flatMap((one) => harmlessRemark(one) ?? []))
  const state = successInWords(unverified)
  const untested = untestedServices ? `; no test request has passed for ${untestedServices.join(', ')}` : ''
  return [
    ...remarks,
    `${subject} ${state} (${roughDurationText(tookMs)})${untested}. ${addresses.join('; ')}`.trimEnd(),
  ]
}

function successInWords(unverified: Verdict['unverified']): string {
  if (unverified.length === 0) return 'is verified'
  if (unverified.some(isRisk)) return 'is complete, but not verified'
  return unverified.some(({ kind }) => kind === 'first-start') ? 'is ready' : 'is otherwise verified'
}

interface FailureDetails {
  readonly handled?: readonly string[]
  readonly notes?: readonly string[]
  /** Replaces the line that says what serves. */
  readonly serving?: string | undefined
}

/** Tells a failure once: its cause, the log that shows it, how it was `handled`, and what serves. The next steps follow later. */
export function failureLines(
  subject: string,
  verdict: Verdict,
  { handled = [], notes = [], serving = servingLine(verdict) }: FailureDetails,
): readonly string[] {
  const { what, log } = causeAndLog(verdict)
  const after = [...handled, serving, ...notes]
  // The first line and the one that names the details come on top of these.
  const room = mostFailureLines - 2 - after.length - verdictLines(verdict, String).length
  const count = Math.max(1, Math.min(mostLogLines, room))
  return [`${subject} failed: ${what}`, ...log.slice(-count).map(quotedLogLine), ...after]
}

/** Shows the end of the log of the component at fault, unless the `printed` lines quote it already. */
export function unquotedLogLines({ cause, logLines }: Verdict, printed: readonly string[]): readonly string[] {
  const log = logLines.filter((line) => line.trim() !== '')
  const isQuoted = log.some((line) => printed.some((text) => text.includes(line.trim().slice(0, longestLogLine))))
  if (isQuoted || log.length === 0 || cause?.component === undefined || cause.parts) return []
  return [`The last lines of ${cause.component}:`, ...log.slice(-mostLogLines).map(quotedLogLine)]
}

function quotedLogLine(line: string): string {
  return `  ${line.length > longestLogLine ? `${line.slice(0, longestLogLine)} …` : line}`
}

/** If the cause quotes a program, the log ends with that line instead. */
function causeAndLog({ cause, logLines }: Verdict): { readonly what: string; readonly log: readonly string[] } {
  const log = logLines.filter((line) => line.trim() !== '')
  if (cause?.parts === undefined) return { what: cause?.what ?? 'the cause is unknown.', log }
  const { summary, quote } = cause.parts
  const decisive = log.findLastIndex((line) => line.trim() === quote)
  return { what: summary, log: decisive < 0 ? [quote] : log.slice(0, decisive + 1) }
}

/** Names the command that starts a stopped stack. */
export function startLine(windlass: (command: string) => string, isCluster: boolean): string {
  return `to start the stack: ${windlass(isCluster ? 'deploy' : 'up')}`
}

/** Says what serves. Given the `changed` components, it names only those and the one at fault, and counts the rest if there are several. */
export function servingLine({ serving, cause }: Verdict, changed?: readonly string[]): string {
  if (serving === undefined) return 'It is unknown what serves now.'
  const others = serving.filter(
    ({ component }) => changed?.includes(component) === false && component !== cause?.component,
  )
  const counted = others.length > 1 ? others : []
  const names = serving
    .filter((one) => !counted.includes(one))
    .map(({ component, replicas }) => (replicas === 1 ? component : `${component} (${replicas} replicas)`))
  if (counted.length > 0) names.push(`${counted.length} unchanged components`)
  return names.length === 0 ? 'Nothing is serving now.' : `Serving now: ${names.join(', ')}.`
}
