import type { State } from '../../store/state.ts'
import type { Address } from './address.ts'
import { hashOf, RecordTable, seenAtField } from './record-table.ts'

/** Many more than the alerts of two days. */
const records = 4_096
const fields = seenAtField + 1

/** An address raises no other alert of the same kind for two days, and none of any kind for an hour. */
const sameKindSeconds = 2 * 86_400
const anyKindSeconds = 3_600
const anyKind = -1
/** Kinds are below this number. Each level of damage has its own records. */
const kinds = 64
const mostHarm = 9

export interface Report {
  readonly actor: Address
  /** The number of the rule. */
  readonly kind: number
  /** Damage from 0 to 3, and up to 9 for ever larger losses. */
  readonly harm: number
  readonly atSeconds: number
}

/** Remembers which addresses raised an alert, so that an incident raises only one. */
export class Reports {
  readonly #table: RecordTable

  constructor({ state, name }: { readonly state: State; readonly name: string }) {
    this.#table = new RecordTable({ state, name, records, fields })
  }

  /** Returns whether a possible alert belongs to an incident that has already raised one. */
  includes({ actor, kind, harm, atSeconds }: Report): boolean {
    // After an alert about a nuisance, a theft by the same address raises another one.
    for (let level = harm; level <= mostHarm; level++)
      if (
        atSeconds - this.#lastOf(actor, anyKind + kinds * level) < anyKindSeconds ||
        atSeconds - this.#lastOf(actor, kind + kinds * level) < sameKindSeconds
      )
        return true
    return false
  }

  add(report: Report): void {
    this.ignore(report)
    this.ignore({ ...report, kind: anyKind })
  }

  /** Accepts a pattern as normal for an address, as if it had raised an alert of this kind. */
  ignore({ actor: { head, tail }, kind, harm, atSeconds }: Report): void {
    const at = this.#table.open(hashOf(head, tail), atSeconds, head, tail, kind + kinds * harm, 0)
    this.#table.numbers[at + seenAtField] = atSeconds
  }

  #lastOf({ head, tail }: Address, kind: number): number {
    const at = this.#table.find(hashOf(head, tail), head, tail, kind, 0)
    return at < 0 ? Number.NEGATIVE_INFINITY : (this.#table.numbers[at + seenAtField] as number)
  }
}
