import { hash } from 'node:crypto'
import type { Measured } from '../../read/features/feature-subject.ts'
import type { State } from '../../store/state.ts'
import { parseHex } from '../history/address.ts'
import { firstField, hashOf, RecordTable, seenAtField } from '../history/record-table.ts'
import { isMuchWorse } from './match-sizes.ts'

/** Each rule of a monitor raises this many alerts in a period. Further matches go into a summary. */
const alertsInPeriod = 20
/** This many of them may have the same addresses. */
const repeatsInPeriod = 3
const periodSeconds = 600
/** An outflow counts half as much after this time. */
const outflowHalfLifeSeconds = 3_600

const startedAt = firstField
const alerts = firstField + 1
// The next field is unused. It keeps the layout of stored snapshots.
/** The recent outflow, or the sum of overdrafts. */
const amount = firstField + 3
const fields = firstField + 4

/** The fields of a size, after the start of its period: the first value that raised an alert, and the worst one. */
const firstSent = firstField + 1
const worstSent = firstField + 2

const purposes = { rule: 0, outflow: 1, repeats: 2, overdraft: 3, lossRoute: 4 } as const

/** Identifies a monitor, and one of its rules or tokens. Both stay the same if other monitors are added. */
export type RuleKey = readonly [monitor: number, rule: number]

/** How a match compares with the earlier ones of its rule. */
export interface Ranking {
  /** The end of the period, if the match goes into its summary. */
  readonly foldedUntilSeconds: number | undefined
  /** Whether it is much worse than all alerts of the period, so that nothing may delay it. */
  readonly isWorse: boolean
  /** A summary links the match with the highest weight. */
  readonly weight: number
}

/** Turns a text into a number for the key of a record. */
export function keyOf(text: string): number {
  return parseHex(hash('sha256', text), 0, 12)
}

/** The memory of monitors: their recent alerts, and what left their contracts. */
export class Folding {
  readonly #table: RecordTable
  readonly #sizes: RecordTable

  constructor(state: State) {
    this.#table = new RecordTable({ state, name: 'monitors', records: 16_384, fields })
    this.#sizes = new RecordTable({ state, name: 'monitor-sizes', records: 16_384, fields: worstSent + 1 })
  }

  /**
   * Decides whether a match raises an alert or goes into a summary. One that is much worse than those sent is never folded.
   *
   * @param match `identity` is the same for matches that repeat each other. The first match of a period with its
   *   `lossRoute` is never folded either.
   */
  rank(
    key: RuleKey,
    atSeconds: number,
    match: Measured & { readonly identity: number; readonly lossRoute?: number | undefined },
  ): Ranking {
    const { numbers } = this.#table
    const ofRule = this.#open(key, purposes.rule, atSeconds)
    numbers[ofRule + seenAtField] = atSeconds
    const ofRepeats = this.#open([key[0], match.identity], purposes.repeats, atSeconds)
    numbers[ofRepeats + seenAtField] = atSeconds
    const earlierStart = numbers[ofRule + startedAt] as number
    const start = Math.abs(atSeconds - earlierStart) >= periodSeconds ? atSeconds : earlierStart
    for (const at of [ofRule, ofRepeats]) {
      if (numbers[at + startedAt] === start) continue
      numbers[at + startedAt] = start
      numbers[at + alerts] = 0
    }
    const sizes = [...(match.sizes ?? [])].map(([name, size]) => ({ id: keyOf(name), size }))
    const repeatsKey: RuleKey = [key[0], match.identity]
    const exceeds = (scope: RuleKey) =>
      sizes.some(({ id, size }) => isMuchWorse(size, this.#sentSize(scope, id, start)?.worst ?? -Infinity))
    const sent = numbers[ofRule + alerts] as number
    const isWorse = sent > 0 && exceeds(key)
    // The difference of two such values is about the logarithm of their ratio, also across zero.
    const growths = sizes.map(
      ({ id, size }) => Math.asinh(size) - Math.asinh(this.#sentSize(key, id, start)?.first ?? size),
    )
    const weight = match.weight ?? (growths.length === 0 ? 0 : Math.max(...growths))
    const isRepeat = (numbers[ofRepeats + alerts] as number) >= repeatsInPeriod && !exceeds(repeatsKey)
    const isNewLoss = match.lossRoute !== undefined && this.#addLossRoute([key[0], match.lossRoute], start)
    if (!isWorse && !isNewLoss && (sent >= alertsInPeriod || isRepeat))
      return { foldedUntilSeconds: start + periodSeconds, isWorse, weight }
    for (const at of [ofRule, ofRepeats]) numbers[at + alerts] = (numbers[at + alerts] as number) + 1
    for (const scope of [repeatsKey, key]) for (const size of sizes) this.#addSentSize(scope, size, start)
    return { foldedUntilSeconds: undefined, isWorse, weight }
  }

  /** Notes a route for the period, and returns whether it is new in it. */
  #addLossRoute(key: RuleKey, start: number): boolean {
    const { numbers } = this.#table
    const at = this.#open(key, purposes.lossRoute, start)
    const isNew = numbers[at + startedAt] !== start
    numbers[at + seenAtField] = start
    numbers[at + startedAt] = start
    return isNew
  }

  #sentSize(
    [monitor, rule]: RuleKey,
    id: number,
    start: number,
  ): { readonly first: number; readonly worst: number } | undefined {
    const { numbers } = this.#sizes
    const at = this.#sizes.find(hashOf(monitor, rule, id), monitor, rule, id, 0)
    if (at < 0 || numbers[at + startedAt] !== start) return undefined
    return { first: numbers[at + firstSent] as number, worst: numbers[at + worstSent] as number }
  }

  #addSentSize(key: RuleKey, { id, size }: { readonly id: number; readonly size: number }, start: number): void {
    const { numbers } = this.#sizes
    const { first = size, worst = size } = this.#sentSize(key, id, start) ?? {}
    const at = this.#sizes.open(hashOf(...key, id), start, ...key, id, 0)
    numbers[at + seenAtField] = start + periodSeconds
    numbers[at + startedAt] = start
    numbers[at + firstSent] = first
    numbers[at + worstSent] = Math.max(worst, size)
  }

  /** Adds a loss, or a negative one for a deposit, and returns the recent net outflow. */
  addOutflow(key: RuleKey, atSeconds: number, loss: number): number {
    const { numbers } = this.#table
    const at = this.#open(key, purposes.outflow, atSeconds)
    const elapsed = Math.max(0, atSeconds - (numbers[at + seenAtField] as number))
    numbers[at + seenAtField] = atSeconds
    numbers[at + amount] = Math.max(
      0,
      (numbers[at + amount] as number) * 2 ** (-elapsed / outflowHalfLifeSeconds) + loss,
    )
    return numbers[at + amount] as number
  }

  /** Adds what a contract has paid beyond its observed balance, and returns the sum of such amounts. */
  addOverdraft(key: RuleKey, atSeconds: number, excess: number): number {
    const { numbers } = this.#table
    const at = this.#open(key, purposes.overdraft, atSeconds)
    numbers[at + seenAtField] = atSeconds
    numbers[at + amount] = (numbers[at + amount] as number) + excess
    return numbers[at + amount] as number
  }

  #open([monitor, rule]: RuleKey, purpose: number, atSeconds: number): number {
    return this.#table.open(hashOf(monitor, rule, purpose), atSeconds, monitor, rule, purpose, 0)
  }
}
