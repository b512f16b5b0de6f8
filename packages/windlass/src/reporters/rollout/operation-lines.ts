import type { GateFacts } from '@windlass/facts/gate-state'
import { firstLine } from '@windlass/interfaces/log-text'
import { counted } from '@windlass/interfaces/wording'
import type { RolloutEvent } from '@windlass/rollout/rollout-event'
import { type Condition, decodeReason } from '@windlass/target/condition'

/** A reason that does not last this long is not printed. */
const patienceMs = 2_000
/** Longest reason in characters: registries and webhooks answer at any length. */
const longestReason = 200
/** For this long, it is no news that a new replica does not answer. */
const usualStartMs = 20_000

/**
 * Writes the lines that `--verbose` adds to a rollout: what changes, what has passed or failed, and each new reason to wait, however
 * often the reasons alternate. Objects of a component that are applied in succession share the line of the last one.
 */
export function operationLines(write: (line: string) => void): Disposable & { emit(event: RolloutEvent): void } {
  const startedAtMs = new Map<string, number>()
  const reported = new Map<string, { readonly shapes: ReadonlySet<string>; readonly atMs: number }>()
  /** Timers of reasons that have not lasted long enough yet, by operation. */
  const held = new Map<string, NodeJS.Timeout>()
  /** Applied objects of each component since its last printed line. */
  const applied = new Map<string, readonly Started[]>()
  const sayApplied = (components: readonly string[]): void => {
    for (const component of components) {
      const events = applied.get(component) ?? []
      const last = events.at(-1)
      if (last !== undefined) write(changeLine(last, events.length - 1))
      applied.delete(component)
    }
  }
  const say = (event: RolloutEvent): void => {
    const text = operationLine(event)
    if (text === undefined && event.type === 'operation-finished') return
    sayApplied('component' in event ? [event.component] : [...applied.keys()])
    if (text !== undefined) write(text)
  }
  const sayWaiting = (event: Progress): void => {
    const isEarly = event.atMs - (startedAtMs.get(event.operation) ?? event.atMs) < usualStartMs
    const reason = isEarly ? withoutUsualStart(event) : event.verdict.reason
    if (reason === undefined) return
    const shape = reasonShape(reason)
    const last = reported.get(event.operation)
    if (event.verdict.state === 'fail' || last?.shapes.has(shape)) return
    const leftMs = last === undefined ? 0 : last.atMs + patienceMs - event.atMs
    const sayNow = () => {
      const shapes = new Set([...(last?.shapes ?? []), shape])
      reported.set(event.operation, { shapes, atMs: event.atMs + Math.max(0, leftMs) })
      say({ ...event, verdict: { ...event.verdict, reason } })
    }
    if (leftMs <= 0) sayNow()
    else held.set(event.operation, setTimeout(sayNow, leftMs).unref())
  }
  return {
    emit(event) {
      if ('operation' in event) clearTimeout(held.get(event.operation))
      if (event.type === 'operation-progress') return sayWaiting(event)
      if (event.type === 'operation-started') {
        startedAtMs.set(event.operation, event.atMs)
        reported.set(event.operation, { shapes: new Set(), atMs: event.atMs })
      }
      if (event.type !== 'operation-started' || event.kind !== 'apply') return say(event)
      applied.set(event.component, [...(applied.get(event.component) ?? []), event])
    },
    [Symbol.dispose]() {
      sayApplied([...applied.keys()])
      for (const timer of held.values()) clearTimeout(timer)
    },
  }
}

type Progress = Extract<RolloutEvent, { type: 'operation-progress' }>
type Failed = Extract<RolloutEvent, { type: 'operation-failed' }>
type Started = Extract<RolloutEvent, { type: 'operation-started' }>

