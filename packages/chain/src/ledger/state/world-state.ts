import type { AccountFields, StateManagerInterface } from '@ethereumjs/common'
import { RLP } from '@ethereumjs/rlp'
import {
  Account,
  type Address,
  createAccountFromRLP,
  equalsBytes,
  KECCAK256_NULL,
  KECCAK256_RLP,
  unpadBytes,
} from '@ethereumjs/util'
import { hexKey } from '../../crypto/bytes-to-hex.ts'
import { keccak256 } from '../../crypto/keccak256.ts'
import { encodeRlp, encodeString, integerBytes } from '../../trie/rlp.ts'
import { codeKey } from './code-key.ts'
import type { StateDatabase } from './state-database.ts'
import { StateTrie } from './state-trie.ts'
import { StoredState } from './stored-state.ts'

/** Changed accounts by address in hex; `undefined` for a removed account. */
export type ChangedAccounts = ReadonlyMap<string, Account | undefined>

/** Maximum decoded accounts and slots that are cached from block to block. */
const maxCachedAccounts = 20_000
const maxCachedSlots = 20_000

/** Slots of one contract that were read or written, on top of the trie with this root. */
interface ContractStorage {
  readonly root: Uint8Array
  readonly values: Map<string, Uint8Array>
  readonly written: Set<string>
}

/**
 * Accounts, storage and code that the EVM reads and changes.
 *
 * They are cached decoded, also from block to block, and the tries are updated only when the root is computed. The
 * state manager of the EVM library encodes an account for each change and decodes it for each read.
 *
 * Accounts are copied when they are read or written, because the EVM library changes the objects that it receives.
 */
export class WorldState implements StateManagerInterface {
  readonly #database: StateDatabase
  #trie: StateTrie
  /** By address in hex; `undefined` for an account that does not exist. */
  readonly #accounts = new Map<string, Account | undefined>()
  readonly #storages = new Map<string, ContractStorage>()
  readonly #codes = new Map<string, Uint8Array>()
  /** Addresses whose account may differ from the one in the trie. */
  readonly #changed = new Set<string>()
  /** Accounts written since the last call of {@link keep} or {@link rollBack}. */
  #written = new Map<string, Account | undefined>()
  /** Functions that undo the changes since the first open checkpoint, in order of the changes. */
  readonly #undo: (() => void)[] = []
  /** Length of `#undo` at each open checkpoint. */
  readonly #checkpoints: number[] = []
  readonly #originalSlots = new Map<string, Uint8Array>()

  constructor(database: StateDatabase, root: Uint8Array = KECCAK256_RLP) {
    this.#database = database
    this.#trie = new StateTrie(database, root)
  }

  /** Returns a copy of an account; `undefined` if it does not exist. */
  account(address: Address): Account | undefined {
    const account = this.readAccount(hexKey(address.bytes))
    return account && copyOf(account)
  }

  /** Stores a copy of an account, or removes the account. */
  setAccount(address: Address, account: Account | undefined): void {
    this.writeAccount(hexKey(address.bytes), account && copyOf(account))
  }

