import type { Block, BlockHeader } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import { isBlob4844Tx, type TypedTransaction } from '@ethereumjs/tx'
import { type Address, equalsBytes, hexToBytes } from '@ethereumjs/util'
import { createVM, runTx, type TxReceipt, type VM } from '@ethereumjs/vm'
import { isCodedError } from '@windlass/errors/coded-error'
import type { Reward } from '../consensus/engine.ts'
import type { ForkSchedule } from '../consensus/fork-schedule.ts'
import { withHeaderFields } from '../consensus/header-fields.ts'
import { hexKey } from '../crypto/bytes-to-hex.ts'
import { environmentOf } from '../evm/context.ts'
import { isDelegation } from '../evm/delegation.ts'
import { fixedGasOf } from '../evm/fixed-gas.ts'
import type { Interpreted } from '../evm/interpret.ts'
import type { EvmImplementation } from '../schemas/node-config.ts'
import { listRoot } from '../trie/list-root.ts'
import { handleEvents, turnMs } from '../turn-time.ts'
import type { Ancestors } from './ancestors.ts'
import { bloomOf, encodeReceiptsForRoot, logsBloom } from './encoding/receipt-encoding.ts'
import { underRules } from './encoding/transaction-encoding.ts'
import { blobGasOf } from './gas/blob-gas.ts'
import { BlockGas } from './gas/block-gas.ts'
import { evmOf, PausingEvm } from './pausing-evm.ts'
import { applyTransfer, hasPlainTransfers } from './plain-transfer.ts'
import type { StateDatabase } from './state/state-database.ts'
import { type ChangedAccounts, WorldState } from './state/world-state.ts'
import { afterTransactions, beforeTransactions, recordAccessesAt } from './system-operations.ts'

/** Execution runs as long between two pauses as the last pause took, up to this limit. */
const maxTurnMs = 200

/** Result of executing a block. */
export interface Execution {
  readonly transactions: readonly TypedTransaction[]
  readonly receipts: readonly TxReceipt[]
  readonly gasUsed: bigint
  readonly logsBloom: Uint8Array
  readonly receiptsRoot: Uint8Array
  readonly stateRoot: Uint8Array
  /** Hash of the execution-layer requests; `undefined` before Prague. */
  readonly requestsHash: Uint8Array | undefined
  /** Hash of the list of accounts and slots that the block accesses (EIP-7928); `undefined` before Amsterdam. */
  readonly accessListHash: Uint8Array | undefined
  readonly accounts: ChangedAccounts
  /** New state records, to be stored with the block. */
  readonly stateNodes: ReadonlyMap<string, Uint8Array>
}

/** A transaction that was left out of the block, and the reason. */
interface SkippedTransaction {
  readonly transaction: TypedTransaction
  readonly reason: string
}

export type ExecutionOutcome =
  | { readonly state: 'executed'; readonly execution: Execution; readonly skipped: readonly SkippedTransaction[] }
  /** The block contains a transaction that cannot be executed. */
  | { readonly state: 'invalid'; readonly index: number; readonly reason: string }

export interface ExecutionRequest {
  /** Parent block; the transactions run on its state. */
  readonly parent: Block
  /** Provides height, timestamp, coinbase, gas limit and base fee. Its own transactions are ignored. */
  readonly block: Block
  readonly transactions: readonly TypedTransaction[]
  /** Account that receives the fees; the COINBASE opcode returns it. */
  readonly author: Address
  readonly rewards: readonly Reward[]
  /** Whether an invalid transaction ends the execution or is left out. */
  readonly onInvalid: 'stop' | 'skip'
  /** The callback runs before each transaction; if it returns true, this one and all later ones are left out. */
  readonly shouldStop?: (() => boolean) | undefined
}

interface Applied {
  readonly transactions: TypedTransaction[]
  readonly receipts: TxReceipt[]
  readonly gas: BlockGas
}

/** A transaction, its block and the transactions that were already applied. */
interface TransactionInBlock {
  readonly transaction: TypedTransaction
  readonly block: Block
  readonly applied: Applied
}

/** Runs transactions on the state of any stored block, one block at a time. */
export class Executor {
  readonly #forks: ForkSchedule
  readonly #vms = new Map<Common, VM>()
  readonly #state: WorldState
  readonly #database: StateDatabase
  readonly #ancestors: Ancestors
  readonly #senderOf: (transaction: TypedTransaction) => Address
  readonly #implementation: EvmImplementation | undefined
  /** State root at the start of the last execution; `undefined` before the first one. */
  #parentRoot: Uint8Array | undefined
  /** State root at the end of the last execution; `undefined` if it failed or its block was discarded. */
  #root: Uint8Array | undefined

