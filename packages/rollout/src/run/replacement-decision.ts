import { CodedError } from '@windlass/errors/coded-error'
import { countsPower } from '@windlass/facts/chain-spec'
import { type Group, type Member, mayServe, type Need, needInWords, whyNeeded } from '@windlass/facts/quorum'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import { askMembers } from '../gates/ask-members.ts'
import type { AnyOperation, AnyOperationOf, RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { CheckedPlan } from '../plan/clearance.ts'
import { isSingleNode, membersOf, quorumOf, takesTurns } from '../plan/members.ts'
import { needsQuorum, stopsOf } from '../plan/stops.ts'
import type { TargetContext } from '../store/target-context.ts'
import { untilReplicaHalts } from './halted-replica.ts'

/** This context is needed to find out what an operation waits for. */
export interface WaitContext extends TargetContext {
  readonly plan: Pick<RunnablePlan, 'rendered' | 'operations' | 'halted' | 'resuming'> &
    Partial<Pick<CheckedPlan, 'clearance'>>
}

type Replacement = AnyOperationOf<'replace-replica' | 'restart-replica'>

type ReplacementDecision =
  | { readonly state: 'go' }
  | { readonly state: 'unneeded'; readonly reason: string }
  | { readonly state: 'waiting'; readonly reason: string }
  | { readonly state: 'fail'; readonly reason: string }

/** Every stop passes this check just before it begins. It is an object, so that the simulation can switch it off like a rule. */
export const quorumRecheck = { needOf: needNow }

const askAgainMs = 1_000

/** Yields what the replacement of a replica waits for, and at last whether it may begin. Changes nothing. */
export async function* replacementDecisions(
  operation: Replacement,
  context: WaitContext,
): AsyncGenerator<ReplacementDecision> {
  const { clock, signal, plan } = context
  if (yield* untilReplicaHalts(operation, context)) return yield { state: 'go' }
  for (; ; await clock.sleep({ ms: askAgainMs, signal })) {
    const observation = await presentState(context)
    if (observation === undefined) return
    // If the change does not affect the replica, applying it has already moved the replica to the wanted revision.
    const updated = updatedReplicas(operation, plan, observation).find(({ ordinal }) => ordinal === operation.ordinal)
    if (operation.kind === 'replace-replica' && updated?.readiness.state === 'ready')
      return yield { state: 'unneeded', reason: `${updated.name} already runs the new revision` }
    const need = await quorumRecheck.needOf(operation, context, observation)
    if (need === undefined) return yield { state: 'go' }
    if (!need.mayPass) return yield { state: 'fail', reason: need.reason }
    yield { state: 'waiting', reason: need.reason }
  }
}

/** A donor that has just been copied needs some time until it serves again. */
const returnMs = 120_000
/** A Clique signer of another stack may just have stopped, so a stop waits up to this long to see it sign again. */
const proofMs = 90_000

/**
 * Waits until the replicas that an operation stops can be spared, because hours may have passed since the plan was checked.
 * Throws `ROLLOUT_QUORUM`.
 */
export async function awaitQuorum(
  operation: AnyOperation,
  context: WaitContext,
  report: (reason: string) => void,
): Promise<void> {
  const { target, clock, signal, plan } = context
  const hasQuorum = plan.rendered.workloads.some((workload) => isSingleNode(workload) || takesTurns(workload))
  if (!hasQuorum || plan.clearance?.mayLoseQuorum) return
  if (operation.kind === 'apply' && plan.clearance?.pausing?.includes(operation.resource)) return
  const startedAtMs = clock.nowMs()
  const untilMs = startedAtMs + returnMs
  for (; ; await clock.sleep({ ms: askAgainMs, signal })) {
    const signedAfterMs = clock.nowMs() - startedAtMs < proofMs ? startedAtMs : undefined
    const observation = await target.observe({ isQuick: true, signal })
    const need = await quorumRecheck.needOf(operation, { ...context, signedAfterMs }, observation)
    if (need === undefined) return
    if (!need.mayPass || clock.nowMs() >= untilMs)
      throw new CodedError('ROLLOUT_QUORUM', `${operation.component} would lose its quorum now: ${need.reason}.`, {
        hint: 'Bring back the absent nodes and run the command again, or pass --accept-quorum-loss.',
        details: { component: operation.component },
      })
    report(need.reason)
  }
}

/** Reads the current state through a watch, which survives brief read errors. Returns `undefined` if the watch has ended. */
async function presentState({ target, signal }: TargetContext): Promise<Observation | undefined> {
  for await (const observation of target.watch({ signal })) return observation
  return undefined
}

/**
 * Returns why a replica cannot be stopped now, if so. Also queries the nodes, because a target is slow to notice a lost
 * machine.
 */
async function needNow(
  operation: AnyOperation,
  context: WaitContext & Pick<Group, 'signedAfterMs'>,
  observation: Observation,
): Promise<Need | undefined> {
  const { plan, signedAfterMs } = context
  const isUpdate = operation.kind === 'replace-replica'
  // An update still waits for as many others as its plan names, even with the consent.
  if (plan.clearance?.mayLoseQuorum && !isUpdate) return undefined
  const stop = stopsOf(operation, plan.rendered, observation).find(({ keepsQuorum }) => keepsQuorum)
  const workload = plan.rendered.workloads.find(({ resource }) => resource === stop?.resource)
  if (stop === undefined || workload === undefined || !needsQuorum(stop, workload)) return undefined
  const observed = membersOf(
    workload,
    observation.resources.find(({ id }) => id === stop.resource),
  )
  const leaving = observed.filter(({ ordinal }) => stop.ordinals.includes(ordinal))
  const spec = chainGateOf(workload)
  const isAlone = observed.length === 1 && !isSingleNode(workload)
  if (!(spec && countsPower(spec)) && (isAlone || !leaving.some(mayServe))) return undefined
  const members = isUpdate ? markUnreliable(observed, operation, { plan, observation }) : observed
  const chain = await askMembers(context, workload, members)
  const mayPause = plan.clearance?.mayLoseQuorum || plan.clearance?.pausing?.includes(stop.resource)
  const need = whyNeeded(
    { members, chain, signedAfterMs, mayPause, quorum: isUpdate ? operation.quorum : quorumOf(workload) },
    stop,
  )
  return need && { ...need, reason: needInWords(need, leaving.map(({ name }) => name).join(', ')) }
}

/**
 * An update does not rely on replicas whose state is unknown, or on those that the same step replaces first. Otherwise two
 * replicas that have recovered after the planning would be replaced at once.
 */
function markUnreliable(
  members: readonly Member[],
  operation: Replacement,
  { plan, observation }: Pick<WaitContext, 'plan'> & { readonly observation: Observation },
): readonly Member[] {
  const { resource, ordinal, after } = operation
  const updated = updatedReplicas(operation, plan, observation).map((replica) => replica.ordinal)
  const first = plan.operations
    .filter((other) => other.kind === 'replace-replica')
    .filter((other) => other.resource === resource && other.ordinal < ordinal && other.after.join() === after.join())
    .map((other) => other.ordinal)
    .filter((other) => !updated.includes(other))
  return members.map((member) => ({
    ...member,
    isUnreliable: member.state === 'unknown' || first.includes(member.ordinal),
  }))
}

function updatedReplicas(
  { resource }: Replacement,
  { rendered }: WaitContext['plan'],
  { resources }: Observation,
): readonly ObservedReplica[] {
  const wanted = rendered.resources.find(({ id }) => id === resource)?.digest
  const replicas = resources.find(({ id }) => id === resource)?.replicas ?? []
  return replicas.filter(({ digest, editedFiles }) => digest === wanted && editedFiles === undefined)
}
