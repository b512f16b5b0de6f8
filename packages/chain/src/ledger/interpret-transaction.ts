import type { BlockHeader } from '@ethereumjs/block'
import type { TypedTransaction } from '@ethereumjs/tx'
import { type Address, hexToBytes } from '@ethereumjs/util'
import { hexKey } from '../crypto/bytes-to-hex.ts'
import { environmentOf } from '../evm/context.ts'
import { isDelegation } from '../evm/delegation.ts'
import { fixedGasOf } from '../evm/fixed-gas.ts'
import type { Interpreted } from '../evm/interpret.ts'
import { blobGasOf } from './gas/blob-gas.ts'
import type { PausingEvm } from './pausing-evm.ts'
import type { WorldState } from './state/world-state.ts'

/**
 * Executes a transaction that fits into its block with the interpreter.
 *
 * Returns `undefined` if the transaction is invalid or the interpreter does not run it: the state is then unchanged,
 * and the EVM library must execute the transaction or report the reason.
 */
export async function interpretTransaction(options: {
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
