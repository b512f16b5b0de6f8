import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import { type Observation, withCondition } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import type { StoredRecords } from '@windlass/target/stored-record'
import { change } from '../../change/change.ts'
import type { ChangeContext, Hold } from '../../change/change-context.ts'
import { lookCloser } from '../../change/checked-advice.ts'
import { holdLocks } from '../../change/hold-locks.ts'
import type { Intent } from '../../change/intent.ts'
import { inSightOfWatcher } from '../../change/outdated-watcher.ts'
import { onlyGates } from '../../plan/clearance.ts'
import type { Plan } from '../../plan/plan.ts'
import { planRelease } from '../../plan/release/plan-release.ts'
import { removalPhase } from '../../plan/release/plan-removal.ts'
import { unverifiedLine } from '../../plan/unverified.ts'
import { type Action, actionRecordName, readActions, writeAction } from '../../records/action-history.ts'
import { recordPasses } from '../../records/breaking-migration.ts'
import { failedChecksOf, withStandingFailure } from '../../records/failed-checks.ts'
import {
  adoptedResources,
  brokenOffRelease,
  expectedRelease,
  lastDeployed,
  readRecentReleases,
  writeRelease,
} from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { type Verdict, verified, withUnverifiedChecks } from '../../records/verdict-schema.ts'
import { withLock } from '../../records/with-lock.ts'
import { sumOfMeasurements } from '../../routes/measurement.ts'
import type { Failure } from '../../run/rollout-event.ts'
import type { RunResult } from '../../run/run-plan.ts'
import { restoredMigrations } from '../../safety/data/restored-migrations.ts'
import { readSituation } from '../../safety/read-situation.ts'
import { removalRules } from '../../safety/release/removal-rules.ts'
import { failuresAmong, passedNames, unclearedChecks } from '../../verdict/failed-results.ts'
import { judge, type Trace } from '../../verdict/judge.ts'
import type { CheckContext } from '../../verdict/open-checks/check-row.ts'
import { checkTable } from '../../verdict/open-checks/check-table.ts'
import { openChecks } from '../../verdict/open-checks/open-checks.ts'
import { readStoredChecks, storeChecks, storedChecks } from '../../verdict/open-checks/stored-checks.ts'
import { runVerified } from '../../verdict/run-verified.ts'
import { completeAdoption } from './complete-adoption.ts'
import { removeLast } from './end-release.ts'

/**
 * Runs every gate of the running release again, without changing the release and without holding the lock.
 *
 * An `applied` release becomes `deployed` once they have passed. Throws `ROLLOUT_NO_RELEASE` if no release runs, and
 * `ROLLOUT_LOCKED` if another command holds the lock when that is recorded.
 */
export async function verifyRelease(
  options: VerifyOptions,
): Promise<{ readonly release: Release; readonly result: RunResult; readonly verdict: Verdict }> {
  const { target, signal } = options
  const releases = await readRecentReleases({ records: target.records, signal })
  const release = expectedRelease(releases)
  if (!release)
    throw new CodedError('ROLLOUT_NO_RELEASE', 'No release runs here.', { hint: 'Start one with `windlass up`.' })
  const before = await target.observe({ signal })
  const failure = standingFailure(releases, release, before)
  const stored = storedChecks(release)
  if (options.checked?.length) await closeByHand({ ...options, release, observation: before }, options.checked)
  const seen: Omit<Trace, 'events'> = failure
    ? { ran: { state: 'failed', failure }, unverified: [] }
    : await runGates(options, release, { before, stored })
  const { ran: result, unverified: found, results = [], decided: ofFailure, after, testRequests } = seen
  const run = { stage: 'verification', operations: [], found } as const
  const now =
    result.state === 'completed' ? { observation: after ?? before, run } : { observation: before, isQuick: true }
  // Other commands may have opened or closed checks while the gates ran.
  const latest = await readStoredChecks(options, release)
  const unverified = await openChecks({ ...options, release, ...now }, latest)
  const ofAction = options.after && (await actionVerdict({ records: target.records, signal }, options.after))
  const trace = {
    ran: result,
    results,
    decided: ofFailure,
    unverified,
    events: [],
    testRequests: sumOfMeasurements(ofAction?.testRequests, testRequests),
  }
  const failedChecks = unclearedChecks(failedChecksOf(release), results)
  const judged = { ...release, failedChecks }
  // A change answers only for what it has broken itself, and the release only for its own failed checks.
  const ofRelease = withStandingFailure(judge({ ...trace, results: [] }, {}, before), judged)
  const decided = endsChange(options) ? judge(trace, {}, before) : ofRelease
  const verdict = decided.whyKept === undefined ? decided : { ...decided, next: [lookCloser] }
  if (options.after) await recordForAction(options, options.after, verdict).catch(mayFail())
  if (result.state !== 'completed') return { release, result, verdict }
  const locked = (task: () => Promise<void>) => (options.hold ? task() : withLock({ ...options, task }))
  await recordPasses(options, { rendered: release.rendered, names: passedNames(results) }, locked).catch(mayFail())
  if (release.status === 'applied') return { release: await settle(options, judged, verdict), result, verdict }
  const hasChanged = failedChecks.length < failedChecksOf(release).length || linesOf(latest) !== linesOf(unverified)
  // The verdict holds even if the user may only read, or another command has the lock.
  if (release.status === 'deployed' && hasChanged && failuresAmong(results).length === 0)
    await recordOutcome(options, judged, ofRelease).catch(mayFail())
  return { release, result, verdict }
}

