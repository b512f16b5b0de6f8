import type { Block, BlockHeader } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import { RLP } from '@ethereumjs/rlp'
import type { TransactionType, TypedTransaction } from '@ethereumjs/tx'
import { bigIntMax, bigIntMin, createWithdrawal, type Withdrawal } from '@ethereumjs/util'
import type { TxReceipt, VM } from '@ethereumjs/vm'
import { z } from 'zod'
import type { HeaderFields } from '../../consensus/engine.ts'
import { blockWith, headerWith } from '../../consensus/header-fields.ts'
import { environmentOf } from '../../evm/context.ts'
import { bloomOf, encodeReceiptsForRoot, logsBloom } from '../../ledger/encoding/receipt-encoding.ts'
import { BlockGas } from '../../ledger/gas/block-gas.ts'
import type { Ledger } from '../../ledger/ledger.ts'
import { afterTransactions, beforeTransactions, recordAccessesAt } from '../../ledger/system-operations.ts'
import { listRoot } from '../../trie/list-root.ts'
import { Turn } from '../../turn-time.ts'
import { addressBytesSchema, hashBytesSchema, uint64Schema } from '../json/json-schema.ts'
import { serverError } from '../server/rpc-method.ts'
import { applyMessage } from './apply-message.ts'
import { InvalidMessageError, messageOfTransaction, type Outcome } from './message.ts'
import { withdrawalSchema } from './overrides.ts'
import { headerOf } from './simulated-chain.ts'

/** An executed transaction, signed or not. */
export interface AppliedTransaction {
  readonly transaction: { readonly type: TransactionType; serialize(): Uint8Array }
  readonly outcome: Outcome
  /** State root after the transaction, which is part of its receipt before Byzantium. */
  readonly stateRoot?: Uint8Array | undefined
}

/** Returns the receipts of transactions that were executed in this order. */
export function receiptsOf(applied: readonly AppliedTransaction[]): readonly TxReceipt[] {
  let gasUsed = 0n
  return applied.map(({ outcome, stateRoot }): TxReceipt => {
    gasUsed += outcome.gasUsed
    const logs = [...outcome.logs]
    const receipt = { cumulativeBlockGasUsed: gasUsed, bitvector: logsBloom(logs), logs }
    return stateRoot === undefined
      ? { ...receipt, status: outcome.exception === undefined ? 1 : 0 }
      : { ...receipt, stateRoot }
  })
}

/**
 * Applies the state changes after the transactions of a block, completes its header and returns its execution-layer
 * requests. `vm` keeps the changes.
 */
export async function finishBlock(
  vm: VM,
  options: {
    readonly header: HeaderFields
    readonly applied: readonly AppliedTransaction[]
    /** Gas of these transactions. */
    readonly gas: BlockGas
    readonly withdrawals: Withdrawal[] | undefined
    readonly ledger: Pick<Ledger, 'engine' | 'forks'>
  },
): Promise<{ readonly header: BlockHeader; readonly requests: readonly Uint8Array[] }> {
  const { header, applied, gas, withdrawals, ledger } = options
  const { common, stateManager: state } = vm
  const receipts = receiptsOf(applied)
  const preliminary = blockWith(headerWith(header, common), { withdrawals })
  const { requests, requestsHash, accessListHash } = await afterTransactions(vm, preliminary, {
    receipts,
    rewards: ledger.engine.rewards(preliminary),
    depositContract: ledger.forks.depositContract,
  })
  const transactions = applied.map(({ transaction }) => transaction)
  const blobGasUsed = applied.reduce((sum, { outcome }) => sum + outcome.blobGasUsed, 0n)
  const finished = {
    ...header,
    gasUsed: gas.used,
    stateRoot: await state.getStateRoot(),
    transactionsTrie: listRoot(transactions.map((transaction) => transaction.serialize())),
    receiptTrie: listRoot(encodeReceiptsForRoot(receipts, transactions)),
    logsBloom: bloomOf(receipts),
    withdrawalsRoot: withdrawals && listRoot(withdrawals.map((item) => RLP.encode(item.raw()))),
    blobGasUsed: common.isActivatedEIP(4844) ? blobGasUsed : undefined,
    requestsHash,
    blockAccessListHash: accessListHash,
  }
  return { header: headerWith(finished, common), requests: requests?.map(({ bytes }) => bytes) ?? [] }
}

