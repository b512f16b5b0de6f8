import type { GateState } from '@windlass/facts/gate-state'
import type { Operation } from '@windlass/rollout/plan'
import type { JournalEntry, Release } from '@windlass/rollout/release'
import type { ComponentProgress, OperationProgress, Phase, StepState } from '../dashboard-state.ts'

/** Of a larger plan the operations of components that are done or wait are left out. */
const shownOperations = 200

export interface StageRecords {
  readonly operations: readonly Operation[]
  readonly journal: readonly JournalEntry[]
  readonly failure: Release['failure']
  /** Whether nothing of it runs any more. */
  readonly isOver: boolean
  /** Whether everything in it has succeeded, once it is over. */
  readonly isGood: boolean
}

/** Changes in progress, and gates that are being asked: everything before them is done. */
export function runningOperations(records: StageRecords): readonly Operation[] {
  const states = statesOf({ ...records, verdicts: new Map() })
  return records.operations.filter(({ id }) => states.get(id) === 'running')
}

/** How far a plan has come, by phase and component. */
export function stageProgress(options: Progress): readonly Phase[] {
  const { operations } = options
  const progress = {
    ...options,
    states: statesOf(options),
    componentOf: new Map(operations.map(({ id, component }) => [id, component])),
  }
  return [...Map.groupBy(operations, ({ phase }) => phase)].map(([name, phaseOperations]) => {
    const components = [...Map.groupBy(phaseOperations, ({ component }) => component).values()].map((own) =>
      componentProgress(own, progress),
    )
    return { name, state: combined(components.map(({ state }) => state)), components }
  })
}

type Progress = StageRecords & { readonly verdicts: ReadonlyMap<string, GateState> }
type States = ReadonlyMap<string, StepState>

/** The operations of one component in one phase. */
function componentProgress(
  own: readonly Operation[],
  progress: Progress & { readonly states: States; readonly componentOf: ReadonlyMap<string, string> },
): ComponentProgress {
  const { operations, isOver, states, componentOf } = progress
  const name = own[0]?.component ?? ''
  const ownStates = own.map(({ id }) => states.get(id) ?? 'waiting')
  const state = combined(ownStates)
  const isActive = state !== 'waiting' && state !== 'done'
  // Its settings may be there already, while its programs wait for other components.
  const isWaiting = state === 'waiting' || (state === 'running' && !ownStates.includes('running'))
  const needed = (group: readonly Operation[]) => {
    const unmet = group.flatMap(({ after }) => after).filter((id) => states.get(id) !== 'done')
    return [...new Set(unmet.map((id) => componentOf.get(id) ?? ''))].filter((other) => other !== name)
  }
  /** Names the other components that an operation waits for. The order of the list shows the rest. */
  const turnOf = (operation: Operation): string | undefined => {
    const others = needed([operation])
    return others.length === 0 ? undefined : `after ${others.join(', ')}`
  }
  const shown = (operation: Operation, index: number): OperationProgress => {
    const { id, kind, reason } = operation
    const is = ownStates[index] ?? 'waiting'
    const begun = kind === 'gate' ? 'is being asked' : 'has begun'
    const running = is === 'running' ? (progress.verdicts.get(id)?.reason ?? begun) : undefined
    const waiting = running ?? (is === 'waiting' && !isOver ? turnOf(operation) : undefined)
    return { kind, reason, state: is, waiting }
  }
  return {
    name,
    state,
    done: ownStates.filter((one) => one === 'done').length,
    total: own.length,
    waitsFor: isWaiting ? needed(own) : [],
    operations: isActive || operations.length <= shownOperations ? own.map(shown) : [],
  }
}

/** The state of a group from those of its parts. */
function combined(states: readonly StepState[]): StepState {
  const first = (['failed', 'stopped', 'running'] as const).find((state) => states.includes(state))
  if (first !== undefined) return first
  if (states.every((state) => state === 'done')) return 'done'
  return states.includes('done') ? 'running' : 'waiting'
}

/**
 * State of every operation. The journal has no gates: one has passed if something after it has begun, or if we see it
 * pass; it is being asked if everything before it is done.
 */
function statesOf(options: Progress): States {
  const { operations, journal, failure, isOver, isGood, verdicts } = options
  const entries = new Map(journal.map((entry) => [entry.operation, entry]))
  const followers = new Map<string, string[]>()
  for (const { id, after } of operations)
    for (const before of after) followers.set(before, [...(followers.get(before) ?? []), id])
  // From the end, so that what follows an operation is known before it.
  const passed = new Set<string>()
  for (const { id, kind } of operations.toReversed()) {
    const isFollowed = (followers.get(id) ?? []).some((next) => passed.has(next) || entries.has(next))
    const isDone = kind === 'gate' ? verdicts.get(id)?.state === 'pass' : entries.get(id)?.finishedAtMs !== undefined
    if (isFollowed || isDone || (isOver && isGood)) passed.add(id)
  }
  return new Map(
    operations.map(({ id, kind, after }): [string, StepState] => {
      if (failure?.operation === id) return [id, 'failed']
      if (passed.has(id)) return [id, 'done']
      const hasBegun = kind === 'gate' ? after.every((before) => passed.has(before)) : entries.has(id)
      if (!hasBegun) return [id, 'waiting']
      return [id, isOver ? 'stopped' : 'running']
    }),
  )
}
