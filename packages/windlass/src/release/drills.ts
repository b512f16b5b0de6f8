import { type Drill, drillPrefix } from '@windlass/target/drill'
import type { RecordStore } from '@windlass/target/target'
import { durationText } from '../reporters/duration-text.ts'

/** The last drill of each component. */
export async function readDrills(records: RecordStore, signal: AbortSignal): Promise<readonly Drill[]> {
  const names = await records.list({ prefix: drillPrefix, signal })
  const found = await Promise.all(names.map((name) => records.read({ name, signal }) as Promise<Drill | undefined>))
  return found.filter((drill) => drill !== undefined)
}

/** `restored in 4 min 2 s of 1 h 0 min allowed, 2 h 10 min of data lost of 12 h 0 min allowed` */
export function drillText({ isProven, detail, ...drill }: Drill): string {
  if (!isProven)
    return `the ${drill.from} ${drill.isRestored ? 'was restored, but is not proven' : 'could not be restored'}: ${detail}`
  const took = `${durationText(drill.tookMs)} of ${durationText(drill.allowedTookMs)} allowed`
  const restored = drill.unverified ? 'restored from files that changed while they were copied,' : 'restored'
  return `${restored} in ${took}, ${durationText(drill.lostMs)} of data lost of ${durationText(drill.allowedLostMs)} allowed`
}
