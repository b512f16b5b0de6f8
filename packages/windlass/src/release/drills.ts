import { type Drill, drillPrefix } from '@windlass/target/drill'
import type { RecordStore } from '@windlass/target/target'

export { drillText, isGood } from '@windlass/target/drill'

export async function readDrills(records: RecordStore, signal: AbortSignal): Promise<readonly Drill[]> {
  const names = await records.list({ prefix: drillPrefix, signal })
  return (await Promise.all(names.map((name) => records.read({ name, signal })))) as Drill[]
}
