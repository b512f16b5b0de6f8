import { type Action, actionJournalRecord, actionRecordName, readActions } from '@windlass/rollout/action-history'
import { measurementLines } from '@windlass/rollout/measurement'
import { paragraphOf } from '@windlass/rollout/paragraph-of'
import { journalEntrySchema } from '@windlass/rollout/release'
import type { Target } from '@windlass/target/target'
import type { ActionRow, StepState } from '../dashboard-state.ts'

type Source = Pick<Target, 'records' | 'lock' | 'volumes'>

/** Follows restarts, restores, drills and failovers by their records, whichever command runs them. */
export class ActionReader {
  readonly #target: Source
  /** An action that has ended is read only once. */
  #ended: ReadonlyMap<string, ActionRow> = new Map()

  constructor(target: Source) {
    this.#target = target
  }

  /** The stored actions, the latest first. */
  async read(signal: AbortSignal): Promise<readonly ActionRow[]> {
    const { records } = this.#target
    const ended = new Map<string, ActionRow>()
    const isWanted = (name: string) => {
      const row = this.#ended.get(name)
      if (row) ended.set(name, row)
      return row === undefined
    }
    const actions = await readActions({ records, signal }, isWanted)
    const running: ActionRow[] = []
    const last = actions.findLast(({ status }) => status !== 'running')
    // A command stores the verdict after the action, while it still holds the lock.
    const isConcluding = last !== undefined && (await this.#isAlive(last, signal))
    for (const action of actions) {
      const [testRequests] = measurementLines(action.verdict?.testRequests)
      const row = { ...(await this.#rowOf(action, signal)), testRequests }
      if (action.status === 'running' || (action === last && isConcluding)) running.push(row)
      else ended.set(actionRecordName('record', action.number), row)
    }
    this.#ended = ended
    return [...running, ...ended.values()].toSorted((one, other) => other.number - one.number)
  }

  async #rowOf(action: Action, signal: AbortSignal): Promise<ActionRow> {
    const { number, what, by, createdAtMs, finishedAtMs, operations, failure } = action
    const stored = await actionJournalRecord.read({ records: this.#target.records, signal }, number)
    const journal = journalEntrySchema.array().safeParse(stored).data ?? []
    const status = action.status === 'running' && !(await this.#isAlive(action, signal)) ? 'interrupted' : action.status
    const stateOf = (id: string): StepState => {
      const entry = journal.find(({ operation }) => operation === id)
      if (failure?.operation === id) return 'failed'
      // The journal has no gates.
      if (status === 'done' || entry?.finishedAtMs !== undefined) return 'done'
      if (status !== 'running') return 'stopped'
      return entry === undefined ? 'waiting' : 'running'
    }
    return {
      number,
      status,
      what,
      isDrill: operations.some(({ kind }) => kind === 'drill'),
      by,
      createdAtMs,
      tookMs: finishedAtMs && finishedAtMs - createdAtMs,
      paragraph: paragraphOf(action),
      steps: operations.map(({ id, reason }) => ({ reason, state: stateOf(id) })),
    }
  }

  /** The record of a killed command still says that it runs, but its lock is free or another's. */
  async #isAlive({ by, hasOwnLock }: Action, signal: AbortSignal): Promise<boolean> {
    const lock = hasOwnLock ? this.#target.volumes?.drillLock : this.#target.lock
    return (await lock?.inspect({ signal }))?.holder === by
  }
}
