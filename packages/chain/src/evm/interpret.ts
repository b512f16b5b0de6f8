import type { EVMError, Log } from '@ethereumjs/evm'
import { type Address, bigIntMax, bigIntMin } from '@ethereumjs/util'
import { hexKey } from '../crypto/bytes-to-hex.ts'
import { maxInitcodeBytes, nextContractOf } from './call-instructions.ts'
import type { CallObserver, Context, Environment, Host } from './context.ts'
import { type Authorization, authorize, delegateOfAccount } from './delegation.ts'
import { type LastStep, LeftToLibrary } from './failures.ts'
import type { Call } from './frame.ts'
import type { Rules } from './rules.ts'
import { runCalls } from './run-calls.ts'
import { TransactionState, type World } from './transaction-state.ts'
import { wordOfBytes } from './word.ts'

/** Gas is counted in numbers. */
const maxGas = BigInt(Number.MAX_SAFE_INTEGER)
/** At most a fifth of the gas is refunded (EIP-3529). */
const refundQuotient = 5n

/** A valid transaction or call. */
export interface Interpretation {
  readonly message: {
    readonly from: Address
    readonly to: Address | undefined
    readonly gasLimit: bigint
    readonly gasPrice: bigint
    readonly value: bigint
    readonly data: Uint8Array
    readonly accessList: readonly (readonly [Uint8Array, readonly Uint8Array[]])[] | undefined
    readonly blobVersionedHashes: readonly Uint8Array[] | undefined
    readonly authorizationList: readonly Authorization[] | undefined
  }
  readonly environment: Environment
  /** Gas that it costs before it runs, and its minimum total gas (EIP-7623). */
  readonly fixedGas: { readonly intrinsic: bigint; readonly floor: bigint }
  readonly blobFeeWei: bigint
  /** What the coinbase gets for each gas; `undefined` for a free call, which does not touch that account. */
  readonly tipPerGas: bigint | undefined
  readonly observer?: CallObserver | undefined
}

export interface Interpreted {
  readonly returnValue: Uint8Array
  readonly exception: EVMError | undefined
  readonly lastStep: LastStep | undefined
  readonly logs: Log[]
  readonly gasUsed: bigint
  /** Gas used before refunds. */
  readonly maxGasUsed: bigint
}

interface Chain {
  readonly rules: Rules
  readonly world: World
  readonly host: Host
  /** Whether an address is that of a precompiled contract of the fork, wherever a call has moved it. */
  readonly isAlwaysWarm: (address: string) => boolean
}

/**
 * Executes a transaction with its fees, and writes its changes to the world state.
 *
 * Returns `undefined` if the EVM library has to execute it: see {@link LeftToLibrary}. The state is then unchanged, as
 * it is after an error.
 */
export async function interpret(interpretation: Interpretation, chain: Chain): Promise<Interpreted | undefined> {
  const { message, environment, observer } = interpretation
  if (message.gasLimit > maxGas || (message.to === undefined && message.data.length > maxInitcodeBytes))
    return undefined
  const { rules, host } = chain
  const state = new TransactionState(chain.world, chain.isAlwaysWarm)
  const origin = state.account(hexKey(message.from.bytes))
  const { gasPrice, blobVersionedHashes: blobHashes = [] } = message
  const context = { rules, environment, state, host, observer, origin, gasPrice, blobHashes, depth: 0 }
  try {
    const result = await runTransaction(interpretation, context)
    state.commit()
    return result
  } catch (error) {
    if (error instanceof LeftToLibrary) return undefined
    throw error
  }
}

async function runTransaction(interpretation: Interpretation, context: Context): Promise<Interpreted> {
  const { message, environment, fixedGas, blobFeeWei, tipPerGas } = interpretation
  const { gasLimit, gasPrice, value } = message
  const { state, origin } = context
  const target = state.account(message.to === undefined ? nextContractOf(origin) : hexKey(message.to.bytes))
  const coinbase = state.account(hexKey(environment.coinbase.bytes))
  state.addBalance(origin, -(gasLimit * gasPrice + blobFeeWei))
  state.incrementNonce(origin)
  for (const account of [origin, target, coinbase]) state.warm(account)
  for (const [address, keys] of message.accessList ?? []) {
    const account = state.account(hexKey(address))
    state.warm(account)
    for (const key of keys) state.warm(state.slotOf(account, wordOfBytes(key)))
  }
  for (const authorization of message.authorizationList ?? []) authorize(context, authorization)
  const delegate = message.to && delegateOfAccount(context, target)
  if (delegate !== undefined) state.warm(delegate)

  const type = message.to === undefined ? 'CREATE' : 'CALL'
  const gas = Number(gasLimit - fixedGas.intrinsic)
  const call: Call = { type, caller: origin, self: target, target, value, input: message.data, gas, isStatic: false }
  const { exception, gasLeft, output, lastStep } = await runCalls(call, context)

  const spent = gasLimit - BigInt(gasLeft)
  const gasUsed = bigIntMax(spent - bigIntMin(BigInt(state.refund), spent / refundQuotient), fixedGas.floor)
  state.addBalance(origin, (gasLimit - gasUsed) * gasPrice)
  if (tipPerGas !== undefined) state.addBalance(coinbase, gasUsed * tipPerGas)
  const maxGasUsed = bigIntMax(spent, fixedGas.floor)
  return { returnValue: output, exception, lastStep, logs: state.logs, gasUsed, maxGasUsed }
}
