import { describeError } from '@windlass/errors/describe-error'
import type { RecordStore } from '@windlass/target/record-store'
import { defineRecord } from '@windlass/target/stored-record'
import type { Volumes } from '@windlass/target/target'
import type { BackedUpComponent, VolumeRequest } from '@windlass/target/volumes'
import { z } from 'zod'
import { listReleaseRecords } from './history.ts'
import { releaseNumber } from './release.ts'

const keptBackups = 50

/**
 * A backup from before a migration. `component` is the component's name before any rename, and `release` is the release
 * that was running. The first replica was backed up at `sinceMs`, and the last at `atMs`.
 */
const backupSchema = z.object({
  component: z.string(),
  release: z.int(),
  sinceMs: z.number(),
  atMs: z.number(),
  /** Whether the backup is exempt from the retention setting `keep`. */
  isHeld: z.boolean().optional(),
  /** Whether the release after it only repeated a migration, and so left the data as it was. */
  precedesRepeat: z.boolean().optional(),
})
const recordSchema = z.object({ version: z.literal(1), backups: z.array(backupSchema) })

const record = defineRecord({
  name: 'backups-before-releases',
  schema: recordSchema,
  onDamage: 'ignore',
  loss: '`rollback --restore` does not know the backups from before earlier migrations.',
  remedy: 'To return to one, find it with `windlass backup list`, and use `windlass restore --at`.',
})

async function readBackups(records: RecordStore, signal: AbortSignal) {
  return (await record.read({ records, signal }))?.backups ?? []
}

/** `firstAtMs` is the time of the first backup before a new migration under the same release. If it is earlier, that migration failed. */
export type SuitedBackup = RecordedBackup & { readonly firstAtMs: number }

/** Finds the backup that still suits this release, for each component whose data a later release may have changed. */
export async function backupsFor(
  release: number,
  records: RecordStore,
  signal: AbortSignal,
): Promise<readonly SuitedBackup[]> {
  const later = (await readBackups(records, signal)).filter((backup) => backup.release >= release)
  const bestLast = later.toSorted((one, other) => other.release - one.release || one.atMs - other.atMs)
  return [...new Map(bestLast.map((backup) => [backup.component, backup])).values()].map((best) => {
    const first =
      bestLast.find((one) => one.component === best.component && one.release === best.release && !one.precedesRepeat) ??
      best
    return { ...best, firstAtMs: first.atMs }
  })
}

type RecordedBackup = z.infer<typeof backupSchema>

/** Says for which release a backup is recorded. That of a retry never replaces the one from before the first attempt. */
export type BackupOwner = Pick<RecordedBackup, 'component' | 'release' | 'precedesRepeat'> & {
  readonly isRetry: boolean
}

interface BackupPlace {
  readonly volumes: Volumes
  readonly records: RecordStore
  readonly backedUp: BackedUpComponent
  readonly request: VolumeRequest
}

const earlierBackupMs = 60_000

/** A backup that a user or the schedule took under the running release serves a rollback too. No release depends on finding it. */
export async function recordEarlierBackup(place: BackupPlace, owner: BackupOwner, deployedAtMs: number): Promise<void> {
  const { component, report, signal } = place.request
  const request = { ...place.request, signal: AbortSignal.any([signal, AbortSignal.timeout(earlierBackupMs)]) }
  try {
    // The time of a copy is in whole seconds.
    const found = await recordBackup({ ...place, request }, owner, deployedAtMs - 1_000)
    if (found)
      report(`\`rollback --restore\` would return ${component} to its backup of ${new Date(found.atMs).toISOString()}.`)
  } catch (error) {
    signal.throwIfAborted()
    report(
      `The backups of ${component} cannot be listed, so \`rollback --restore\` will not know them: ${describeError(error).message}`,
    )
  }
}

/** Records the newest backup and exempts it from `keep`. Those of releases that have left the history lose that exemption. */
export async function recordBackup(
  place: BackupPlace,
  { isRetry, ...owner }: BackupOwner,
  notBeforeMs = 0,
): Promise<RecordedBackup | undefined> {
  const { volumes, records, backedUp, request } = place
  const { component, report, signal } = request
  const backups = await readBackups(records, signal)
  const earlier = backups.filter((backup) => backup.component === owner.component)
  if (isRetry && earlier.some(({ release }) => release === owner.release)) return undefined
  const listed = await volumes.listBackups({ ...request, from: backedUp.places[0] ?? 'snapshot', isApplied: true })
  const usable = listed.filter(({ problem }) => problem === undefined)
  const setHeld = async (backup: RecordedBackup, isHeld: boolean) => {
    const found = usable.filter(({ atMs }) => atMs >= backup.sinceMs && atMs <= backup.atMs)
    try {
      if (found.length > 0) await volumes.setHeld?.({ ...request, backups: found, isHeld })
      backup.isHeld = isHeld
    } catch (error) {
      signal.throwIfAborted()
      const effect = isHeld
        ? `\`keep\` deletes this backup of ${component} like any other, and \`rollback --restore\` needs it`
        : `The backup of ${component} for release ${backup.release} stays exempt from \`keep\``
      report(`${effect}: ${describeError(error).message}`)
    }
  }
  const times = usable.slice(0, backedUp.replicas.length).map(({ atMs }) => atMs)
  const taken: RecordedBackup = { ...owner, sinceMs: Math.min(...times), atMs: Math.max(...times) }
  if (times.length === 0 || taken.sinceMs < notBeforeMs) return undefined
  await setHeld(taken, true)
  const oldest = Math.min(...(await listReleaseRecords({ records, signal })).map(releaseNumber))
  for (const backup of earlier) if (backup.isHeld && backup.release < oldest) await setHeld(backup, false)
  const kept = [...backups, taken].filter(({ isHeld }, index, all) => isHeld || index >= all.length - keptBackups)
  await record.write({ records, signal }, { version: 1, backups: kept })
  return taken
}

/** Only the user knows which is worse: what a failed release did to the data, or the loss of all that was written since. */
export function retryWarnings(backups: readonly SuitedBackup[]): readonly string[] {
  return backups
    .filter(({ atMs, firstAtMs }) => firstAtMs < atMs)
    .map(
      ({ component, firstAtMs }) =>
        `This backup of ${component} was taken after an earlier attempt had failed, and holds what that did to the data. For the data from before the first attempt, give \`restore\` that component and \`--at ${new Date(firstAtMs).toISOString()}\`. That loses everything written since then.`,
    )
}

/** Names the backup from before a migration, and warns if it may hold the damage of an earlier attempt. */
export function backupNote(backup: SuitedBackup): string {
  const note = `${backup.component} was backed up before the migration, at ${new Date(backup.atMs).toISOString()}.`
  return [note, ...retryWarnings([backup])].join(' ')
}

/** Says that a rollback without its data leaves the data of a component as it is. */
export function newerDataNote(backup: SuitedBackup): string {
  return `The data of ${backup.component} is not rolled back. ${backupNote(backup)}`
}
