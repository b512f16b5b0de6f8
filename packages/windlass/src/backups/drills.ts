import { durationText } from '@windlass/interfaces/duration-text'
import { readHistory } from '@windlass/rollout/history'
import { migrationSince } from '@windlass/rollout/restored-jobs'
import { type Drill, drillRecord } from '@windlass/target/drill'
import type { RecordStore } from '@windlass/target/record-store'

export interface DatedDrill extends Drill {
  /** The release that has migrated the data since the drilled backup was taken. */
  readonly migratedBy?: number | undefined
}

/** The last drill of each component. */
export async function readDrills(records: RecordStore, signal: AbortSignal): Promise<readonly DatedDrill[]> {
  const names = await records.list({ prefix: drillRecord.nameOf(), signal })
  const found = await Promise.all(names.map((name) => drillRecord.read({ records, signal }, drillRecord.keyOf(name))))
  const drills = found.filter((drill) => drill !== undefined)
  if (drills.length === 0) return []
  const { releases } = await readHistory({ records, signal })
  return drills.map((drill) => ({
    ...drill,
    migratedBy: migrationSince(drill.component, drill.atMs - drill.lostMs, releases)?.number,
  }))
}

/** `restored in 4 min 2 s of 1 h 0 min allowed, 2 h 10 min of data lost of 12 h 0 min allowed` */
export function drillText({ isProven, detail, ...drill }: DatedDrill): string {
  if (!isProven)
    return `the ${drill.from} ${drill.isRestored ? 'was restored, but is not proven' : 'could not be restored'}: ${detail}`
  const took = `${durationText(drill.tookMs)} of ${durationText(drill.allowedTookMs)} allowed`
  const restored = drill.unverified ? 'restored from files that changed while they were copied,' : 'restored'
  const subject = drill.migratedBy ? `a backup from before the migration of release ${drill.migratedBy} was ` : ''
  return `${subject}${restored} in ${took}, ${durationText(drill.lostMs)} of data lost of ${durationText(drill.allowedLostMs)} allowed`
}
