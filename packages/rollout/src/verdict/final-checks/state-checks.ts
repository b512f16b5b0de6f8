import { mayFail } from '@windlass/errors/may-fail'
import type { Unverified } from '@windlass/facts/gate-state'
import { stopLimitOf } from '@windlass/target/object-traits'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { keepsNoData } from '@windlass/target/pod-traits'
import type { Rendered } from '@windlass/target/resource'
import type { Target } from '@windlass/target/target'
import { externalProblems } from '../../findings/external-problems.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import {
  rolledBackFromMs,
  settingsOfFailedRelease,
  stoppedValidators,
  unusedChanges,
} from '../open-checks/unused-changes.ts'
import { crashedMeanwhile } from '../open-checks/warning-signs.ts'
import { lastProbes, serviceProbes } from '../replicas/last-probes.ts'
import { isJob, NewReplicas, ranAt } from '../replicas/new-replicas.ts'
import { isObserved, observeMsOf, urgentRun, type VerifiedRun } from '../verified-run.ts'
import { type FinalCheck, passedUnless } from './final-check.ts'

/* These checks read the state after the plan. They can leave a change not verified, but never fail it. */

type Doubts = (run: VerifiedRun, after: Observation) => readonly Unverified[] | Promise<readonly Unverified[]>

function ofFinalState(doubts: Doubts): FinalCheck['start'] {
  return (run) => ({ finish: async (finalState) => passedUnless(await doubts(run, await finalState())) })
}

function judgesRelease({ release, stage }: VerifiedRun): boolean {
  return release !== undefined && (stage === 'release' || stage === 'verification')
}

export const newReplicasWereObserved: FinalCheck = {
  subject: 'the new replicas',
  appliesTo: (run) => urgentRun(run) !== undefined,
  start: ofFinalState(unobserved),
}

export const oldReplicasStoppedInTime: FinalCheck = {
  subject: 'the end of the old replicas',
  appliesTo: () => true,
  start(run) {
    const killed = new KilledReplicas(run)
    return {
      finish: async (finalState) => passedUnless(killed.list(await finalState(), run.plan.rendered)),
      [Symbol.dispose]: () => killed[Symbol.dispose](),
    }
  },
}

export const replicasPassProbes: FinalCheck = {
  subject: 'the probes',
  appliesTo: () => true,
  start: ofFinalState((run, after) => lastProbes(run, probedIn(run, after))),
}

/** A release is never rolled back for nodes that others deploy. */
export const externalNodesWork: FinalCheck = {
  subject: 'the external nodes',
  appliesTo: (run) => judgesRelease(run) && run.plan.rendered.workloads.some((one) => chainGateOf(one)?.external),
  start: ofFinalState(async (run) => {
    const problems = await externalProblems(run, run.plan.rendered)
    return problems.map((what) => ({ what, command: 'windlass verify', kind: 'external-nodes' }))
  }),
}

export const changedServicesReachPods: FinalCheck = {
  subject: 'the changed Services',
  appliesTo: (run) => judgesRelease(run) && isObserved(run),
  start: ofFinalState((run, after) => (run.release ? serviceProbes(run, run.release, after) : [])),
}

export const unchangedReplicasStayedUp: FinalCheck = {
  subject: 'the unchanged replicas',
  appliesTo: judgesRelease,
  start: ofFinalState(({ before }, after) => crashedMeanwhile(before, after)),
}

export const changesAreInUse: FinalCheck = {
  subject: 'the use of the changes',
  appliesTo: (run) => judgesRelease(run) && (run.stage === 'release' || run.findsUnusedChanges === true),
  start: ofFinalState(unusedIn),
}

export const rollbackIsComplete: FinalCheck = {
  subject: 'what the rollback has left',
  appliesTo: ({ stage, plan }) => stage === 'rollback' || (stage === 'release' && plan.intent?.kind === 'rollback'),
  start: ofFinalState(async ({ target, stage, plan, release, before }, after) => [
    ...stoppedValidators(plan, after),
    // A manual rollback is a release, so `changesAreInUse` covers its settings.
    ...(stage === 'rollback' && release
      ? settingsOfFailedRelease(plan, { before, after, sinceMs: release.createdAtMs })
      : []),
    // Only on one machine do replicas read files that their release does not hold.
    ...((await target.machine?.unverifiedFiles({ rollbackSinceMs: release?.createdAtMs })) ?? []),
  ]),
}

