import { durationText } from '@windlass/interfaces/duration-text'
import type { RolloutEvent } from '@windlass/rollout/rollout-event'
import { type ProgressContext, wantsEventLines } from '../event-lines.ts'
import { type DetailLines, noticeLine } from './rollout-reporter.ts'

/** Prints the steps of a recovery on stderr. */
export interface StepReporter extends Disposable {
  /** Prints one step, or what it waits for. */
  readonly step: (text: string) => void
  /** Leaves these warnings out at the start of a plan, because the command has printed them before its question. */
  readonly omit: (warnings: readonly string[]) => void
  /** Prints the events of a plan; `place` precedes each line. */
  readonly emitter: (place?: string) => (event: RolloutEvent) => void
  readonly emit: (event: RolloutEvent) => void
  /** Stops repeating the last step, because the command asks a question, or another reporter takes over. */
  readonly rest: () => void
}

/** A step is repeated after this time without output. */
const repeatMs = 14_000
/** Progress in which only numbers change is printed at this interval. */
const countMs = 5_000

/**
 * One line for each step. With `--json` the events of plans are JSON
 * lines. A step that takes long is repeated, so that no wait is silent.
 */
export function stepReporter(context: ProgressContext): StepReporter {
  const { terminal } = context
  let timer: NodeJS.Timeout | undefined
  const rest = () => clearInterval(timer)
  const write = (line: string) => terminal.stderr.write(`${line}\n`)
  const step = (text: string) => {
    rest()
    write(text)
    const sinceMs = Date.now()
    timer = setInterval(() => write(`${text} (for ${durationText(Date.now() - sinceMs)})`), repeatMs).unref()
  }
  const stepOf = followSteps()
  let omitted: readonly string[] = []
  const omit = (warnings: readonly string[]) => {
    omitted = warnings
  }
  const emitter = (place?: string) => (event: RolloutEvent) => {
    if (wantsEventLines(context)) return write(JSON.stringify(event))
    for (const line of [...noticeLines(event, omitted), ...stepOf(event)])
      step(place === undefined ? line : `${place}: ${line}`)
  }
  return { step, omit, emitter, emit: emitter(), rest, [Symbol.dispose]: rest }
}

/** Writes the lines that `--verbose` adds to a restore or a resync, whose short steps all matter. */
export const stepLines: DetailLines = (write) => {
  const stepOf = followSteps()
  return { emit: (event) => stepOf(event).forEach(write), [Symbol.dispose]() {} }
}

/** Returns a function that gives the line of an operation that starts or makes progress. */
function followSteps(): (event: RolloutEvent) => readonly string[] {
  /** Maps each operation to its last progress without the numbers, and to the time when that was printed. */
  const printed = new Map<string, { readonly words: string; readonly atMs: number }>()
  return (event) => {
    if (event.type === 'operation-started') return [event.reason]
    if (event.type !== 'operation-progress') return []
    const words = event.verdict.reason.replaceAll(/(?<![\w-])\d[\d.]* /g, '')
    const last = printed.get(event.operation)
    if (last?.words === words && event.atMs - last.atMs < countMs) return []
    printed.set(event.operation, { words, atMs: event.atMs })
    return [`${event.component}: ${event.verdict.reason}`]
  }
}

function noticeLines(event: RolloutEvent, omitted: readonly string[]): readonly string[] {
  if (event.type !== 'plan-started') return [noticeLine(event) ?? []].flat()
  return event.warnings.filter((warning) => !omitted.includes(warning)).map((warning) => `warning: ${warning}`)
}