  /** Returns an account that must not be changed. Here and below, addresses and slots are in hex without prefix. */
  readAccount(key: string): Account | undefined {
    const known = this.#accounts.get(key)
    if (known !== undefined || this.#accounts.has(key)) return known
    const encoded = this.#trie.get(Buffer.from(key, 'hex'))
    const account = encoded && createAccountFromRLP(encoded)
    this.#accounts.set(key, account)
    return account
  }

  /** Stores an account that will not be changed. */
  writeAccount(key: string, account: Account | undefined): void {
    const before = this.readAccount(key)
    this.#accounts.set(key, account)
    this.#changed.add(key)
    this.#record(() => {
      this.#accounts.set(key, before)
      this.#changed.add(key)
    })
  }

  /** Removes an account with its storage. */
  removeAccount(key: string): void {
    this.writeAccount(key, undefined)
    this.#setStorage(key, emptyStorage())
  }

  readCode(hash: Uint8Array): Uint8Array {
    const key = codeKey(hash)
    return this.#codes.get(key) ?? this.#database.node(key)
  }

  writeCode(hash: Uint8Array, code: Uint8Array): void {
    this.#codes.set(codeKey(hash), code)
  }

  /** Returns the value of a slot without leading zeros. */
  readSlot(key: string, slotKey: string): Uint8Array {
    const account = this.readAccount(key)
    if (account === undefined) return new Uint8Array()
    const storage = this.#storageOf(key, account)
    const known = storage.values.get(slotKey)
    if (known !== undefined) return known
    const encoded = new StateTrie(this.#database, storage.root).get(Buffer.from(slotKey, 'hex'))
    const value = encoded === undefined ? new Uint8Array() : (RLP.decode(encoded) as Uint8Array)
    storage.values.set(slotKey, value)
    return value
  }

  /** Sets a slot to a value without leading zeros. */
  writeSlot(key: string, slotKey: string, value: Uint8Array): void {
    const account = this.readAccount(key)
    if (account === undefined) throw new RangeError(`account 0x${key} does not exist, so it has no storage`)
    const { values, written } = this.#storageOf(key, account)
    const before = values.get(slotKey)
    const wasWritten = written.has(slotKey)
    values.set(slotKey, value)
    written.add(slotKey)
    this.#changed.add(key)
    this.#record(() => {
      this.#changed.add(key)
      if (before === undefined) values.delete(slotKey)
      else values.set(slotKey, before)
      if (!wasWritten) written.delete(slotKey)
    })
  }

  /**
   * Adds all changed nodes and code to the database. Returns the new root and the accounts changed since the last call
   * of {@link keep} or {@link rollBack}, which may span several roots: before Byzantium each receipt contains one.
   */
  write(): { readonly root: Uint8Array; readonly accounts: ChangedAccounts } {
    for (const key of this.#changed) {
      const address = Buffer.from(key, 'hex')
      const held = this.#accounts.get(key)
      const account = held && this.#flush(key, held)
      if (account === undefined) this.#trie.delete(address)
      else this.#trie.put(address, encodeAccount(account))
      this.#written.set(key, account)
    }
    this.#changed.clear()
    return { root: this.#trie.root(), accounts: this.#written }
  }

  /** Drops all cached data and moves to another root. */
  moveTo(root: Uint8Array): void {
    this.clearCaches()
    this.#trie = new StateTrie(this.#database, root)
  }

  /** Makes all changes final. Cached data is kept up to its limits. */
  keep(): void {
    this.#endChanges()
    this.#codes.clear()
    if (this.#accounts.size > maxCachedAccounts) this.#accounts.clear()
    // A contract may have any number of slots, and each removed account leaves an empty storage.
    let slots = this.#storages.size
    for (const { values } of this.#storages.values()) slots += values.size
    if (slots > maxCachedSlots) this.#storages.clear()
  }

  /** Undoes all changes since the first open checkpoint, which was created at `root`. */
  rollBack(root: Uint8Array): void {
    while (this.#undo.length > 0) this.#undo.pop()?.()
    this.#endChanges()
    this.#changed.clear()
    this.#trie = new StateTrie(this.#database, root)
  }

  clearCaches(): void {
    this.#endChanges()
    for (const cache of [this.#accounts, this.#storages, this.#codes, this.#changed]) cache.clear()
  }

  async getAccount(address: Address): Promise<Account | undefined> {
    return this.account(address)
  }

  async putAccount(address: Address, account?: Account): Promise<void> {
    this.setAccount(address, account)
  }

  async deleteAccount(address: Address): Promise<void> {
    this.removeAccount(hexKey(address.bytes))
  }

  async modifyAccountFields(address: Address, fields: AccountFields): Promise<void> {
    const account = this.account(address) ?? new Account()
    this.setAccount(address, Object.assign(account, fields))
  }

  async getCode(address: Address): Promise<Uint8Array> {
    const account = this.readAccount(hexKey(address.bytes))
    return account?.isContract() ? this.readCode(account.codeHash) : new Uint8Array()
  }

  async getCodeSize(address: Address): Promise<number> {
    return (await this.getCode(address)).length
  }

  async putCode(address: Address, code: Uint8Array): Promise<void> {
    const codeHash = code.length === 0 ? KECCAK256_NULL : keccak256(code)
    this.writeCode(codeHash, code)
    await this.modifyAccountFields(address, { codeHash })
  }

  async getStorage(address: Address, slot: Uint8Array): Promise<Uint8Array> {
    return this.readSlot(hexKey(address.bytes), hexKey(slot))
  }

  async putStorage(address: Address, slot: Uint8Array, value: Uint8Array): Promise<void> {
    this.writeSlot(hexKey(address.bytes), hexKey(slot), unpadBytes(value))
  }

  async clearStorage(address: Address): Promise<void> {
    this.#setStorage(hexKey(address.bytes), emptyStorage())
    await this.modifyAccountFields(address, { storageRoot: KECCAK256_RLP })
  }

  async checkpoint(): Promise<void> {
    this.#checkpoints.push(this.#undo.length)
  }

  async commit(): Promise<void> {
    this.#checkpoints.pop()
    if (this.#checkpoints.length === 0) this.#undo.length = 0
  }

  async revert(): Promise<void> {
    const length = this.#checkpoints.pop() ?? 0
    while (this.#undo.length > length) this.#undo.pop()?.()
  }

  async getStateRoot(): Promise<Uint8Array> {
    return this.write().root
  }

  async setStateRoot(root: Uint8Array): Promise<void> {
    this.moveTo(root)
  }

  async hasStateRoot(root: Uint8Array): Promise<boolean> {
    if (equalsBytes(root, KECCAK256_RLP)) return true
    try {
      this.#database.node(hexKey(root))
      return true
    } catch {
      return false
    }
  }

  shallowCopy(): WorldState {
    return new WorldState(this.#database, this.write().root)
  }

  /** Returns the current accounts. Later changes do not affect them. */
  stored(): StoredState {
    return new StoredState(this.write().root, (hex) => this.#database.node(hex))
  }

  /** Values of slots before the current transaction, which determine the gas of a change. */
  readonly originalStorageCache = {
    get: async (address: Address, slot: Uint8Array): Promise<Uint8Array> => {
      const key = hexKey(address.bytes) + hexKey(slot)
      const value = this.#originalSlots.get(key) ?? (await this.getStorage(address, slot))
      this.#originalSlots.set(key, value)
      return value
    },
    clear: (): void => this.#originalSlots.clear(),
  }

  /** Ends a series of changes, which can no longer be undone. */
  #endChanges(): void {
    this.#checkpoints.length = 0
    this.#undo.length = 0
    this.#written = new Map()
    this.#originalSlots.clear()
  }

  #storageOf(key: string, account: Account): ContractStorage {
    const known = this.#storages.get(key)
    if (known !== undefined) return known
    const storage: ContractStorage = { root: account.storageRoot, values: new Map(), written: new Set() }
    this.#storages.set(key, storage)
    return storage
  }

  #setStorage(key: string, storage: ContractStorage): void {
    const before = this.#storages.get(key)
    this.#storages.set(key, storage)
    this.#record(() => {
      if (before === undefined) this.#storages.delete(key)
      else this.#storages.set(key, before)
    })
  }

  /** Adds the code and slots of an account to the database. Returns the account with its new storage root. */
  #flush(key: string, account: Account): Account {
    const recordKey = codeKey(account.codeHash)
    const code = this.#codes.get(recordKey)
    if (code !== undefined) this.#database.add(recordKey, code)
    const storage = this.#storages.get(key)
    if (storage === undefined || storage.written.size === 0) return account
    const trie = new StateTrie(this.#database, storage.root)
    for (const slotKey of storage.written) {
      const slot = Buffer.from(slotKey, 'hex')
      const value = storage.values.get(slotKey) ?? new Uint8Array()
      if (value.length === 0) trie.delete(slot)
      else trie.put(slot, encodeString(value))
    }
    const flushed = copyOf(account)
    flushed.storageRoot = trie.root()
    this.#setStorage(key, { root: flushed.storageRoot, values: storage.values, written: new Set() })
    this.writeAccount(key, flushed)
    return flushed
  }

  #record(undo: () => void): void {
    if (this.#checkpoints.length > 0) this.#undo.push(undo)
  }
}

function emptyStorage(): ContractStorage {
  return { root: KECCAK256_RLP, values: new Map(), written: new Set() }
}

function copyOf({ nonce, balance, storageRoot, codeHash }: Account): Account {
  return new Account(nonce, balance, storageRoot, codeHash)
}

function encodeAccount({ nonce, balance, storageRoot, codeHash }: Account): Uint8Array {
  return encodeRlp([integerBytes(nonce), integerBytes(balance), storageRoot, codeHash])
}
