import type { Unverified } from '@windlass/facts/gate-state'
import { hasCondition } from '@windlass/target/condition'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { z } from 'zod'
import { externalProblems } from '../findings/external-problems.ts'
import type { AnyOperation } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { Plan } from '../plan/plan.ts'
import type { Release } from '../records/release.ts'
import { type RunPlanOptions, runPlan } from '../run/run-plan.ts'
import { duplicateVoteFailure } from './duplicate-vote-failure.ts'
import { EntryGate } from './entry-gate.ts'
import { FollowerGate } from './follower-gate.ts'
import type { Trace } from './judge.ts'
import { KilledReplicas } from './killed-replicas.ts'
import { lastProbes, serviceProbes } from './last-probes.ts'
import { isJob, NewReplicas, ranAt } from './new-replicas.ts'
import { ObservedRun } from './observed-run.ts'
import { unknownState } from './open-checks/open-checks.ts'
import { missingImageFailure } from './scheduled-images.ts'
import { brokenServiceFailure, servicesAtRisk } from './service-gate.ts'
import { rolledBackFromMs, stoppedValidators, unusedChanges } from './unused-changes.ts'
import { crashedMeanwhile } from './warning-signs.ts'

/** These settings say how long new replicas must stay up. Without them, replicas are not observed. */
export interface ObserveSettings {
  /** Applies if the stack does not set `timeouts.observeSeconds`. */
  readonly defaultMs: number
  /** Overrides the setting of the stack. */
  readonly chosenMs?: number | undefined
  /** Whether a first deploy waits too. */
  readonly isRequired?: boolean | undefined
  /** Names a command that must not wait: `a failover`. */
  readonly urgent?: string | undefined
  /** Ends the waiting without a failure, because the next release is due. */
  readonly cutShort?: AbortSignal | undefined
}

interface VerifiedRunOptions extends RunPlanOptions {
  /** The release that is being made, or the one that runs. */
  readonly release: Release | undefined
  readonly plan: RunPlanOptions['plan'] & Partial<Pick<Plan, 'ends'>>
  /** The description of what runs afterwards, if it is not that of `release`. */
  readonly description?: unknown
  /** Whether a verification is the last part of a change, such as a restore. */
  readonly endsChange?: boolean | undefined
  /** The state before the plan. */
  readonly before: Observation
  readonly observe?: ObserveSettings | undefined
  /** Whether a verification looks for changes that no replica runs, because the release has stored no checks for them. */
  readonly findsUnusedChanges?: boolean
}

const describedSchema = z.object({ timeouts: z.object({ observeSeconds: z.number() }) })

/**
 * Runs the plan of a release, an action or a verification, and decides its outcome. A run that has completed is verified only if
 * `unverified` is empty: whatever could not be read, was not awaited, or is run by no replica is listed there.
 */
export async function runVerified(
  options: VerifiedRunOptions,
): Promise<Pick<Trace, 'ran' | 'unverified' | 'after' | 'testRequests'>> {
  using entry = new EntryGate({ ...options, description: options.description ?? options.release?.description })
  await entry.start()
  const emit: RunPlanOptions['emit'] = (event) => {
    entry.follow(event)
    options.emit(event)
  }
  const seen = await runGated({ ...options, emit }, entry)
  return { ...seen, testRequests: entry.measurement() }
}

