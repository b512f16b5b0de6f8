import type { RecordStore } from './target.ts'

/** The result of the last drill of a component: a backup that was restored to prove that it can be. */
export interface Drill {
  readonly component: string
  readonly atMs: number
  readonly from: 'snapshot' | 'copy'
  readonly isProven: boolean
  /** Why the restored data is not proven, or what proves it. */
  readonly detail: string
  /** From the start of the restore until the component had passed its checks. */
  readonly tookMs: number
  /** Age of the backup when the drill began: what a loss at that moment would have cost. */
  readonly lostMs: number
  readonly allowedTookMs: number
  readonly allowedLostMs: number
}

/** Start of the names of the records with the last drill of each component. */
export const drillPrefix = 'drilled-'

/** The last drill of each of these components that had one. */
export async function readDrills(records: RecordStore, components: readonly string[], signal: AbortSignal) {
  const found = await Promise.all(components.map((name) => records.read({ name: `${drillPrefix}${name}`, signal })))
  return found.filter((drill): drill is Drill => drill !== undefined)
}

/** Whether a drill proved that the objectives of a backup are met. */
export function isGood({ isProven, tookMs, allowedTookMs, lostMs, allowedLostMs }: Drill): boolean {
  return isProven && tookMs <= allowedTookMs && lostMs <= allowedLostMs
}

/** `restored in 4 min of 1 h allowed, 2 h 10 min of data lost of 12 h allowed` */
export function drillText({ isProven, detail, ...drill }: Drill): string {
  if (!isProven) return `the ${drill.from} could not be restored: ${detail}`
  const took = `${minutesText(drill.tookMs)} of ${minutesText(drill.allowedTookMs)} allowed`
  return `restored in ${took}, ${minutesText(drill.lostMs)} of data lost of ${minutesText(drill.allowedLostMs)} allowed`
}

/** Rounded up: `4 min`, `2 h 10 min`, `12 h` */
function minutesText(ms: number): string {
  const minutes = Math.ceil(ms / 60_000)
  return `${Math.floor(minutes / 60)} h ${minutes % 60} min`.replace(/^0 h | 0 min$/, '')
}
