import {
  type Address,
  bigIntToHex,
  createAddressFromString,
  hexToBytes,
  KECCAK256_NULL,
  type PrefixedHexString,
} from '@ethereumjs/util'
import type { VM } from '@ethereumjs/vm'
import type { z } from 'zod'
import { bytesToHex, wordBytes, wordHex } from '../../crypto/bytes-to-hex.ts'
import { authoritiesOf, delegateOf } from '../execution/apply-message.ts'
import { serverError } from '../server/rpc-method.ts'
import { accountOpcodes, addressOfWord, type Instruction, slotOpcodes } from './observe-execution.ts'
import { flagSchema, type Tracer, tracerOptionsSchema } from './tracer.ts'

export const prestateTracerOptionsSchema = tracerOptionsSchema('prestateTracerConfig', {
  /** Reports only changes, with the values before and after. */
  diffMode: flagSchema,
  disableCode: flagSchema,
  disableStorage: flagSchema,
  includeEmpty: flagSchema,
})

type Options = z.output<typeof prestateTracerOptionsSchema>

interface AccountState {
  readonly exists: boolean
  readonly balance: bigint
  readonly nonce: bigint
  readonly code: string
  readonly codeHash: string
  readonly storage: Map<string, string>
}

interface AccountJson {
  readonly balance?: string | undefined
  readonly nonce?: number | undefined
  readonly code?: string | undefined
  readonly codeHash?: string | undefined
  readonly storage?: Readonly<Record<string, string>> | undefined
}

const noCodeHash = bytesToHex(KECCAK256_NULL)
const selfDestruct = 0xff

/** Reports the accounts and slots that a transaction accesses with their previous values, or the changes to them. */
export function prestateTracer(options: Options): Tracer {
  if (options.diffMode && options.includeEmpty) throw serverError('cannot use diffMode with includeEmpty')
  const before = new Map<string, AccountState>()
  const destroyed = new Set<string>()
  let vm: VM | undefined
  const touch = async (address: Address): Promise<AccountState | undefined> => {
    const key = address.toString()
    const cached = before.get(key)
    if (cached !== undefined || vm === undefined) return cached
    const state = await accountState(vm, address)
    before.set(key, state)
    return state
  }
  const touchCallee = async (address: Address): Promise<void> => {
    await touch(address)
    const delegate = vm && delegateOf(await vm.stateManager.getCode(address))
    if (delegate !== undefined) await touch(delegate)
  }
  const touchSlot = async ({ address, stack, stateManager }: Instruction): Promise<void> => {
    const account = await touch(address)
    const slot = stack.at(-1)
    if (account === undefined || slot === undefined || options.disableStorage) return
    const hex = wordHex(slot)
    if (!account.storage.has(hex))
      account.storage.set(hex, wordHex(await stateManager.getStorage(address, wordBytes(slot))))
  }
  const changes = async (): Promise<{ pre: Record<string, AccountJson>; post: Record<string, AccountJson> }> => {
    const [pre, post]: [Record<string, AccountJson>, Record<string, AccountJson>] = [{}, {}]
    for (const [hex, old] of before) {
      const now = vm && (await accountState(vm, createAddressFromString(hex), old.storage.keys()))
      if (now === undefined) continue
      const changed = changedFields(old, now, options)
      if (Object.values(changed).every((value) => value === undefined)) continue
      const slots = [...old.storage].filter(([slot, value]) => now.storage.get(slot) !== value && !isZero(value))
      if (!isEmpty(old)) pre[hex] = accountJson({ ...old, storage: new Map(slots) }, options)
      if (now.exists || !destroyed.has(hex)) post[hex] = changed
    }
    return { pre, post }
  }
  return {
    async begin(start) {
      vm = start.vm
      await touch(start.message.from)
      if (start.message.to) await touchCallee(start.message.to)
      await touch(start.environment.coinbase)
      const { authorizationList = [] } = start.message
      for (const authority of authoritiesOf(authorizationList, vm.common.chainId())) await touch(authority)
    },
    async enter({ to, depth }) {
      // Like go-ethereum, this omits the recipient's delegate if the transaction itself has set it.
      await (depth === 0 ? touch(to) : touchCallee(to))
    },
    async step(step) {
      const { code } = step.opcode
      const top = step.stack.at(-1)
      if (slotOpcodes.has(code)) await touchSlot(step)
      if (code === selfDestruct) destroyed.add(step.address.toString())
      if (accountOpcodes.has(code) && top !== undefined) await touch(addressOfWord(top))
    },
    async report() {
      if (options.diffMode) return changes()
      const included = [...before].filter(([, state]) => options.includeEmpty || !isEmpty(state))
      return Object.fromEntries(included.map(([address, state]) => [address, accountJson(state, options)]))
    },
  }
}

async function accountState(vm: VM, address: Address, slots: Iterable<string> = []): Promise<AccountState> {
  const { stateManager } = vm
  const account = await stateManager.getAccount(address)
  const storage = new Map<string, string>()
  for (const slot of slots) {
    const value = account && (await stateManager.getStorage(address, hexToBytes(slot as PrefixedHexString)))
    storage.set(slot, wordHex(value ?? 0n))
  }
  return {
    exists: account !== undefined,
    balance: account?.balance ?? 0n,
    nonce: account?.nonce ?? 0n,
    code: bytesToHex(await stateManager.getCode(address)),
    codeHash: account === undefined ? `0x${'00'.repeat(32)}` : bytesToHex(account.codeHash),
    storage,
  }
}

function accountJson({ balance, nonce, code, codeHash, storage }: AccountState, options: Options): AccountJson {
  return {
    balance: bigIntToHex(balance),
    nonce: nonce > 0n ? Number(nonce) : undefined,
    code: code === '0x' || options.disableCode ? undefined : code,
    codeHash: code === '0x' ? undefined : codeHash,
    storage: storage.size > 0 ? Object.fromEntries(storage) : undefined,
  }
}

function changedFields(old: AccountState, now: AccountState, options: Options): AccountJson {
  // go-ethereum reports the code hash of an account that does not exist as changed.
  const oldHash = old.exists ? old.codeHash : noCodeHash
  const slots = [...now.storage].filter(([slot, value]) => old.storage.get(slot) !== value)
  const written = slots.filter(([, value]) => !isZero(value))
  return {
    balance: now.balance !== old.balance ? bigIntToHex(now.balance) : undefined,
    nonce: now.nonce !== old.nonce ? Number(now.nonce) : undefined,
    code: now.code !== old.code && !options.disableCode ? now.code : undefined,
    codeHash: now.codeHash !== oldHash ? now.codeHash : undefined,
    storage: slots.length > 0 ? Object.fromEntries(written) : undefined,
  }
}

function isEmpty({ balance, nonce, code }: AccountState): boolean {
  return balance === 0n && nonce === 0n && code === '0x'
}

function isZero(word: string): boolean {
  return /^0x0*$/.test(word)
}
