import type { Block } from '@ethereumjs/block'
import { CodedError } from '@windlass/errors/coded-error'
import { blockRemoval, canonicalRemoval, headRecord } from './chain-records.ts'
import type { ChainStore } from './chain-store.ts'
import type { RecordWrite } from './database.ts'
import type { OpenLedgerOptions } from './ledger.ts'

/** Heights removed per write, which limits the memory of a long rewind. */
const heightsPerBatch = 1000n

/** Saves the canonical blocks from `height` on, and removes them with all other branches there. Returns the remaining head. */
export async function setAsideFrom(
  store: ChainStore,
  {
    head,
    height,
    keepRemoved,
  }: Pick<OpenLedgerOptions, 'keepRemoved'> & { readonly head: Block; readonly height: bigint },
): Promise<Block> {
  const to = head.header.number
  if (keepRemoved !== undefined && height <= to) {
    // Without the state at that height, the node has to begin further down.
    const from = (await lastWholeBlock(store, await requireBlock(store, height - 1n))).header.number + 1n
    await keepRemoved({ from, to, blockByNumber: (number) => store.canonicalBlock(number) })
  }
  return removeFrom(store, head, height)
}

/**
 * Removes every block from `height` on, on every branch, and returns the remaining head: `before` if it is lower,
 * otherwise the canonical block below `height`.
 *
 * Batches are removed from the top down, each with its own head record, so that an interrupted call can be repeated.
 */
export async function removeFrom(store: ChainStore, before: Block, height: bigint): Promise<Block> {
  const stored = new Map<bigint, Uint8Array[]>()
  for await (const { number, hash } of store.blocksFrom(height))
    stored.set(number, [...(stored.get(number) ?? []), hash])
  let top = [...stored.keys()].at(-1) ?? height
  let head = before
  do {
    const bottom = top - heightsPerBatch >= height ? top - heightsPerBatch + 1n : height
    const writes: RecordWrite[] = []
    for (let number = bottom; number <= top; number++) {
      writes.push(canonicalRemoval(number))
      for (const hash of stored.get(number) ?? []) writes.push(...blockRemoval(number, hash))
    }
    // A lighter branch can be higher than the head; nothing above the head is canonical.
    if (head.header.number >= bottom) head = await requireBlock(store, bottom - 1n)
    await store.write([...writes, headRecord(head.hash())])
    top = bottom - 1n
  } while (top >= height)
  store.forgetBlocks()
  return head
}

/**
 * Returns the highest canonical block up to `head` whose state is complete; genesis if that block's state was pruned.
 */
export async function lastWholeBlock(store: ChainStore, head: Block): Promise<Block> {
  const stateStart = await store.stateStart()
  const isPruned = (number: bigint) => number > 0n && number < stateStart
  let block = isPruned(head.header.number) ? await requireBlock(store, 0n) : head
  while (!store.hasState(block.header.stateRoot)) {
    const below = block.header.number - 1n
    block = await requireBlock(store, isPruned(below) ? 0n : below)
  }
  return block
}

async function requireBlock(store: ChainStore, number: bigint): Promise<Block> {
  const block = await store.canonicalBlock(number)
  if (block) return block
  throw new CodedError('CHAIN_BLOCK_MISSING', `the canonical block ${number} is not in the database`, {
    hint: 'The database is damaged: remove the data directory and let the node sync again.',
  })
}

/** Returns the head of a stored chain. Throws `CHAIN_DATA_UNREADABLE` if it is missing. */
export async function storedHead(store: ChainStore, dataDir: string): Promise<Block> {
  const hash = await store.headHash()
  const block = hash && (await store.block(hash))
  if (!block) throw damaged(dataDir)
  return block
}

/** Returns the error for a chain that lacks its first records. */
export function damaged(dataDir: string): CodedError {
  return new CodedError('CHAIN_DATA_UNREADABLE', `${dataDir} holds a chain whose head cannot be read`, {
    hint: 'Remove the data directory and let the node sync again.',
  })
}
