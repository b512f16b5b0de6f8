import type { Block } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import { Address, bigIntMax, equalsBytes } from '@ethereumjs/util'
import { CodedError } from '@windlass/errors/coded-error'
import type { ConsensusRules } from '@windlass/interfaces/consensus-rules'
import type { ChainDefinition } from '../consensus/chain-definition.ts'
import {
  type AssemblyOptions,
  type BlockReader,
  type BrokenRule,
  type HeaderFields,
  weightOf,
} from '../consensus/engine.ts'
import { blockWith, headerWith } from '../consensus/header-fields.ts'
import { listRoot } from '../trie/list-root.ts'
import { blockRecords, canonicalRecords, canonicalRemoval, headRecord, stateRecords } from './chain-records.ts'
import type { ChainStore } from './chain-store.ts'
import type { RecordWrite } from './database.ts'
import type { DatabaseLog } from './database-log.ts'
import { checkBody, checkExecution } from './execution-rules.ts'
import type { Execution, Executor } from './executor.ts'
import { blobGasOf } from './gas/blob-gas.ts'
import type { BlockTemplate, HeadChange, ImportObserver, ImportResult, Ledger, Refusal, Rewind } from './ledger.ts'
import type { LogIndex } from './log-index.ts'
import type { ReportedHead } from './reported-head.ts'
import type { Senders } from './senders.ts'
import type { KeptStates } from './state/kept-states.ts'
import type { StateDatabase } from './state/state-database.ts'
import type { PrunableLedger } from './state/state-pruner.ts'
import { WorkQueue } from './work-queue.ts'

interface StoredLedgerParts {
  readonly chain: ChainDefinition
  readonly rules: ConsensusRules
  readonly clock: () => number
  readonly store: ChainStore
  readonly database: StateDatabase
  readonly states: KeptStates
  readonly executor: Executor
  readonly senders: Senders
  readonly logIndex: LogIndex
  readonly genesis: Block
  readonly head: Block
  readonly headTotalDifficulty: bigint
  readonly rewind: Rewind | undefined
  readonly genesisWarnings: readonly string[]
  readonly reportedHead: ReportedHead
  readonly log: DatabaseLog
  readonly observer: ImportObserver | undefined
  /** Closes the store and everything else that was opened for this ledger. */
  readonly resources: AsyncDisposable
}

const maxRefusedBlocks = 10