/** A reason without the failed probes of a replica that starts; `undefined` if nothing else is left. */
function withoutUsualStart({ verdict, facts }: Progress): string | undefined {
  const { state, reason } = verdict
  if (facts?.kind === 'endpoint' && facts.ready < facts.wanted) return undefined
  if (facts?.kind === 'chain' && state === 'unknown' && facts.nodes.some(({ height }) => height === undefined))
    return undefined
  const namesWith = (...kinds: readonly Condition['kind'][]) =>
    (facts?.kind === 'replicas' ? facts.replicas : [])
      .filter((replica) => replica.state === 'progressing' && kinds.includes(decodeReason(replica.reason).kind))
      .map(({ name }) => name)
  const starting = namesWith('starting', 'probe-fails')
  if (starting.length > 0) return `${starting.join(', ')} ${starting.length === 1 ? 'is' : 'are'} starting`
  const [draining] = namesWith('draining')
  return draining === undefined ? reason : `${draining} is stopping`
}

function failureLine({ phase, component, failure, isExcused }: Failed): string {
  if (isExcused) return line(phase, `${component}: in trouble, which does not fail this release: ${failure.detail}`)
  return line(phase, `${component}: FAILED: ${failure.detail}`)
}

/** The line for one change, with the number of objects that were applied before it. */
function changeLine({ phase, component, reason }: Started, others = 0): string {
  const before = others === 0 ? '' : ` (${counted(others, 'other object')} first)`
  const subject = reason.split(/:? /, 1)[0] === component ? '' : `${component}: `
  return line(phase, `${subject}${reason}${before}`)
}

/** Keeps the start and the end of a long reason: its subject and its cause. */
export function shortened(whole: string): string {
  // Log lines follow when the operation has failed.
  const reason = firstLine(whole)
  if (reason.length <= longestReason) return reason
  const start = reason.slice(0, longestReason / 2).replace(/\s+\S*$/, '')
  const end = reason.slice(-longestReason / 2).replace(/^\S*\s+/, '')
  return `${start} … ${end}`
}

/** A reason without its numbers, so that a changed counter is not a new reason. */
function reasonShape(reason: string): string {
  return reason.replaceAll(/0x[0-9a-f…]+|\d+(\.\d+)?/g, '#')
}

function operationLine(event: RolloutEvent): string | undefined {
  switch (event.type) {
    case 'operation-started':
      return event.kind === 'gate' ? undefined : changeLine(event)
    case 'operation-progress':
      return line(event.phase, `${event.component}: ${event.verdict.state}: ${shortened(event.verdict.reason)}`)
    case 'operation-finished':
      if (event.kind !== 'gate' || event.facts === undefined) return undefined
      // The line about the ready replicas says nearly the same.
      if (event.facts.kind === 'endpoint') return undefined
      return line(event.phase, `${event.component}: pass: ${factsText(event.facts)}`)
    case 'operation-failed':
      return failureLine(event)
    default:
      return undefined
  }
}

function line(phase: string, text: string): string {
  return `${phase.padEnd(14)} ${text}`
}

/** The facts behind a gate in one line: `heights 12, 12, 11 · peers 2, 2, 2 · one hash 0x1f3a…c9 at height 9`. */
export function factsText(facts: GateFacts): string {
  switch (facts.kind) {
    case 'replicas': {
      const ready = facts.replicas.filter((replica) => replica.state === 'ready').length
      return `${ready} of ${facts.replicas.length} ready`
    }
    case 'endpoint':
      return `${facts.answering} of ${facts.wanted} answer`
    case 'duties':
      return facts.summary
    case 'detector':
      return `${facts.scoredTransactions} transactions scored`
    case 'chain': {
      const heights = facts.nodes.map((node) => node.height ?? '?')
      const peers = facts.nodes.map((node) => node.peers ?? '?')
      const hash = facts.commonHash === undefined ? 'no common hash yet' : `one hash ${shortHash(facts.commonHash)}`
      const at = facts.commonHeight === undefined || facts.commonHash === undefined ? '' : ` at ${facts.commonHeight}`
      return [`heights ${heights.join(', ')}`, `peers ${peers.join(', ')}`, hash + at, ...(facts.remarks ?? [])].join(
        ' · ',
      )
    }
  }
}

/** `0x1f3a9c…02be` */
function shortHash(hash: string): string {
  return hash.length <= 16 ? hash : `${hash.slice(0, 8)}…${hash.slice(-4)}`
}
