import type { Log } from '@ethereumjs/evm'
import { Account, equalsBytes, KECCAK256_NULL, KECCAK256_RLP, unpadBytes } from '@ethereumjs/util'
import { keccak256 } from '../crypto/keccak256.ts'
import { LeftToLibrary } from './failures.ts'
import { noBytes } from './memory.ts'
import { bytesOfWord, hexOfWord, maxWord, type Word, wordOf, wordOfBytes } from './word.ts'

/** The state between transactions. Addresses and slots are in hex without prefix, and values have no leading zeros. */
export interface World {
  readAccount(address: string): Account | undefined
  writeAccount(address: string, account: Account): void
  /** Removes the account with its storage. */
  removeAccount(address: string): void
  readCode(hash: Uint8Array): Uint8Array
  writeCode(hash: Uint8Array, code: Uint8Array): void
  readSlot(address: string, slot: string): Uint8Array
  writeSlot(address: string, slot: string, value: Uint8Array): void
}

export interface Slot {
  /** Value before the transaction. */
  readonly original: Word
  value: Word
  isWarm: boolean
}

/** An account that a transaction has accessed. Only {@link TransactionState} changes it. */
export class LoadedAccount {
  /** In hex without prefix. */
  readonly address: string
  /** The account before the transaction; `undefined` if it did not exist. */
  readonly stored: Account | undefined
  balance: bigint
  nonce: bigint
  codeHash: Uint8Array
  /** Read at its first use. */
  code: Uint8Array | undefined = undefined
  /** Further accesses cost less (EIP-2929). */
  isWarm = false
  /** It may have changed, and is removed if it is empty (EIP-161). */
  isTouched = false
  /** This transaction created the contract, so that it can destroy it (EIP-6780). */
  isCreated = false
  isDestroyed = false
  /** By key in hex. V8 hashes only 64 bits of a bigint, so a contract could choose keys that all collide. */
  readonly slots = new Map<string, Slot>()
  transientSlots: Map<string, Word> | undefined = undefined
  #word: Word | undefined = undefined

  constructor(address: string, stored: Account | undefined) {
    this.address = address
    this.stored = stored
    this.balance = stored?.balance ?? 0n
    this.nonce = stored?.nonce ?? 0n
    this.codeHash = stored?.codeHash ?? KECCAK256_NULL
  }

  /** The address on the stack. */
  get word(): Word {
    this.#word ??= wordOf(BigInt(`0x${this.address}`))
    return this.#word
  }

  get addressBytes(): Uint8Array {
    return bytesOfWord(this.word).slice(12)
  }

  get hasCode(): boolean {
    return !equalsBytes(this.codeHash, KECCAK256_NULL)
  }

  get isEmpty(): boolean {
    return this.nonce === 0n && this.balance === 0n && !this.hasCode
  }

  /** Whether no contract can be created here (EIP-684, EIP-7610). */
  get isOccupied(): boolean {
    return this.nonce > 0n || this.hasCode || !equalsBytes(this.stored?.storageRoot ?? KECCAK256_RLP, KECCAK256_RLP)
  }
}

/** Once touched, it stays so even if the call fails: a defect of 2016 that became a rule (yellow paper, appendix K). */
const ripemdAddress = '3'.padStart(40, '0')

/** The changes of one transaction. They can be undone call by call, and reach the world state only at the end. */
export class TransactionState {
  readonly logs: Log[] = []
  /** Gas that the sender gets back, before its limit applies. */
  refund = 0
  readonly #world: World
  readonly #isAlwaysWarm: (address: string) => boolean
  readonly #accounts = new Map<string, LoadedAccount>()
  readonly #undo: (() => void)[] = []

  constructor(world: World, isAlwaysWarm: (address: string) => boolean) {
    this.#world = world
    this.#isAlwaysWarm = isAlwaysWarm
  }