/** The services that were observed, and those whose last probe is known to have failed. */
function probedIn(options: VerifiedRun, { resources }: Observation): readonly ObservedResource[] {
  const { plan, stage, observe } = options
  if (observe?.cutShort?.aborted) return []
  const gates = isObserved(options) ? plan.operations.filter(({ kind }) => kind === 'gate') : []
  const gated = new Set(gates.map(({ resource }) => resource).filter((id) => !isJob(plan.rendered, id)))
  const isSuspect = ({ readiness: { condition } }: ObservedReplica) =>
    stage !== 'action' && condition.kind === 'ready' && condition.hasFailedLastCheck
  return resources.filter(({ id, replicas }) => gated.has(id) || replicas.some(isSuspect))
}

/** Reports as not verified that an urgent run has started replicas without waiting to see them stay up. */
function unobserved(options: VerifiedRun, after: Observation): readonly Unverified[] {
  const { plan, before, clock } = options
  const urgent = urgentRun(options)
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
  const restarted = started
    .filter(({ first }) => first.restarts > earlierRestarts(before, first))
    .map(({ first }) => first.name)
  const what = restarted.length > 0 ? `${restarted.join(', ')} had to restart, and ${skipped}` : skipped
  const kind = options.observe?.urgent === undefined && restarted.length === 0 ? 'first-start' : 'unobserved'
  return started.length > 0 ? [{ what, command: 'windlass verify', kind }] : []
}

/** Counts the restarts of a replica that was killed together with its supervisor, including the one that this has caused. */
function earlierRestarts({ resources }: Observation, { name, digest }: ObservedReplica): number {
  const earlier = resources
    .flatMap(({ replicas }) => replicas)
    .find((one) => one.name === name && one.digest === digest)
  const condition = earlier?.readiness.condition
  return earlier && condition?.kind === 'down' && condition.hasNoSupervisor ? earlier.restarts + 1 : 0
}

/** Lists the changes of a release that no replica runs. A verification checks the changes of the running release. */
async function unusedIn(options: VerifiedRun, observation: Observation): Promise<readonly Unverified[]> {
  const { stage, release, before } = options
  if (release === undefined) return []
  const fromMs = await rolledBackFromMs(release, options)
  const isOlder = (replica: ObservedReplica) =>
    replica.readiness.sinceMs >= fromMs &&
    (stage === 'release' ? ranAt(before, replica) : replica.readiness.sinceMs < release.createdAtMs)
  return unusedChanges({ ...release, observation, isOlder })
}

/** Collects the replicas that are killed instead of stopped, from its creation until it is disposed. */
class KilledReplicas implements Disposable {
  readonly #before: Observation
  readonly #names = new Set<string>()
  readonly #ended = new AbortController()

  constructor({ target, before }: { readonly target: Target; readonly before: Observation }) {
    this.#before = before
    // If the target cannot be watched, the gates report that.
    if (before.resources.some(({ replicas }) => replicas.length > 0)) this.#watch(target).catch(mayFail())
  }

  /**
   * Lists the killed replicas that the target reported during the plan, or still shows in the observation `after` it.
   */
  list(after: Observation, rendered: Rendered): readonly Unverified[] {
    const remembered = after.resources.flatMap(({ id, replicas, stopped = [] }) =>
      [...replicas, ...stopped]
        .filter(({ killedAtMs }) => killedAtMs !== undefined && killedAtMs >= this.#before.atMs)
        .map(({ name }) => killed(name, { rendered, id }, name)),
    )
    // The log of a pod is deleted with it, so only its successor can tell.
    const reported = this.#before.resources.flatMap(({ id, component, replicas }) =>
      replicas.filter(({ name }) => this.#names.has(name)).map(({ name }) => killed(name, { rendered, id }, component)),
    )
    return [...remembered, ...reported]
  }

  async #watch(target: Target): Promise<void> {
    for await (const name of target.endingPods?.watchKills(this.#ended.signal) ?? []) this.#names.add(name)
  }

  [Symbol.dispose](): void {
    this.#ended.abort()
  }
}

function killed(
  replica: string,
  { rendered, id }: { readonly rendered: Rendered; readonly id: string },
  logged: string,
): Unverified {
  const hasNoData = rendered.resources.some((resource) => resource.id === id && keepsNoData(resource))
  const effect = hasNoData ? '; it has no volume' : ', so it may not have saved its data'
  return {
    what: `${replica} did not stop within \`${stopLimitOf(rendered, id)}\` and was killed${effect}`,
    command: `windlass logs ${logged}`,
    kind: hasNoData ? 'killed-without-data' : 'killed',
    replica,
  }
}