/** Creates a ledger that reports a block only once the block, its receipts and its state are on disk. */
export function createStoredLedger(parts: StoredLedgerParts): Ledger & PrunableLedger & AsyncDisposable {
  const { rules, clock, store, database, states, executor, senders, genesis, rewind, observer } = parts
  const { engine, forks } = parts.chain
  const queue = new WorkQueue()
  const listeners = new Set<(change: HeadChange) => void>()
  let { head, headTotalDifficulty } = parts
  let lastRefusal: Refusal | undefined
  let refusedBlocks: readonly Block[] = []
  /** Result of the last assembled block, with the seal hash that identifies it. */
  let assembled: { readonly sealHash: Uint8Array; readonly execution: Execution } | undefined

  const blockByHash: BlockReader = (hash) => store.block(hash)

  const refuse = (block: Block, broken: BrokenRule): ImportResult => {
    lastRefusal = { height: block.header.number, hash: block.hash(), ...broken, atMs: clock() }
    refusedBlocks = [block, ...refusedBlocks].slice(0, maxRefusedBlocks)
    return { state: 'refused', refusal: lastRefusal }
  }

  const requireFiles = async (): Promise<void> => {
    const loss = await parts.log.loss()
    if (loss === undefined) return
    executor.discard()
    throw loss
  }

  const importBlock = async (block: Block): Promise<ImportResult> => {
    await requireFiles()
    const { header, transactions } = block
    if (await store.block(block.hash())) return { state: 'known' }
    const invalidSeal = engine.checkSeal(header)
    if (invalidSeal) return refuse(block, invalidSeal)

    const parent = await store.block(header.parentHash)
    if (!parent) return { state: 'orphan', parentHash: header.parentHash }
    if (!states.has(parent)) return refuse(block, prunedParent(parent, head))
    const broken =
      (await engine.checkHeader({ header, parent: parent.header, block: blockByHash, nowMs: clock() })) ??
      checkBody(block) ??
      recoverSenders(block, senders)
    if (broken) return refuse(block, broken)
    if (assembled && equalsBytes(assembled.sealHash, engine.sealHash(header)))
      return storeBlock(block, parent, assembled.execution)

    const [author, rewards] = [engine.author(header), engine.rewards(block)]
    const outcome = await executor.execute({ parent, block, transactions, author, rewards, onInvalid: 'stop' })
    if (outcome.state === 'invalid')
      return refuse(block, { reason: 'transaction', detail: `transaction ${outcome.index}: ${outcome.reason}` })
    const mismatch = checkExecution(block, outcome.execution)
    if (!mismatch) return storeBlock(block, parent, outcome.execution)
    executor.discard()
    return refuse(block, mismatch)
  }

  /** Stores an executed block, and makes it the head if fork choice prefers its chain. */
  const storeBlock = async (block: Block, parent: Block, execution: Execution): Promise<ImportResult> => {
    const totalDifficulty = ((await store.totalDifficulty(parent.hash())) ?? 0n) + block.header.difficulty
    const isPreferred = engine.prefers(weightOf(block, totalDifficulty), weightOf(head, headTotalDifficulty))
    const change = isPreferred ? await headChange(head, block, blockByHash) : undefined
    try {
      await store.write([
        ...stateRecords(execution.stateNodes),
        ...blockRecords(block, execution.receipts, totalDifficulty),
        ...(change ? headWrites(change) : []),
      ])
    } catch (error) {
      executor.discard()
      throw writeFailure(error)
    }
    await requireFiles()
    database.stored(execution.stateNodes)
    store.remember(block)
    if (!change) return { state: 'imported', headChanged: false }
    head = block
    headTotalDifficulty = totalDifficulty
    states.follow(parent, block, execution.accounts)
    await parts.reportedHead.write(block)
    for (const listener of listeners) listener(change)
    return { state: 'imported', headChanged: true }
  }

  const assemble = async (options: AssemblyOptions): Promise<BlockTemplate> => {
    const header = await engine.prepare({ ...options, block: blockByHash })
    const common = forks.at(header)
    const empty = emptyBlock(header, common)
    const [author, rewards] = [new Address(options.coinbase), engine.rewards(empty)]
    const outcome = await executor.execute({ ...options, block: empty, author, rewards, onInvalid: 'skip' })
    if (outcome.state === 'invalid')
      throw new CodedError('CHAIN_ASSEMBLY_FAILED', `transaction ${outcome.index}: ${outcome.reason}`, {
        hint: 'This is a defect of the node.',
      })
    const { execution, skipped } = outcome
    const block = executedBlock(header, execution, common)
    assembled = { sealHash: engine.sealHash(block.header), execution }
    return { block, skipped }
  }

  return {
    rules,
    rewind,
    genesisWarnings: parts.genesisWarnings,
    loss: parts.log.loss,
    forks,
    engine,
    genesis,
    blockByHash,
    get common() {
      const { number, timestamp, difficulty } = head.header
      const nowSeconds = BigInt(Math.floor(clock() / 1000))
      return forks.at({ number: number + 1n, timestamp: bigIntMax(timestamp, nowSeconds), difficulty })
    },
    get head() {
      return head
    },
    get lastRefusal() {
      return lastRefusal
    },
    get refusedBlocks() {
      return refusedBlocks
    },
    get stateStart() {
      return states.start
    },
    senderOf: (transaction) => senders.senderOf(transaction),
    logHeights: ({ groups, from, to }) => parts.logIndex.heights(groups, from, to),
    logsAt: (heights) => store.logsAt(heights),
    totalDifficulty: (hash) => store.totalDifficulty(hash),
    blockByNumber: (number) => store.canonicalBlock(number),
    serializedBlocks: (options) => store.serializedBlocks(options),
    receipts: (blockHash) => store.receipts(blockHash),
    async transaction(hash) {
      const position = await store.transactionPosition(hash)
      const block = position && (await store.block(position.blockHash))
      if (!block) return undefined
      const canonical = await store.canonicalHash(block.header.number)
      const receipts = await store.receipts(position.blockHash)
      const transaction = block.transactions[position.index]
      if (!transaction || !receipts || !canonical || !equalsBytes(canonical, position.blockHash)) return undefined
      return { transaction, block, index: position.index, receipts }
    },
    stateAt: states.at,
    vmAt: states.vmAt,
    snapshot: () => states.snapshot(head),
    onHead(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    async importBlock({ block, source }) {
      try {
        const result = await queue.run(() => importBlock(block))
        observer?.onImport(source, result)
        return result
      } catch (error) {
        observer?.onFailure(error)
        throw error
      }
    },
    assemble: (options) => queue.run(() => assemble(options)),
    exclusively: (task) =>
      queue.run(() => {
        // The cached result may refer to records that the task removes.
        assembled = undefined
        return task()
      }),
    async [Symbol.asyncDispose]() {
      await queue.close()
      await parts.resources[Symbol.asyncDispose]()
    },
  }
}

function recoverSenders(block: Block, senders: Senders): BrokenRule | undefined {
  for (const [index, transaction] of block.transactions.entries()) {
    try {
      senders.senderOf(transaction)
    } catch {
      return { reason: 'transaction', detail: `transaction ${index}: its signature is not valid` }
    }
  }
  return undefined
}

function headWrites(change: HeadChange): readonly RecordWrite[] {
  return [
    // Removes the heights of the old branch above the new head; those up to the new head are overwritten.
    ...change.dropped.map((block) => canonicalRemoval(block.header.number)),
    ...change.added.flatMap((block) => canonicalRecords(block)),
    headRecord(change.head.hash()),
  ]
}

function prunedParent(parent: Block, head: Block): BrokenRule {
  const depth = head.header.number - parent.header.number
  return {
    reason: 'pruned-parent',
    detail: `its parent is ${depth} blocks below the head, where this node keeps no state: to follow this branch, remove the data directory and sync again`,
  }
}

function writeFailure(cause: unknown): CodedError {
  return new CodedError('CHAIN_WRITE_FAILED', 'a block could not be written to the database', {
    hint: 'Free space on the disk of the data directory; the node then continues automatically.',
    cause,
  })
}

/** Returns what changes when `head` replaces the head `before`. The ancestors of both must be stored. */
async function headChange(before: Block, head: Block, block: BlockReader): Promise<HeadChange> {
  const dropped: Block[] = []
  const added = [head]
  let [from, to] = [before, await parentOf(head, block)]
  while (!equalsBytes(from.hash(), to.hash())) {
    if (from.header.number >= to.header.number) {
      dropped.unshift(from)
      from = await parentOf(from, block)
    } else {
      added.unshift(to)
      to = await parentOf(to, block)
    }
  }
  return { head, dropped, added }
}

async function parentOf(child: Block, block: BlockReader): Promise<Block> {
  const parent = await block(child.header.parentHash)
  if (parent) return parent
  throw new CodedError('CHAIN_BLOCK_MISSING', `the parent of block ${child.errorStr()} is not in the database`, {
    hint: 'The database is damaged: remove the data directory and let the node sync again.',
  })
}

/** Returns a block without transactions, as the context to execute transactions in. */
export function emptyBlock(header: HeaderFields, common: Common): Block {
  return blockWith(headerWith(header, common))
}

/** Returns the block that results from an execution under `header`, complete except for its seal. */
function executedBlock(header: HeaderFields, execution: Execution, common: Common): Block {
  const complete: HeaderFields = {
    ...header,
    transactionsTrie: listRoot(execution.transactions.map((transaction) => transaction.serialize())),
    receiptTrie: execution.receiptsRoot,
    logsBloom: execution.logsBloom,
    gasUsed: execution.gasUsed,
    stateRoot: execution.stateRoot,
    blobGasUsed: common.isActivatedEIP(4844) ? blobGasOf(execution.transactions, common) : undefined,
    requestsHash: execution.requestsHash,
    blockAccessListHash: execution.accessListHash,
  }
  return blockWith(headerWith(complete, common), { transactions: [...execution.transactions] })
}
