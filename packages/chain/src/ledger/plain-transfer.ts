import type { BlockHeader } from '@ethereumjs/block'
import type { Common } from '@ethereumjs/common'
import { TransactionType, type TypedTransaction } from '@ethereumjs/tx'
import { Account, type Address, MAX_INTEGER } from '@ethereumjs/util'
import type { TxReceipt, VM } from '@ethereumjs/vm'
import type { WorldState } from './state/world-state.ts'

/** Gas of a transfer without data. */
const transferGas = 21_000n

const emptyBloom = new Uint8Array(256)

/** EIPs that change the gas of a transfer or make it emit a log. The EVM library executes transfers under them. */
const eipsThatChangeTransfers = [2780, 6800, 7708, 7864, 7928, 8037]

/** Whether {@link applyTransfer} supports the rules of a fork: it does from London on. */
export function hasPlainTransfers(common: Common): boolean {
  return common.isActivatedEIP(1559) && !eipsThatChangeTransfers.some((eip) => common.isActivatedEIP(eip))
}

/**
 * Applies a transfer between accounts without code with the same result as the EVM, in a hundredth of the time.
 *
 * Returns its receipt, or `undefined` if the transaction is not a plain transfer or is invalid: the state is then
 * unchanged, and the EVM must execute the transaction or report the reason.
 */
export function applyTransfer(options: {
  readonly state: WorldState
  readonly transaction: TypedTransaction
  readonly from: Address
  readonly header: BlockHeader
  readonly precompiles: VM['evm']['precompiles']
  /** Gas used by the preceding transactions of the block. */
  readonly gasUsed: bigint
}): TxReceipt | undefined {
  const { state, transaction, from, header, precompiles, gasUsed } = options
  const { to, type, nonce, value, data, gasLimit } = transaction
  const { baseFeePerGas, coinbase } = header
  if (to === undefined || baseFeePerGas === undefined || data.length > 0 || gasLimit < transferGas) return undefined
  if (type > TransactionType.FeeMarketEIP1559) return undefined
  if ('accessList' in transaction && transaction.accessList.length > 0) return undefined
  const sender = state.account(from)
  const recipient = state.account(to)
  if (sender === undefined || sender.isContract() || recipient?.isContract()) return undefined
  const maxFeePerGas = 'maxFeePerGas' in transaction ? transaction.maxFeePerGas : transaction.gasPrice
  if (maxFeePerGas < baseFeePerGas || sender.nonce !== nonce || sender.balance < value + gasLimit * maxFeePerGas)
    return undefined
  if ((recipient?.balance ?? 0n) + value > MAX_INTEGER || precompiles.has(to.toString().slice(2))) return undefined

  const tipPerGas = transaction.getEffectivePriorityFee(baseFeePerGas)
  sender.nonce++
  sender.balance -= value + transferGas * (baseFeePerGas + tipPerGas)
  state.setAccount(from, sender)
  credit(state, to, value)
  credit(state, coinbase, transferGas * tipPerGas)
  return { status: 1, cumulativeBlockGasUsed: gasUsed + transferGas, bitvector: emptyBloom, logs: [] }
}

/** Adds to a balance. A touched account that is still empty is removed (EIP-161). */
function credit(state: WorldState, address: Address, wei: bigint): void {
  const account = state.account(address) ?? new Account()
  account.balance += wei
  state.setAccount(address, account.isEmpty() ? undefined : account)
}