  /** Returns an account by its address in hex without prefix. */
  account(address: string): LoadedAccount {
    const known = this.#accounts.get(address)
    if (known !== undefined) return known
    const account = new LoadedAccount(address, this.#world.readAccount(address))
    account.isWarm = this.#isAlwaysWarm(address)
    this.#accounts.set(address, account)
    return account
  }

  accountAt(address: Word): LoadedAccount {
    return this.account(hexOfWord(address, 20))
  }

  codeOf(account: LoadedAccount): Uint8Array {
    account.code ??= account.hasCode ? this.#world.readCode(account.codeHash) : noBytes
    return account.code
  }

  slotOf(account: LoadedAccount, key: Word): Slot {
    const hex = hexOfWord(key, 32)
    const known = account.slots.get(hex)
    if (known !== undefined) return known
    const value = wordOfBytes(this.#world.readSlot(account.address, hex))
    const slot = { original: value, value, isWarm: false }
    account.slots.set(hex, slot)
    return slot
  }

  /** Makes an account or a slot warm. Returns whether it was cold. */
  warm(accessed: LoadedAccount | Slot): boolean {
    if (accessed.isWarm) return false
    accessed.isWarm = true
    this.#undo.push(() => {
      accessed.isWarm = false
    })
    return true
  }

  touch(account: LoadedAccount): void {
    if (account.isTouched) return
    if (account.address === ripemdAddress) account.isTouched = true
    else this.#set(account, 'isTouched', true)
  }

  /** Adds an amount, which may be negative. */
  addBalance(account: LoadedAccount, wei: bigint): void {
    this.touch(account)
    if (wei === 0n) return
    const balance = account.balance + wei
    if (balance < 0n || balance > maxWord) throw new LeftToLibrary('a balance leaves the range of a word')
    this.#set(account, 'balance', balance)
  }

  incrementNonce(account: LoadedAccount): void {
    this.touch(account)
    this.#set(account, 'nonce', BigInt.asUintN(64, account.nonce + 1n))
  }

  setCode(account: LoadedAccount, code: Uint8Array): void {
    this.#set(account, 'code', code)
    this.#set(account, 'codeHash', keccak256(code))
  }

  create(account: LoadedAccount): void {
    this.incrementNonce(account)
    this.#set(account, 'isCreated', true)
  }

  destroy(account: LoadedAccount): void {
    this.addBalance(account, -account.balance)
    this.#set(account, 'isDestroyed', true)
  }

  setSlot(account: LoadedAccount, slot: Slot, value: Word): void {
    this.touch(account)
    this.#set(slot, 'value', value)
  }

  transientSlot(account: LoadedAccount, key: Word): Word {
    return account.transientSlots?.get(hexOfWord(key, 32)) ?? 0
  }

  setTransientSlot(account: LoadedAccount, key: Word, value: Word): void {
    account.transientSlots ??= new Map()
    const slots = account.transientSlots
    const hex = hexOfWord(key, 32)
    const before = slots.get(hex) ?? 0
    slots.set(hex, value)
    this.#undo.push(() => slots.set(hex, before))
  }

  addRefund(gas: number): void {
    if (gas !== 0) this.#set<TransactionState, 'refund'>(this, 'refund', this.refund + gas)
  }

  addLog(log: Log): void {
    this.logs.push(log)
    this.#undo.push(() => this.logs.pop())
  }

  checkpoint(): number {
    return this.#undo.length
  }

  revertTo(checkpoint: number): void {
    while (this.#undo.length > checkpoint) this.#undo.pop()?.()
  }

  /** Writes all changes to the world state. */
  commit(): void {
    for (const account of this.#accounts.values()) {
      if (!account.isTouched) continue
      if (!account.isDestroyed && !account.isEmpty) this.#write(account)
      else if (account.stored !== undefined) this.#world.removeAccount(account.address)
    }
  }

  #write({ address, stored, nonce, balance, code, codeHash, slots, isCreated }: LoadedAccount): void {
    const world = this.#world
    const hasNewCode = codeHash !== (stored?.codeHash ?? KECCAK256_NULL)
    if (isCreated) world.removeAccount(address)
    if (hasNewCode && code !== undefined) world.writeCode(codeHash, code)
    if (isCreated || hasNewCode || nonce !== stored?.nonce || balance !== stored.balance)
      world.writeAccount(address, new Account(nonce, balance, stored?.storageRoot, codeHash))
    for (const [key, { original, value }] of slots)
      if (value !== original) world.writeSlot(address, key, unpadBytes(bytesOfWord(value)))
  }

  #set<Changed, Key extends keyof Changed>(changed: Changed, key: Key, value: Changed[Key]): void {
    const before = changed[key]
    changed[key] = value
    this.#undo.push(() => {
      changed[key] = before
    })
  }
}
