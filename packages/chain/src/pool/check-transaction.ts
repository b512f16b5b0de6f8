import type { Common } from '@ethereumjs/common'
import type { TypedTransaction } from '@ethereumjs/tx'
import type { Account, Address } from '@ethereumjs/util'
import type { Ledger } from '../ledger/ledger.ts'
import { feeOffer } from './fees.ts'

/** Maximum distance of a nonce from the first missing one, which limits the transactions that no block can include. */
export const maxNonceGap = 1024n
export const maxTransactionBytes = 131_072

/** Minimum base fee: an empty block lowers it by an eighth, rounded down, so it never falls below 7 wei. */
const minBaseFeeWei = 7n

/** Returns the reason why no node of this chain accepts a transaction, whatever its head is. */
export function checkAlways(transaction: TypedTransaction, common: Common): string | undefined {
  const [chainId, sizeBytes] = [transaction.common.chainId(), transaction.serialize().length]
  if (chainId !== common.chainId()) return `invalid chain id for signer: have ${chainId} want ${common.chainId()}`
  if (sizeBytes > maxTransactionBytes)
    return `oversized data: transaction size ${sizeBytes}, limit ${maxTransactionBytes}`
  const { maxFeePerGas, maxPriorityFeePerGas } = feeOffer(transaction)
  if (maxPriorityFeePerGas > maxFeePerGas) return 'max priority fee per gas higher than max fee per gas'
  const [intrinsicGas, minimumGas] = [transaction.getIntrinsicGas(), transaction.getMinimumGasLimit()]
  if (transaction.gasLimit < intrinsicGas)
    return `intrinsic gas too low: gas ${transaction.gasLimit}, minimum needed ${intrinsicGas}`
  if (transaction.gasLimit < minimumGas)
    return `insufficient gas for floor data gas cost: gas ${transaction.gasLimit}, minimum needed ${minimumGas}`
  return undefined
}

/** Returns the reason why no later block can include a transaction from any sender; `undefined` if it is valid. */
export function checkStateless(transaction: TypedTransaction, ledger: Ledger): string | undefined {
  const { header } = ledger.head
  const broken = checkAlways(transaction, ledger.common)
  if (broken !== undefined) return broken
  if (transaction.gasLimit > ledger.engine.nextGasLimit(header)) return 'exceeds block gas limit'
  const { baseFeePerGas } = header
  if (baseFeePerGas === undefined) return undefined
  const requiredWei = baseFeePerGas < minBaseFeeWei ? baseFeePerGas : minBaseFeeWei
  const { maxFeePerGas } = feeOffer(transaction)
  if (maxFeePerGas < requiredWei)
    return `max fee per gas less than block base fee: maxFeePerGas: ${maxFeePerGas}, baseFee: ${baseFeePerGas}`
  return undefined
}

/** Sender of a transaction in the head state and in the pool. */
export interface SenderState {
  readonly address: Address
  readonly account: Account
  /** Whether the sender is a contract. An account that delegates to a contract (EIP-7702) does not count as one. */
  readonly isContract: boolean
  /** Maximum cost of its other pending transactions. */
  readonly pendingCostWei: bigint
  /** Its first nonce without a mined or pending transaction. */
  readonly nextNonce: bigint
}

/** Returns the reason why a transaction is invalid in the state of its sender; `undefined` if it is valid. */
export function checkSender(transaction: TypedTransaction, costWei: bigint, sender: SenderState): string | undefined {
  const { account, address, isContract, pendingCostWei, nextNonce } = sender
  if (transaction.nonce < account.nonce)
    return `nonce too low: next nonce ${account.nonce}, tx nonce ${transaction.nonce}`
  if (transaction.nonce > nextNonce + maxNonceGap)
    return `nonce too high: next nonce ${nextNonce}, tx nonce ${transaction.nonce}`
  if (isContract) return `sender not an eoa: address ${address}`
  if (account.balance < costWei)
    return `insufficient funds for gas * price + value: balance ${account.balance}, tx cost ${costWei}, overshot ${costWei - account.balance}`
  if (account.balance < pendingCostWei + costWei)
    return `insufficient funds for gas * price + value: balance ${account.balance}, queued cost ${pendingCostWei}, tx cost ${costWei}, overshot ${pendingCostWei + costWei - account.balance}`
  return undefined
}
