import { nameIn, namesIn, originalNameOf } from '@windlass/stack/former-name'
import type { Rendered } from '@windlass/target/resource'
import type { Volumes } from '@windlass/target/target'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { changedData, type DataChange } from '../../../plan/data/changed-data.ts'
import type { Operation } from '../../../plan/plan.ts'
import { serves } from '../../../plan/replica-state.ts'
import { breakingMigrationOf } from '../../../records/breaking-migration.ts'
import { isBroken } from '../../../records/failed-checks.ts'
import { latestRelease, unfinishedReleases } from '../../../records/history.ts'
import { hasLostPower } from '../../../records/interrupted-migrations.ts'
import type { Release } from '../../../records/release.ts'
import { backupsFor } from '../../../records/release-backups.ts'
import { hasData, isWithoutData } from '../../../safety/read-situation.ts'
import type { ReleaseFacts } from '../../../safety/release/release-facts.ts'
import { type ChangedStore, stepPlaceOf } from './backup-steps.ts'

/** When the data of a component is backed up, or why it is not. */
type BackupTiming =
  /** It runs, so its backup precedes the whole release. */
  | 'first'
  /** The plan starts it, and backs it up before others migrate it. */
  | 'step'
  /** It does not run, and its own new program is the first to start on the data. */
  | 'impossible'
  /** The backup could stop a replica that migrates, and would hold data that is half migrated. */
  | 'migrating'
  /** The failed release that a rollback leaves has just taken one. */
  | 'recent'
  /** A copy may stop a node for hours, and a migration is unlikely. */
  | 'costly'

export interface PlannedBackup extends ChangedStore {
  readonly timing: BackupTiming
}

export interface BackupPlan {
  /** The release whose data the plan may change, with the backups that the plan adds. */
  readonly previous: Release
  readonly backups: readonly PlannedBackup[]
  /** The components without the setting `backup`, by their name in `previous`. */
  readonly unprotected: ReadonlyMap<string, DataChange>
}

type Facts = ReleaseFacts & { readonly volumes: Volumes }

const recentMs = 3_600_000

/** Decides which data a release backs up, and when. Changes nothing. Without an earlier release, there is nothing to return to. */
export async function planBackups(given: ReleaseFacts): Promise<BackupPlan | undefined> {
  const { changeContext, plan, description, releases, current } = given
  const { volumes } = changeContext.target
  const last = current ?? latestRelease(releases)
  if (volumes === undefined || last === undefined) return undefined
  const facts = { ...given, volumes }
  const previous = { ...last, rendered: await withAddedBackups(facts, last) }
  const names = namesIn(last.description ?? description)
  const changes = changedData({ rendered: plan.rendered, description }, last, await withoutCompletedJobs(facts, last))
  const backups: PlannedBackup[] = []
  const unprotected = new Map<string, DataChange>()
  for (const [wanted, change] of changes) {
    const component = nameIn(names, namesIn(description), wanted) ?? wanted
    const backedUp = volumes.backedUp(previous.rendered).find((one) => one.component === component)
    const isMigrating = mayBeMigrating(facts, { wanted, change, resource: backedUp?.resource }, last)
    if (backedUp === undefined) {
      if (!isMigrating && (await hasData(changeContext, last, component))) unprotected.set(component, change)
      continue
    }
    if (await hasNewData(facts, backedUp, last)) continue
    const isRetry = await followsFailure(facts, last)
    // A job that is forced to run, as after a restore, finds other data.
    const precedesRepeat = (change.isRepeat && !isRetry && !plan.rerunJobs?.length) || undefined
    const owner = { component: originalNameOf(names, component), release: last.number, precedesRepeat, isRetry }
    const timing = isMigrating ? 'migrating' : await timingOf(facts, { change, backedUp, owner })
    backups.push({ timing, change, backedUp, owner })
  }
  return { previous, backups, unprotected }
}

async function timingOf(facts: Facts, backup: ChangedStore): Promise<BackupTiming> {
  const { change, backedUp } = backup
  if (await hasRecentBackup(facts, backup)) return 'recent'
  const isLiveDatabase = !backedUp.stopsReplicas && change.migrators.every(({ kind }) => kind === 'store')
  if (!change.isLikely && !isLiveDatabase && backedUp.places[0] !== 'snapshot') return 'costly'
  if (canBackUpNow(facts, backedUp, isLiveDatabase)) return 'first'
  return stepPlaceOf(facts.plan, backup) && canBackUpInPlan(facts, backedUp) ? 'step' : 'impossible'
}

/**
 * A backup that stops nothing on one machine asks the running program, unless a user has stopped that. So may that of a database
 * in a cluster, and its failure must not hold back the image that repairs the database.
 */
