import { issuesText } from '../transactions/read-transaction.ts'
import type { Block } from '../transactions/transaction.ts'
import { readLogRecord, WaitingLogs } from '../transactions/waiting-logs.ts'
import type { SkippedFile } from './block-paths.ts'
import type { FileRecord } from './read-records.ts'

/** This many logs are read ahead of their transactions, so up to this number they may have any order. */
const logsAhead = 300_000

/** Joins the logs that files have as records of their own to their transactions. */
export class SeparateLogs {
  /** An invalid log is skipped, so that it does not keep the transactions from being analysed. */
  firstInvalid: SkippedFile | undefined
  readonly #waiting = new WaitingLogs()
  #records: AsyncIterator<FileRecord> | undefined
  #lastHeight = -1

  /** @param records The content of the files that have only logs. */
  constructor(records: AsyncIterator<FileRecord>) {
    this.#records = records
  }

  add({ json, origin }: FileRecord): void {
    const { data: log, error } = readLogRecord(json) ?? {}
    if (error !== undefined)
      this.firstInvalid ??= { file: origin, reason: `the first invalid log: ${issuesText(error, 'the row')}` }
    if (log === undefined) return
    this.#waiting.add(log)
    this.#lastHeight = log.block_number ?? -1
  }

  /** Returns the block with the logs of its transactions. */
  async join(block: Block): Promise<Block> {
    const height = Number(block.number)
    while (this.#records !== undefined && (this.#waiting.count < logsAhead || this.#lastHeight <= height)) {
      const next = await this.#records.next()
      if (next.done === true) this.#records = undefined
      else this.add(next.value)
    }
    if (this.#waiting.count === 0) return block
    const transactions = block.transactions.map((transaction) => this.#waiting.join(transaction))
    this.#waiting.dropBelow(height, logsAhead)
    return { ...block, transactions }
  }
}
