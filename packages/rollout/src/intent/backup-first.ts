import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { roughDurationText } from '@windlass/interfaces/duration-text'
import type { Volumes } from '@windlass/target/target'
import type { BackedUpComponent, VolumeRequest } from '@windlass/target/volumes'
import { strategyOf } from '../plan/plan-strategy.ts'
import { recordBackup, recordEarlierBackup } from '../records/release-backups.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'
import { backUp } from './back-up.ts'
import { skipBackupHint } from './release/data/backup-steps.ts'
import type { BackupPlan, PlannedBackup } from './release/data/plan-backups.ts'
import { haltsAhead } from './release/halt-height.ts'
import type { Precaution, PrecautionFacts } from './release/release-context.ts'

type Facts = PrecautionFacts & BackupPlan & { readonly volumes: Volumes }

/**
 * Takes the planned backups of the components that run, and records them for a rollback. Says what happens to the others.
 * Throws `WINDLASS_BACKUP_FAILED`.
 */
export const backupFirst: Precaution = async (given) => {
  const { backupPlan, changeContext, isDryRun } = given
  const { volumes } = changeContext.target
  if (backupPlan === undefined || volumes === undefined) return
  const facts = { ...given, ...backupPlan, volumes }
  sayUnprotected(facts)
  if (isDryRun) await sayNewImages(facts)
  for (const backup of facts.backups) await prepareBackup(backup, facts)
}

async function prepareBackup(backup: PlannedBackup, facts: Facts): Promise<void> {
  const { say } = facts
  const { component, resource } = backup.backedUp
  const { why, migrators } = backup.change
  switch (backup.timing) {
    case 'first':
      say(`${component} is backed up first: ${why}.${stopNotice(backup.backedUp)}`)
      return takeFirst(backup, facts)
    case 'step':
      if (migrators.some((one) => one.resource.id === resource))
        say(`${component} has no backup from before its new program, because it does not run.`)
      return say(`${component} is started and backed up first: ${why}.`)
    case 'impossible':
      return say(`${component} is not backed up first, because it does not run, although ${why}.`)
    case 'migrating':
      return say(`${component} is not backed up now, because it may be migrating its data.`)
    case 'recent':
      return say(`${component} is not backed up again, because the failed release has done that within the last hour.`)
    case 'costly':
      return relyOnEarlier(backup, facts)
  }
}

async function takeFirst({ backedUp, owner }: PlannedBackup, facts: Facts): Promise<void> {
  const { changeContext, plan, previous, volumes, consents, isDryRun, say } = facts
  const request = requestFor(backedUp, facts)
  if (isDryRun)
    return volumes
      .checkBackup?.(request)
      .catch((error: unknown) => say(`That backup would fail: ${describeError(error).message}`))
  await backUpOrRefuse(changeContext, {
    release: { rendered: previous.rendered, isApplied: true },
    backedUp,
    report: say,
    consents,
    beforeRelease: { isHalted: isHalted(backedUp, facts) },
  })
  // A failed release may have migrated this data. Its backup must not replace the one from before that.
  if (plan.intent.kind === 'rollback' && plan.intent.to === previous.number) return
  await recordBackup({ volumes, records: changeContext.target.records, backedUp, request }, owner)
}

async function relyOnEarlier({ backedUp, owner, change }: PlannedBackup, facts: Facts): Promise<void> {
  const { changeContext, plan, previous, volumes, isDryRun, say } = facts
  const request = requestFor(backedUp, facts)
  // Advise a manual backup only in a dry run. During a deploy, it is too late.
  const advice = isDryRun ? ` ${await lastBackupNote(volumes, backedUp, request)}` : ''
  say(`${backedUp.component} is not backed up first: ${change.why}.${advice}`)
  // After a failed release the newest backup may hold migrated data, and at a halt every second counts.
  if (isDryRun || owner.isRetry || isHalted(backedUp, facts) || plan.intent.kind === 'rollback') return
  const place = { volumes, records: changeContext.target.records, backedUp, request }
  await recordEarlierBackup(place, owner, previous.finishedAtMs ?? previous.createdAtMs)
}

/** A plan names all data that lacks the setting `backup`. A deploy names only that of nodes, whose client may convert it for good. */
function sayUnprotected({ unprotected, volumes, isDryRun, say }: Facts): void {
  const named = [...unprotected].filter(
    ([, { deservesBackup, migrators }]) =>
      deservesBackup && (isDryRun || migrators.some(({ kind }) => kind === 'chain')),
  )
  const advice = volumes.withAddedBackups
    ? 'With `backup` and a watcher, the deploy takes one first.'
    : 'To take one, deploy `backup` without this change first.'
  for (const [why, entries] of Map.groupBy(named, ([, change]) => change.why)) {
    const names = entries.map(([component]) => component).join(', ')
    say(`${entries.length > 1 ? 'Each of ' : ''}${names} lacks a backup to return to: ${why}. ${advice}`)
  }
}

async function sayNewImages(facts: Facts): Promise<void> {
  const { plan, previous, backups, volumes, say } = facts
  for (const backedUp of volumes.backedUp(previous.rendered)) {
    const { component, resource } = backedUp
    const hasNewImage = plan.operations.some(
      (one) => one.resource === resource && one.difference.some(({ path }) => /\bimage$/.test(path)),
    )
    if (!hasNewImage || backups.some((one) => one.backedUp.resource === resource)) continue
    const note = await lastBackupNote(volumes, backedUp, requestFor(backedUp, facts))
    say(`${component} gets a new image, and is not backed up first. ${note}`)
  }
}

function requestFor({ component }: BackedUpComponent, { previous, changeContext, say }: Facts): VolumeRequest {
  return { rendered: previous.rendered, component, report: say, signal: changeContext.signal }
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
    throw new CodedError('WINDLASS_BACKUP_FAILED', message, { hint: skipBackupHint, cause })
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
    return `Its last backup is ${roughDurationText(volumes.nowMs() - atMs)} old. ${advice}`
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

/** Whether a plan upgrades a component while its chain stands at its halt height. */
function isHalted({ resource }: BackedUpComponent, { plan, previous }: Facts): boolean {
  const halts = strategyOf(plan.intent).runsOneTimeSteps ? haltsAhead(plan.rendered, [previous]) : []
  return halts.some(({ workloads }) => workloads.some((one) => one.resource === resource))
}
