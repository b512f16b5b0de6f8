import { mayFail } from '@windlass/errors/may-fail'
import type { RecordStore } from '@windlass/target/record-store'
import type { AnyOperation } from '../plan/action-operation.ts'
import type { CheckedPlan, ClearedOperation } from '../plan/clearance.ts'
import { readSigners, withLatest, writeSigners } from '../store/signer-record.ts'

/** Enforces, while a plan runs, the conditions under which it passed the safety rules. */
export class ClearedRun {
  readonly #plan: CheckedPlan
  /** Ids of the removals whose replicas were seen to end. */
  readonly #ended = new Set<string>()
  #written: Promise<unknown> = Promise.resolve()

  /** Throws if the plan has a change that the checker has not passed, which is a fault of the caller. */
  constructor(plan: CheckedPlan) {
    const unchecked = plan.operations.find(({ id, kind }) => kind !== 'gate' && !plan.clearance.operations.has(id))
    if (unchecked) throw new Error(`The operation ${unchecked.id} has not passed checkPlan.`)
    this.#plan = plan
  }

  conditionsOf({ id }: AnyOperation): ClearedOperation {
    return this.#plan.clearance.operations.get(id) ?? { requires: [], drainMs: 0, signers: [] }
  }

  /** The operations of this run that must be over before `operation` is tried. */
  predecessorsOf(operation: AnyOperation): readonly string[] {
    const isPlanned = (id: string) => this.#plan.operations.some((other) => other.id === id)
    return [...operation.after, ...this.conditionsOf(operation).requires.filter(isPlanned)]
  }

  isRequired({ id }: AnyOperation): boolean {
    return this.#plan.operations.some((other) => this.conditionsOf(other).requires.includes(id))
  }

  markEnded({ id }: AnyOperation): void {
    this.#ended.add(id)
  }

  /** Says why an operation must not start, or returns undefined if every holder of its claims was seen to end. */
  whyHeld(operation: AnyOperation): string | undefined {
    const open = this.conditionsOf(operation).requires.find((id) => !this.#ended.has(id))
    if (open === undefined) return undefined
    const holder = this.#plan.operations.find(({ id }) => id === open)?.component ?? 'its predecessor'
    return `${operation.component} was not started, because ${holder} was not seen to end`
  }

  /** Records a signer before it starts, so that later commands know it may have voted even if this one is killed. */
  async recordSigners(operation: AnyOperation, records: RecordStore, signal: AbortSignal): Promise<void> {
    const { signers } = this.conditionsOf(operation)
    if (signers.length === 0) return
    const write = this.#written.then(async () => {
      const stored = await readSigners({ records, signal })
      const known = stored?.length ? stored : this.#plan.clearance.signers
      await writeSigners({ records, signal }, withLatest(known, signers))
    })
    this.#written = write.catch(mayFail())
    // A full disk must not keep a signer from stopping.
    await (operation.kind === 'remove' || operation.kind === 'stop-replicas' ? this.#written : write)
  }
}