async function runGated(
  options: VerifiedRunOptions,
  entry: EntryGate,
): Promise<Pick<Trace, 'ran' | 'unverified' | 'after'>> {
  const found: Unverified[] = []
  const onUnverified = (one: Unverified, operation?: AnyOperation) => {
    if (!operation || !isReconnecting(operation, options)) found.push(one)
  }
  using followers = new FollowerGate(options)
  await followers.start()
  const services =
    isObserved(options) && options.plan.ends !== 'applied'
      ? await servicesAtRisk(options, options.release?.description)
      : []
  using killed = new KilledReplicas(options)
  const observed = { observeMs: observeMsOf(options), cutShort: options.observe?.cutShort }
  const ran = isObserved(options)
    ? await new ObservedRun({ ...options, ...observed, onUnverified }).run()
    : await runPlan({ ...options, onUnverified })
  if (ran.state !== 'completed') return { ran, unverified: [] }
  const missingImage = options.plan.ends === 'applied' ? undefined : await missingImageFailure(options)
  if (missingImage) return { ran: { state: 'failed', failure: missingImage }, unverified: [] }
  const mayWait = () => options.observe?.urgent === undefined && !observed.cutShort?.aborted
  for (const lastGate of [followers, entry]) {
    const { failure, unverified } = await lastGate.finish(mayWait)
    if (failure) return { ran: { state: 'failed', failure }, unverified: [] }
    found.push(...unverified)
  }
  if (options.stage === 'removal') return { ran, unverified: found }
  try {
    // A rollback has failed its command already, and must not be reported as incomplete.
    const failure =
      options.stage !== 'rollback' &&
      ((await duplicateVoteFailure(options, options.plan, options.before.atMs)) ??
        (await brokenServiceFailure(options, services)))
    if (failure) return { ran: { state: 'failed', failure }, unverified: [] }
    const after = await options.target.observe({ isQuick: options.plan.ends === 'applied', signal: options.signal })
    return { ran, after, unverified: [...found, ...(await lastMeasurements(options, after, killed))] }
  } catch (error) {
    return { ran, unverified: [...found, ...unknownState(error)] }
  }
}

/** A service that an automatic rollback leaves alone may still be reconnecting to what it has replaced. */
function isReconnecting(operation: AnyOperation, { stage, plan }: VerifiedRunOptions): boolean {
  if (stage !== 'rollback' || operation.kind !== 'gate' || operation.gate.kind === 'chain') return false
  const { resource } = operation
  return (
    !plan.bystanders?.has(resource) && plan.operations.every((one) => one.resource !== resource || one.kind === 'gate')
  )
}

/** Takes the last measurements of a completed plan, and returns the checks that they open. */
async function lastMeasurements(
  options: VerifiedRunOptions,
  after: Observation,
  killed: KilledReplicas,
): Promise<readonly Unverified[]> {
  const { target, stage, plan, before, release } = options
  if (plan.ends === 'applied') return [{ what: 'no gate was awaited', command: 'windlass verify', kind: 'unobserved' }]
  const found = [
    ...unobserved(options, after),
    ...killed.list(after, plan.rendered),
    ...(await lastProbes(options, probedIn(options, after))),
  ]
  if (release && (stage === 'release' || stage === 'verification'))
    found.push(
      ...(await unverifiedExternalNodes(options)),
      ...(isObserved(options) ? await serviceProbes(options, release, after) : []),
      ...crashedMeanwhile(before, after),
      ...(stage === 'release' || options.findsUnusedChanges ? await unusedIn(options, after) : []),
    )
  if (stage === 'rollback' || (stage === 'release' && plan.intent?.kind === 'rollback'))
    found.push(
      ...stoppedValidators(plan, after),
      ...((await target.unverifiedFiles?.({ rollbackSinceMs: release?.createdAtMs })) ?? []),
    )
  return found
}

/** The services that were observed, and those whose last probe is known to have failed. */
function probedIn(options: VerifiedRunOptions, { resources }: Observation): readonly ObservedResource[] {
  const { plan, stage, observe } = options
  if (observe?.cutShort?.aborted) return []
  const gates = isObserved(options) ? plan.operations.filter(({ kind }) => kind === 'gate') : []
  const gated = new Set(gates.map(({ resource }) => resource).filter((id) => !isJob(plan.rendered, id)))
  const isSuspect = ({ readiness: { condition } }: ObservedReplica) =>
    stage !== 'action' && condition.kind === 'ready' && condition.hasFailedLastCheck
  return resources.filter(({ id, replicas }) => gated.has(id) || replicas.some(isSuspect))
}

