import { mayFail } from '@windlass/errors/may-fail'
import type { Clock } from '@windlass/facts/clock'
import type { RecordStore } from '@windlass/target/record-store'
import type { OperationJournal } from '../run/run-plan.ts'
import { type JournalEntry, recordName } from './release.ts'

type JournalOptions = {
  readonly records: RecordStore
  readonly clock: Clock
  readonly signal: AbortSignal
} & ({ readonly release: number } | { readonly record: string })

/**
 * Records the start and end of operations, in a small record of its own.
 *
 * `record` resolves when the entry is stored. Entries that arrive during a write are written together in the next one.
 */
export class Journal implements OperationJournal {
  readonly #options: JournalOptions
  readonly #entries: JournalEntry[] = []
  #writing: Promise<void> = Promise.resolve()
  #next: Promise<void> | undefined

  constructor(options: JournalOptions) {
    this.#options = options
  }

  async record({ stage, operation, state }: Parameters<OperationJournal['record']>[0]): Promise<void> {
    const atMs = this.#options.clock.nowMs()
    const index = this.#entries.findIndex((entry) => entry.stage === stage && entry.operation === operation)
    const entry = this.#entries[index]
    if (entry && state === 'finished') this.#entries[index] = { ...entry, finishedAtMs: atMs }
    else if (!entry) this.#entries.push({ stage, operation, startedAtMs: atMs })
    await this.#flush()
  }

  /** All callers that arrive before the next write starts share it. */
  #flush(): Promise<void> {
    this.#next ??= this.#writing.catch(mayFail()).then(() => {
      this.#next = undefined
      this.#writing = this.#write()
      return this.#writing
    })
    return this.#next
  }

  async #write(): Promise<void> {
    const options = this.#options
    const { records, signal } = options
    const name = 'record' in options ? options.record : recordName('journal', options.release)
    await records.write({ name, value: [...this.#entries], signal })
  }
}
