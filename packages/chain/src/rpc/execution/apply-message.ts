import type { Block } from '@ethereumjs/block'
import type { EVMRunCallOpts, ExecResult } from '@ethereumjs/evm'
import { EthereumJSError } from '@ethereumjs/rlp'
import { createTx, TransactionType, type TxData } from '@ethereumjs/tx'
import {
  Account,
  Address,
  bigIntMax,
  bigIntMin,
  bytesToBigInt,
  type EOACode7702AuthorizationListBytesItem,
  hexToBytes,
} from '@ethereumjs/util'
import { runTx, type VM } from '@ethereumjs/vm'
import { bytesToHex } from '../../crypto/bytes-to-hex.ts'
import type { CallObserver, Environment } from '../../evm/context.ts'
import { authorityOf, delegationPrefix, delegationTo, isDelegation } from '../../evm/delegation.ts'
import { fixedGasOf } from '../../evm/fixed-gas.ts'
import type { Interpretation } from '../../evm/interpret.ts'
import { evmOf } from '../../ledger/pausing-evm.ts'
import { precompileAddresses } from '../../ledger/precompiles.ts'
import {
  blobGasOf,
  checkGas,
  checkMessage,
  fixedGas,
  InvalidMessageError,
  type Message,
  type Outcome,
  sendFrom,
} from './message.ts'

/**
 * Applies the authorizations of EIP-7702, by which accounts delegate to contracts, and returns the gas to refund.
 * Invalid authorizations are skipped.
 */
async function applyAuthorizations(vm: VM, list: readonly EOACode7702AuthorizationListBytesItem[]): Promise<bigint> {
  const { common, evm, stateManager: state } = vm
  let refund = 0n
  for (const authorization of list) {
    const authority = authorityOf(authorization, common.chainId())
    if (authority === undefined) continue
    evm.journal.addAlwaysWarmAddress(authority.toString())
    const existing = await state.getAccount(authority)
    const account = existing ?? new Account()
    const [, delegate, nonce] = authorization
    if (
      account.nonce !== bytesToBigInt(nonce) ||
      (account.isContract() && !isDelegation(await state.getCode(authority)))
    )
      continue
    if (existing) refund += common.param('perEmptyAccountCost') - common.param('perAuthBaseGas')
    account.nonce++
    await evm.journal.putAccount(authority, account)
    await state.putCode(authority, delegationTo(delegate))
  }
  return refund
}

/** Returns the contract that an account with this code delegates to, if any. */
export function delegateOf(code: Uint8Array): Address | undefined {
  return isDelegation(code) ? new Address(code.slice(delegationPrefix.length)) : undefined
}

/** Returns the accounts that signed valid authorizations. */
export function authoritiesOf(
  list: readonly EOACode7702AuthorizationListBytesItem[],
  chainId: bigint,
): readonly Address[] {
  return list.flatMap((authorization) => authorityOf(authorization, chainId) ?? [])
}

/**
 * Executes a valid message under the rules of Amsterdam, which measure gas for new state separately (EIP-8037).
 *
 * The EVM library does this only for transactions, so the message becomes one whose signature is not checked.
 */
async function applyWithStateGas(vm: VM, message: Message, environment: Environment): Promise<Outcome> {
  const { common, evm } = vm
  const transaction = sendFrom(message.from, transactionOf(message, vm, environment))
  // The library demands the base fee also from a free message, but contracts must see it.
  let hasStarted = message.gasPrice > 0n
  evm.events?.once('beforeMessage', () => {
    hasStarted = true
  })
  const header = {
    ...environment,
    get baseFeePerGas() {
      return hasStarted ? environment.baseFeePerGas : 0n
    },
  }
  const sender = await vm.stateManager.getAccount(message.from)
  try {
    const skipped = { skipNonce: true, skipHardForkValidation: true, skipBlockGasLimitValidation: true }
    const run = { tx: transaction, block: { header, common } as unknown as Block, ...skipped }
    const result = await runTx(sender?.isContract() ? withContractSender(vm, message.from) : vm, run)
    const { execResult } = result
    return {
      returnValue: execResult.returnValue,
      exception: execResult.exceptionError,
      lastStep: execResult.runState,
      logs: execResult.logs ?? [],
      gasUsed: result.totalGasSpent,
      maxGasUsed: result.blockGasSpent,
      executionGas: result.txRegularGas,
      stateGas: result.txStateGas,
      blobGasUsed: blobGasOf(message, common),
    }
  } catch (error) {
    throw error instanceof EthereumJSError ? new InvalidMessageError('other', error.message) : error
  }
}

