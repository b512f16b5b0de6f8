import { transferTopics } from '../../read/transactions/transfer-topics.ts'
import type { State } from '../../store/state.ts'
import { type Address, addressInWord, fullAddress, isSameAddress, parseHex } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { firstField, groupByLast, hashOf, RecordTable, seenAtField } from '../history/record-table.ts'
import { allOwnAddresses, type OwnAddresses } from '../own-addresses.ts'

const records = 8_192
/** The field before it is unused, and keeps the layout of stored snapshots. */
const field = { isAskedFor: firstField + 1 }
const costField = firstField

/** The tokens of one own address at some time. */
interface Holding {
  readonly owner: Address
  readonly token: Address
  readonly atSeconds: number
}

/** Remembers which tokens without a price the own addresses got by their own act, and what single units cost them. */
export class Arrivals {
  readonly #own: OwnAddresses
  readonly #tokens: RecordTable
  readonly #costs: RecordTable

  constructor(state: State, own: OwnAddresses) {
    const common = { state, records, groupOfKey: groupByLast }
    this.#own = own
    this.#tokens = new RecordTable({
      ...common,
      name: 'own-arrivals',
      fields: field.isAskedFor + 1,
      importantFields: [field.isAskedFor],
    })
    this.#costs = new RecordTable({ ...common, name: 'own-unit-costs', fields: costField + 1 })
    // The stored format has this mark.
    state.region('own-arrivals-version', 1).numbers[0] = 1
  }

  isAskedFor(owner: Address, token: Address): boolean {
    return this.#read(owner, token, field.isAskedFor) === 1
  }

  markAskedFor(holding: Holding): void {
    this.#tokens.numbers[this.#open(holding) + field.isAskedFor] = 1
  }

  /** Divides a cost in dollars among the single units of a token that reach the party in a transaction. */
  setCostOfUnitsReceived(token: Address, event: ChainEvent, usd: number): void {
    const keys = this.#unitKeys(token, event, 'to')
    for (const key of keys)
      this.#costs.numbers[this.#costs.open(groupByLast(...key), event.atSeconds, ...key) + costField] =
        usd / keys.length
  }

  /** Returns the mean cost of the single units of a token that leave in a transaction; `undefined` if the party bought none. */
  costOfUnitsSent(token: Address, event: ChainEvent): number | undefined {
    const keys = this.#unitKeys(token, event, 'from')
    const usd = keys.reduce((sum, key) => {
      const at = this.#costs.find(groupByLast(...key), ...key)
      return sum + (at < 0 ? 0 : (this.#costs.numbers[at + costField] as number))
    }, 0)
    return usd > 0 ? usd / keys.length : undefined
  }

  /** Returns a key for each single unit that has an own address on one side. Only ERC-721 logs tell the units of a token apart. */
  #unitKeys(token: Address, { movements, subject }: ChainEvent, side: 'from' | 'to') {
    const isMoved = movements.some(
      (one) => one.amount === 1 && isSameAddress(one.token, token) && this.#own.isListed(one[side]),
    )
    if (!isMoved) return []
    const contract = fullAddress(token)
    const ids = (subject.transaction.logs ?? []).flatMap(({ address, topics: [topic, from = '', to = '', id] }) => {
      const isUnit = address === contract && topic === transferTopics.transfer && id !== undefined
      if (!isUnit || !this.#own.isListed(addressInWord({ from, to }[side], 2))) return []
      return hashOf(parseHex(id, 2, 15), parseHex(id, 53, 66))
    })
    const { head, tail } = allOwnAddresses
    return [...new Set(ids.length > 0 ? ids : [0])].map((id) => [head, tail, token.head, token.tail + id] as const)
  }

  #read(owner: Address, token: Address, offset: number): number {
    const key = [owner.head, owner.tail, token.head, token.tail] as const
    const at = this.#tokens.find(groupByLast(...key), ...key)
    return at < 0 ? 0 : (this.#tokens.numbers[at + offset] as number)
  }

  #open({ owner, token, atSeconds }: Holding): number {
    const key = [owner.head, owner.tail, token.head, token.tail] as const
    const at = this.#tokens.open(groupByLast(...key), atSeconds, ...key)
    this.#tokens.numbers[at + seenAtField] = atSeconds
    return at
  }
}
