import { type Block, genRequestsRoot } from '@ethereumjs/block'
import { activeCostPerStateByte } from '@ethereumjs/evm'
import {
  Account,
  Address,
  bigIntToAddressBytes,
  bigIntToBytes,
  CLRequest,
  CLRequestType,
  concatBytes,
  createBlockLevelAccessList,
  equalsBytes,
  hexToBytes,
} from '@ethereumjs/util'
import type { TxReceipt, VM } from '@ethereumjs/vm'
import { sha256 } from 'ethereum-cryptography/sha256.js'
import type { Reward } from '../consensus/engine.ts'
import { bytesToHex, wordBytes } from '../crypto/bytes-to-hex.ts'

/** State changes of a block outside its transactions. Each applies only from its fork on. */

const beaconRootsAddress = new Address(hexToBytes('0x000f3df6d732807ef1319fb7b8bb8522d0beac02'))
const weiPerGwei = 10n ** 9n

/**
 * Sets where the access list of a block (EIP-7928) records changes: at 0 before the transactions, then at the number of each
 * one, counted from 1, and after them at the next number.
 */
export function recordAccessesAt({ evm }: VM, position: number): void {
  if (evm.blockLevelAccessList !== undefined) evm.blockLevelAccessList.blockAccessIndex = position
}

/** Stores the beacon root (EIP-4788) and the parent's hash (EIP-2935) in their system contracts. */
export async function beforeTransactions(vm: VM, { header }: Block): Promise<void> {
  const { common, evm, stateManager: state } = vm
  const accesses = common.isActivatedEIP(7928) ? createBlockLevelAccessList() : undefined
  if (accesses !== undefined) evm.blockLevelAccessList = accesses
  const store = async (address: Address, slot: bigint, value: Uint8Array): Promise<void> => {
    accesses?.addAddress(address.toString())
    const code = await state.getCode(address)
    if (code.length === 0) return
    const key = wordBytes(slot)
    accesses?.addStorageWrite(address.toString(), key, value, 0)
    await state.putStorage(address, key, value)
  }
  if (common.isActivatedEIP(4788) && header.parentBeaconBlockRoot) {
    const length = common.param('historicalRootsLength')
    const slot = header.timestamp % length
    await store(beaconRootsAddress, slot, bigIntToBytes(header.timestamp))
    await store(beaconRootsAddress, slot + length, header.parentBeaconBlockRoot)
  }
  if (common.isActivatedEIP(2935)) {
    const address = new Address(bigIntToAddressBytes(common.param('historyStorageAddress')))
    await store(address, (header.number - 1n) % common.param('historyServeWindow'), header.parentHash)
  }
}

/**
 * Credits the withdrawals (EIP-4895) and rewards of a block, and collects its execution-layer requests, with their hash from
 * Prague on. `receipts` are those of all its transactions.
 */
export async function afterTransactions(
  vm: VM,
  { withdrawals = [] }: Block,
  options: {
    readonly rewards: readonly Reward[]
    readonly receipts: readonly TxReceipt[]
    readonly depositContract: string
  },
) {
  const { rewards, receipts, depositContract } = options
  recordAccessesAt(vm, receipts.length + 1)
  for (const { address, amount } of withdrawals) await credit(vm, address, amount * weiPerGwei)
  for (const { address, wei } of rewards) await credit(vm, address, wei)
  const requests = vm.common.isActivatedEIP(7685)
    ? await collectRequests(vm, depositsOf(receipts, depositContract))
    : undefined
  const requestsHash = requests && genRequestsRoot(requests, sha256)
  return { requests, requestsHash, accessListHash: vm.evm.blockLevelAccessList?.hash() }
}

async function credit({ evm, stateManager: state }: VM, address: Address, wei: bigint): Promise<void> {
  const accesses = evm.blockLevelAccessList
  accesses?.addAddress(address.toString())
  if (wei === 0n) return
  const account = (await state.getAccount(address)) ?? new Account()
  const before = account.balance
  account.balance += wei
  accesses?.addBalanceChange(address.toString(), account.balance, accesses.blockAccessIndex, before)
  await state.putAccount(address, account)
}

/** Returns the execution-layer requests of a block in order of type (EIP-7685). */
async function collectRequests(vm: VM, deposits: Uint8Array): Promise<CLRequest<CLRequestType>[]> {
  return [
    new CLRequest(CLRequestType.Deposit, deposits),
    new CLRequest(CLRequestType.Withdrawal, await callSystemContract(vm, 'withdrawalRequestPredeployAddress')),
    new CLRequest(CLRequestType.Consolidation, await callSystemContract(vm, 'consolidationRequestPredeployAddress')),
    ...(vm.common.isActivatedEIP(8282)
      ? [
          new CLRequest(CLRequestType.BuilderDeposit, await callSystemContract(vm, 'builderDepositContractAddress')),
          new CLRequest(CLRequestType.BuilderExit, await callSystemContract(vm, 'builderExitContractAddress')),
        ]
      : []),
  ].filter(({ data }) => data.length > 0)
}

/** Slots that a system call may fill beyond its gas (EIP-8037). */
const newSlotsPerSystemCall = 16n

/** Calls a contract that returns its queue of requests and empties it (EIP-7002, EIP-7251, EIP-8282). */
async function callSystemContract(vm: VM, parameter: string): Promise<Uint8Array> {
  const { common, evm, stateManager: state } = vm
  const to = new Address(bigIntToAddressBytes(common.param(parameter)))
  if ((await state.getAccount(to)) === undefined) return new Uint8Array()
  const caller = new Address(bigIntToAddressBytes(common.param('systemAddress')))
  const before = await state.getAccount(caller)
  const accesses = evm.blockLevelAccessList?.accesses
  const accessesBefore = structuredClone(accesses?.[caller.toString()])
  if (common.isActivatedEIP(8037)) {
    const slotGas = common.param('stateBytesPerStorageSet') * activeCostPerStateByte(common)
    evm.stateGasReservoir = newSlotsPerSystemCall * slotGas
    evm.executionStateGasUsed = 0n
  }
  const { execResult } = await evm.runCall({ caller, to, gasLimit: common.param('systemCallGasLimit') })
  // The call must not change its caller's account, nor list it.
  if (accesses && accessesBefore) accesses[caller.toString()] = accessesBefore
  else delete accesses?.[caller.toString()]
  if (before === undefined) await state.deleteAccount(caller)
  else await state.putAccount(caller, before)
  await evm.journal.cleanup()
  return execResult.returnValue
}

const depositTopic = hexToBytes('0x649bbc62d0e31342afea4e5cd82d4049e7e1ee912fc0889aa790803be39038c5')

/** Positions and lengths of public key, withdrawal credentials, amount, signature and index in a deposit log. */
const depositFields = [
  [192, 48],
  [288, 32],
  [352, 8],
  [416, 96],
  [544, 8],
] as const

/** Returns the deposits in the logs of a block (EIP-6110). */
function depositsOf(receipts: readonly TxReceipt[], depositContract: string): Uint8Array {
  const deposits = receipts
    .flatMap(({ logs }) => logs)
    .filter(
      ([address, [topic]]) => bytesToHex(address) === depositContract && topic && equalsBytes(topic, depositTopic),
    )
  return concatBytes(
    ...deposits.flatMap(([, , data]) => depositFields.map(([start, length]) => data.subarray(start, start + length))),
  )
}
