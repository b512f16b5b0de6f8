import { z } from 'zod'
import { hashSchema, logSchema } from './hex.ts'
import { contentOf, fieldsIn } from './json-content.ts'
import type { Transaction } from './transaction.ts'

const placeSchema = z.coerce.number().int().optional().catch(undefined)
const recordSchema = logSchema.extend({
  transaction_hash: hashSchema,
  log_index: placeSchema,
  block_number: placeSchema,
})

/** A log that is a record of its own, as ethereum-etl and `eth_getLogs` have it. */
export type LogRecord = z.output<typeof recordSchema>

/** Returns `undefined` for a log that a reorganisation has removed. */
export function readLogRecord(json: unknown): z.ZodSafeParseResult<LogRecord> | undefined {
  const fields = fieldsIn(contentOf(json))
  if (fields.removed === true) return undefined
  return recordSchema.safeParse({
    address: fields.address,
    data: fields.data ?? '0x',
    // A table has all topics in one cell.
    topics: Array.isArray(fields.topics) ? fields.topics : (String(fields.topics).match(/0x\w+/g) ?? []),
    transaction_hash: fields.transaction_hash ?? fields.transactionHash,
    log_index: fields.log_index ?? fields.logIndex,
    block_number: fields.block_number ?? fields.blockNumber,
  })
}

/** Keeps logs until their transaction is analysed. */
export class WaitingLogs {
  count = 0
  readonly #byTransaction = new Map<string, LogRecord[]>()

  /** A log that is delivered twice counts once. */
  add(log: LogRecord): void {
    const logs = this.#byTransaction.get(log.transaction_hash) ?? []
    if (log.log_index !== undefined && logs.some((other) => other.log_index === log.log_index)) return
    logs.push(log)
    this.#byTransaction.set(log.transaction_hash, logs)
    this.count++
  }

  /** Returns a transaction with its logs. One that has logs of its own keeps them. */
  join(transaction: Transaction): Transaction {
    const found = this.#take(transaction.hash).sort((one, other) => (one.log_index ?? 0) - (other.log_index ?? 0))
    if (found.length === 0 || transaction.logs?.length) return transaction
    return { ...transaction, logs: found.map(({ address, topics, data }) => ({ address, topics, data })) }
  }

  /** Drops the oldest logs below a block, down to `kept`. Those whose transactions never come must not fill the memory. */
  dropBelow(height: number, kept = 0): void {
    for (const [hash, [log]] of this.#byTransaction) {
      if (this.count <= kept || (log?.block_number ?? height) >= height) break
      this.#take(hash)
    }
  }

  #take(hash: string): LogRecord[] {
    const logs = this.#byTransaction.get(hash) ?? []
    this.#byTransaction.delete(hash)
    this.count -= logs.length
    return logs
  }
}
