import { bigIntToBytes, bytesToUnprefixedHex, generateAddress, hexToBytes } from '@ethereumjs/util'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import { precompileAddresses } from '../../ledger/precompiles.ts'
import { serverError } from '../server/rpc-method.ts'
import {
  accountOpcodes,
  addressOfWord,
  callOpcodes,
  type ExecutionObserver,
  observeExecution,
  slotOpcodes,
} from '../tracing/observe-execution.ts'
import { authoritiesOf } from './apply-message.ts'
import { type CallRequest, checkBlobFee } from './call-request.ts'
import { callTransaction, withFees } from './fill-transaction.ts'
import { InvalidMessageError, type Outcome } from './message.ts'
import { applyCall, type CallState, callMessage } from './run-call.ts'

/** Most lists are stable after two attempts. That of a call whose slots depend on the remaining gas may never be. */
const maxAttempts = 16

type AccessList = readonly (readonly [Uint8Array, readonly Uint8Array[]])[]

/**
 * Returns the accounts and slots that a call declares or accesses, except those that are always warm.
 *
 * The list changes the gas of the call and therefore possibly its accesses, so the call is repeated with its list until
 * the list is stable. `createState` returns a fresh state for each attempt.
 */
export async function createAccessList(
  request: CallRequest,
  createState: () => Promise<CallState>,
): Promise<{ readonly accessList: AccessList; readonly outcome: Outcome }> {
  checkBlobFee(request)
  let accessList: AccessList = request.accessList ?? []
  for (let attempt = 1; ; attempt++) {
    const callState = await createState()
    const { vm } = callState
    const call = withFees(request, callState)
    const basic = callMessage(call, callState)
    const sender = await vm.stateManager.getAccount(basic.from)
    const nonce = call.nonce ?? sender?.nonce ?? 0n
    const created = generateAddress(basic.from.bytes, bigIntToBytes(nonce))
    const authorities = authoritiesOf(basic.authorizationList ?? [], vm.common.chainId())
    const warm = new Set([
      ...precompileAddresses(vm.common),
      ...[basic.from.bytes, basic.to?.bytes ?? created].map(bytesToUnprefixedHex),
      ...authorities.map(({ bytes }) => bytesToUnprefixedHex(bytes)),
    ])
    if (attempt === 1) accessList = accessList.filter(([address]) => !warm.has(bytesToUnprefixedHex(address)))
    const message = { ...basic, accessList, nonce }
    const { observer, accesses } = collectAccesses(accessList)
    using _observed = observeExecution(vm, observer)
    const outcome = await applyCall(message, callState)
    if (outcome instanceof InvalidMessageError) {
      const block = { chainId: vm.common.chainId(), hasBaseFee: callState.environment.baseFeePerGas !== undefined }
      const hash = bytesToHex(callTransaction(call, message, block).hash())
      throw serverError(`failed to apply transaction: ${hash} err: ${outcome.message}`)
    }
    const used = [...accesses].filter(([address, slots]) => slots.size > 0 || !warm.has(address))
    const next: AccessList = used.map(([address, slots]) => [
      hexToBytes(`0x${address}`),
      [...slots].toSorted().map((slot) => hexToBytes(`0x${slot}`)),
    ])
    if (textOf(next) === textOf(accessList) || attempt === maxAttempts) return { accessList: next, outcome }
    accessList = next
  }
}

function textOf(list: AccessList): string {
  return list
    .map(([address, slots]) => [address, ...slots].map(bytesToHex).join())
    .toSorted()
    .join()
}

/**
 * Collects the accounts and slots that instructions access, in addition to the declared ones, in hex without prefix.
 */
function collectAccesses(declared: AccessList) {
  const accesses = new Map<string, Set<string>>()
  const slotsOf = (address: string): Set<string> => {
    const slots = accesses.get(address) ?? new Set()
    accesses.set(address, slots)
    return slots
  }
  for (const [address, slots] of declared) {
    const accessed = slotsOf(bytesToUnprefixedHex(address))
    for (const slot of slots) accessed.add(bytesToUnprefixedHex(slot))
  }
  const step: ExecutionObserver['step'] = ({ opcode: { code }, stack, address }) => {
    const [top, second] = [stack.at(-1), stack.at(-2)]
    if (slotOpcodes.has(code) && top !== undefined)
      slotsOf(bytesToUnprefixedHex(address.bytes)).add(top.toString(16).padStart(64, '0'))
    const account = accountOpcodes.has(code) ? top : callOpcodes.has(code) ? second : undefined
    if (account !== undefined) slotsOf(bytesToUnprefixedHex(addressOfWord(account).bytes))
  }
  return { accesses, observer: { step } }
}
