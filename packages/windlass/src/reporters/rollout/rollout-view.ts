import type { GateFacts } from '@windlass/facts/gate-state'
import type { RolloutEvent, Stage } from '@windlass/rollout/rollout-event'

export type ViewState = 'waiting' | 'running' | 'done' | 'failed' | 'stopped'

export interface ComponentView {
  readonly name: string
  state: ViewState
  /** Current action, or the reason for waiting. */
  doing: string
  /** The latest facts of each kind of gate, in the order of their first appearance. */
  readonly facts: Map<GateFacts['kind'], GateFacts>
  readonly running: Set<string>
}

export interface PhaseView {
  readonly name: string
  state: ViewState
  startedAtMs: number
  tookMs?: number
  readonly components: Map<string, ComponentView>
}

type OperationEvent = Extract<RolloutEvent, { operation: string }>

/** The state of the live view of a rollout. */
export class RolloutView {
  release: number | undefined
  readonly stages = new Map<Stage, Map<string, PhaseView>>()
  /** Messages that are shown once, in order: evidence, rollback. */
  readonly notes: string[] = []

  add(event: RolloutEvent): void {
    this.notes.push(...notesOf(event))
    if (event.type === 'release-started') this.release = event.release
    if (!('phase' in event)) return
    const { stage, phase: name, atMs } = event
    const phases = this.stages.get(stage) ?? new Map<string, PhaseView>()
    const phase: PhaseView = phases.get(name) ?? { name, state: 'waiting', startedAtMs: atMs, components: new Map() }
    this.stages.set(stage, phases.set(name, phase))
    if (event.type === 'phase-started') Object.assign(phase, { state: 'running', startedAtMs: atMs })
    else if (event.type === 'phase-finished') Object.assign(phase, { state: 'done', tookMs: event.tookMs })
    else addOperation(phase, event)
  }
}

function notesOf(event: RolloutEvent): readonly string[] {
  switch (event.type) {
    case 'release-started':
      return event.changes ?? []
    case 'release-taken-over':
      return [`release ${event.release} was interrupted; continuing from the running state`]
    case 'evidence-written':
      return [`evidence stored: ${event.evidence}`]
    case 'evidence-lost':
      return [`cannot store the evidence: ${event.detail}`]
    case 'record-lost':
      return [`warning: cannot store ${event.what}: ${event.detail}`]
    case 'rollback-started':
      return [event.to === undefined ? 'removing what this release started' : `rolling back to release ${event.to}`]
    case 'chain-kept':
      return [`${event.component} ${event.reason}`]
    case 'follower-progress':
    case 'rollback-serving':
    case 'route-progress':
    case 'plan-delayed':
      return [event.reason]
    case 'plan-started':
      return event.warnings.map((text) => `warning: ${text}`)
    case 'operation-finished':
      return (event.left ?? []).map((text) => `warning: ${text}`)
    default:
      return []
  }
}

function addOperation(phase: PhaseView, event: OperationEvent): void {
  const name = event.component
  const waiting: ComponentView = { name, state: 'waiting', doing: '', facts: new Map(), running: new Set() }
  const component = phase.components.get(name) ?? waiting
  phase.components.set(name, component)
  if ('facts' in event && event.facts) component.facts.set(event.facts.kind, event.facts)
  switch (event.type) {
    case 'operation-started':
      // The time of observation follows after all phases, and opens them again.
      if (phase.state === 'done') phase.state = 'running'
      component.running.add(event.operation)
      component.state = 'running'
      component.doing = event.reason
      return
    case 'operation-progress':
      component.doing = event.verdict.reason
      return
    case 'operation-finished':
      component.running.delete(event.operation)
      if (component.running.size === 0) end(component, 'done')
      if (phase.state === 'running' && phase.tookMs !== undefined && isIdle(phase)) phase.state = 'done'
      return
    default:
      component.running.delete(event.operation)
      component.doing = event.type === 'operation-failed' ? event.failure.detail : event.detail
      // A phase ends when one of its operations fails or is stopped.
      phase.tookMs ??= Math.max(0, event.atMs - phase.startedAtMs)
      for (const view of [component, phase])
        end(view, event.type === 'operation-failed' && !event.isExcused ? 'failed' : 'stopped')
  }
}

/** A component or a phase that has failed stays failed, whatever ends afterwards. */
function end(view: ComponentView | PhaseView, state: ViewState): void {
  if (view.state !== 'failed') view.state = state
}

function isIdle({ components }: PhaseView): boolean {
  return components.values().every(({ running }) => running.size === 0)
}
