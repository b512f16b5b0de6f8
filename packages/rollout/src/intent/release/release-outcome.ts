import { mayFail } from '@windlass/errors/may-fail'
import type { Ending } from '../../change/intent.ts'
import type { Fault, FaultKind } from '../../decision/fault.ts'
import {
  breakingFor,
  lateMigrationAfter,
  type PastMigration,
  readMigrations,
} from '../../records/breaking-migration.ts'
import { clientFailuresOf, failedChecksOf, isBroken } from '../../records/failed-checks.ts'
import { currentRelease, isHalfway, lastDeployed, lastWorking, readHistory } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { backupsFor, type SuitedBackup } from '../../records/release-backups.ts'
import { hasFailed } from '../../records/rollback-destination.ts'
import type { Verdict } from '../../records/verdict-schema.ts'
import { withoutPort } from '../../routes/test-request.ts'
import type { TargetAccess } from '../../store/target-context.ts'
import type { ReleaseOutcome } from '../../verdict/decision/advise.ts'
import { undoRisks } from '../../verdict/decision/undo-risks.ts'
import { type DescribedRun, reachOf } from '../../verdict/verified-run.ts'
import type { ReleaseEnd } from './release-context.ts'

/** The end of a release, with the releases that its advice may name. */
export interface AdvisedRelease {
  readonly outcome: ReleaseOutcome
  readonly releases: readonly Release[]
  /** The release to go back to on the present data. */
  readonly working: Release | undefined
  /** The release that ran before the migration, or that a rollback was meant to reach. */
  readonly before: Release | undefined
  readonly backups: readonly SuitedBackup[]
}

/** These open checks may mean that a release has let its clients down. */
const doubtKinds = ['route', 'load-balancer', 'client-errors', 'frequent-errors', 'missing-setting']

/** These faults are no sign that a program cannot use its data. */
const faultsBesideData: readonly FaultKind[] = ['client-errors', 'missing-image', 'ingress']

/** Reads what the advice after a release depends on. Returns `undefined` if the release needs none. */
export async function readOutcome(
  context: TargetAccess,
  { result }: Ending<ReleaseEnd>,
  verdict: Verdict,
): Promise<AdvisedRelease | undefined> {
  const { target, signal } = context
  const { release, aftermath, decided } = result
  const state = stateOf(result, verdict)
  const fault = decided?.fault ?? standingFault(release, verdict)
  if (state === 'doubted' && fault === undefined) return undefined
  const { releases } = await readHistory({ records: target.records, signal })
  const { intent } = release
  const earlier = releases.filter(({ number }) => number < release.number)
  const tried = earlier.find(({ number }) => intent.kind === 'rollback' && number === intent.to)
  const usual = usualRelease(verdict) ?? release.number
  const hasServed = (one: Release) => !isHalfway(one, releases) && !one.details?.isFirstPart
  const candidates = earlier.filter(
    (one) => one !== tried && one.number <= usual && hasServed(one) && !wasLeft(one, earlier),
  )
  const working = currentRelease(earlier) && lastWorking(candidates)
  const before = tried ?? (state === 'kept' ? working : currentRelease(earlier))
  const backups = before ? await backupsFor(before.number, target.records, signal).catch(mayFail({ fallback: [] })) : []
  const migrations = await readMigrations(context, releases)
  const breaking = before ? await breakingFor(context, before, { migrations, releases }) : []

  const run = runSince(working, release, earlier)
  const uses = (component: string | undefined, used: string) =>
    component === undefined ||
    reachOf(run)
      .dependenciesOf({ component, backends: [component] })
      .includes(used)
  const since = migrations.filter((one) => one.release > (working?.number ?? 0))
  const risks = Object.values(undoRisks(run, since, fault)).flatMap((name) => name ?? [])
  const oldAtFault = aftermath?.kind === 'rollback-failed' ? aftermath.component : tried && fault?.component
  const crossed = migrations.filter((one) => one.release > (before?.number ?? 0))
  // Test requests show only that an old version keeps working. One that a rollback restarts may still reject the data.
  const hasPassed = !tried && crossed.length > 0 && crossed.every(({ oldVersion }) => oldVersion === 'passes')
  // The verdict of a rollback that was itself undone lists no data, but the backups since its destination do.
  const changedData = tried ? backups : verdict.stays.filter(({ kind }) => kind === 'data')
  const hasFailedOnData =
    oldAtFault !== undefined &&
    !hasPassed &&
    !(decided && faultsBesideData.includes(decided.fault.kind)) &&
    changedData.some(({ component }) => uses(oldAtFault, component))
  const outcome: ReleaseOutcome = {
    state,
    fault: fault?.kind,
    decision: decided?.decision,
    endangersOthers:
      decided?.circumstances.outdated !== undefined || risks.some((name) => !uses(fault?.component, name)),
    isUntested: risks.length > 0 || (working && lateMigrationAfter(working, releases, migrations)) !== undefined,
    needsOldData: hasFailedOnData || (breaking.length > 0 && isDown(result, state, breaking)),
    mayHaveDamagedData:
      migrations.some((one) => one.release === release.number && one.job === fault?.resource) ||
      (state === 'rolled-back' && hasOngoingOutage(verdict) && verdict.stays.some(({ kind }) => kind === 'migration')),
    hasReturnedToBroken: tried === undefined && isBroken(lastDeployed(earlier)),
  }
  return { outcome, releases, working, before, backups }
}

