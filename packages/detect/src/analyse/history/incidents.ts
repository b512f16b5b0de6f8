import type { Region, State } from '../../store/state.ts'
import { firstField, hashOf, RecordTable, seenAtField } from './record-table.ts'
import type { Report } from './reports.ts'

const records = 32_768
const highestLevel = firstField
const fields = firstField + 1

/** Matches and alerts count half as much after this time. */
export const rankHalfLifeSeconds = 86_400

const kinds = 32
const harms = 4
/** Levels of strength for each level of damage, two for each unit of suspicion. */
const strengths = 31
const levelsPerUnit = 2
/** The counters of a kind: the time of their last decay, the alerts of each damage, the addresses of each level. */
const firstAlerts = 1
const firstLevel = firstAlerts + harms
const counters = firstLevel + harms * strengths

/** Evidence of a known attack by an address. */
type Match = Omit<Report, 'harm'> & { readonly suspicion: number; readonly harm?: number }

/** Minimum number of matching addresses for each alert of a routine kind. */
const routineFactor = 2
/** From this suspicion on, evidence is no coincidence at any amount of traffic. */
const conclusiveSuspicion = 10

interface Ranked {
  /**
   * Number of addresses with evidence at least as strong, including this one. If the kind is routine, also at least one
   * more than its number of alerts: among many matches, new records are frequent at first.
   */
  readonly rank: number
  /** For conclusive evidence and the strongest of its kind so far, the rank whatever alerts weaker evidence raised. */
  readonly conclusiveRank: number | undefined
  /** Number of addresses with evidence of this kind and at least this damage. */
  readonly addresses: number
  /** Whether many more addresses match than raise alerts. */
  readonly isRoutine: boolean
}

/**
 * Ranks the evidence of each kind of attack by its damage, then by its strength, with one place for each address.
 * Evidence of less damage never counts, and older evidence counts less.
 */
export class Incidents {
  readonly #table: RecordTable
  readonly #counts: Region

  constructor({ state }: { readonly state: State }) {
    this.#table = new RecordTable({ state, name: 'ranked-incidents', records, fields })
    this.#counts = state.region('incident-ranks', kinds * counters, counters)
  }

  add({ actor: { head, tail }, kind, suspicion, harm = 0, atSeconds }: Match): Ranked {
    const { numbers } = this.#table
    const at = this.#table.open(hashOf(head, tail, kind), atSeconds, head, tail, kind, 0)
    const counts = this.#decayed(kind, atSeconds)
    const least = firstLevel + harm * strengths
    const level = least + Math.min(strengths - 1, Math.max(0, Math.floor(levelsPerUnit * suspicion)))
    const before = numbers[at + highestLevel] as number
    const weight = decayOf(atSeconds - (numbers[at + seenAtField] as number))
    if (before > 0) counts[before] = Math.max(0, (counts[before] as number) - weight)
    const highest = Math.max(level, before)
    counts[highest] = (counts[highest] as number) + 1
    numbers[at + highestLevel] = highest
    numbers[at + seenAtField] = atSeconds
    const addresses = sumOf(counts, least, counters)
    const asStrong = sumOf(counts, level, counters)
    const alerts = 1 + sumOf(counts, firstAlerts + harm, firstLevel)
    const isRoutine = addresses > routineFactor * alerts
    const conclusiveRank = suspicion >= conclusiveSuspicion || asStrong === 1 ? asStrong : undefined
    return { rank: isRoutine ? Math.max(asStrong, alerts) : asStrong, conclusiveRank, addresses, isRoutine }
  }

  /** Counts an alert. */
  addAlert(kind: number, harm = 0): void {
    const { numbers, saveOld } = this.#counts
    saveOld(kind * counters, counters)
    const at = kind * counters + firstAlerts + harm
    numbers[at] = (numbers[at] as number) + 1
  }

  /** Returns the counters of a kind at a time, ready to be changed. */
  #decayed(kind: number, atSeconds: number): Float64Array {
    this.#counts.saveOld(kind * counters, counters)
    const counts = this.#counts.numbers.subarray(kind * counters, (kind + 1) * counters)
    const decay = decayOf(atSeconds - (counts[0] as number))
    counts[0] = atSeconds
    if (decay < 1) for (let at = firstAlerts; at < counters; at++) counts[at] = (counts[at] as number) * decay
    return counts
  }
}

function decayOf(seconds: number): number {
  return 2 ** (-Math.max(0, seconds) / rankHalfLifeSeconds)
}

function sumOf(counts: Float64Array, start: number, end: number): number {
  let sum = 0
  for (let at = start; at < end; at++) sum += counts[at] as number
  return Math.round(sum)
}