function canBackUpNow({ observation }: Facts, backedUp: BackedUpComponent, isLiveDatabase: boolean): boolean {
  const { resource, stopsReplicas } = backedUp
  const observed = observation.resources.find(({ id }) => id === resource)
  if (observed === undefined) return false
  if (stopsReplicas === undefined) return !isLiveDatabase || observed.replicas.some(serves)
  return stopsReplicas || observed.stopped !== undefined || observed.replicas.some(serves)
}

/** A cluster must apply the objects of a backup first, which the plan may do only later. */
function canBackUpInPlan({ volumes, plan }: Facts, { resource }: BackedUpComponent): boolean {
  return (
    volumes.withAddedBackups !== undefined && volumes.backedUp(plan.rendered).some((one) => one.resource === resource)
  )
}

/** After a power cut, the migration of an unfinished release starts again by itself. */
function mayBeMigrating(
  { situation, observation }: Facts,
  data: { readonly wanted: string; readonly change: DataChange; readonly resource: string | undefined },
  last: Release,
): boolean {
  const { migrations = [] } = situation
  if (migrations.some(({ resource, others }) => resource === data.resource || others.includes(data.wanted))) return true
  const resumes = (id: string) => {
    const observed = observation.resources.find((one) => one.id === id)
    const isGood = last.rendered.resources.some((one) => one.id === id && one.digest === observed?.digest)
    return observed !== undefined && !isGood && !observed.replicas.some(serves) && hasLostPower(observed, observation)
  }
  return data.change.migrators.some(({ resource }) => resumes(resource.id))
}

/** Whether a component has no data yet, or only what an earlier release of the same deploy has created. */
async function hasNewData(facts: Facts, { component, resource }: BackedUpComponent, last: Release): Promise<boolean> {
  const { changeContext, plan, releases, observation } = facts
  if (!observation.resources.some(({ id }) => id === resource)) return isWithoutData(changeContext, last, component)
  const firstPart = firstPartOf(plan, releases)
  if (firstPart === undefined) return false
  const before = latestRelease(releases.filter(({ number }) => number < firstPart.number))
  return !before?.rendered.resources.some(({ id }) => id === resource)
}

function firstPartOf({ intent }: Pick<Release, 'intent'>, releases: readonly Release[]): Release | undefined {
  const part = releases.find(({ number }) => intent.kind === 'deploy' && number === intent.completes)
  return part && (firstPartOf(part, releases) ?? part)
}

/** Whether a failed release may have migrated the data of `last`, even if it has ended or everything was stopped since. */
async function followsFailure({ changeContext, releases }: Facts, last: Release): Promise<boolean> {
  if (unfinishedReleases(releases.filter(({ intent }) => intent.kind !== 'remove')).length > 0) return true
  return (await breakingMigrationOf(changeContext, last, releases)) !== undefined
}

/** Whether a rollback only takes services back from a failed release, whose own backup is under an hour old. */
async function hasRecentBackup(facts: Facts, { change, owner }: ChangedStore): Promise<boolean> {
  const { changeContext, plan, releases, current, volumes } = facts
  const { intent } = plan
  const leavesFailure = unfinishedReleases(releases).length > 0 || isBroken(current)
  if (intent.kind !== 'rollback' || !leavesFailure) return false
  if (change.migrators.some(({ kind }) => kind !== 'declared')) return false
  const backups = await backupsFor(intent.to, changeContext.target.records, changeContext.signal)
  return backups.some(({ component, atMs }) => component === owner.component && volumes.nowMs() - atMs < recentMs)
}

/** Drops the operations of the jobs that one machine remembers as completed after `down`. They will not run. */
async function withoutCompletedJobs(facts: Facts, last: Release): Promise<readonly Operation[]> {
  const { changeContext, plan, observation } = facts
  const versions = { previous: last.rendered.resources, desired: plan.rendered.resources }
  const completed: string[] = []
  for (const { id, digest } of versions.desired) {
    const isSame = versions.previous.some((one) => one.id === id && one.digest === digest)
    const returns = isSame && !plan.rerunJobs?.includes(id) && !observation.resources.some((one) => one.id === id)
    if (returns && (await changeContext.target.jobRuns?.rerunCauses(id, versions))) completed.push(id)
  }
  return plan.operations.filter(({ resource }) => !completed.includes(resource))
}

/** Returns what a release has rendered, with the backups that the plan adds to components that have data already. */
async function withAddedBackups({ volumes, plan, changeContext }: Facts, last: Release): Promise<Rendered> {
  if (volumes.withAddedBackups === undefined) return last.rendered
  const known = volumes.backedUp(last.rendered).map(({ resource }) => resource)
  const added: string[] = []
  for (const { component, resource } of volumes.backedUp(plan.rendered))
    if (!known.includes(resource) && (await hasData(changeContext, last, component))) added.push(resource)
  const resources = plan.rendered.resources.filter(({ id }) => added.includes(id))
  return volumes.withAddedBackups(last.rendered, { ...plan.rendered, resources })
}
