import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { objectName } from '@windlass/target/resource-id'
import { change } from '../../change/change.ts'
import type { IntentDraft } from '../../change/intent.ts'
import type { Evidence } from '../../findings/collect-evidence.ts'
import { observeChains } from '../../findings/observe-chains.ts'
import { type Aftermath, partsOfFinding } from '../../findings/paragraph.ts'
import type { Plan } from '../../plan/plan.ts'
import { planRelease } from '../../plan/release/plan-release.ts'
import { planRemoval } from '../../plan/release/plan-removal.ts'
import { failedBefore, notReadyBefore, serves } from '../../plan/replica-state.ts'
import { adoptedIn, writeRelease } from '../../records/history.ts'
import { changedBy, keptReason, type Release } from '../../records/release.ts'
import { plainVerdict } from '../../records/verdicts.ts'
import type { Measurement } from '../../routes/measurement.ts'
import type { Failure, RolloutEvent } from '../../run/rollout-event.ts'
import { refusalsInWords } from '../../safety/check-plan.ts'
import { findClientSwitches } from '../../safety/keys/client-switch.ts'
import { findHandovers } from '../../safety/keys/handovers.ts'
import { readSituation } from '../../safety/read-situation.ts'
import { unservedRevisions } from '../../safety/release/unserved-revisions.ts'
import type { Situation } from '../../safety/situation.ts'
import type { Consents } from '../../store/consent.ts'
import type { Trace } from '../../verdict/judge.ts'
import { changesOfOthers } from './changes-of-others.ts'
import { withOutageWarning } from './outage-warnings.ts'
import type { ReleaseRun } from './release-context.ts'
import { type RestorableRelease, restorableRelease } from './restorable-release.ts'
import { assumedMigrations, jobsToRerun, rerunEvent, rollbackJobs } from './rollback-jobs.ts'
import { settledObservation } from './settled-observation.ts'

/** Says how a failed release ended. */
export interface FailureEnd {
  readonly status: 'failed' | 'rolled-back' | 'rollback-failed' | 'interrupted'
  readonly release: Release
  readonly aftermath: Aftermath
  /** What clients got during the rollback. */
  readonly testRequests?: Measurement | undefined
}

/** A failed release, with its events. */
export interface FailedRun extends ReleaseRun {
  readonly events: readonly RolloutEvent[]
  readonly measuredUntilMs?: number | undefined
  /** The components whose jobs the rollback runs, even though they are assumed to be migrations. */
  readonly reruns?: readonly string[]
  /** Ids of the resources in which the rollback leaves what others have changed. */
  readonly changedByOthers?: readonly string[]
}

/** The maximum number of rollback attempts. */
const maxAttempts = 3
const pauseMs = 2_000

/**
 * Rolls a failed release back to its fallback. The rollback has its own plan, which is recorded, gated and verified.
 *
 * It removes only resources that the failed release created, and never data. Everything else stays or is restored. A
 * resource that cannot be restored does not block the others, and the rollback is retried if the target reports an
 * error. A stalled network does not prevent it, because the release may have caused the stall.
 *
 * A chain whose new consensus rules have already taken effect is not reverted. The resulting mix of both releases is
 * recorded as a new release.
 */
export async function rollBack(run: FailedRun & { readonly evidence: Evidence }): Promise<FailureEnd> {
  const { clock, emit, lost, release } = run
  const to = run.fallback?.release.number
  const { what: cause } = partsOfFinding(run.evidence.diagnosis)
  emit({ type: 'rollback-started', from: release.number, to, cause, atMs: clock.nowMs() })
  // If the failed release reran an older build job, run the job again so that the fallback does not serve that output.
  let reruns = assumedMigrations({ destination: release, current: run.current }).flatMap(({ id, component }) =>
    run.plan.rerunJobs?.includes(id) ? component : [],
  )
  for (let attempt = 1; ; attempt++) {
    const { isErroneous, missedJobs = [], ...end } = await tryRollBack({ ...run, reruns })
    if ((!isErroneous && missedJobs.length === 0) || attempt === maxAttempts || run.signal.aborted) return end
    reruns = [...reruns, ...missedJobs]
    if (isErroneous) await clock.sleep({ ms: pauseMs, signal: lost })
    else emit(rerunEvent(missedJobs, clock.nowMs()))
  }
}

