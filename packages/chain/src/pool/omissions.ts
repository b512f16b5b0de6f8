import type { Block } from '@ethereumjs/block'
import { isBlob4844Tx } from '@ethereumjs/tx'
import type { OmittedTransaction } from '@windlass/interfaces/node-status'
import type { PoolEntry, SenderQueue } from './sender-queue.ts'

/** Counts the blocks that could have included the next transaction of each sender, and did not. */
export class Omissions {
  readonly #blocks = new WeakMap<PoolEntry, number>()

  /** Counts a new head, after its transactions have left the queues. */
  count({ header, transactions }: Block, queues: Iterable<SenderQueue>): void {
    // Producers select by gas limit, not by the gas that is then used.
    const freeGas = transactions.reduce((gas, { gasLimit }) => gas - gasLimit, header.gasLimit)
    // The producer of a block that is more than half full may have run out of time.
    const hasRoom = 2n * freeGas >= header.gasLimit
    for (const entry of nextEntries(queues)) {
      const { offer, transaction, arrivedAtMs } = entry
      // Blobs have a fee and a limit of their own.
      if (isBlob4844Tx(transaction) || offer.maxFeePerGas < (header.baseFeePerGas ?? 0n)) this.#blocks.delete(entry)
      else if (hasRoom && transaction.gasLimit <= freeGas && arrivedAtMs < Number(header.timestamp) * 1_000)
        this.#blocks.set(entry, (this.#blocks.get(entry) ?? 0) + 1)
    }
  }

  /** Returns the transaction that the most blocks have left out, if any has. */
  worst(queues: Iterable<SenderQueue>, nowMs: number): OmittedTransaction | undefined {
    let worst: OmittedTransaction | undefined
    for (const entry of nextEntries(queues)) {
      const blocks = this.#blocks.get(entry) ?? 0
      if (blocks > (worst?.blocks ?? 0)) worst = { hash: entry.id, blocks, ageMs: nowMs - entry.arrivedAtMs }
    }
    return worst
  }
}

function nextEntries(queues: Iterable<SenderQueue>): readonly PoolEntry[] {
  return [...queues].flatMap((queue) => queue.at(queue.stateNonce) ?? [])
}
