import { transferTopics } from '../../read/transactions/transfer-topics.ts'
import type { Region, State } from '../../store/state.ts'
import { type Address, addressInWord, addressKey, fullAddress, isSameAddress, parseHex } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { firstField, groupByLast, hashOf, RecordTable, seenAtField } from '../history/record-table.ts'
import { allOwnAddresses, type OwnAddresses } from '../own-addresses.ts'

const records = 8_192
/** The field before it is unused, and keeps the layout of stored snapshots. */
const field = { isAskedFor: firstField + 1 }
const costField = firstField
const version = 1

/** The layouts of 0.6.0. A record begins with the four numbers of its key. */
const earlierPair = { paidAt: 8, fields: 13 }
const earlierHolding = { receivedAt: 7, fields: 8 }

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
  /** It is 0 in a snapshot of 0.6.0 or earlier. */
  readonly #version: Region
  /** While such a snapshot is restored, the times at which each own address has last paid its recipients. */
  readonly #earlierPayments = new Set<string>()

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
    this.#version = state.region('own-arrivals-version', 1)
    this.afterRestore()
    this.#migrate(state)
  }

  /** Earlier versions stored only observed balances. One that arrived just when its owner paid something was asked for. */
  #migrate(state: State): void {
    const isDue = (owner: Address) => this.#version.numbers[0] === 0 && this.#own.isListed(owner)
    state.migrate('pairs', earlierPair.fields, ([head = 0, tail = 0], read) => {
      if (isDue({ head, tail })) this.#earlierPayments.add(`${addressKey({ head, tail })} ${read(earlierPair.paidAt)}`)
    })
    state.migrate('holdings', earlierHolding.fields, ([head = 0, tail = 0, tokenHead = 0, tokenTail = 0], read) => {
      const owner = { head, tail }
      const atSeconds = read(earlierHolding.receivedAt)
      if (!isDue(owner) || atSeconds === 0) return
      const holding = { owner, token: { head: tokenHead, tail: tokenTail }, atSeconds }
      if (this.#earlierPayments.has(`${addressKey(owner)} ${atSeconds}`)) this.markAskedFor(holding)
    })
  }

  /** Must follow a restore. */
  afterRestore(): void {
    this.#version.numbers[0] = version
    this.#earlierPayments.clear()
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