function transactionOf(message: Message, { common }: VM, environment: Environment) {
  const { nonce, gasLimit, to, value, data, maxFeePerGas, maxPriorityFeePerGas, maxFeePerBlobGas } = message
  const { accessList = [], authorizationList, blobVersionedHashes } = message
  // A simulated transaction pays for its blobs even if it names no price.
  const blobPrice = bigIntMax(maxFeePerBlobGas, environment.getBlobGasPrice() ?? 0n)
  const call = { chainId: common.chainId(), nonce, gasLimit, to, value, data, accessList, authorizationList }
  const fields = {
    ...call,
    maxFeePerGas,
    maxPriorityFeePerGas,
    maxFeePerBlobGas: blobPrice,
    blobVersionedHashes: blobVersionedHashes?.map(bytesToHex),
    type: authorizationList
      ? TransactionType.EOACodeEIP7702
      : blobVersionedHashes
        ? TransactionType.BlobEIP4844
        : TransactionType.FeeMarketEIP1559,
  }
  return createTx(fields as TxData[TransactionType], { common, freeze: false })
}

/**
 * Returns a VM that lets a contract send: a call may come from any account. The library only accepts accounts that
 * delegate to a contract.
 */
function withContractSender(vm: VM, sender: Address): VM {
  const state = vm.stateManager
  const getCode = async (address: Address) => (address.equals(sender) ? delegationPrefix : state.getCode(address))
  const stateManager = new Proxy(state, {
    get(_, name) {
      const value: unknown = name === 'getCode' ? getCode : Reflect.get(state, name)
      return typeof value === 'function' ? value.bind(state) : value
    },
  })
  return Object.create(vm, { stateManager: { value: stateManager } })
}

export interface ApplyOptions {
  readonly environment: Environment
  /**
   * Validates the message like a real transaction. Otherwise its nonce is ignored, and it is free if it contains no
   * fees, regardless of the base fee. Senders with code are always accepted.
   */
  readonly validate: boolean
}

/**
 * Executes a message like a transaction on the state of `vm`, which keeps the changes.
 *
 * The library executes only signed transactions, with stricter rules for fees and senders than calls have.
 *
 * @throws InvalidMessageError if no block could include the message; the state is then unchanged.
 */
export async function applyMessage(vm: VM, message: Message, options: ApplyOptions): Promise<Outcome> {
  const prices = await checkedPrices(vm, message, options)
  const interpreted = await evmOf(vm).interpret({ message, environment: options.environment, ...prices })
  if (interpreted !== undefined) return { ...interpreted, blobGasUsed: blobGasOf(message, vm.common) }
  if (vm.common.isActivatedEIP(8037)) return applyWithStateGas(vm, message, options.environment)
  return applyWithLibrary(vm, message, { environment: options.environment, ...prices })
}

/** Like {@link applyMessage}, but reports each call. Returns `undefined` if the interpreter does not run the message. */
export async function interpretObserved(
  vm: VM,
  message: Message,
  options: ApplyOptions & { readonly observer: CallObserver; readonly onPause: () => void },
): Promise<Outcome | undefined> {
  const { environment, observer, onPause } = options
  const prices = await checkedPrices(vm, message, options)
  const interpreted = await evmOf(vm).interpret({ message, environment, observer, ...prices }, onPause)
  return interpreted && { ...interpreted, blobGasUsed: blobGasOf(message, vm.common) }
}

type Prices = Pick<Interpretation, 'fixedGas' | 'blobFeeWei' | 'tipPerGas'>

async function checkedPrices(vm: VM, message: Message, options: ApplyOptions): Promise<Prices> {
  const { common, stateManager } = vm
  const { environment, validate } = options
  const sender = (await stateManager.getAccount(message.from)) ?? new Account()
  checkMessage(message, sender, { common, environment, validate })
  const rules = evmOf(vm).interpreterRules
  // The library also checks the format of authorizations.
  const fixed = rules && !message.authorizationList ? fixedGasOf(message, rules) : fixedGas(message, common)
  checkGas(message.gasLimit, fixed)
  const blobGas = blobGasOf(message, common)
  const isFree = !validate && message.maxFeePerGas === 0n && message.maxPriorityFeePerGas === 0n
  return {
    fixedGas: fixed,
    blobFeeWei: blobGas === 0n ? 0n : blobGas * (environment.getBlobGasPrice() ?? 0n),
    tipPerGas: isFree ? undefined : message.gasPrice - (environment.baseFeePerGas ?? 0n),
  }
}