/** `isErroneous`: the target reported a possibly transient error. `missedJobs`: skipped jobs that the old version may need. */
type Attempt = FailureEnd & { readonly isErroneous?: boolean; readonly missedJobs?: readonly string[] }

/** The fixed consents of an automatic rollback. It does not inherit the release's, because signers may have voted since, and chains may have new blocks. */
const consents: Consents = new Set(['quorum-loss', 'stalled-network', 'reference-mismatch', 'missed-proposal'])

async function tryRollBack(run: FailedRun): Promise<Attempt> {
  const { target, clock, signal, emit, holder, deadlines = {}, observe, hold } = run
  try {
    const changeContext = { target, clock, signal, emit, holder, deadlines, observe, hold }
    const result = await change(
      changeContext,
      { what: 'rollback', draft: () => draftRollBack(run), isWayOut: true },
      { consents },
    )
    return { ...result.attempt, testRequests: result.verdict.testRequests }
  } catch (error) {
    run.lost.throwIfAborted()
    const isErroneous = !(error instanceof CodedError && error.code.startsWith('ROLLOUT_'))
    return { ...failedAttempt(run, describeError(error).message), isErroneous }
  }
}

function failedAttempt(
  { release, fallback, changedByOthers = [] }: FailedRun,
  why: string,
  failure?: Failure,
): Attempt {
  const isErroneous = failure?.cause === 'target-error'
  const component = isErroneous ? undefined : failure?.component
  const leftChanged = component === undefined ? [] : changedByOthers.map(objectName)
  const aftermath = { kind: 'rollback-failed', to: fallback?.release.number, why, component, leftChanged } as const
  return { status: 'rollback-failed', release, aftermath, isErroneous }
}

async function draftRollBack(run: FailedRun): Promise<IntentDraft<Plan, { readonly attempt: Attempt }>> {
  const { clock, emit, lost, locked, journal } = run
  const restorable = run.fallback && (await restorableNow(run, run.fallback.release))
  for (const chain of restorable?.kept ?? [])
    emit({ type: 'chain-kept', component: chain.component, reason: keptReason(chain), atMs: clock.nowMs() })

  const observation = await settledObservation(locked, restorable?.release.rendered.resources ?? [])
  const known = { wanted: restorable?.release, releases: [...run.releases, run.release], observation }
  // The release has already waited for its migrations. A new check could not tell which unresponsive replicas had
  // answered before.
  const situation = await readSituation(locked, { ...known, ignoresMigrations: true })
  const { hotFixed, controlled } = changesOfOthers(restorable?.release.rendered.resources ?? [], observation)
  const untouched = new Set(hotFixed)
  const changedByOthers = [...new Set([...hotFixed, ...controlled])]
  const differences = (observation.differences ?? []).filter(({ id }) => !untouched.has(id))
  return {
    plan: planRollBack(run, restorable, { ...situation, observation: { ...situation.observation, differences } }),
    situation,
    mayRunInPart: () => true,
    async record(_changeContext, plan) {
      const release = {
        ...run.release,
        rollback: { to: run.fallback?.release.number, operations: [...plan.operations] },
      }
      // A failed write, for example because of a quota, must not prevent restoring service.
      await writeRelease({ ...locked, release }).catch(mayFail({ signal: lost }))
      const confirms =
        plan.obstacles.length > 0
          ? undefined
          : ({ ...plan, left: existedBefore(run), untouched, owned: 'yield' } as const)
      return {
        settings: {
          stage: 'rollback',
          onFailure: 'go-on',
          release,
          description: restorable?.release.description ?? null,
          journal,
          confirms,
          measuredUntilMs: run.measuredUntilMs,
        },
        finish: async (trace) => ({
          result: { attempt: await endRollBack({ ...run, release, plan, changedByOthers }, restorable, trace) },
        }),
      }
    },
  }
}

