import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { changedData } from '@windlass/rollout/changed-data'
import { haltsAhead } from '@windlass/rollout/halt-height'
import { unfinishedReleases } from '@windlass/rollout/history'
import type { Plan } from '@windlass/rollout/plan'
import { hasData } from '@windlass/rollout/read-situation'
import { recordPrefixes, releaseNumber } from '@windlass/rollout/release'
import type { Precondition } from '@windlass/rollout/release-context'
import { nameIn, originalNameOf } from '@windlass/stack/former-name'
import { type Stack, stackSchema } from '@windlass/stack/stack'
import type { RecordStore, Target, Volumes } from '@windlass/target/target'
import type { BackedUpComponent, VolumeRequest } from '@windlass/target/volumes'
import { z } from 'zod'

const name = 'backups-before-releases'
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
})
const recordSchema = z.object({ version: z.literal(1), backups: z.array(backupSchema) })

async function readBackups(records: RecordStore, signal: AbortSignal) {
  return recordSchema.safeParse(await records.read({ name, signal })).data?.backups ?? []
}

/** `firstAtMs` is the time of the first backup under the same release. If it is earlier, a release has failed in between. */
type SuitedBackup = RecordedBackup & { readonly firstAtMs: number }

/** Finds the backup that still suits this release, for each component whose data a later release may have changed. */
export async function backupsFor(
  release: number,
  records: RecordStore,
  signal: AbortSignal,
): Promise<readonly SuitedBackup[]> {
  const later = (await readBackups(records, signal)).filter((backup) => backup.release >= release)
  const bestLast = later.toSorted((one, other) => other.release - one.release || one.atMs - other.atMs)
  return [...new Map(bestLast.map((backup) => [backup.component, backup])).values()].map((best) => {
    const first = bestLast.find((one) => one.component === best.component && one.release === best.release) ?? best
    return { ...best, firstAtMs: first.atMs }
  })
}

/**
 * Backs up what a release is about to migrate, as the running release describes it, and records that for a rollback.
 * With `isPlanned` it only says so. Throws `WINDLASS_BACKUP_FAILED`.
 */
export function backupFirst(options: {
  readonly stack: Stack
  readonly target: Pick<Target, 'volumes' | 'records' | 'inspectData'>
  readonly isPlanned: boolean
  readonly say: (line: string) => void
  readonly signal: AbortSignal
}): Precondition {
  const { stack, target, isPlanned, say, signal } = options
  const { volumes, records } = target
  return async ({ plan, current, releases, migrations = [] }) => {
    if (volumes === undefined || current === undefined || plan.obstacles.length > 0) return
    const { rendered } = current
    const all = volumes.backedUp(rendered)
    const running = stackSchema.safeParse(current.description).data ?? stack
    const changes = changedData({ rendered: plan.rendered, description: stack }, current, plan.operations)
    for (const [wanted, { why, isLikely, deservesBackup }] of changes) {
      const component = nameIn(running, stack, wanted) ?? wanted
      const backedUp = all.find((found) => found.component === component)
      // The backup could stop that replica, and would hold data that is half migrated.
      if (migrations.some(({ resource }) => resource === backedUp?.resource)) {
        say(`${component} is not backed up now, because it may be migrating its data.`)
        continue
      }
      const request = { rendered, component, report: say, signal }
      const owner = { component: originalNameOf(running, component), release: current.number }
      const isRetry = unfinishedReleases(releases).length > 0
      const isHalted = haltUpgrades(plan, current).includes(wanted)
      // A copy may stop a node for hours, so it is taken unasked only where a migration is likely.
      if (backedUp === undefined || !(isLikely || backedUp.places[0] === 'snapshot')) {
        const command = `\`windlass backup ${component}\``
        if (backedUp) say(`${component} is not backed up first: ${why}. If you have no recent backup, run ${command}.`)
        else if (deservesBackup && (await hasData({ target, signal }, current, component)))
          say(`${component} has no \`backup\` to return to: ${why}. With that setting, ${command} takes one.`)
        // After a failed release the newest backup may hold migrated data, and at a halt every second counts.
        if (backedUp && !isPlanned && !isRetry && !isHalted && plan.intent.kind !== 'rollback')
          await recordEarlierBackup(
            { volumes, records, backedUp, request },
            owner,
            current.finishedAtMs ?? current.createdAtMs,
          )
        continue
      }
      say(`${component} is backed up first: ${why}.`)
      if (isPlanned) {
        await volumes
          .checkBackup?.(request)
          .catch((error: unknown) => say(`That backup would fail: ${describeError(error).message}`))
        continue
      }
      await volumes.takeBackup({ ...request, isQuick: true, isHalted }).catch((cause: unknown) => {
        if (!isCodedError(cause)) throw cause
        const message = `Nothing was changed: ${component} could not be backed up. ${cause.message}`
        const hint = 'Correct the cause, or pass --no-backup to go on without a backup.'
        throw new CodedError('WINDLASS_BACKUP_FAILED', message, { hint, cause })
      })
      // A failed release may have migrated this data. Its backup must not replace the one from before that.
      if (plan.intent.kind === 'rollback' && plan.intent.to === current.number) continue
      await recordBackup({ volumes, records, backedUp, request }, owner, { isRetry })
    }
  }
}

