import type { AnyOperation } from '../plan/action-operation.ts'
import { goingAhead, withPredecessors } from '../plan/operation-graph.ts'
import type { ClearedRun } from './cleared-run.ts'

export interface Postponement {
  /** Whether an operation that follows the postponed one still has to wait for it. */
  mustWait(operation: AnyOperation): boolean
  /** Of several postponed operations, the one with the lowest rank goes on first. */
  readonly rank: number
}

/** Knows which operations of a plan may start. */
export class OperationQueue {
  readonly #cleared: ClearedRun
  /** Maps the id of an operation that has not started to the operation, in order. */
  readonly #pending: Map<string, AnyOperation>
  readonly #finished = new Set<string>()
  /** The operations with the predecessors that they have now. */
  #order: readonly AnyOperation[]
  readonly #postponed = new Set<{ readonly rank: number; resume(): void }>()

  constructor(operations: readonly AnyOperation[], cleared: ClearedRun) {
    this.#cleared = cleared
    this.#pending = new Map(operations.map((operation) => [operation.id, operation]))
    this.#order = operations
  }

  /** Takes the operations whose predecessors have all finished. */
  takeReady(): readonly AnyOperation[] {
    const isReady = (operation: AnyOperation) =>
      this.#pending.has(operation.id) && this.#cleared.predecessorsOf(operation).every((id) => this.#finished.has(id))
    const ready = this.#order.filter(isReady).flatMap(({ id }) => this.#pending.get(id) ?? [])
    for (const { id } of ready) this.#pending.delete(id)
    return ready
  }

  finish({ id }: AnyOperation): void {
    this.#finished.add(id)
  }

  /**
   * Drops what is left to do for the resource of a failed operation. Other resources do not wait for it any more. If the failure of
   * the plan `isCertain`, the gates that only verify an unchanged resource go too. Returns the dropped gates, which may be running.
   */
  giveUp(failed: AnyOperation, { isCertain }: { readonly isCertain: boolean }): readonly AnyOperation[] {
    const isChange = ({ kind }: AnyOperation) => kind !== 'gate'
    const changed = new Set(this.#order.filter(isChange).map(({ resource }) => resource))
    const needed = withPredecessors(this.unfinished, ({ resource }) => changed.has(resource))
    const dropped = this.unfinished.filter((one) =>
      one.resource === failed.resource
        ? !isChange(one) || this.#pending.has(one.id)
        : isCertain && changed.size > 0 && !needed.includes(one),
    )
    for (const { id } of [failed, ...dropped]) {
      this.#pending.delete(id)
      this.#finished.add(id)
    }
    return dropped.filter((one) => !isChange(one) && one.id !== failed.id)
  }

  get unfinished(): readonly AnyOperation[] {
    return this.#order.filter(({ id }) => !this.#finished.has(id))
  }

  /** Lets later operations go ahead of one that has started. Resolves once it is resumed. */
  async postpone({ id }: AnyOperation, { mustWait, rank }: Postponement, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const entry = { rank, resume: resolve }
    this.#order = goingAhead(this.#order, id, mustWait)
    this.#postponed.add(entry)
    signal.addEventListener('abort', () => reject(signal.reason), { once: true })
    await promise.finally(() => this.#postponed.delete(entry))
  }

  /** Resumes one postponed operation if all of the `running` ones are postponed. */
  resumeIfIdle(running: number): void {
    const [first] = [...this.#postponed].toSorted((one, other) => one.rank - other.rank)
    if (first === undefined || this.#postponed.size < running) return
    this.#postponed.delete(first)
    first.resume()
  }
}
