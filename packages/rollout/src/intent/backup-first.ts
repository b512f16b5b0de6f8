import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { nameIn, namesIn, originalNameOf } from '@windlass/stack/former-name'
import type { Rendered } from '@windlass/target/resource'
import type { Volumes } from '@windlass/target/target'
import type { BackedUpComponent, VolumeRequest } from '@windlass/target/volumes'
import { hasData } from '../check/read-situation.ts'
import { changedData } from '../plan/data/changed-data.ts'
import type { Plan } from '../plan/plan.ts'
import { strategyOf } from '../plan/plan-strategy.ts'
import { breakingMigrationOf } from '../records/breaking-migration.ts'
import { unfinishedReleases } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import { recordBackup, recordEarlierBackup } from '../records/release-backups.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'
import { backUp } from './back-up.ts'
import { haltsAhead } from './release/halt-height.ts'
import type { Preparation } from './release/release-context.ts'

/**
 * Backs up what a release is about to migrate, as the running release describes it, and records that for a rollback.
 * Throws `WINDLASS_BACKUP_FAILED`.
 */
export const backupFirst: Preparation = async (facts) => {
  const { changeContext, plan, description, current, releases, consents, isDryRun, say } = facts
  const { migrations = [] } = facts.situation
  const { target, signal } = changeContext
  const { volumes, records } = target
  if (volumes === undefined || current === undefined) return
  const rendered = await withAddedBackups(volumes, facts, current)
  const all = volumes.backedUp(rendered)
  const running = namesIn(current.description ?? description)
  const changes = changedData({ rendered: plan.rendered, description }, current, plan.operations)
  /** The components without the setting `backup`, by the reason why they should have one. */
  const unprotected = new Map<string, string[]>()
  const runningName = (wanted: string) => nameIn(running, namesIn(description), wanted) ?? wanted
  for (const [wanted, { why, deservesBackup }] of changes) {
    const component = runningName(wanted)
    const isLeftOut =
      all.some((one) => one.component === component) || migrations.some(({ others }) => others.includes(wanted))
    if (deservesBackup && !isLeftOut && (await hasData({ target, signal }, current, component)))
      unprotected.set(why, [...(unprotected.get(why) ?? []), component])
  }
  for (const [why, names] of unprotected) {
    const subject = `${names.length > 1 ? 'Each of ' : ''}${names.join(', ')}`
    const advice = volumes.withAddedBackups
      ? 'With `backup` and a watcher, the deploy takes one first.'
      : 'To take one, deploy `backup` without this change first.'
    say(`${subject} lacks a backup to return to: ${why}. ${advice}`)
  }
  for (const backedUp of isDryRun ? all : []) {
    const { component, resource } = backedUp
    const hasNewImage = plan.operations.some(
      (one) => one.resource === resource && one.difference.some(({ path }) => /\bimage$/.test(path)),
    )
    if (!hasNewImage || [...changes.keys()].map(runningName).includes(component)) continue
    const note = await lastBackupNote(volumes, backedUp, { rendered, component, report: say, signal })
    say(`${component} gets a new image, and is not backed up first. ${note}`)
  }
  for (const [wanted, { why, isLikely, isRepeat }] of changes) {
    const component = runningName(wanted)
    const backedUp = all.find((found) => found.component === component)
    // The backup could stop that replica, and would hold data that is half migrated.
    if (migrations.some(({ resource, others }) => resource === backedUp?.resource || others.includes(wanted))) {
      say(`${component} is not backed up now, because it may be migrating its data.`)
      continue
    }
    const request = { rendered, component, report: say, signal }
    const owner = { component: originalNameOf(running, component), release: current.number }
    // A backup of data on which the running release fails cannot serve a rollback to it, even if the failed release has ended.
    const isRetry =
      unfinishedReleases(releases).length > 0 ||
      (await breakingMigrationOf(changeContext, current, releases)) !== undefined
    const isHalted = haltUpgrades(plan, current).includes(wanted)
    // A copy may stop a node for hours, so take one automatically only if a migration is likely.
    if (backedUp === undefined || !(isLikely || backedUp.places[0] === 'snapshot')) {
      // Advise a manual backup only in a dry run. During a deploy, it is too late.
      const advice = backedUp && isDryRun ? ` ${await lastBackupNote(volumes, backedUp, request)}` : ''
      if (backedUp) say(`${component} is not backed up first: ${why}.${advice}`)
      // After a failed release the newest backup may hold migrated data, and at a halt every second counts.
      if (backedUp && !isDryRun && !isRetry && !isHalted && plan.intent.kind !== 'rollback')
        await recordEarlierBackup(
          { volumes, records, backedUp, request },
          owner,
          current.finishedAtMs ?? current.createdAtMs,
        )
      continue
    }
    say(`${component} is backed up first: ${why}.${stopNotice(backedUp)}`)
    if (isDryRun) {
      await volumes
        .checkBackup?.(request)
        .catch((error: unknown) => say(`That backup would fail: ${describeError(error).message}`))
      continue
    }
    await backUpOrRefuse(changeContext, {
      release: { rendered, isApplied: true },
      backedUp,
      report: say,
      consents,
      beforeRelease: { isHalted },
    })
    // A failed release may have migrated this data. Its backup must not replace the one from before that.
    if (plan.intent.kind === 'rollback' && plan.intent.to === current.number) continue
    // A job that is forced to run, as after a restore, finds other data.
    const precedesRepeat = (isRepeat && !isRetry && !plan.rerunJobs?.length) || undefined
    await recordBackup({ volumes, records, backedUp, request }, { ...owner, precedesRepeat }, { isRetry })
  }
}