  constructor(parts: {
    readonly forks: ForkSchedule
    readonly database: StateDatabase
    readonly ancestors: Ancestors
    /** Returns the sender of a transaction. */
    readonly senderOf: (transaction: TypedTransaction) => Address
    readonly evm?: EvmImplementation | undefined
  }) {
    this.#implementation = parts.evm
    this.#forks = parts.forks
    this.#state = new WorldState(parts.database)
    this.#database = parts.database
    this.#ancestors = parts.ancestors
    this.#senderOf = parts.senderOf
  }

  async execute(request: ExecutionRequest): Promise<ExecutionOutcome> {
    const { author, rewards, onInvalid, shouldStop } = request
    this.#moveTo(request.parent)
    await this.#state.checkpoint()
    // The EVM pays the fees to the coinbase. In a Clique header, that field names the account voted on.
    const isPaid = author.equals(request.block.header.coinbase)
    const block = isPaid ? request.block : withHeaderFields(request.block, { coinbase: author })
    const applied: Applied = { transactions: [], receipts: [], gas: new BlockGas() }
    const skipped: SkippedTransaction[] = []
    const vm = await this.#vmOf(block.common)
    await beforeTransactions(vm, block)
    let turnEndsMs = performance.now() + turnMs
    for (const [index, transaction] of request.transactions.entries()) {
      if (shouldStop?.()) break
      const reason = await this.#include(vm, { transaction, block, applied })
      if (reason !== undefined && onInvalid === 'stop') return { state: 'invalid', index, reason }
      if (reason !== undefined) skipped.push({ transaction, reason })
      if (performance.now() < turnEndsMs) continue
      const pausedMs = performance.now()
      await handleEvents()
      const resumedMs = performance.now()
      turnEndsMs = resumedMs + Math.min(maxTurnMs, Math.max(turnMs, resumedMs - pausedMs))
    }
    const { transactions, receipts, gas } = applied
    const { depositContract } = this.#forks
    const { requestsHash, accessListHash } = await afterTransactions(vm, block, { rewards, receipts, depositContract })
    const { root: stateRoot, accounts } = this.#state.write()
    this.#root = stateRoot
    const receiptsRoot = listRoot(encodeReceiptsForRoot(receipts, transactions))
    const forHeader = { gasUsed: gas.used, logsBloom: bloomOf(receipts), receiptsRoot, requestsHash, accessListHash }
    const execution = { transactions, receipts, ...forHeader, stateRoot, accounts, stateNodes: this.#database.take() }
    return { state: 'executed', execution, skipped }
  }

  /** Discards the result of the last execution, because its block is not stored. */
  discard(): void {
    this.#root = undefined
  }

  /**
   * Moves to the state after `block`. If the last execution ended at that state, its changes are kept; if it started
   * there, they are undone. For any other block, the cached state is dropped.
   */
  #moveTo(block: Block): void {
    this.#ancestors.below(block)
    const { stateRoot } = block.header
    this.#database.take()
    if (this.#root && equalsBytes(this.#root, stateRoot)) this.#state.keep()
    else if (this.#parentRoot && equalsBytes(this.#parentRoot, stateRoot)) this.#state.rollBack(stateRoot)
    else this.#state.moveTo(stateRoot)
    this.#parentRoot = stateRoot
    this.#root = undefined
  }

  /** Returns the VM of a fork. All VMs share one state. */
  async #vmOf(common: Common): Promise<VM> {
    const known = this.#vms.get(common)
    if (known) return known
    const parts = { common, stateManager: this.#state, blockchain: this.#ancestors }
    const vm = await createVM({
      ...parts,
      evm: new PausingEvm({ ...parts, implementation: this.#implementation }, 'blocks'),
    })
    this.#vms.set(common, vm)
    return vm
  }

  /** Applies a transaction under the rules of the block. Returns the reason if it is invalid. */
  async #include(vm: VM, step: TransactionInBlock): Promise<string | undefined> {
    const { common } = step.block
    try {
      // A transaction from before a fork still has the old rules, which may allow what the block may not include.
      const transaction = underRules(step.transaction, common)
      const current = transaction === step.transaction ? step : { ...step, transaction }
      if (hasPlainTransfers(common) && this.#transfer(vm, current)) return undefined
      return await this.#run(vm, current)
    } catch (error) {
      // A database failure does not mean that the transaction is invalid.
      if (isCodedError(error) || !(error instanceof Error)) throw error
      return error.message
    }
  }

  /** Applies a transaction natively if it is a plain transfer; returns whether it did. */
  #transfer(vm: VM, { transaction, block, applied }: TransactionInBlock): boolean {
    const { header } = block
    if (applied.gas.shortage(transaction.gasLimit, header) !== undefined) return false
    const from = this.#senderOf(transaction)
    const { precompiles } = vm.evm
    const receipt = applyTransfer({
      state: this.#state,
      transaction,
      header,
      gasUsed: applied.gas.paid,
      from,
      precompiles,
    })
    if (receipt === undefined) return false
    applied.transactions.push(transaction)
    applied.receipts.push(receipt)
    applied.gas.add({ gasUsed: receipt.cumulativeBlockGasUsed - applied.gas.paid })
    return true
  }

  /** Executes a transaction in the EVM. Returns the reason if it does not fit into the block; throws if it is invalid. */
  async #run(vm: VM, { transaction: tx, block, applied }: TransactionInBlock): Promise<string | undefined> {
    const { gas } = applied
    const gasLeft = gas.shortage(tx.gasLimit, block.header)
    if (gasLeft !== undefined) return `its gas limit ${tx.gasLimit} is above the ${gasLeft} left in the block`
    if (isBlob4844Tx(tx) && blobGasOf([...applied.transactions, tx], block.common) > maxBlobGas(block))
      return 'its blobs exceed the blob gas left in the block'
    const from = this.#senderOf(tx)
    const interpreted = await interpretTransaction({
      evm: evmOf(vm),
      state: this.#state,
      transaction: tx,
      from,
      header: block.header,
    })
    if (interpreted !== undefined) {
      const { exception, gasUsed, logs } = interpreted
      gas.add({ gasUsed })
      applied.transactions.push(tx)
      const status = exception === undefined ? 1 : 0
      applied.receipts.push({ status, cumulativeBlockGasUsed: gas.paid, bitvector: logsBloom(logs), logs })
      return undefined
    }
    recordAccessesAt(vm, applied.transactions.length + 1)
    const result = await runTx(vm, { tx, block, blockGasUsed: gas.paid })
    applied.transactions.push(tx)
    applied.receipts.push(result.receipt)
    gas.add({ gasUsed: result.totalGasSpent, executionGas: result.txRegularGas, stateGas: result.txStateGas })
    return undefined
  }
}

function maxBlobGas({ common }: Block): bigint {
  return common.isActivatedEIP(4844) ? common.getBlobGasSchedule().maxBlobGasPerBlock : 0n
}

/** Creates another VM on the current state of `vm`. Later changes of one do not affect the other. */
export async function branchStateView(vm: VM, common: Common): Promise<VM> {
  const { stateManager, blockchain } = vm
  return createCallVm({ common, stateManager: stateManager.shallowCopy(), blockchain }, evmOf(vm).implementation)
}

/** Creates a VM for calls, with limits on their time and memory. */
export async function createCallVm(
  parts: Pick<VM, 'common' | 'stateManager' | 'blockchain'>,
  implementation: EvmImplementation | undefined,
): Promise<VM> {
  return createVM({ ...parts, evm: new PausingEvm({ ...parts, implementation }, 'calls') })
}

/**
 * Executes a transaction that fits into its block with the interpreter.
 *
 * Returns `undefined` if the transaction is invalid or the interpreter does not run it: the state is then unchanged,
 * and the EVM library must execute the transaction or report the reason.
 */
async function interpretTransaction(options: {
  readonly evm: PausingEvm
  readonly state: WorldState
  readonly transaction: TypedTransaction
  readonly from: Address
  readonly header: BlockHeader
}): Promise<Interpreted | undefined> {
  const { evm, state, transaction, from, header } = options
  const { baseFeePerGas, common } = header
  const sender = state.readAccount(hexKey(from.bytes))
  const rules = evm.interpreterRules
  if (rules === undefined || baseFeePerGas === undefined || sender?.nonce !== transaction.nonce) return undefined
  if (sender.isContract() && !(common.isActivatedEIP(7702) && isDelegation(state.readCode(sender.codeHash))))
    return undefined
  const maxFeePerGas = 'maxFeePerGas' in transaction ? transaction.maxFeePerGas : transaction.gasPrice
  const { to, gasLimit, value, data } = transaction
  if (maxFeePerGas < baseFeePerGas) return undefined
  const blobs = 'blobVersionedHashes' in transaction ? transaction : undefined
  const blobGas = blobGasOf([transaction], common)
  const [blobPrice, maxBlobPrice] = blobs ? [header.getBlobGasPrice(), blobs.maxFeePerBlobGas] : [0n, 0n]
  if (maxBlobPrice < blobPrice || sender.balance < value + gasLimit * maxFeePerGas + blobGas * maxBlobPrice)
    return undefined

  const tipPerGas = transaction.getEffectivePriorityFee(baseFeePerGas)
  const message = {
    from,
    to,
    gasLimit,
    value,
    data,
    gasPrice: baseFeePerGas + tipPerGas,
    accessList: 'accessList' in transaction ? transaction.accessList : undefined,
    blobVersionedHashes: blobs?.blobVersionedHashes.map((hash) => hexToBytes(hash)),
    authorizationList: 'authorizationList' in transaction ? transaction.authorizationList : undefined,
  }
  const fixedGas = fixedGasOf(message, rules)
  if (gasLimit < fixedGas.intrinsic || gasLimit < fixedGas.floor) return undefined
  return evm.interpret({
    message,
    environment: environmentOf(header),
    fixedGas,
    blobFeeWei: blobGas * blobPrice,
    tipPerGas,
  })
}
