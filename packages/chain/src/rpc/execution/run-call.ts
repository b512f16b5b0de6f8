import type { Block } from '@ethereumjs/block'
import { bigIntMin } from '@ethereumjs/util'
import type { VM } from '@ethereumjs/vm'
import type { Environment } from '../../evm/context.ts'
import { environmentOf } from '../../evm/context.ts'
import { branchStateView } from '../../ledger/executor.ts'
import type { Ledger } from '../../ledger/ledger.ts'
import { vmAfter } from '../find-block.ts'
import { serverError } from '../server/rpc-method.ts'
import { applyMessage } from './apply-message.ts'
import { type CallRequest, checkBlobFee, checkCallRequest } from './call-request.ts'
import { InvalidMessageError, type Message, messageOf, type Outcome } from './message.ts'
import { applyStateOverrides, type BlockOverrides, overrideEnvironment, type StateOverrides } from './overrides.ts'

/** Maximum gas of a call, regardless of the gas limit of its block. */
export const callGasCap = 50_000_000n

export interface CallOverrides {
  readonly state?: StateOverrides | undefined
  readonly block?: BlockOverrides | undefined
  /** VM whose state replaces that after the block. */
  readonly vm?: VM | undefined
}

/** The state that a call runs on and the environment of its block, with all overrides. */
export interface CallState {
  readonly vm: VM
  readonly environment: Environment
}

export async function callStateAt(ledger: Ledger, block: Block, overrides: CallOverrides = {}): Promise<CallState> {
  const stored = environmentOf(block.header)
  const environment = overrides.block ? overrideEnvironment(stored, overrides.block) : stored
  // The fork depends on the overridden height and time.
  const common = overrides.block ? ledger.forks.at(environment) : block.common
  const vm = overrides.vm ? await branchStateView(overrides.vm, common) : await vmAfter(ledger, block, common)
  if (overrides.state !== undefined) await applyStateOverrides(vm, overrides.state)
  return { vm, environment }
}

/** Creates the message of a call with its gas limit. */
export function callMessage(call: CallRequest, { vm, environment }: CallState): Message {
  const { baseFeePerGas } = environment
  checkCallRequest(call, vm.common.chainId(), baseFeePerGas !== undefined)
  const gasLimit = bigIntMin(call.gas ?? callGasCap, callGasCap)
  return messageOf(call, { gasLimit, nonce: call.nonce ?? 0n, baseFeePerGas })
}

/** Executes a call on the state of `callState`, which keeps the changes. */
export async function runCall(call: CallRequest, callState: CallState): Promise<Outcome> {
  checkBlobFee(call)
  const message = callMessage(call, callState)
  const outcome = await applyCall(message, callState)
  if (outcome instanceof InvalidMessageError)
    throw serverError(`err: ${outcome.message} (supplied gas ${message.gasLimit})`)
  return outcome
}

/** Applies the message of a call. If no block could include it, returns the reason, which each method words differently. */
export async function applyCall(message: Message, callState: CallState): Promise<Outcome | InvalidMessageError> {
  try {
    return await applyMessage(callState.vm, message, {
      environment: callEnvironment(message, callState),
      validate: false,
    })
  } catch (error) {
    if (error instanceof InvalidMessageError) return error
    throw error
  }
}

/** Sets the base fee to 0 for a call without fees, so that contracts do not see a gas price below the base fee. */
export function callEnvironment(message: Message, { environment }: CallState): Environment {
  const seen = { ...environment }
  if (message.gasPrice === 0n && environment.baseFeePerGas !== undefined) seen.baseFeePerGas = 0n
  if (message.maxFeePerBlobGas === 0n && message.blobVersionedHashes) seen.getBlobGasPrice = () => 0n
  return seen
}
