import type { State } from '../../store/state.ts'
import type { Address } from './address.ts'
import { firstField, hashOf, RecordTable, seenAtField } from './record-table.ts'

const head = firstField
const tail = firstField + 1
const fields = firstField + 2

/** Number of digits that a user compares at the end. */
const digits = 4

/** Finds addresses known to an owner by their last digits alone. Of several with the same digits, the latest counts. */
export class AddressEnds {
  readonly #table: RecordTable

  constructor({ state, records }: { readonly state: State; readonly records: number }) {
    this.#table = new RecordTable({ state, name: 'address-ends', records, fields })
  }

  find(owner: Address, other: Address): Address | undefined {
    const end = endOf(other)
    if (isVanity(end)) return undefined
    const at = this.#table.find(hashOf(owner.head, owner.tail, end), owner.head, owner.tail, end, 0)
    const { numbers } = this.#table
    return at < 0 ? undefined : { head: numbers[at + head] as number, tail: numbers[at + tail] as number }
  }

  add(owner: Address, other: Address, atSeconds: number): void {
    const end = endOf(other)
    if (isVanity(end)) return
    const { numbers } = this.#table
    const at = this.#table.open(hashOf(owner.head, owner.tail, end), atSeconds, owner.head, owner.tail, end, 0)
    numbers[at + seenAtField] = atSeconds
    numbers[at + head] = other.head
    numbers[at + tail] = other.tail
  }
}

function endOf({ tail }: Address): number {
  return tail % 16 ** digits
}

/** Vanity addresses of many contracts end in 0000 or 7777. */
function isVanity(end: number): boolean {
  return end % 0x1111 === 0
}
