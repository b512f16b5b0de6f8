import { evidenceLines, matchLine } from '@windlass/interfaces/alert-text'
import { decodedLines } from '@windlass/interfaces/monitor-match'
import type { CommandContext } from '../command.ts'
import type { Alert, Progress } from '../library/detect.ts'

/** The time between two progress lines, on a terminal and in a log. */
const redrawMs = 100
const logMs = 10_000
const clearLine = '\r\u001b[2K'

/** Prints the alerts of a scan as they come, above a line with its progress. */
export class ScanReporter implements Disposable {
  readonly #context: CommandContext
  #shownAtMs = performance.now()
  #hasProgressLine = false

  constructor(context: CommandContext) {
    this.#context = context
  }

  progress(progress: Progress): void {
    const { terminal, environment } = this.#context
    const { isTerminal, write } = terminal.stderr
    if (performance.now() - this.#shownAtMs < (isTerminal ? redrawMs : logMs)) return
    this.#shownAtMs = performance.now()
    this.#hasProgressLine = isTerminal
    const text = `scanned ${extentText(progress)}${progress.totalBlocks ? ` of ${progress.totalBlocks}` : ''}`
    if (isTerminal) write(`${clearLine}${text}`)
    else
      write(`${environment.WINDLASS_PROGRESS === 'json' ? JSON.stringify({ type: 'progress', ...progress }) : text}\n`)
  }

  alert(alert: Alert): void {
    const { terminal, format } = this.#context
    const { severity, detector, blockNumber, timestamp, explanation, hash, nextStep } = alert
    const time = new Date(1_000 * Number(timestamp)).toISOString().replace('.000', '')
    const lines = [
      `${terminal.style(severity === 'critical' ? 'red' : 'bold', severity)} ${detector}, block ${blockNumber}, ${time}`,
      explanation,
      `${alert.isBlock ? 'block' : 'transaction'}: ${hash}`,
      ...evidenceLines(alert),
      ...decodedLines(alert),
      ...(alert.summary?.latest ?? []).map((match) => `match ${matchLine(match)}`),
      `next: ${nextStep}`,
    ]
    this.#clear()
    terminal.stdout.write(format === 'json' ? `${JSON.stringify(alert)}\n` : `${lines.join('\n  ')}\n\n`)
  }

  note(text: string): void {
    this.#clear()
    this.#context.terminal.stderr.write(`note: ${text}\n`)
  }

  [Symbol.dispose](): void {
    this.#clear()
  }

  #clear(): void {
    if (this.#hasProgressLine) this.#context.terminal.stderr.write(clearLine)
    this.#hasProgressLine = false
  }
}

/** Returns the last line of a scan: `2 alerts for 40 transactions in 3 blocks, with the built-in rules and 1 monitor`. */
export function scanVerdict(
  result: Progress & {
    readonly alerts: number
    readonly monitors: number
    readonly monitorsOnly: boolean
    readonly isComplete: boolean
  },
): string {
  const rules = `${result.monitorsOnly ? 'only' : 'the built-in rules and'} ${counted(result.monitors, 'monitor')}`
  return `${counted(result.alerts, 'alert')} for ${extentText(result)}, with ${rules}${result.isComplete ? '' : '; the scan is incomplete'}`
}

function extentText({ transactions, blocks }: Progress): string {
  return `${counted(transactions, 'transaction')} in ${counted(blocks, 'block')}`
}

function counted(count: number, noun: string): string {
  return `${count || 'no'} ${noun}${count === 1 ? '' : 's'}`
}
