import type { State } from '../../store/state.ts'
import { type Address, addressZero, isSameAddress } from './address.ts'
import type { ChainEvent } from './chain-event.ts'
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

  add({ movements, atSeconds }: ChainEvent): void {
    const { numbers } = this.#table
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
      numbers[sent + largestSent] = Math.max(numbers[sent + largestSent] as number, amount)
      const received = this.#open(to, token, atSeconds)
      numbers[received + balance] = (numbers[received + balance] as number) + amount
      numbers[received + receivedAt] = atSeconds
    }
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
