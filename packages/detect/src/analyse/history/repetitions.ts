import type { State } from '../../store/state.ts'
import type { Address } from './address.ts'
import { firstField, groupByLast, hashOf, RecordTable, seenAtField } from './record-table.ts'

const halfLifeSeconds = 86_400
const count = firstField
const startedAt = firstField + 1
const fields = firstField + 2

/** A repeatable action. Each address has a separate count for each topic and kind. */
export interface Repeated {
  readonly address: Address
  readonly topic: number
  readonly kind: number
  readonly atSeconds: number
}

export interface Repetition {
  /** Number of repetitions including this one, with a half-life of one day. */
  readonly count: number
  readonly startedAt: number
}

/** Counts repeated actions of addresses. */
export class Repetitions {
  readonly #table: RecordTable

  constructor({ state, records }: { readonly state: State; readonly records: number }) {
    this.#table = new RecordTable({ state, name: 'repetitions', records, fields, groupOfKey: groupByLast })
  }

  add({ address: { head, tail }, topic, kind, atSeconds }: Repeated): Repetition {
    const { numbers } = this.#table
    const at = this.#table.open(hashOf(head, tail, kind), atSeconds, head, tail, topic, kind)
    const elapsed = Math.max(0, atSeconds - (numbers[at + seenAtField] as number))
    const present = (numbers[at + count] as number) * 2 ** (-elapsed / halfLifeSeconds) + 1
    numbers[at + count] = present
    numbers[at + seenAtField] = atSeconds
    numbers[at + startedAt] ||= atSeconds
    return { count: present, startedAt: numbers[at + startedAt] as number }
  }
}