/**
 * Executes signed transactions as a child of `parent` without importing it. Returns the header, the execution-layer
 * requests, all tips together, and a VM on the state after the block.
 */
export async function executeBlock(
  ledger: Ledger,
  options: {
    readonly parent: Block
    /** Header without the fields that execution adds. */
    readonly header: HeaderFields
    readonly common: Common
    readonly withdrawals: Withdrawal[] | undefined
    readonly transactions: readonly TypedTransaction[]
    /** Whether an invalid transaction is an error or left out. */
    readonly onInvalid: 'throw' | 'skip'
    /** Called before each transaction; if it returns true, this one and all later ones are left out. */
    readonly shouldStop?: () => boolean
  },
) {
  const { parent, header, common, withdrawals, onInvalid, shouldStop } = options
  const preliminary = headerWith(header, common)
  const vm = await ledger.vmAt(parent, common)
  await beforeTransactions(vm, blockWith(preliminary, { withdrawals }))

  const environment = environmentOf(preliminary)
  const { baseFeePerGas = 0n } = environment
  const applied: (AppliedTransaction & { readonly transaction: TypedTransaction })[] = []
  const gas = new BlockGas()
  let valueWei = 0n
  const turn = new Turn()
  for (const transaction of options.transactions) {
    if (shouldStop?.()) break
    try {
      if (gas.shortage(transaction.gasLimit, preliminary) !== undefined)
        throw new InvalidMessageError('other', 'gas limit reached')
      const message = messageOfTransaction(transaction, ledger.senderOf(transaction), baseFeePerGas)
      recordAccessesAt(vm, applied.length + 1)
      const outcome = await applyMessage(vm, message, { environment, validate: true })
      gas.add(outcome)
      valueWei += outcome.gasUsed * (message.gasPrice - baseFeePerGas)
      applied.push({ transaction, outcome })
    } catch (error) {
      if (!(error instanceof InvalidMessageError)) throw error
      if (onInvalid === 'throw') throw serverError(error.message)
    }
    if (turn.isOver) await turn.next()
  }
  const finished = await finishBlock(vm, { header, applied, gas, withdrawals, ledger })
  return { ...finished, applied, valueWei, vm }
}

/** The gas limit that built blocks move towards, and the divisor that limits each step. */
const desiredGasLimit = 60_000_000n
const gasLimitBoundDivisor = 1_024n

export const payloadAttributesSchema = z.object({
  timestamp: uint64Schema,
  prevRandao: hashBytesSchema,
  suggestedFeeRecipient: addressBytesSchema,
  withdrawals: z.array(withdrawalSchema).nullish(),
  parentBeaconBlockRoot: hashBytesSchema.nullish(),
})

/** Builds a child of `parent` from signed transactions without importing it. */
export async function buildBlock(
  ledger: Ledger,
  parent: Block,
  options: {
    readonly attributes: z.output<typeof payloadAttributesSchema>
    readonly transactions: readonly TypedTransaction[]
    readonly extraData: Uint8Array
  },
) {
  const { attributes, transactions, extraData } = options
  const { timestamp, prevRandao, suggestedFeeRecipient: feeRecipient, parentBeaconBlockRoot } = attributes
  if (timestamp <= parent.header.timestamp)
    throw serverError(`invalid timestamp, parent ${parent.header.timestamp} given ${timestamp}`)
  const gasLimit = nextGasLimit(parent.header.gasLimit)
  const overrides = { feeRecipient, prevRandao, gasLimit, baseFeePerGas: undefined, beaconRoot: parentBeaconBlockRoot }
  const place = { number: parent.header.number + 1n, timestamp, overrides }
  const { header: data, common } = headerOf(ledger, place, { parent: parent.header, validate: true })
  const withdrawals = attributes.withdrawals?.map((withdrawal) => createWithdrawal(withdrawal))
  const header = { ...data, extraData }
  const executed = await executeBlock(ledger, { parent, header, common, withdrawals, transactions, onInvalid: 'throw' })
  return { ...executed, withdrawals }
}

function nextGasLimit(parentGasLimit: bigint): bigint {
  const step = parentGasLimit / gasLimitBoundDivisor - 1n
  return bigIntMin(parentGasLimit + step, bigIntMax(parentGasLimit - step, desiredGasLimit))
}
