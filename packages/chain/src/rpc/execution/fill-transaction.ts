import { RLP } from '@ethereumjs/rlp'
import { TransactionType } from '@ethereumjs/tx'
import { bigIntToUnpaddedBytes, concatBytes } from '@ethereumjs/util'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import type { RpcContext } from '../find-block.ts'
import type { TransactionFields } from '../json/chain-json.ts'
import { suggestTip } from '../methods/fee-methods.ts'
import { serverError } from '../server/rpc-method.ts'
import { type CallRequest, checkCallRequest } from './call-request.ts'
import { estimateGas } from './estimate-gas.ts'
import { type Message, messageOf, senderOf } from './message.ts'
import { type CallState, callStateAt } from './run-call.ts'

/** A simulated transaction, with zeros as its signature. */
export interface CallTransaction extends TransactionFields {
  readonly type: TransactionType
  serialize(): Uint8Array
}

const { Legacy, AccessListEIP2930, FeeMarketEIP1559, BlobEIP4844, EOACodeEIP7702 } = TransactionType

/** Converts a call to a transaction. Its type is 2 unless its fields or the fork require another one. */
export function callTransaction(
  call: CallRequest,
  message: Message,
  block: { readonly chainId: bigint; readonly hasBaseFee: boolean },
): CallTransaction {
  const { nonce, gasLimit, to, value, data, accessList = [], maxFeePerGas, maxPriorityFeePerGas } = message
  const hasPrice = call.gasPrice != null || !block.hasBaseFee
  const type = typeOf(message, hasPrice)
  const encoded = encodeUnsigned(type, message, block.chainId)
  const hash = keccak256(encoded)
  return {
    type,
    nonce,
    gasLimit,
    to,
    value,
    data,
    ...(hasPrice ? { gasPrice: maxFeePerGas } : { maxFeePerGas, maxPriorityFeePerGas }),
    accessList: type === Legacy ? undefined : accessList,
    maxFeePerBlobGas: type === BlobEIP4844 ? message.maxFeePerBlobGas : undefined,
    blobVersionedHashes: type === BlobEIP4844 ? message.blobVersionedHashes?.map(bytesToHex) : undefined,
    authorizationList: type === EOACodeEIP7702 ? message.authorizationList : undefined,
    hash: () => hash,
    serialize: () => encoded,
  }
}

function typeOf({ accessList, authorizationList, blobVersionedHashes }: Message, hasPrice: boolean): TransactionType {
  if (hasPrice) return accessList ? AccessListEIP2930 : Legacy
  if (authorizationList) return EOACodeEIP7702
  return blobVersionedHashes ? BlobEIP4844 : FeeMarketEIP1559
}

function encodeUnsigned(type: TransactionType, message: Message, chainId: bigint): Uint8Array {
  const { nonce, gasLimit, to, value, data, accessList = [], maxFeePerGas, maxPriorityFeePerGas } = message
  const uint = bigIntToUnpaddedBytes
  const payment = [uint(gasLimit), to?.bytes ?? new Uint8Array(), uint(value), data]
  const signature = [uint(0n), uint(0n), uint(0n)]
  if (type === Legacy) return RLP.encode([uint(nonce), uint(maxFeePerGas), ...payment, ...signature])
  const tip = type === AccessListEIP2930 ? [] : [uint(maxPriorityFeePerGas)]
  const fields: unknown[] = [uint(chainId), uint(nonce), ...tip, uint(maxFeePerGas), ...payment, accessList]
  if (type === BlobEIP4844) fields.push(uint(message.maxFeePerBlobGas), message.blobVersionedHashes)
  if (type === EOACodeEIP7702) fields.push(message.authorizationList)
  return concatBytes(Uint8Array.of(type), RLP.encode([...fields, ...signature] as never))
}

/** Adds the maximum fee that a wallet would choose to a call that contains only a tip. */
export function withFees(call: CallRequest, { environment }: CallState): CallRequest {
  const { baseFeePerGas } = environment
  const { gasPrice, maxFeePerGas, maxPriorityFeePerGas, authorizationList, blobVersionedHashes } = call
  if (call.maxFeePerBlobGas === 0n) throw serverError('maxFeePerBlobGas, if specified, must be non-zero')
  if (gasPrice != null) {
    if (maxFeePerGas != null || maxPriorityFeePerGas != null) return call
    if (authorizationList) throw serverError('both gasPrice and authorizationList specified')
    if (blobVersionedHashes) throw serverError('both gasPrice and blobVersionedHashes specified')
    if (gasPrice === 0n && baseFeePerGas !== undefined) throw serverError('gasPrice must be non-zero after london fork')
  }
  if (maxPriorityFeePerGas == null) return call
  if (maxFeePerGas == null)
    return baseFeePerGas === undefined ? call : { ...call, maxFeePerGas: maxPriorityFeePerGas + 2n * baseFeePerGas }
  if (maxFeePerGas === 0n) throw serverError('maxFeePerGas must be non-zero')
  if (maxFeePerGas >= maxPriorityFeePerGas) return call
  const [fee, tip] = [maxFeePerGas, maxPriorityFeePerGas].map((wei) => `0x${wei.toString(16)}`)
  throw serverError(`maxFeePerGas (${fee}) < maxPriorityFeePerGas (${tip})`)
}

/** Returns the unsigned transaction for a call on the head, with the nonce, fees and gas limit that a wallet would choose. */
export async function fillTransaction({ ledger, pool }: RpcContext, call: CallRequest): Promise<CallTransaction> {
  const nonce = call.nonce ?? (await pool.nextNonce(senderOf(call).bytes))
  const tipWei = await suggestTip(ledger)
  const { head } = ledger
  const createState = () => callStateAt(ledger, head)
  checkContent(call)
  const callState = await createState()
  const chainId = callState.vm.common.chainId()
  const { baseFeePerGas } = callState.environment
  const hasBaseFee = baseFeePerGas !== undefined
  checkCallRequest(call, chainId, hasBaseFee)
  const priced = withFees(withPrice(call, tipWei, callState), callState)
  const gasLimit = call.gas ?? (await estimateGas(priced, createState))
  const message = messageOf(priced, { gasLimit, nonce, baseFeePerGas })
  return callTransaction(priced, message, { chainId, hasBaseFee })
}

function withPrice(call: CallRequest, tipWei: bigint, { environment }: CallState): CallRequest {
  const { gasPrice, maxFeePerGas, maxPriorityFeePerGas, blobVersionedHashes } = call
  const maxFeePerBlobGas =
    call.maxFeePerBlobGas ?? (blobVersionedHashes ? 2n * (environment.getBlobGasPrice() ?? 0n) : undefined)
  if (gasPrice != null) return { ...call, maxFeePerBlobGas }
  if (environment.baseFeePerGas === undefined && maxFeePerGas == null && maxPriorityFeePerGas == null)
    return { ...call, gasPrice: tipWei }
  return { ...call, maxFeePerBlobGas, maxPriorityFeePerGas: maxPriorityFeePerGas ?? tipWei }
}

function checkContent({ to, data, hasTwoInputs, authorizationList, blobVersionedHashes }: CallRequest): void {
  if (hasTwoInputs)
    throw serverError('both "data" and "input" are set and not equal. Please use "input" to pass transaction call data')
  if (blobVersionedHashes?.length === 0) throw serverError('need at least 1 blob for a blob transaction')
  if (to != null) return
  if (blobVersionedHashes) throw serverError('missing "to" in blob transaction')
  if (data.length === 0) throw serverError('contract creation without any data provided')
  if (authorizationList)
    throw serverError('authorizationList provided for contract creation, but "to" field is missing')
}
