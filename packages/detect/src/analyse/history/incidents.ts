import type { Region, State } from '../../store/state.ts'
import { firstField, hashOf, RecordTable, seenAtField } from './record-table.ts'
import type { Report } from './reports.ts'

const records = 32_768
const highestLevel = firstField
const fields = firstField + 1

const kinds = 32
/** Levels of strength, two for each unit of suspicion. */
const levels = 31
const levelsPerUnit = 2
/** The counters of a kind: alerts, then the addresses of each level. */
const counters = 1 + levels

/** Evidence of a known attack by an address. */
type Match = Omit<Report, 'harm'> & { readonly suspicion: number }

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
  /** Number of addresses with evidence of this kind. */
  readonly addresses: number
  /** Whether many more addresses match than raise alerts. */
  readonly isRoutine: boolean
}

/** Ranks the evidence of each kind of attack by its strength, with one place for each address. */
export class Incidents {
  readonly #table: RecordTable
  readonly #counts: Region

  constructor({ state }: { readonly state: State }) {
    this.#table = new RecordTable({ state, name: 'incidents', records, fields })
    this.#counts = state.region('incident-counts', kinds * counters, counters)
  }

  add({ actor: { head, tail }, kind, suspicion, atSeconds }: Match): Ranked {
    const { numbers } = this.#table
    const at = this.#table.open(hashOf(head, tail, kind), atSeconds, head, tail, kind, 0)
    numbers[at + seenAtField] = atSeconds
    const counts = this.#counts.numbers
    const start = kind * counters
    const level = levelOf(suspicion)
    const before = numbers[at + highestLevel] as number
    if (level > before) {
      this.#counts.saveOld(start, counters)
      if (before > 0) counts[start + before] = (counts[start + before] as number) - 1
      counts[start + level] = (counts[start + level] as number) + 1
      numbers[at + highestLevel] = level
    }
    let addresses = 0
    let asStrong = 0
    for (let other = 1; other <= levels; other++) {
      addresses += counts[start + other] as number
      if (other >= level) asStrong += counts[start + other] as number
    }
    const alerts = 1 + (counts[start] as number)
    const isRoutine = addresses > routineFactor * alerts
    const conclusiveRank = suspicion >= conclusiveSuspicion || asStrong === 1 ? asStrong : undefined
    return { rank: isRoutine ? Math.max(asStrong, alerts) : asStrong, conclusiveRank, addresses, isRoutine }
  }

  /** Counts an alert. */
  addAlert(kind: number): void {
    const { numbers, saveOld } = this.#counts
    saveOld(kind * counters, counters)
    numbers[kind * counters] = (numbers[kind * counters] as number) + 1
  }
}

function levelOf(suspicion: number): number {
  return Math.min(levels, 1 + Math.floor(levelsPerUnit * suspicion))
}