/** A release is never rolled back for nodes that others deploy. */
async function unverifiedExternalNodes(options: VerifiedRunOptions): Promise<readonly Unverified[]> {
  const { rendered } = options.plan
  if (!rendered.workloads.some((one) => chainGateOf(one)?.external)) return []
  return (await externalProblems(options, rendered)).map((what) => ({
    what,
    command: 'windlass verify',
    kind: 'external-nodes',
  }))
}

function isObserved(options: VerifiedRunOptions): boolean {
  return observeMsOf(options) > 0 && urgentRun(options) === undefined
}

/** Names the run if it must not wait. */
function urgentRun(options: VerifiedRunOptions): string | undefined {
  const { urgent, isRequired } = options.observe ?? {}
  return urgent ?? (isFirstDeploy(options) && !isRequired ? 'a first deploy' : undefined)
}

function observeMsOf({ observe, release }: VerifiedRunOptions): number {
  if (observe === undefined) return 0
  const seconds = describedSchema.safeParse(release?.description).data?.timeouts.observeSeconds
  return observe.chosenMs ?? (seconds === undefined ? observe.defaultMs : seconds * 1000)
}

/** Whether nothing ran before. The part of a deploy that follows its jobs counts too, if it replaces nothing. */
function isFirstDeploy({ stage, before, plan }: VerifiedRunOptions): boolean {
  if (stage !== 'release') return false
  const running = before.resources.filter(({ replicas }) =>
    replicas.some((replica) => !hasCondition(replica, 'down', 'completed')),
  )
  const followsJobs = plan.intent?.kind === 'deploy' && plan.intent.completes !== undefined
  return running.every(({ id }) => followsJobs && !plan.operations.some(({ resource }) => resource === id))
}

/** Reports as not verified that an urgent run has started replicas without waiting to see them stay up. */
function unobserved(options: VerifiedRunOptions, after: Observation): readonly Unverified[] {
  const { plan, before, clock } = options
  const urgent = urgentRun(options)
  if (urgent === undefined) return []
  const observeMs = observeMsOf(options)
  const replicas = new NewReplicas(plan.rendered, before, observeMs)
  for (const operation of plan.operations) if (operation.kind === 'gate') replicas.add(operation, after, clock.nowMs())
  // Adopted pods are missing from the earlier observation, although they may have run for days.
  const isAdopted = (id: string) =>
    plan.operations.some((one) => one.kind === 'apply' && one.joins && one.resource === id)
  const started = replicas.all.filter(
    ({ gate, first: { readiness } }) =>
      !isAdopted(gate.resource) || readiness.state !== 'ready' || clock.nowMs() - readiness.sinceMs < observeMs,
  )
  const skipped = `${urgent} does not wait to see that its replicas stay up for ${observeMs / 1000} s`
  // Without a probe, a program that always crashes is ready for a moment after each start.
  const restarted = started.filter(({ first }) => first.restarts > 0).map(({ first }) => first.name)
  const what = restarted.length > 0 ? `${restarted.join(', ')} had to restart, and ${skipped}` : skipped
  const kind = options.observe?.urgent === undefined && restarted.length === 0 ? 'first-start' : 'unobserved'
  return started.length > 0 ? [{ what, command: 'windlass verify', kind }] : []
}

/** Lists the changes of a release that no replica runs. A verification checks the changes of the running release. */
async function unusedIn(options: VerifiedRunOptions, observation: Observation): Promise<readonly Unverified[]> {
  const { stage, release, before } = options
  if (release === undefined) return []
  const fromMs = await rolledBackFromMs(release, options)
  const isOlder = (replica: ObservedReplica) =>
    replica.readiness.sinceMs >= fromMs &&
    (stage === 'release' ? ranAt(before, replica) : replica.readiness.sinceMs < release.createdAtMs)
  return unusedChanges({ ...release, observation, isOlder })
}