/** Records the outcome of a rollback attempt. Here, `run.plan` is the rollback's plan. */
async function endRollBack(
  run: FailedRun,
  restorable: RestorableRelease | undefined,
  { ran, unverified, events }: Trace,
): Promise<Attempt> {
  const { locked, release, plan } = run
  const fallback = run.fallback?.release
  const to = fallback?.number
  if (plan.obstacles.length > 0) return failedAttempt(run, refusalsInWords({ ...plan, refusals: plan.obstacles }))
  if (ran.state === 'interrupted')
    return { status: 'interrupted', release, aftermath: { kind: 'rollback-interrupted', to } }
  if (ran.state === 'failed') {
    const { failure } = ran
    const rollback = restorable && { destination: restorable.release, current: run.current }
    const missedJobs = rollback ? await jobsToRerun(locked, rollback, { plan, failure, events }) : []
    return { ...failedAttempt(run, failure.detail, failure), missedJobs }
  }
  const kept = restorable?.kept ?? []
  const keptPrograms = restorable?.keptPrograms?.map(keptProgramCheck) ?? []
  const isMixed = restorable && (kept.length > 0 || keptPrograms.length > 0 || run.fallback?.isMixed)
  const recordedAs = isMixed ? release.number + 1 : undefined
  if (isMixed) await writeMixed(run, restorable.release, plan)
  // The fallback had only been applied; now it has passed its gates.
  else if (fallback?.status === 'applied')
    await writeRelease({
      ...locked,
      release: { ...fallback, status: 'deployed', verdict: plainVerdict('deployed', unverified) },
    })
  const givenBack = plan.operations
    .filter((operation) => operation.kind === 'remove' && operation.givesBack)
    .map(({ resource }) => objectName(resource))
  return {
    status: 'rolled-back',
    release,
    aftermath: { kind: 'rolled-back', to, recordedAs, kept, givenBack, unverified: [...keptPrograms, ...unverified] },
  }
}

async function restorableNow(run: FailedRun, fallback: Release): Promise<RestorableRelease> {
  const { target, locked, release, unfinished, events } = run
  const observation = await target.observe({ signal: locked.signal })
  const chains = () => observeChains({ ...locked, rendered: release.rendered, observation })
  const releases = [...unfinished.toReversed(), release]
  const restorable = await restorableRelease({
    current: withKeptValues(run, fallback),
    releases,
    observation,
    chains,
    events,
  })
  return withKeptPrograms(run, restorable, observation)
}

function withKeptValues({ keptInUndo = [] }: FailedRun, fallback: Release): Release {
  if (keptInUndo.length === 0) return fallback
  const resources = fallback.rendered.resources.map(
    (one) => keptInUndo.find(({ id, digest }) => id === one.id && digest === one.digest) ?? one,
  )
  return { ...fallback, rendered: { ...fallback.rendered, resources } }
}

/** Records the resulting state as the last good release, because later releases are compared with it. */
async function writeMixed(run: ReleaseRun, back: Release, { intent, operations }: Plan): Promise<void> {
  const { clock, locked } = run
  const { environment, description, rendered } = back
  const atMs = clock.nowMs()
  const mixed: Release = {
    number: run.release.number + 1,
    status: 'deployed',
    intent,
    environment,
    description,
    rendered,
    by: run.release.by,
    createdAtMs: atMs,
    finishedAtMs: atMs,
    operations: [...operations],
  }
  await writeRelease({ ...locked, release: mixed })
}

/** Ids of resources that this run started to apply: one that is not observed yet may still appear. */
function startedApplies({ plan, events }: FailedRun): readonly string[] {
  const started = new Set(
    events.flatMap((event) => (event.type === 'operation-started' && event.kind === 'apply' ? [event.operation] : [])),
  )
  return plan.operations.filter(({ id }) => started.has(id)).map(({ resource }) => resource)
}