async function applyWithLibrary(
  vm: VM,
  message: Message,
  options: Prices & { readonly environment: Environment },
): Promise<Outcome> {
  const { common, evm, stateManager: state } = vm
  const { environment, fixedGas: fixed, blobFeeWei, tipPerGas } = options
  const sender = (await state.getAccount(message.from)) ?? new Account()
  // A simulated block charges blobs even if the sender cannot pay them. The balance then wraps, as in go-ethereum.
  const cost = message.gasLimit * message.gasPrice + blobFeeWei
  sender.balance = BigInt.asUintN(256, sender.balance - cost)
  sender.nonce = BigInt.asUintN(64, sender.nonce + 1n)
  evm.journal.cleanJournal()
  await evm.journal.putAccount(message.from, sender)
  warm(vm, message, environment)
  const authorizationRefund = message.authorizationList ? await applyAuthorizations(vm, message.authorizationList) : 0n

  // Contracts that are traced show the refund so far. The library starts it at 0.
  const startRefund = (call: { gasRefund: bigint }) => {
    call.gasRefund = authorizationRefund
    // The library calls its listeners itself, so `once` would not remove this one.
    evm.events?.off('beforeMessage', startRefund)
  }
  if (authorizationRefund > 0n) evm.events?.on('beforeMessage', startRefund)
  const { execResult: result } = await evm.runCall({
    block: { header: environment },
    caller: message.from,
    gasPrice: message.gasPrice,
    gasLimit: message.gasLimit - fixed.intrinsic,
    value: message.value,
    data: message.data,
    skipNonceIncrement: true,
    to: message.to,
    blobVersionedHashes: message.blobVersionedHashes?.map(bytesToHex),
  } as EVMRunCallOpts)

  const spent = fixed.intrinsic + result.executionGasUsed
  // A failed call loses its own refunds only.
  const refunded = result.exceptionError === undefined ? (result.gasRefund ?? 0n) : authorizationRefund
  const refund = bigIntMin(refunded, spent / common.param('maxRefundQuotient'))
  const gasUsed = bigIntMax(spent - refund, fixed.floor)
  await credit(vm, message.from, (message.gasLimit - gasUsed) * message.gasPrice)
  if (tipPerGas !== undefined) await credit(vm, environment.coinbase, gasUsed * tipPerGas)
  await removeDestroyed(vm, result)
  await evm.journal.cleanup()
  state.originalStorageCache.clear()
  return {
    returnValue: result.returnValue,
    exception: result.exceptionError,
    lastStep: result.runState,
    logs: result.logs ?? [],
    maxGasUsed: bigIntMax(spent, fixed.floor),
    gasUsed,
    blobGasUsed: blobGasOf(message, common),
  }
}

/** Marks the accounts and slots as warm that are warm at the start of a transaction (EIP-2929, EIP-2930, EIP-3651). */
function warm({ common, evm }: VM, message: Message, { coinbase }: Environment): void {
  if (!common.isActivatedEIP(2929)) return
  const { journal } = evm
  // Includes precompiled contracts that an override moved to another address.
  for (const address of precompileAddresses(common)) journal.addAlwaysWarmAddress(address)
  journal.addAlwaysWarmAddress(message.from.toString())
  if (message.to) journal.addAlwaysWarmAddress(message.to.toString())
  if (common.isActivatedEIP(3651)) journal.addAlwaysWarmAddress(coinbase.toString())
  for (const [address, slots] of message.accessList ?? []) {
    const hex = bytesToHex(address)
    journal.addAlwaysWarmAddress(hex)
    for (const slot of slots) journal.addAlwaysWarmSlot(hex, bytesToHex(slot))
  }
}

async function credit({ evm, stateManager: state }: VM, address: Address, wei: bigint): Promise<void> {
  const account = (await state.getAccount(address)) ?? new Account()
  account.balance += wei
  await evm.journal.putAccount(address, account)
}

/** Removes self-destructed contracts; since EIP-6780, only those that the same transaction created. */
async function removeDestroyed({ common, evm }: VM, { selfdestruct, createdAddresses }: ExecResult): Promise<void> {
  for (const address of selfdestruct?.keys() ?? [])
    if (!common.isActivatedEIP(6780) || createdAddresses?.has(address))
      await evm.journal.deleteAccount(new Address(hexToBytes(address)))
}