/** Whether the user has rolled back from a release, and that has worked. */
function wasLeft({ number }: Release, releases: readonly Release[]): boolean {
  return releases.some(
    (one) =>
      one.intent.kind === 'rollback' &&
      one.intent.to < number &&
      number < one.number &&
      one.status === 'deployed' &&
      !hasFailed(one),
  )
}

function stateOf({ state, aftermath }: ReleaseEnd, { outcome }: Verdict): ReleaseOutcome['state'] {
  if (aftermath?.kind === 'migrating') return 'migrating'
  if (state === 'rolled-back' || state === 'rollback-failed') return state
  // A release whose rollback was interrupted has failed.
  if (state === 'interrupted' && aftermath === undefined) return state
  if (state === 'failed' || state === 'interrupted') return 'stopped'
  return outcome === 'failed' ? 'kept' : 'doubted'
}

/** Finds what is wrong with a release that the table has not just decided on: an earlier failure, or a doubt that it has raised. */
function standingFault(release: Release, { unverified }: Verdict): Fault | undefined {
  const failed = failedChecksOf(release).find(({ isInherited }) => !isInherited)
  if (failed) return { kind: 'check', component: failed.component }
  const [ofClients] = clientFailuresOf(release, unverified)
  if (ofClients) return { kind: 'client-errors', component: ofClients.subject }
  const reach = reachOf({ release, plan: { ...release, warnings: [] } })
  const doubt = unverified.find(
    ({ kind, subject }) =>
      doubtKinds.includes(kind) && subject !== undefined && reach.affects({ component: subject, backends: [subject] }),
  )
  return doubt && release.intent.kind !== 'rollback' ? { kind: 'check', component: doubt.subject } : undefined
}

/** Returns the last release in which real clients got their usual rate of errors, if that has risen since. */
function usualRelease({ unverified, testRequests }: Verdict): number | undefined {
  const isRisen = (backend: string) =>
    unverified.some(({ kind, subject }) => kind === 'client-errors' && subject === backend)
  return testRequests?.clients?.find(({ backend }) => isRisen(backend))?.before.release
}

/** Describes all that a rollback to `working` would take back. */
function runSince(working: Release | undefined, release: Release, earlier: readonly Release[]): DescribedRun {
  const between = earlier.filter(({ number, status }) => number > (working?.number ?? 0) && status !== 'rolled-back')
  return { release, plan: { ...release, warnings: [] }, previous: working, unfinished: between }
}

/** Whether clients lack a service whose old version fails on the migrated data: that version runs, or the new one fails there too. */
function isDown({ release, decided }: ReleaseEnd, state: ReleaseOutcome['state'], breaking: readonly PastMigration[]) {
  if (state === 'rolled-back' || state === 'rollback-failed') return true
  if (state === 'stopped' && decided?.decision.action !== 'keep') return !decided?.circumstances.replacesWorkingService
  const requests = breaking.flatMap(({ broken }) => broken.map(({ name }) => withoutPort(name)))
  return failedChecksOf(release).some(({ name }) => requests.length === 0 || requests.includes(withoutPort(name)))
}

function hasOngoingOutage({ testRequests }: Verdict): boolean {
  return testRequests?.outages.some(({ isOngoing }) => isOngoing) ?? false
}
