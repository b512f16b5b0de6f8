import { CodedError } from '@windlass/errors/coded-error'
import { mayFail } from '@windlass/errors/may-fail'

/** Runs asynchronous tasks one at a time, in the order of their submission. */
export class WorkQueue {
  #last: Promise<unknown> = Promise.resolve()
  #closed = false

  async run<Result>(task: () => Promise<Result>): Promise<Result> {
    if (this.#closed)
      throw new CodedError('CHAIN_LEDGER_CLOSED', 'the ledger is closed', {
        hint: 'Stop what uses the ledger before it is closed.',
      })
    const result = this.#last.then(task)
    // A failed task rejects its own result only; the next task runs anyway.
    this.#last = result.catch(mayFail())
    return result
  }

  /** Rejects new tasks and waits for the pending ones. */
  async close(): Promise<void> {
    this.#closed = true
    await this.#last
  }
}
