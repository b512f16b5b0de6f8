import { recordFiles } from '@windlass/local/record-file'
import { damagedRecordNotes, type StoredRecords, storedRecords } from '@windlass/target/stored-record'
import '../load/page-record.ts'

/** Names the damaged records of a release. `status` starts with few modules, and loads the others only for a record that it does not know. */
export async function recordNotes(stored: StoredRecords): Promise<readonly string[]> {
  const names = await stored.records.list({ prefix: '', signal: stored.signal })
  if (!names.every(isDefined))
    await Promise.all([
      import('@windlass/cluster/confirmations'),
      import('@windlass/rollout/release-intent'),
      import('@windlass/rollout/release-backups'),
      import('@windlass/rollout/roles'),
    ])
  return damagedRecordNotes(stored, names)
}

function isDefined(name: string): boolean {
  return (
    storedRecords.some((record) => record.keyOf(name) !== undefined) ||
    recordFiles.some(({ definition }) => `records/${name}.json`.startsWith(definition.name.replace(/\*.*/, '')))
  )
}
