import type { Block } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import { bigIntToHex, equalsBytes } from '@ethereumjs/util'
import type { TxReceipt, VM } from '@ethereumjs/vm'
import { branchStateView } from '../ledger/executor.ts'
import type { Ledger } from '../ledger/ledger.ts'
import type { StoredState } from '../ledger/state/stored-state.ts'
import { WorldState } from '../ledger/state/world-state.ts'
import type { TransactionPool } from '../pool/transaction-pool.ts'
import { type BlockId, blockNumberSchema } from './json/block-id.ts'
import { hashBytesSchema } from './json/json-schema.ts'
import { type ParameterShape, type Parameters, type RpcMethod, rpcMethod, serverError } from './server/rpc-method.ts'

/** Data of a pending block, which the ledger does not have. */
interface PendingBlockData {
  readonly receipts: readonly TxReceipt[]
  /** VM on the state after the block. */
  readonly vm: VM
}

const pending = new WeakMap<Block, PendingBlockData>()

/** Stores the state and receipts of a pending block for as long as the block is referenced. */
export function storePending(block: Block, data: PendingBlockData): void {
  pending.set(block, data)
}

export function isPending(block: Block): boolean {
  return pending.has(block)
}

/** Returns the accounts after a block, which may be pending. */
export function accountsAfter(ledger: Ledger, block: Block): StoredState {
  const vm = pending.get(block)?.vm
  return vm === undefined ? ledger.stateAt(block) : accountsIn(vm)
}

/** Returns the current accounts of a VM of the ledger. */
export function accountsIn({ stateManager }: VM): StoredState {
  if (stateManager instanceof WorldState) return stateManager.stored()
  throw new TypeError('the VM has another state manager than those of the ledger')
}

/** Creates a VM on the state after a block, which may be pending, by default under its rules. */
export async function vmAfter(ledger: Ledger, block: Block, common: Common = block.common): Promise<VM> {
  const data = pending.get(block)
  return data === undefined ? ledger.vmAt(block, common) : branchStateView(data.vm, common)
}

/** Returns the receipts of a block, which may be pending. */
export async function receiptsIn(ledger: Ledger, block: Block): Promise<readonly TxReceipt[] | undefined> {
  return pending.get(block)?.receipts ?? ledger.receipts(block.hash())
}

/** The parts of a node that JSON-RPC methods use. */
export interface RpcContext {
  readonly ledger: Ledger
  readonly pool: TransactionPool
  /** Name and version of the program, for example `Windlass/v0.1.0/…`. */
  readonly clientVersion: string
  /** Depth of the `finalized` block below the head, by default 64. */
  readonly finalizedDepthBlocks?: number | undefined
  /** Whether calls may add blocks to an imported chain. */
  readonly allowTestBlocks?: boolean | undefined
  /** Whether calls may change the votes of this node on the signers of a Clique chain. */
  readonly allowSignerVotes?: boolean | undefined
  /** Whether the node signs for the development accounts of its chain, whose keys are public. */
  readonly holdsDevelopmentAccounts?: boolean | undefined
  /** Returns the number of connected peers. */
  readonly peerCount: () => number
  /** Returns the lag behind the best known chain, and whether the node is syncing. */
  readonly sync: () => { readonly syncing: boolean; readonly lagBlocks: number }
}

/** Context of the JSON-RPC methods. */
export interface MethodContext extends RpcContext {
  /** Returns a block on the head with the transactions of the pool. */
  readonly pendingBlock: () => Promise<Block>
  /** Height of the head when the node started. */
  readonly startingBlock: bigint
}

/** Returns the progress of the sync; `undefined` if the node is synced. */
export function syncProgress({ ledger, sync, startingBlock }: MethodContext) {
  const { syncing, lagBlocks } = sync()
  if (!syncing && lagBlocks === 0) return undefined
  const { number } = ledger.head.header
  return {
    startingBlock: bigIntToHex(startingBlock),
    currentBlock: bigIntToHex(number),
    highestBlock: bigIntToHex(number + BigInt(lagBlocks)),
  }
}

/** The parts of a context that block lookups use. */
type BlockSource = Pick<MethodContext, 'ledger' | 'pendingBlock' | 'finalizedDepthBlocks'>

/**
 * Returns the block with an ID; `undefined` if there is none.
 *
 * Proof of work has no finality, so `safe` and `finalized` are blocks that are deep enough that only a majority of the
 * hash rate could replace them.
 */
export async function findBlock(source: BlockSource, id: BlockId): Promise<Block | undefined> {
  const { ledger, finalizedDepthBlocks = 64 } = source
  if ('hash' in id) return ledger.blockByHash(id.hash)
  if ('number' in id) return ledger.blockByNumber(id.number)
  switch (id.tag) {
    case 'latest':
      return ledger.head
    case 'pending':
      return source.pendingBlock()
    case 'earliest':
      return ledger.genesis
    case 'safe':
      return blockBelowHead(ledger, Math.min(safeDepthBlocks, finalizedDepthBlocks))
    case 'finalized':
      return blockBelowHead(ledger, finalizedDepthBlocks)
  }
}

const safeDepthBlocks = 12

async function blockBelowHead(ledger: Ledger, depthBlocks: number): Promise<Block | undefined> {
  const { head, genesis } = ledger
  // Blocks without difficulty come from proof of stake, where only finalized blocks are imported.
  if (head.header.difficulty === 0n) return head
  const number = head.header.number - BigInt(depthBlocks)
  return number <= 0n ? genesis : ledger.blockByNumber(number)
}

/** Returns the block whose state is requested. Throws the errors of go-ethereum if there is none. */
export async function requireBlock(source: BlockSource, id: BlockId): Promise<Block> {
  const block = await findBlock(source, id)
  if (block === undefined) throw serverError('hash' in id ? 'header for hash not found' : 'header not found')
  if ('hash' in id && id.requireCanonical) {
    const canonical = await source.ledger.blockByNumber(block.header.number)
    if (canonical === undefined || !equalsBytes(canonical.hash(), block.hash()))
      throw serverError('hash is not currently canonical')
  }
  return block
}

/** Creates two methods that find a block by number and by hash. `*` in `name` stands for these words. */
export function blockMethodPair<Shape extends ParameterShape>(
  context: MethodContext,
  name: string,
  summary: string,
  shape: Shape,
  answer: (block: Block | undefined, params: Parameters<Shape>) => unknown,
): RpcMethod[] {
  return [
    rpcMethod(name.replace('*', 'Number'), summary, { block: blockNumberSchema, ...shape }, async (params) =>
      answer(await findBlock(context, params.block as BlockId), params as Parameters<Shape>),
    ),
    rpcMethod(name.replace('*', 'Hash'), summary, { hash: hashBytesSchema, ...shape }, async (params) =>
      answer(await context.ledger.blockByHash(params.hash as Uint8Array), params as Parameters<Shape>),
    ),
  ]
}
