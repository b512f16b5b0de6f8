import type { State } from '../../store/state.ts'
import { type Address, addressZero, isSameAddress } from './address.ts'
import type { ChainEvent } from './chain-event.ts'
import { isVoid } from './ledger.ts'
import { firstField, groupByLast, hashOf, RecordTable, seenAtField } from './record-table.ts'

const balance = firstField
const largestSent = firstField + 1
const receivedAt = firstField + 2
const fields = firstField + 3

/** The observed holding of an address in one token, in the smallest units. */
export interface Holding {
  readonly balance: number
  readonly largestSent: number
  readonly receivedAt: number
}

const nothing: Holding = { balance: 0, largestSent: 0, receivedAt: 0 }

/** In place of a token, the key of the sum of all that have a price. */
const dollars: Address = { head: 0, tail: 1 }
const leastCountedUsd = 1_000

/** Tracks the tokens of each address. */
export class Holdings {
  readonly #table: RecordTable

  constructor({ state, records }: { readonly state: State; readonly records: number }) {
    this.#table = new RecordTable({ state, name: 'holdings', records, fields, groupOfKey: groupByLast })
  }

  /** The record of a token and address 0 is about all its transfers, and has their number as its balance. */
  holdingOf(owner: Address, token: Address): Holding {
    const { numbers } = this.#table
    const at = this.#table.find(groupOf(owner, token), owner.head, owner.tail, token.head, token.tail)
    if (at < 0) return nothing
    return {
      balance: numbers[at + balance] as number,
      largestSent: numbers[at + largestSent] as number,
      receivedAt: numbers[at + receivedAt] as number,
    }
  }

  /** Returns the observed value of all tokens with a price that an address holds. */
  dollarsOf(owner: Address): number {
    return this.holdingOf(owner, dollars).balance
  }

  /** Adds a transaction. The amounts of an attack do not become usual for its victim. */
  add({ movements, wraps, ledger, atSeconds }: ChainEvent, isAttack = false): void {
    const { numbers } = this.#table
    for (const { address, changes } of ledger) {
      const usd = changes.reduce((sum, change) => sum + (change.token === undefined ? 0 : (change.usd ?? 0)), 0)
      // Small amounts would fill the table with wallets.
      if (Math.abs(usd) >= leastCountedUsd) this.#change(address, dollars, usd, atSeconds)
    }
    // Ether is wrapped before it is sent, and unwrapped after it has arrived.
    for (const { to, token, amount } of wraps)
      if (token !== undefined && !isVoid(to)) this.#change(to, token, amount, atSeconds)
    for (const { from, to, token, amount } of movements) {
      if (token === undefined || amount === 0) continue
      // An address that is given ever more new tokens must not make these amounts usual.
      const held = isSameAddress(from, addressZero) ? this.holdingOf(to, token).balance : 0
      const all = this.#open(token, addressZero, atSeconds)
      const largest = numbers[all + largestSent] as number
      numbers[all + balance] = (numbers[all + balance] as number) + 1
      if (held === 0 || held < largest) numbers[all + largestSent] = Math.max(largest, amount)
      const sent = this.#open(from, token, atSeconds)
      numbers[sent + balance] = Math.max(0, (numbers[sent + balance] as number) - amount)
      if (!isAttack) numbers[sent + largestSent] = Math.max(numbers[sent + largestSent] as number, amount)
      const received = this.#open(to, token, atSeconds)
      numbers[received + balance] = (numbers[received + balance] as number) + amount
      numbers[received + receivedAt] = atSeconds
    }
    for (const { from, token, amount } of wraps)
      if (token !== undefined && !isVoid(from)) this.#change(from, token, -amount, atSeconds)
  }

  #change(owner: Address, token: Address, amount: number, atSeconds: number): void {
    const { numbers } = this.#table
    const at = this.#open(owner, token, atSeconds)
    numbers[at + balance] = Math.max(0, (numbers[at + balance] as number) + amount)
    if (amount < 0) numbers[at + largestSent] = Math.max(numbers[at + largestSent] as number, -amount)
  }

  #open(owner: Address, token: Address, atSeconds: number): number {
    const group = groupOf(owner, token)
    const at = this.#table.open(group, atSeconds, owner.head, owner.tail, token.head, token.tail)
    this.#table.numbers[at + seenAtField] = atSeconds
    return at
  }
}

function groupOf(owner: Address, token: Address): number {
  return hashOf(owner.head, owner.tail, token.tail)
}