/** Returns the running release with the backups that this one adds, for the components that have data already. */
async function withAddedBackups(
  volumes: Volumes,
  { plan, changeContext }: Parameters<Preparation>[0],
  current: Release,
): Promise<Rendered> {
  if (volumes.withAddedBackups === undefined) return current.rendered
  const known = volumes.backedUp(current.rendered).map(({ resource }) => resource)
  const added: string[] = []
  for (const { component, resource } of volumes.backedUp(plan.rendered))
    if (!known.includes(resource) && (await hasData(changeContext, current, component))) added.push(resource)
  const resources = plan.rendered.resources.filter(({ id }) => added.includes(id))
  return volumes.withAddedBackups(current.rendered, { ...plan.rendered, resources })
}

/** Takes a backup without which a change must not begin. Throws `WINDLASS_BACKUP_FAILED`. */
export async function backUpOrRefuse(...[changeContext, backup]: Parameters<typeof backUp>): Promise<void> {
  const { backedUp, report } = backup
  const emit = (event: RolloutEvent) => {
    if (event.type === 'operation-progress') report(event.verdict.reason)
  }
  const unverified = await backUp({ ...changeContext, emit }, backup).catch((cause: unknown) => {
    if (!isCodedError(cause)) throw cause
    const message = `Nothing was changed: ${backedUp.component} could not be backed up. ${cause.message}`
    const hint = 'Correct the cause, or pass --no-backup to go on without a backup.'
    throw new CodedError('WINDLASS_BACKUP_FAILED', message, { hint, cause })
  })
  for (const { what } of unverified) report(`warning: ${what}`)
}

const listingMs = 20_000

/** Describes the age of the last backup, and how to take a new one. This is only informational, and starts no pod. */
async function lastBackupNote(
  volumes: Volumes,
  { places: [from = 'copy'] }: BackedUpComponent,
  request: VolumeRequest,
): Promise<string> {
  const { component } = request
  const signal = AbortSignal.any([request.signal, AbortSignal.timeout(listingMs)])
  const advice = `For a new one, run \`windlass backup ${component}\`.`
  try {
    const atMs =
      from === 'snapshot' || volumes.listsWithoutPod
        ? (await volumes.listBackups({ ...request, from, isApplied: true, signal })).find(({ problem }) => !problem)
            ?.atMs
        : await volumes.lastScheduledBackupMs?.(component, signal)
    if (atMs === undefined) return `It has no backup yet. ${advice}`
    const minutes = Math.max(0, Math.round((volumes.nowMs() - atMs) / 60_000))
    return `Its last backup is ${minutes < 120 ? `${minutes} min` : `${Math.round(minutes / 60)} h`} old. ${advice}`
  } catch {
    request.signal.throwIfAborted()
    return `The age of its last backup cannot be read. ${advice}`
  }
}

export function stopNotice({ component, stopsReplicas, replicas }: BackedUpComponent): string {
  if (!stopsReplicas) return ''
  return replicas.length > 1
    ? ' The backup stops its replicas one at a time.'
    : ` The backup stops ${component}, so its callers get errors until its changed files are copied.`
}

/** The components that a plan upgrades while their chain stands at its halt height. */
function haltUpgrades({ rendered, intent }: Plan, current: Pick<Plan, 'rendered'>): readonly string[] {
  const halts = strategyOf(intent).runsOneTimeSteps ? haltsAhead(rendered, [current]) : []
  return halts.flatMap(({ workloads }) => workloads.map(({ component }) => component))
}
