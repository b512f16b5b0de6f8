import { describeError } from '@windlass/errors/describe-error'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import { z } from 'zod'
import { externalProblems } from '../external/answers.ts'
import { sharedKeyCondition } from '../gates/shared-keys.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { Unverified } from '../plan/unverified.ts'
import type { Release } from '../releases/release.ts'
import { type RunPlanOptions, type RunResult, runPlan } from '../run/run-plan.ts'
import { KilledReplicas } from './killed-replicas.ts'
import { NewReplicas, ranAt } from './new-replicas.ts'
import { ObservedRun } from './observed-run.ts'
import { stopSecondSigners } from './stop-second-signers.ts'
import { changedWithoutPods, unusedChanges } from './unused-changes.ts'
import { warningSigns } from './warning-signs.ts'

/** How long new replicas must stay up. Without these settings, they are not observed. */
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
  const { target, signal, observe, plan } = options
  const found = new Map<string, Unverified>()
  const onUnverified = (one: Unverified) => void found.set(one.what, one)
  const observeMs = observeMsOf(options)
  const urgent = observe?.urgent ?? (isFirstDeploy(options) && !observe?.isRequired ? 'a first deploy' : undefined)
  using killed = new KilledReplicas(options)
  const ran =
    observeMs > 0 && urgent === undefined
      ? await new ObservedRun({ ...options, observeMs, cutShort: observe?.cutShort, onUnverified }).run()
      : await runPlan({ ...options, onUnverified })
  if (ran.state === 'failed' && ran.failure.condition === sharedKeyCondition && options.stage !== 'verification')
    return { ran: { ...ran, failure: { ...ran.failure, hint: await stopSecondSigners(options) } }, unverified: [] }
  const isAwaited =
    plan.operations.some(({ kind }) => kind === 'gate' || kind === 'stop-replicas') ||
    options.before.resources.some(({ stopped }) => stopped?.length)
  if (ran.state !== 'completed') return { ran, unverified: [] }
  // A release is never rolled back for nodes that others deploy.
  if (options.stage === 'release' && plan.rendered.workloads.some((one) => chainGateOf(one)?.external)) {
    for (const what of await externalProblems(options, plan.rendered))
      onUnverified({ what, command: 'windlass verify' })
  } else if (!isAwaited) return { ran, unverified: [] }
  try {
    const after = await target.observe({ signal })
    if (urgent !== undefined && hasNewReplicas(options, after)) {
      const what = `${urgent} does not wait to see that its replicas stay up for ${observeMs / 1000} s`
      onUnverified({ what, command: 'windlass verify' })
    }
    const isRollback = options.stage === 'release' && plan.intent?.kind === 'rollback'
    const files = options.stage === 'action' ? [] : ((await target.unverifiedFiles?.({ isRollback })) ?? [])
    const signs =
      options.stage === 'release' || options.stage === 'verification' ? warningSigns(options.before, after) : []
    for (const one of [...signs, ...killed.list(after), ...unusedIn(options, after), ...files]) onUnverified(one)
  } catch (error) {
    onUnverified({ what: `the final state is unknown: ${describeError(error).message}`, command: 'windlass verify' })
  }
  return { ran, unverified: [...found.values()] }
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
    replicas.some(({ readiness }) => !/^(Stopped|Completed|Succeeded)$/.test(readiness.reason)),
  )
  const followsJobs = plan.intent?.kind === 'deploy' && plan.intent.completes !== undefined
  return running.every(({ id }) => followsJobs && !plan.operations.some(({ resource }) => resource === id))
}

function hasNewReplicas(options: VerifiedRunOptions, after: Observation): boolean {
  const { plan, before, clock } = options
  const replicas = new NewReplicas(plan.rendered, before, observeMsOf(options))
  for (const operation of plan.operations) if (operation.kind === 'gate') replicas.add(operation, after, clock.nowMs())
  return replicas.all.length > 0
}

/** An action answers only for what it does itself. A verification answers for the changes of the running release. */
function unusedIn(options: VerifiedRunOptions, observation: Observation): readonly Unverified[] {
  const { stage, release, before } = options
  if (stage === 'action' || release === undefined) return []
  const isOlder = (replica: ObservedReplica) =>
    stage === 'release' ? ranAt(before, replica) : replica.readiness.sinceMs < release.createdAtMs
  const changes = { rendered: release.rendered, operations: release.operations, observation, isOlder }
  return [...unusedChanges(changes), ...(stage === 'release' ? changedWithoutPods(changes) : [])]
}