/** The components that a plan upgrades while their chain stands at its halt height. */
function haltUpgrades({ rendered, intent }: Plan, current: Pick<Plan, 'rendered'>): readonly string[] {
  const halts = intent.kind === 'rollback' ? [] : haltsAhead(rendered, [current])
  return halts.flatMap(({ workloads }) => workloads.map(({ component }) => component))
}

type RecordedBackup = z.infer<typeof backupSchema>

type BackupOwner = Pick<RecordedBackup, 'component' | 'release'>

interface BackupPlace {
  readonly volumes: Volumes
  readonly records: RecordStore
  readonly backedUp: BackedUpComponent
  readonly request: VolumeRequest
}

const earlierBackupMs = 60_000

/** A backup that a user or the schedule took under the running release serves a rollback too. No release depends on finding it. */
async function recordEarlierBackup(place: BackupPlace, owner: BackupOwner, deployedAtMs: number): Promise<void> {
  const { component, report, signal } = place.request
  const request = { ...place.request, signal: AbortSignal.any([signal, AbortSignal.timeout(earlierBackupMs)]) }
  try {
    // The time of a copy is in whole seconds.
    const found = await recordBackup({ ...place, request }, owner, { notBeforeMs: deployedAtMs - 1_000 })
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
async function recordBackup(
  place: BackupPlace,
  owner: BackupOwner,
  { isRetry = false, notBeforeMs = 0 },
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
  const oldest = Math.min(...(await records.list({ prefix: recordPrefixes.release, signal })).map(releaseNumber))
  for (const backup of earlier) if (backup.isHeld && backup.release < oldest) await setHeld(backup, false)
  const kept = [...backups, taken].filter(({ isHeld }, index, all) => isHeld || index >= all.length - keptBackups)
  await records.write({ name, value: { version: 1, backups: kept }, signal })
  return taken
}

/** Says which data is newer than a release, and how `windlass` returns to its backups; empty if there are none. */
export function restoreOffer(backups: readonly SuitedBackup[], command: string): readonly string[] {
  const taken = backups.map(({ component, atMs }) => `${component} (${new Date(atMs).toISOString()})`).join(', ')
  const offer = `The data is not rolled back, and a later release may have migrated it. To restore its backup of ${taken}, without what was written since: ${command}`
  return taken === '' ? [] : [offer, ...retryWarnings(backups)]
}

/** Only the user knows which is worse: what a failed release did to the data, or the loss of all that was written since. */
export function retryWarnings(backups: readonly SuitedBackup[]): readonly string[] {
  return backups
    .filter(({ atMs, firstAtMs }) => firstAtMs < atMs)
    .map(
      ({ component, firstAtMs }) =>
        `This backup of ${component} was taken after an earlier attempt had failed, and holds what that did to the data. For the data from before the first attempt, give \`restore\` that component and \`--at ${new Date(firstAtMs).toISOString()}\`.`,
    )
}
