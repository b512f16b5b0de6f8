import { roughDurationText } from '@windlass/interfaces/duration-text'
import type { ComponentChange, RolloutEvent } from '@windlass/rollout/rollout-event'
import type { CommandContext } from '../../command.ts'
import type { Output } from '../../terminal.ts'
import { operationLines, shortened } from './operation-lines.ts'

type EventOf<Type> = Extract<RolloutEvent, { type: Type }>

interface Wait {
  readonly component: string
  readonly sinceMs: number
  readonly reason: string
}

/** Shows a rollout while it runs. The caller prints the result of the command. */
export interface RolloutReporter extends Disposable {
  readonly emit: (event: RolloutEvent) => void
  /** Prints a line of the output that is not about the rollout, such as an address. */
  readonly say: (line: string) => void
  /** Prints a line of progress that no event has. */
  readonly note: (line: string) => void
  /** Leaves out warnings that the command has printed already. */
  readonly omit: (warnings: readonly string[]) => void
}

/** Turns events into the lines that `--verbose` adds. */
export type DetailLines = (write: (line: string) => void) => Disposable & Pick<RolloutReporter, 'emit'>

/**
 * Prints one line for each changed component, and every warning. A failure gets one line before its rollback, and the result tells the rest. `--verbose` adds
 * the lines of the single operations.
 */
export function rolloutReporter(
  { terminal, isVerbose }: Pick<CommandContext, 'terminal' | 'isVerbose'>,
  detailLines: DetailLines = operationLines,
): RolloutReporter {
  const details = isVerbose ? detailLines(note) : undefined
  const components = new ComponentLines()
  const waits = new Map<string, Wait>()
  const warned = new Set<string>()
  const waitLine = new WaitLine(terminal.stderr, () => waitText([...waits.values()]))

  function note(line: string): void {
    waitLine.interrupt()
    terminal.stderr.write(`${line}\n`)
  }

  function warningLines(warnings: readonly string[] = []): readonly string[] {
    const fresh = warnings.filter((text) => !warned.has(text))
    for (const text of fresh) warned.add(text)
    return fresh.map((text) => `warning: ${text}`)
  }

  function linesOf(event: RolloutEvent): readonly string[] {
    switch (event.type) {
      case 'release-started':
        return event.intent.kind === 'remove' ? [] : [releaseHeading(event)]
      case 'plan-started':
        components.expect(event)
        return warningLines(event.warnings)
      case 'operation-started':
        components.start(event)
        return []
      case 'operation-finished':
        return [...components.finish(event), ...warningLines(event.left)]
      case 'operation-progress':
        components.progress(event)
        return []
      default:
        return [noticeLine(event) ?? []].flat()
    }
  }

  return {
    emit(event) {
      details?.emit(event)
      followWaits(waits, event)
      if (waits.size === 0) waitLine.erase()
      for (const line of linesOf(event)) note(line)
    },
    note,
    omit(warnings) {
      for (const text of warnings) warned.add(text)
    },
    say(line) {
      waitLine.interrupt()
      terminal.stdout.write(`${line}\n`)
    },
    [Symbol.dispose]() {
      details?.[Symbol.dispose]()
      waitLine[Symbol.dispose]()
    },
  }
}

/** Returns the line of an event that concerns the whole change, or `undefined` for any other. */
export function noticeLine(event: RolloutEvent): string | undefined {
  switch (event.type) {
    case 'release-taken-over':
      return `release ${event.release} was interrupted; continuing from the running state`
    case 'follower-progress':
    case 'route-progress':
    case 'plan-delayed':
    case 'rollback-serving':
      return event.reason
    case 'evidence-lost':
      return `cannot store the evidence: ${event.detail}`
    case 'record-lost':
      return `warning: cannot store ${event.what}: ${event.detail}`
    case 'watcher-blind':
      return `warning: ${event.reason}`
    case 'rollback-started':
      return event.to === undefined
        ? `rolling back release ${event.from}: there is no earlier release, so it is removed. ${event.cause}`
        : `rolling back release ${event.from} to release ${event.to}: ${event.cause}`
    case 'chain-kept':
      return `${event.component} ${event.reason}`
    default:
      return undefined
  }
}

function releaseHeading({ release, commit, changes = [] }: EventOf<'release-started'>): string {
  // The lines of the components say what has started.
  const edits = changes.filter((text) => !text.endsWith(': created'))
  return [`release ${release}`, commit, edits.length > 0 && `changes ${edits.join('; ')}`].filter(Boolean).join(', ')
}

function followWaits(waits: Map<string, Wait>, event: RolloutEvent): void {
  // A wait for replicas to stay up has no end event if one of them fails.
  if (event.type === 'plan-started' || event.type === 'release-finished') waits.clear()
  if (!('operation' in event)) return
  const { operation, component } = event
  const sinceMs = waits.get(operation)?.sinceMs ?? Date.now()
  if (event.type === 'operation-started') waits.set(operation, { component, sinceMs, reason: event.reason })
  else if (event.type === 'operation-progress')
    waits.set(operation, { component, sinceMs, reason: event.verdict.reason })
  else waits.delete(operation)
}

