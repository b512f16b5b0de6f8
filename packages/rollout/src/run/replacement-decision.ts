import type { Observation, ObservedReplica } from '@windlass/target/observation'
import { collectChainFacts } from '../gates/chain-facts.ts'
import { sourceOf } from '../gates/nodes/node-source.ts'
import { whyNeeded } from '../gates/spare-node.ts'
import type { AnyOperationOf, RunnablePlan } from '../plan/action-operation.ts'
import { countsPower } from '../plan/chain-gate.ts'
import type { TargetContext } from '../plan/clock.ts'
import { replicaCount } from '../plan/replica-state.ts'
import { untilReplicaHalts } from './halted-replica.ts'

/** This context is needed to find out what an operation waits for. */
export interface WaitContext extends TargetContext {
  readonly plan: Pick<RunnablePlan, 'rendered' | 'operations' | 'halted'>
}

type Replacement = AnyOperationOf<'replace-replica' | 'restart-replica'>

type ReplacementDecision =
  | { readonly state: 'go' }
  | { readonly state: 'unneeded'; readonly reason: string }
  | { readonly state: 'waiting'; readonly reason: string }
  | { readonly state: 'fail'; readonly reason: string }

/** Yields what the replacement of a replica waits for, and at last whether it may begin. Changes nothing. */
export async function* replacementDecisions(
  operation: Replacement,
  context: WaitContext,
): AsyncGenerator<ReplacementDecision> {
  const { target, clock, signal } = context
  if (yield* untilReplicaHalts(operation, context)) return yield { state: 'go' }
  for (;;) {
    let silence: Objection | undefined
    for await (const observation of target.watch({ signal })) {
      const decision = mayReplace({ ...context, operation, observation })
      if (decision.state === 'waiting') {
        yield decision
        continue
      }
      if (decision.state === 'go') silence = await silenceAmong({ ...context, operation, replicas: decision.relied })
      if (silence !== undefined) break
      return yield decision
    }
    if (silence === undefined) return
    yield silence
    if (silence.state === 'fail') return
    // Then start a new watch: the current one reports only changes, and there may be none.
    await clock.sleep({ ms: askAgainMs, signal })
  }
}

type Objection = Extract<ReplacementDecision, { state: 'waiting' | 'fail' }>

const askAgainMs = 1_000

/** The replica may be replaced once the `relied` replicas, which must serve meanwhile, really answer. */
type ObservedDecision =
  | Exclude<ReplacementDecision, { state: 'go' }>
  | { readonly state: 'go'; readonly relied: readonly ObservedReplica[] }

/**
 * Whether a replica may be replaced now: enough others are ready, or it does not serve itself.
 *
 * If the change does not affect the replica, applying it has already moved the replica to the wanted revision, and
 * there is nothing to do.
 */
function mayReplace(options: {
  readonly operation: Replacement
  readonly observation: Observation
  readonly plan: WaitContext['plan']
}): ObservedDecision {
  const { operation, observation, plan } = options
  const wanted = plan.rendered.resources.find((resource) => resource.id === operation.resource)?.digest
  const observed = observation.resources.find((resource) => resource.id === operation.resource)
  const replica = observed?.replicas.find((candidate) => candidate.ordinal === operation.ordinal)
  if (operation.kind === 'replace-replica' && replica?.digest === wanted && replica?.readiness.state === 'ready')
    return { state: 'unneeded', reason: `${replica.name} already runs the new revision` }
  if (replica?.readiness.state !== 'ready' && replica?.readiness.state !== 'unknown') return { state: 'go', relied: [] }

  const others = observed?.replicas.filter((candidate) => candidate.ordinal !== operation.ordinal) ?? []
  const leaving = leavingBefore(operation, plan)
  const stays = (other: ObservedReplica) => other.digest === wanted || !leaving.has(other.ordinal)
  const ready = others.filter((other) => other.readiness.state === 'ready' && stays(other))
  if (ready.length >= operation.quorum) return { state: 'go', relied: ready }
  const reason = `${ready.length} of ${operation.quorum} other replicas that must serve are ready`
  // A missing replica will be recreated, so it may still become ready: its node may just have come back.
  const workload = plan.rendered.workloads.find((candidate) => candidate.resource === operation.resource)
  const wantedOthers = workload === undefined ? others.length : replicaCount(workload, observed) - 1
  const hopeful = wantedOthers - others.filter((other) => other.readiness.state === 'failed').length
  return { state: hopeful >= operation.quorum ? 'waiting' : 'fail', reason }
}

/**
 * Replicas that the same step replaces first. They do not count as ready, so that two replicas that recovered after
 * planning are not replaced at once.
 */
function leavingBefore(operation: Replacement, plan: WaitContext['plan']): ReadonlySet<number> {
  const { resource, ordinal, after } = operation
  return new Set(
    plan.operations
      .filter((other) => other.kind === 'replace-replica')
      .filter((other) => other.resource === resource && other.ordinal < ordinal && other.after.join() === after.join())
      .map((other) => other.ordinal),
  )
}

/**
 * Asks the nodes that must serve during a replacement whether they do: a target notices a lost host only some time
 * after the loss. Returns why too few answer; `undefined` if enough do, or if the replaced replica is not a chain node.
 */
async function silenceAmong(
  options: WaitContext & {
    readonly operation: Replacement
    /** Replicas that the target reports as ready. */
    readonly replicas: readonly ObservedReplica[]
  },
): Promise<Objection | undefined> {
  const { plan, operation, replicas } = options
  const { component, resource, quorum, ordinal } = operation
  const workload = plan.rendered.workloads.find((candidate) => candidate.resource === resource)
  const chain = workload?.gates.find((gate) => gate.kind === 'chain')
  if (chain === undefined || replicas.length === 0) return undefined
  const byPower = countsPower(chain) && quorum > 0
  // Voting power is only complete with the nodes that are not ready.
  const all = byPower ? Array.from({ length: workload?.replicas ?? 0 }, (_, one) => one) : []
  const further = [...new Set([...all, ...(sourceOf(chain).knowsReadiness ? [] : [ordinal])])]
    .filter((one) => !replicas.some((replica) => replica.ordinal === one))
    .map((one) => ({ ordinal: one, name: `${component}-${one}` }))
  const facts = await collectChainFacts({ ...options, component, spec: chain, replicas: [...replicas, ...further] })
  return whyNeeded({ facts, spec: chain }, { ordinal, name: `${component}-${ordinal}`, quorum })
}