function linesOf(checks: readonly Unverified[]): string {
  return checks.map(unverifiedLine).join('\n')
}

/** The verdict was completed after the action was handed over. */
async function actionVerdict(stored: StoredRecords, { number }: Action): Promise<Verdict | undefined> {
  const [action] = await readActions(stored, (name) => name === actionRecordName('record', number))
  return action?.verdict
}

function endsChange({ after, hold }: VerifyOptions): boolean {
  return (after ?? hold) !== undefined
}

async function runGates(
  options: VerifyOptions,
  release: Release,
  { before, stored }: { readonly before: Observation; readonly stored: readonly Unverified[] },
) {
  const plan = onlyGates(planVerification(release.rendered, before))
  const migrations = await restoredMigrations(options, release, before)
  const findsUnusedChanges = release.status === 'applied' || stored.some(({ kind }) => kind === 'unknown')
  return runVerified({
    ...options,
    endsChange: endsChange(options),
    previous: release,
    plan,
    release,
    before,
    migrations,
    findsUnusedChanges,
    stage: 'verification',
  })
}

/** Returns the failure of a later release that is still applied. No gate of the expected release can pass meanwhile. */
function standingFailure(
  releases: readonly Release[],
  expected: Release,
  { resources }: Observation,
): Failure | undefined {
  const broken = brokenOffRelease(releases)
  if (broken?.status !== 'failed' || broken.failure === undefined || broken === expected) return undefined
  const differs = expected.rendered.resources.some(({ id, digest }) =>
    resources.some((one) => one.id === id && one.digest !== digest),
  )
  const detail = `release ${broken.number} has failed and was not rolled back: ${broken.failure.detail}`
  return differs ? { ...broken.failure, detail, hint: '`windlass status` names the next step.' } : undefined
}

/** Stores what is still not verified, unless another release runs by now. */
function recordOutcome(options: VerifyOptions, release: Release, verdict: Verdict): Promise<void> {
  const task = async (signal: AbortSignal) => {
    const stored = { records: options.target.records, signal }
    const running = expectedRelease(await readRecentReleases(stored))
    if (running?.createdAtMs !== release.createdAtMs) return
    const { stays = [], testRequests } = running.verdict ?? {}
    await inSightOfWatcher(options, release, () =>
      writeRelease({ ...stored, release: { ...release, verdict: { ...verdict, stays, testRequests } } }),
    )
  }
  return options.hold ? task(options.hold.lost) : withLock({ ...options, task })
}

/**
 * Gives an action the verdict of the verification that follows it. Its open record must end before that: a restore or an undo that
 * was killed here must not be repeated.
 */
function recordForAction(options: VerifyOptions, action: Action, verdict: Verdict): Promise<void> {
  const task = async (signal: AbortSignal) => {
    const stored = { records: options.target.records, signal }
    const { unverified = [], stays = [] } = (await actionVerdict(stored, action)) ?? {}
    await writeAction(stored, { ...action, verdict: withUnverifiedChecks({ ...verdict, stays }, unverified) })
  }
  return withLock({ ...options, task })
}

export interface VerifyOptions extends ChangeContext {
  /** The action whose result is being verified. */
  readonly after?: Action | undefined
  /** The components whose open checks the user has completed by hand. */
  readonly checked?: readonly string[] | undefined
  /** Time limit for all gates together. */
  readonly timeoutMs?: number | undefined
}

/**
 * Records that an applied release was verified, and removes what it no longer contains, unless a later release has
 * started meanwhile.
 */
