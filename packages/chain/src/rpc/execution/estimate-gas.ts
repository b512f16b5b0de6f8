import { bigIntMin } from '@ethereumjs/util'
import { serverError } from '../server/rpc-method.ts'
import { type CallRequest, checkBlobFee } from './call-request.ts'
import { exceptionError, exceptionName } from './exception.ts'
import { blobGasOf, InvalidMessageError, invalidMessageCodes, type Message, type Outcome } from './message.ts'
import { applyCall, type CallState, callGasCap, callMessage } from './run-call.ts'

/** The search ends when the remaining range is at most this fraction of the result. */
const toleranceRatio = 0.015
/** Gas that a call with value adds for its recipient. It must be available even if it is not spent. */
const callStipend = 2_300n
const transferGas = 21_000n

/**
 * Returns the minimum gas limit with which `call` succeeds as a transaction, with a tolerance of 1.5%.
 *
 * The gas used is not enough if an inner call retains a 64th (EIP-150) or gas was refunded at the end, so the limit is
 * found by bisection, as in other clients. `createState` returns a fresh state for each attempt.
 */
export async function estimateGas(call: CallRequest, createState: () => Promise<CallState>): Promise<bigint> {
  checkBlobFee(call)
  const callState = await createState()
  const message = callMessage(call, callState)
  const attempt = async (gasLimit: bigint, on?: CallState): Promise<Outcome | undefined> => {
    const outcome = await applyCall({ ...message, gasLimit }, on ?? (await createState()))
    if (!(outcome instanceof InvalidMessageError)) return outcome
    if (outcome.code === invalidMessageCodes.intrinsicGasTooLow) return undefined
    throw serverError(`failed with ${gasLimit} gas: ${outcome.message}`)
  }
  let highest = await affordableGas(call, message, callState)
  if (await isPlainTransfer(message, callState)) {
    // If the sender lacks the funds, the first attempt below reports it.
    const outcome = await applyCall({ ...message, gasLimit: transferGas }, await createState())
    if (!(outcome instanceof InvalidMessageError) && outcome.exception === undefined) return outcome.gasUsed
  }
  const first = await attempt(highest, callState)
  if (first === undefined || (first.exception && exceptionName(first.exception, first.lastStep) === 'out of gas'))
    throw serverError(`gas required exceeds allowance (${highest})`)
  const failure = exceptionError(first)
  if (failure !== undefined) throw failure

  const succeeds = async (gasLimit: bigint): Promise<boolean> => {
    const outcome = await attempt(gasLimit)
    return outcome !== undefined && outcome.exception === undefined
  }
  let lowest = first.gasUsed - 1n
  const likely = ((first.maxGasUsed + callStipend) * 64n) / 63n
  if (likely < highest) {
    if (await succeeds(likely)) highest = likely
    else lowest = likely
  }
  while (lowest + 1n < highest && Number(highest - lowest) / Number(highest) > toleranceRatio) {
    // Most results are near the lower end.
    const middle = lowest * 2n < highest ? lowest * 2n : (lowest + highest) / 2n
    if (await succeeds(middle)) highest = middle
    else lowest = middle
  }
  return highest
}

/** Whether a message only transfers value to an account without code. An access list may still increase its gas. */
async function isPlainTransfer({ to, data }: Message, { vm }: CallState): Promise<boolean> {
  return data.length === 0 && to !== undefined && (await vm.stateManager.getCode(to)).length === 0
}

/** Returns the maximum gas that the block, the protocol and the sender's balance allow. */
async function affordableGas(call: CallRequest, message: Message, { vm, environment }: CallState): Promise<bigint> {
  const { common, stateManager } = vm
  const requested = call.gas != null && call.gas >= transferGas ? call.gas : environment.gasLimit
  const isLimited = common.isActivatedEIP(7825) && !common.isActivatedEIP(8037)
  const perTransaction = isLimited ? common.param('maxTransactionGasLimit') : requested
  const limit = bigIntMin(requested, perTransaction, callGasCap)
  if (message.maxFeePerGas === 0n) return limit
  const balance = (await stateManager.getAccount(message.from))?.balance ?? 0n
  if (balance <= message.value) throw serverError('insufficient funds for transfer')
  const blobCost = blobGasOf(message, common) * message.maxFeePerBlobGas
  const available = balance - message.value - blobCost
  if (blobCost > 0n && available <= 0n) throw serverError('insufficient funds for gas * price + value')
  return bigIntMin(limit, available / message.maxFeePerGas)
}
