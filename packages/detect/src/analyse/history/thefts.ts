import type { State } from '../../store/state.ts'
import type { Address } from './address.ts'
import { hashOf, RecordTable, seenAtField } from './record-table.ts'

const rememberedSeconds = 2 * 86_400
const anyToken = -1

export interface Theft {
  readonly victim: Address
  readonly recipient: Address
  readonly token: Address | undefined
  readonly atSeconds: number
}

/** Remembers the thefts from contracts that raised an alert. */
export class Thefts {
  readonly #table: RecordTable

  constructor(state: State) {
    this.#table = new RecordTable({ state, name: 'thefts', records: 1_024, fields: seenAtField + 1 })
  }

  add({ victim: { head, tail }, recipient, token, atSeconds }: Theft): void {
    for (const key of [anyToken, token?.tail ?? 0]) {
      const at = this.#table.open(hashOf(tail, recipient.tail, key), atSeconds, head, tail, recipient.tail, key)
      this.#table.numbers[at + seenAtField] = atSeconds
    }
  }

  /** Returns whether the victim was robbed by this recipient, but not of this token. */
  isFurther(theft: Theft): boolean {
    return this.#has(theft, anyToken) && !this.#has(theft, theft.token?.tail ?? 0)
  }

  #has({ victim: { head, tail }, recipient, atSeconds }: Theft, key: number): boolean {
    const at = this.#table.find(hashOf(tail, recipient.tail, key), head, tail, recipient.tail, key)
    return at >= 0 && atSeconds - (this.#table.numbers[at + seenAtField] as number) < rememberedSeconds
  }
}