/**
 * Ids of the resources that were there before this release and not being removed already: a rollback never removes
 * them. Resources that others had created and an unfinished release adopted are restored instead.
 */
function existedBefore({ before, release, unfinished }: FailedRun): ReadonlySet<string> {
  const adopted = adoptedIn([release, ...unfinished])
  const existed = before.resources.filter(({ digest, replicas }) => digest !== '' || replicas.some(serves))
  return new Set(existed.map(({ id }) => id).filter((id) => !adopted.has(id)))
}

function planRollBack(run: FailedRun, restorable: RestorableRelease | undefined, situation: Situation): Plan {
  const { observation } = situation
  const keptIds = existedBefore(run)
  const { release, unfinished } = run
  const begun = [release, ...unfinished]
  const touched = new Set([...observation.resources.map(({ id }) => id), ...startedApplies(run)])
  const known = begun.flatMap(({ rendered }) => rendered.resources).filter(({ id }) => touched.has(id))
  const adopted = adoptedIn(begun)
  const ids = known.map(({ id }) => id).filter((id) => !keptIds.has(id))
  if (!restorable) return planRemoval({ ids, observation, known, volumes: 'keep', adopted })
  const kept = restorable.kept.map(({ component }) => component)
  const intent = { kind: 'rollback', to: restorable.release.number } as const
  const unwell = notReadyBefore(restorable.release.rendered, run.before)
  const { rendered, description } = restorable.release
  const plan = planRelease({
    rendered,
    description,
    faultyComponent: release.failure?.component,
    observation,
    collisions: findHandovers(situation),
    intent: kept.length > 0 || restorable.keptPrograms || run.fallback?.isMixed ? { ...intent, kept } : intent,
    earlier: {
      previous: release.rendered,
      leftovers: known,
      adopted,
      keptIds,
      unwellBefore: new Set(unwell.keys()),
      heldIds: unservedRevisions(restorable.release.rendered, release.rendered, run.before),
      unproven: new Set([...startedApplies(run), ...changedBy(unfinished), release.failure?.resource ?? []].flat()),
      ...rollbackJobs({ destination: restorable.release, current: run.current }, { observation, reruns: run.reruns }),
      clientSwitches: findClientSwitches(situation, [release]),
      failedBefore: new Map([...unwell, ...failedBefore(restorable.release.rendered, observation)]),
    },
    policy: { gates: 'all', consents, owned: 'yield', only: run.plan.only },
  })
  return withOutageWarning(plan, description, observation)
}

/**
 * Keeps the serving workloads of a failed release whose only change is a program that was replaced in place. A rollback would
 * start the same program again, and every restart costs a validator duties.
 */
function withKeptPrograms(
  { target, release: failed }: Pick<ReleaseRun, 'target' | 'release'>,
  restorable: RestorableRelease,
  observation: Observation,
): RestorableRelease {
  const { rendered } = restorable.release
  const servesEverywhere = ({ id, digest }: Resource) => {
    const replicas = observation.resources.find((one) => one.id === id)?.replicas ?? []
    return replicas.length > 0 && replicas.every((replica) => replica.digest === digest && serves(replica))
  }
  const kept = failed.rendered.resources
    .filter(servesEverywhere)
    .filter((next) =>
      rendered.resources.some((one) => one.id === next.id && target.programs?.differOnlyInPrograms(one, next)),
    )
  if (kept.length === 0) return restorable
  const resources = rendered.resources.map((resource) => {
    const { body, digest } = kept.find(({ id }) => id === resource.id) ?? resource
    return { ...resource, body, digest }
  })
  return {
    ...restorable,
    release: { ...restorable.release, rendered: { ...rendered, resources } },
    keptPrograms: [...new Set(kept.map(({ component }) => component))],
  }
}

/** Says that a rollback has left a component on its new program. */
export function keptProgramCheck(component: string): Unverified {
  const what = `${component} keeps running the program that was replaced in place. To go back, install the former one`
  return { what, command: 'windlass deploy', kind: 'kept-program', subject: component }
}
