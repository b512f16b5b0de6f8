import { describeError } from '@windlass/errors/describe-error'
import type { Unverified } from '@windlass/facts/gate-state'
import { hasCondition } from '@windlass/target/condition'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { z } from 'zod'
import { externalProblems } from '../findings/external-problems.ts'
import { unverifiedOutsideChanges } from '../findings/second-instances.ts'
import type { AnyOperation } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { Plan } from '../plan/plan.ts'
import { unverifiedSetups } from '../records/lost-setups.ts'
import type { Release } from '../records/release.ts'
import { type RunPlanOptions, type RunResult, runPlan } from '../run/run-plan.ts'
import { entryGate } from './entry-gate.ts'
import { FollowerGate } from './follower-gate.ts'
import { unverifiedBuilds } from './in-place-builds.ts'
import { doubleSigningKeys } from './key-standings.ts'
import { KilledReplicas } from './killed-replicas.ts'
import { lastProbes, serviceProbes } from './last-probes.ts'
import { isJob, NewReplicas, ranAt } from './new-replicas.ts'
import { ObservedRun } from './observed-run.ts'
import { rolledBackFromMs, stoppedValidators, unusedChanges } from './unused-changes.ts'
import { warningSigns } from './warning-signs.ts'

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
  /** The state before the plan. */
  readonly before: Observation
  readonly observe?: ObserveSettings | undefined
}

const describedSchema = z.object({ timeouts: z.object({ observeSeconds: z.number() }) })

/**
 * Runs the plan of a release, an action or a verification, and decides its outcome. A run that has completed is verified only if
 * `unverified` is empty: whatever could not be read, was not awaited, or is run by no replica is listed there.
 */
export async function runVerified(
  options: VerifiedRunOptions,
): Promise<{ readonly ran: RunResult; readonly unverified: readonly Unverified[] }> {
  const found: Unverified[] = []
  const onUnverified = (one: Unverified, operation?: AnyOperation) => {
    if (!operation || !isReconnecting(operation, options)) found.push(one)
  }
  const askEntry = await entryGate(options)
  using followers = new FollowerGate(options)
  await followers.start()
  using killed = new KilledReplicas(options)
  const observed = { observeMs: observeMsOf(options), cutShort: options.observe?.cutShort }
  const ran = isObserved(options)
    ? await new ObservedRun({ ...options, ...observed, onUnverified }).run()
    : await runPlan({ ...options, onUnverified })
  if (ran.state !== 'completed') return { ran, unverified: [] }
  const mayWait = () => options.observe?.urgent === undefined && !observed.cutShort?.aborted
  for (const lastGate of [() => followers.finish(mayWait), askEntry]) {
    const { failure, unverified } = await lastGate()
    if (failure) return { ran: { state: 'failed', failure }, unverified: [] }
    found.push(...unverified)
  }
  for (const one of await lastLook(options, killed).catch(unknownState)) onUnverified(one)
  return { ran, unverified: found }
}

/** A service that an automatic rollback leaves alone may still be reconnecting to what it has replaced. */
function isReconnecting(operation: AnyOperation, { stage, plan }: VerifiedRunOptions): boolean {
  if (stage !== 'rollback' || operation.kind !== 'gate' || operation.gate.kind === 'chain') return false
  const { resource } = operation
  return (
    !plan.bystanders?.has(resource) && plan.operations.every((one) => one.resource !== resource || one.kind === 'gate')
  )
}

/** Lists what is still not verified after a plan has completed. For an action, only its own effects are checked. */
async function lastLook(options: VerifiedRunOptions, killed: KilledReplicas): Promise<readonly Unverified[]> {
  const { target, signal, stage, plan, before } = options
  if (stage === 'removal') return []
  if (plan.ends === 'applied') return [{ what: 'no gate was awaited', command: 'windlass verify' }]
  const after = await target.observe({ signal })
  const rerunsJob = plan.operations.some(
    ({ kind, resource }) => kind === 'restart-replica' && isJob(plan.rendered, resource),
  )
  const ofPlan = [
    ...(await doubleSigningKeys(options, plan.rendered, after)),
    ...(stage !== 'action' || rerunsJob ? await unverifiedBuilds(options, plan.rendered) : []),
    ...(stage !== 'action' ? await unverifiedSetups(options, plan) : []),
    ...unobserved(options, after),
    ...killed.list(after, plan.rendered),
    ...(await lastProbes(options, probedIn(options, after))),
  ]
  if (stage === 'action') return ofPlan
  if (stage === 'rollback')
    return [
      ...ofPlan,
      ...stoppedValidators(plan, after),
      ...((await target.unverifiedFiles?.({ rollbackSinceMs: options.release?.createdAtMs })) ?? []),
    ]
  const isRollback = stage === 'release' && plan.intent?.kind === 'rollback'
  return [
    ...ofPlan,
    ...(await unverifiedExternalNodes(options)),
    ...(options.release && isObserved(options) ? await serviceProbes(options, options.release, after) : []),
    ...unverifiedOutsideChanges(target, options.release, after),
    ...warningSigns(before, after),
    ...(await unusedIn(options, after)),
    ...(isRollback ? stoppedValidators(plan, after) : []),
    ...((await target.unverifiedFiles?.({ rollbackSinceMs: isRollback ? options.release?.createdAtMs : undefined })) ??
      []),
  ]
}

function unknownState(error: unknown): readonly Unverified[] {
  return [{ what: `the final state is unknown: ${describeError(error).message}`, command: 'windlass verify' }]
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
  if (options.stage !== 'release' || !rendered.workloads.some((one) => chainGateOf(one)?.external)) return []
  return (await externalProblems(options, rendered)).map((what) => ({ what, command: 'windlass verify' }))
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
  const what = `${urgent} does not wait to see that its replicas stay up for ${observeMs / 1000} s`
  const kind = options.observe?.urgent === undefined ? 'first-start' : undefined
  return replicas.all.length > 0 ? [{ what, command: 'windlass verify', kind }] : []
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