function settle(options: VerifyOptions, release: Release, verdict: Verdict): Promise<Release> {
  const { target } = options
  const { records } = target
  const task = async (hold: Hold) => {
    const { lost } = hold
    const stored = { records, signal: lost }
    const releases = await readRecentReleases(stored)
    if (releases.at(-1)?.number !== release.number) return release
    const deployed: Release = { ...release, status: 'deployed', verdict }
    await inSightOfWatcher(options, release, () => writeRelease({ ...stored, release: deployed }))
    const remarks = await change({ ...options, hold }, cleanupIntent(release, releases)).catch((error: unknown) => ({
      paragraph: `Objects that are no longer needed were not removed, and the next release tries again: ${describeError(error).message}`,
    }))
    lost.throwIfAborted()
    await completeAdoption(target, deployed, lost)
    if (remarks.paragraph === undefined) return deployed
    const remarked = { ...deployed, paragraph: [remarks.paragraph, deployed.paragraph ?? []].flat().join('\n') }
    await writeRelease({ ...stored, release: remarked })
    return remarked
  }
  // With a named lock, the record of an unfinished change stays as it is.
  return holdLocks([options], { what: 'verify', lock: target.lock }, task)
}

/** Makes the intent that removes what a release has kept until it was verified. */
function cleanupIntent(release: Release, releases: readonly Release[]): Intent<Plan, Pick<Release, 'paragraph'>> {
  return {
    what: 'verify',
    async draft(changeContext) {
      const observation = await changeContext.target.observe({ signal: changeContext.signal })
      const planned = planRelease({
        rendered: release.rendered,
        observation,
        intent: { kind: 'deploy' },
        earlier: { previous: lastDeployed(releases)?.rendered, adopted: adoptedResources(releases, observation) },
      })
      return {
        plan: { ...planned, operations: planned.operations.filter(({ phase }) => phase === removalPhase) },
        situation: await readSituation(changeContext, { wanted: release, releases, observation }),
        rules: removalRules({ changeContext, observation, releases }),
        mayRunInPart: () => true,
        record: async (held, plan) => ({
          result: await removeLast({ ...held, plan, stage: 'release' }),
          verdict: verified,
        }),
      }
    },
  }
}

/** A plan that only runs gates: every component of `rendered` must be as a release leaves it. It changes nothing. */
function planVerification(rendered: Rendered, observation: Observation): Plan {
  const resources = rendered.resources.map(({ id, component, digest }) => {
    const workload = rendered.workloads.find((candidate) => candidate.resource === id)
    const readiness = withCondition({ state: 'ready', reason: 'Ready', detail: '', sinceMs: 0 })
    const replicas = Array.from({ length: workload?.replicas ?? 0 }, (_, ordinal) => ({
      ordinal,
      name: `${component}-${ordinal}`,
      digest,
      readiness,
      restarts: 0,
      addresses: {},
    }))
    // No gate waits for a replica that a user has stopped.
    const stopped = observation.resources.find((observed) => observed.id === id)?.stopped
    const running = replicas.filter(({ ordinal }) => !stopped?.some((one) => one.ordinal === ordinal))
    return { id, component, digest, readiness, replicas: running, stopped }
  })
  const asWanted = { atMs: 0, resources, warnings: [], hidden: observation.hidden }
  return planRelease({ rendered, observation: asWanted, intent: { kind: 'deploy' }, policy: { gates: 'all' } })
}

/**
 * Closes the checks of these components that a user may complete by hand. Throws `ROLLOUT_LOCKED`, or `ROLLOUT_NO_OPEN_CHECK` if
 * a component has no such check; nothing is closed then.
 */
function closeByHand(context: ChangeContext & CheckContext, components: readonly string[]): Promise<void> {
  const task = async (signal: AbortSignal) => {
    const now = { ...context, signal }
    const open = await openChecks(now, await readStoredChecks(now, now.release))
    const closable = open.filter(({ kind }) => checkTable[kind].isCheckableByHand)
    const subjects = [...new Set(closable.flatMap(({ subject }) => subject ?? []))]
    const wrong = components.find((name) => !subjects.includes(name))
    if (wrong !== undefined)
      throw new CodedError('ROLLOUT_NO_OPEN_CHECK', `${wrong} has no open check that --checked can close.`, {
        hint:
          subjects.length > 0
            ? `These components have one: ${subjects.join(', ')}.`
            : 'Run `windlass verify` without it, and follow the advice for each open check.',
      })
    const closed = closable.filter(({ subject = '' }) => components.includes(subject))
    for (const [kind, checks] of Map.groupBy(closed, (check) => check.kind))
      await checkTable[kind].forget?.(now, checks)
    const remaining = open.filter((check) => !closed.includes(check))
    await inSightOfWatcher(now, now.release, () => storeChecks(now, now.release, remaining))
  }
  return withLock({ ...context, task })
}
