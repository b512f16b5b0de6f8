import { appendFile, mkdir, readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Common } from '@ethereumjs/common'
import type { TypedTransaction } from '@ethereumjs/tx'
import { hexToBytes, type PrefixedHexString } from '@ethereumjs/util'
import { writeAtomically } from '@windlass/service/write-atomically'
import { bytesToHex } from '../crypto/bytes-to-hex.ts'
import { decodeTransaction } from '../ledger/encoding/transaction-encoding.ts'
import type { TransactionPool } from './transaction-pool.ts'

const firstLine = 'windlass transaction pool 1'

/** Number of obsolete lines after which the file is rewritten. */
const maxObsoleteLines = 10_000

/**
 * Stores the transactions of a pool in a file, one line of hex each, and restores those of the last run. A truncated
 * line is ignored. Disposing of the journal completes the last write.
 */
export async function openPoolJournal(options: {
  readonly pool: TransactionPool
  readonly file: string
  readonly common: Common
  /** Called once for each failed write; the pool continues without its journal. */
  readonly onFailure: (error: unknown) => void
}): Promise<AsyncDisposable> {
  const { pool, file, common, onFailure } = options
  const stored = await readLines(file)
  const pending: string[] = []
  let lines = 0
  let writing: Promise<void> = Promise.resolve()

  const compact = async (): Promise<void> => {
    const transactions = pool.all().map(lineOf)
    await replaceFile(file, transactions)
    lines = transactions.length
  }
  const write = async (): Promise<void> => {
    const added = pending.splice(0)
    lines += added.length
    await (lines > pool.size + maxObsoleteLines ? compact() : appendFile(file, added.join('')))
  }
  /** The stored line whose transaction is being added to the pool. */
  let restoring: string | undefined
  const unsubscribe = pool.onAdded((transaction) => {
    const line = lineOf(transaction)
    if (line === restoring) return
    // All transactions that arrive during a write are written together by the next one.
    if (pending.push(line) === 1) writing = writing.then(write).catch(onFailure)
  })

  await mkdir(dirname(file), { recursive: true })
  await replaceFile(file, stored)
  lines = stored.length
  let closed = false
  const restore = async (): Promise<boolean> => {
    for (const line of stored) {
      if (closed) return false
      // Decoding all at once would block a node with a full pool for seconds.
      const transaction = transactionOf(line, common)
      restoring = line
      if (transaction !== undefined) await pool.add(transaction)
    }
    restoring = undefined
    return true
  }
  const restored = restore()
  return {
    async [Symbol.asyncDispose]() {
      closed = true
      unsubscribe()
      await writing
      // Transactions that were not restored yet are still in the file, so it must not be compacted.
      if (await restored) await compact().catch(onFailure)
    },
  }
}

function lineOf(transaction: TypedTransaction): string {
  return `${bytesToHex(transaction.serialize())}\n`
}

async function replaceFile(file: string, lines: readonly string[]): Promise<void> {
  await writeAtomically({ path: file, content: Buffer.from(`${firstLine}\n${lines.join('')}`) })
}

function transactionOf(line: string, common: Common): TypedTransaction | undefined {
  try {
    return decodeTransaction(hexToBytes(line.trimEnd() as PrefixedHexString), common)
  } catch {
    return undefined
  }
}

/** Returns the complete lines after the first one. */
async function readLines(file: string): Promise<readonly string[]> {
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return ''
    throw error
  })
  const [first, ...lines] = text.split('\n').slice(0, -1)
  return first === firstLine ? lines.map((line) => `${line}\n`) : []
}
