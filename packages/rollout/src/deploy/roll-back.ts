import { CodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import type { Observation } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { observeChains } from '../findings/chain-findings.ts'
import type { Aftermath } from '../findings/paragraph.ts'
import { unknownState } from '../outcome/run-verified.ts'
import { type OperationOf, type Plan, refuseObstacles } from '../plan/plan.ts'
import { objectName } from '../plan/plan-context.ts'
import { planRelease } from '../plan/plan-release.ts'
import { planRemoval } from '../plan/plan-removal.ts'
import { failedBefore, hasJustEnded, notReadyBefore, serves } from '../plan/replica-state.ts'
import { type Unverified, withoutRepeats, withUnverified } from '../plan/unverified.ts'
import { adoptedIn, writeRelease } from '../releases/history.ts'
import type { Journal } from '../releases/journal.ts'
import { keptReason, type Release } from '../releases/release.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'
import { runPlan } from '../run/run-plan.ts'
import { checkPlan, refusalsInWords, withoutObstructed } from '../safety/check-plan.ts'
import { findHandovers } from '../safety/handovers.ts'
import { readSituation } from '../safety/read-situation.ts'
import type { Situation } from '../safety/situation.ts'
import { confirm } from './confirm.ts'
import type { ReleaseRun } from './release-context.ts'
import { type RestorableRelease, restorableRelease } from './restorable-release.ts'

/** Says how a failed release ended. */
export interface FailureEnd {
  readonly status: 'failed' | 'rolled-back' | 'rollback-failed' | 'interrupted'
  readonly release: Release
  readonly aftermath: Aftermath
}

/** A failed release, with its events and journal. */
export interface FailedRun extends ReleaseRun {
  readonly journal: Journal
  readonly events: readonly RolloutEvent[]
}

/** Number of times that a rollback is tried while the target reports errors. */
const maxAttempts = 3
const pauseMs = 2_000
/** A rollback waits this long to learn why a process has ended. */
const settleMs = 10_000
const lookMs = 250

/**
 * Rolls a failed release back to its fallback, with a plan of its own that is recorded, gated and confirmed.
 *
 * Only resources that this release has created are removed, except for data; whatever was there before stays or is
 * restored. One that cannot be restored does not keep the others from it, and the rollback is planned and run again if
 * the target reported an error. A network that produces no blocks does not stop a rollback, because the release may
 * have caused that. A chain that has passed a change of its rules stays as it is: the result is a release of its own,
 * described by both.
 */
export async function rollBack(run: FailedRun): Promise<FailureEnd> {
  const { clock, emit, lost, release } = run
  const to = run.fallback?.release.number
  emit({ type: 'rollback-started', from: release.number, to, atMs: clock.nowMs() })
  for (let attempt = 1; ; attempt++) {
    const { isErroneous, ...end } = await tryRollBack(run)
    if (!isErroneous || attempt === maxAttempts || run.signal.aborted) return end
    await clock.sleep({ ms: pauseMs, signal: lost })
  }
}

/** `isErroneous`: the target reported an error, which may pass. */
async function tryRollBack(run: FailedRun): Promise<FailureEnd & { readonly isErroneous?: boolean }> {
  const { target, clock, emit, lost, release } = run
  const fallback = run.fallback?.release
  const to = fallback?.number
  let planned = release
  const failed = (why: string, isErroneous: boolean) => ({
    status: 'rollback-failed' as const,
    release: planned,
    aftermath: { kind: 'rollback-failed', to, why } as const,
    isErroneous,
  })
  try {
    const restorable = fallback && (await restorableNow(run, fallback))
    for (const chain of restorable?.kept ?? [])
      emit({ type: 'chain-kept', component: chain.component, reason: keptReason(chain), atMs: clock.nowMs() })

    const observation = await settledObservation(run, restorable?.release.rendered.resources ?? [])
    const known = { wanted: restorable?.release, releases: [...run.releases, release], observation }
    // The release has already waited for its migrations. A new check could not tell which unresponsive replicas had
    // answered before.
    const situation = await readSituation({ target, clock, signal: lost }, { ...known, ignoresMigrations: true })
    // The consent for a release does not cover the way back: the successor may have voted since.
    const plan = checkPlan(planRollBack(run, restorable, situation), situation, new Set(['quorum-loss']))
    planned = { ...release, rollback: { to, operations: [...plan.operations] } }
    // A record that cannot be written, for example because of a quota, must not keep what served from being restored.
    await writeRelease({ records: target.records, signal: lost, release: planned }).catch(() => lost.throwIfAborted())
    const found: Unverified[] = []
    const onUnverified = (one: Unverified, { resource, gate }: OperationOf<'gate'>) => {
      // A service that the rollback leaves alone may still be reconnecting to what it has replaced.
      const isChanged = plan.operations.some((other) => other.resource === resource && other.kind !== 'gate')
      if (isChanged || gate.kind === 'chain') found.push(one)
    }
    const ran = await runPlan({
      ...run,
      onUnverified,
      plan: withoutObstructed(plan),
      stage: 'rollback',
      onFailure: 'go-on',
    })
    lost.throwIfAborted()
    if (plan.refusals.length > 0) return failed(refusalsInWords(plan), false)
    refuseObstacles(plan)
    const result = await confirm(run, { ...plan, ran, left: existedBefore(run), owned: 'yield' })
    if (result.state === 'interrupted')
      return { status: 'interrupted', release: planned, aftermath: { kind: 'rollback-interrupted', to } }
    if (result.state === 'failed') return failed(result.failure.detail, result.failure.cause === 'target-error')
    const kept = restorable?.kept ?? []
    const ofFiles = await target.unverifiedFiles?.({ rollbackSinceMs: release.createdAtMs }).catch(unknownState)
    const unverified = withoutRepeats([...found, ...(ofFiles ?? [])])
    if (restorable && (kept.length > 0 || run.fallback?.isMixed)) await writeMixed(run, restorable.release, plan)
    // The fallback had only been applied; now it has passed its gates.
    else if (fallback?.status === 'applied')
      await writeRelease({
        records: target.records,
        signal: lost,
        release: { ...fallback, status: 'deployed', paragraph: withUnverified(fallback.paragraph, unverified) },
      })
    const givenBack = plan.operations
      .filter((operation) => operation.kind === 'remove' && operation.givesBack)
      .map(({ resource }) => objectName(resource))
    return {
      status: 'rolled-back',
      release: planned,
      aftermath: { kind: 'rolled-back', to, kept, givenBack, unverified },
    }
  } catch (error) {
    lost.throwIfAborted()
    return failed(describeError(error).message, !(error instanceof CodedError && error.code.startsWith('ROLLOUT_')))
  }
}

/** A replica that has just ended may have been stopped by a user. A plan that did not know that would wait for it in vain. */
async function settledObservation(
  { target, clock, lost: signal }: FailedRun,
  wanted: readonly Resource[],
): Promise<Observation> {
  const untilMs = clock.nowMs() + settleMs
  for (;;) {
    const observation = await target.observe({ wanted, signal })
    const isSettled = !observation.resources.some(({ replicas }) => replicas.some(hasJustEnded))
    if (isSettled || clock.nowMs() >= untilMs) return observation
    await clock.sleep({ ms: lookMs, signal })
  }
}

async function restorableNow(run: FailedRun, fallback: Release): Promise<RestorableRelease> {
  const { target, clock, lost: signal, release, unfinished, keepRules, events } = run
  const observation = await target.observe({ signal })
  const chains = () => observeChains({ target, clock, signal, rendered: release.rendered, observation })
  const releases = [...unfinished.toReversed(), release]
  return restorableRelease({ current: fallback, releases, observation, chains, keepRules, events })
}

/** Records the resulting state as the last good release, because later releases are compared with it. */
async function writeMixed(run: ReleaseRun, back: Release, { intent, operations }: Plan): Promise<void> {
  const { target, clock, lost: signal } = run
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
  await writeRelease({ records: target.records, signal, release: mixed })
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
  return planRelease({
    rendered: restorable.release.rendered,
    observation,
    collisions: findHandovers(situation),
    intent: kept.length > 0 || run.fallback?.isMixed ? { ...intent, kept } : intent,
    earlier: {
      previous: release.rendered,
      leftovers: known,
      adopted,
      keptIds,
      failedBefore: new Map([
        ...notReadyBefore(restorable.release.rendered, run.before),
        ...failedBefore(restorable.release.rendered, observation),
      ]),
    },
    policy: { gates: 'all', consents: new Set(['quorum-loss', 'stalled-network']), owned: 'yield' },
  })
}