function waitText(waits: readonly Wait[]): string | undefined {
  const [longest] = waits
  if (longest === undefined) return undefined
  const others = new Set(waits.map(({ component }) => component)).size - 1
  const names = `${longest.component}${others > 0 ? ` and ${others} more` : ''}`
  const reason = shortened(longest.reason).replaceAll(/ is progressing \(\w+\):/g, ':')
  return `  waiting for ${names} (${roughDurationText(Date.now() - longest.sinceMs)}): ${reason}`
}

/** The failure follows these lines, so they must not read like a success of the failed version. */
const rollbackEffects: Partial<Record<ComponentChange['effect'], string>> = {
  updated: 'rolled back',
  done: 'ran its earlier version',
  started: 'started its earlier version',
}

function nameOf({ component, replicas }: ComponentChange): string {
  return replicas?.join(', ') ?? component
}

/** Gives the line of a component once all its operations have finished. */
class ComponentLines {
  #open = new Map<string, ComponentChange & { readonly finished: Set<string> }>()
  /** The outage of a component that has not become ready counts from the start of the release until the end of its rollback. */
  readonly #startedAtMs = new Map<string, number>()
  readonly #firstOperations = new Map<string, string>()
  #width = 0

  expect({ components = [] }: EventOf<'plan-started'>): void {
    this.#firstOperations.clear()
    this.#open = new Map(components.map((change) => [change.component, { ...change, finished: new Set() }]))
    for (const { component, hasOutage } of components) if (!hasOutage) this.#startedAtMs.delete(component)
    this.#width = Math.max(this.#width, ...components.map((change) => nameOf(change).length))
  }

  start({ component, operation, kind, atMs }: EventOf<'operation-started'>): void {
    if (kind === 'gate' || this.#startedAtMs.has(component)) return
    this.#startedAtMs.set(component, atMs)
    this.#firstOperations.set(component, operation)
  }

  /** A component still serves while its first operation waits for the right moment. */
  progress({ component, operation, endsDelay, atMs }: EventOf<'operation-progress'>): void {
    if (!endsDelay || this.#firstOperations.get(component) !== operation) return
    if (this.#open.get(component)?.hasOutage) this.#startedAtMs.set(component, atMs)
  }

  finish({ component, operation, stage, atMs }: EventOf<'operation-finished'>): readonly string[] {
    const change = this.#open.get(component)
    if (change === undefined || change.finished.add(operation).size < change.operations) return []
    const took = roughDurationText(atMs - (this.#startedAtMs.get(component) ?? atMs))
    this.#open.delete(component)
    this.#startedAtMs.delete(component)
    const effect = stage === 'removal' ? 'stopped' : change.effect
    const words = change.isHandedBack ? 'handed back' : (stage === 'rollback' && rollbackEffects[effect]) || effect
    return [`  ${nameOf(change).padEnd(this.#width)}  ${words}${change.hasOutage ? ', down for up to' : ' in'} ${took}`]
  }
}

const redrawMs = 250
/** A pipe gets its first sign of life after this much silence, and further ones at the longer interval. */
const firstSignMs = 10_000
const nextSignMs = 14_000
const clearLine = '\r\u001b[2K'

/** Shows what a command waits for: in one line that a terminal redraws, or now and then in a pipe. */
class WaitLine implements Disposable {
  readonly #output: Output
  readonly #describe: () => string | undefined
  #timer: NodeJS.Timeout | undefined
  #isDrawn = false
  #isOver = false

  /** `describe` returns nothing while the command does not wait, so that the line never covers a question. */
  constructor(output: Output, describe: () => string | undefined) {
    this.#output = output
    this.#describe = describe
    this.#schedule(firstSignMs)
  }

  /** Makes room for other output, which also ends the silence. */
  interrupt(): void {
    this.erase()
    this.#schedule(firstSignMs)
  }

  erase(): void {
    if (this.#isDrawn) this.#output.write(clearLine)
    this.#isDrawn = false
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.interrupt()
  }

  #schedule(inPipeMs: number): void {
    clearTimeout(this.#timer)
    if (!this.#isOver)
      this.#timer = setTimeout(() => this.#show(), this.#output.isTerminal ? redrawMs : inPipeMs).unref()
  }

  #show(): void {
    const { isTerminal, stream, write } = this.#output
    const text = this.#describe()?.replaceAll(/\p{Cc}+/gu, ' ')
    this.#schedule(text === undefined ? firstSignMs : nextSignMs)
    if (text === undefined) return
    write(isTerminal ? clearLine + text.slice(0, (stream.columns || 80) - 1) : `${text}\n`)
    this.#isDrawn = isTerminal
  }
}
