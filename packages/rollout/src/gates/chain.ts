import { mayFail } from '@windlass/errors/may-fail'
import { answeringNodes, type ChainFacts, type ChainProgress, collectChainFacts } from '@windlass/facts/chain-facts'
import { chainSpanMs, sampleIntervalMs } from '@windlass/facts/chain-times'
import { trustingReferences } from '@windlass/facts/disputes'
import { followChain } from '@windlass/facts/follow-chain'
import type { GateState } from '@windlass/facts/gate-state'
import { chainGateFacts, judgeChain } from '@windlass/facts/judge-chain'
import { keepingPeers } from '@windlass/facts/node-baseline'
import { networkHeightOf } from '@windlass/facts/node-phase'
import {
  hadKeyIn,
  keyedNodes,
  namesKeys,
  sharedKeyCondition,
  twinsOf,
  whySharingKey,
} from '@windlass/facts/shared-keys'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { ObservedResource } from '@windlass/target/observation'
import { failedExtras, replicaCount } from '../plan/replica-state.ts'
import { workloadsOf } from '../plan/workloads.ts'
import { type Baseline, readBaseline } from './baseline-record.ts'
import { harmCondition, whyOtherHistory, whyOtherKey } from './earlier-nodes.ts'
import { type Gate, type GateContext, rolloutOf, scopedOrdinals } from './gate.ts'
import { askKeys, whyKeyOfStopped } from './reported-keys.ts'

/**
 * Passes if the nodes form one live chain. Queries all nodes a few times per block and judges their answers over time.
 */
export const chain: Gate<ChainGateSpec> = async function* (context) {
  const { target, clock, signal, operation, earlier } = context
  const { component, gate, scope, stalledNetwork } = operation
  const workload = rolloutOf(context)
  const observe = async () => (await target.observe({ signal })).resources.find(({ id }) => id === operation.resource)
  const namesOf = (seen: ObservedResource | undefined) =>
    new Map(seen?.replicas.map((replica) => [replica.ordinal, replica.name]))
  const observed = await observe()
  let names = namesOf(observed)
  const ordinals = Array.from({ length: workload ? replicaCount(workload, observed) : 0 }, (_, ordinal) => ordinal)
  const recorded = gate.custom && (await readBaseline(target.records, signal)).nodes
  const bystanders = ordinals.filter((ordinal) => context.restored?.includes(ordinal) === false)
  let progress: ChainProgress | undefined
  while (!signal.aborted) {
    // A node that is still being created has no name yet. If the target cannot be observed, continue without the name.
    if (progress !== undefined && names.size < ordinals.length) names = await observe().then(namesOf, () => names)
    const collected = await collectChainFacts({
      target,
      clock,
      signal,
      component,
      spec: gate,
      replicas: ordinals.map((ordinal) => ({ ordinal, name: names.get(ordinal) ?? `${component}-${ordinal}` })),
    })
    // The plan is not to blame for a disagreement that also affects a node it has not touched.
    const touched = scope.kind === 'network' ? [] : scopedOrdinals(context)
    if (answeringNodes(collected).some(({ ordinal, dispute }) => dispute && !touched.includes(ordinal)))
      context.disputed?.add(operation.resource)
    const facts = context.disputed?.has(operation.resource) ? collected : trustingReferences(collected)
    // At a halt, the peers of other operators are away for as long as their own upgrade takes.
    const mayBeAlone = stalledNetwork === 'accept' || networkHeightOf(facts) <= (gate.custom?.halt?.height ?? -1)
    const spec = keepingPeers(gate, mayBeAlone ? [] : ordinals.map((ordinal) => earlier?.get(ordinal)))
    progress = followChain({ before: progress, facts, spec })
    const isSilent = facts.nodes.some(({ state }) => state === 'silent')
    const seen = isSilent ? await observe().catch(mayFail()) : undefined
    const spared = workload && isSilent ? failedExtras(workload, seen) : new Set()
    const subjects = scopedOrdinals(context).filter((ordinal) => !spared.has(ordinal))
    // A node that has failed is not just slow to start.
    const hasFailed = seen?.replicas.some((one) => subjects.includes(one.ordinal) && one.readiness.state === 'failed')
    const turnoverMs = hasFailed ? undefined : workload?.turnoverMs
    const report = judgeChain({
      progress,
      spec,
      scope,
      subjects,
      bystanders,
      stalledNetwork,
      turnoverMs,
      trustsHeadAge: trustsHeadAge(context, progress, observed),
      earlier,
      recorded,
    })
    const harm =
      scope.kind === 'network' ? undefined : await harmOfRelease({ ...context, recorded }, facts, subjects, report)
    yield harm === undefined ? report : { ...harm, facts: chainGateFacts(facts, gate, []) }
    // Restart the timeouts, so that they count from when the network resumes.
    if (report.isUntimed) progress = undefined
    await clock.sleep({ ms: sampleIntervalMs(gate), signal })
  }
}

/**
 * Whether a gate need not wait for the whole time of a stall. Before a change, that holds for nodes that have run for so long
 * already. After it, the user must have accepted the stall, and the chain must be where it was.
 */
function trustsHeadAge(
  { operation, earlier, clock }: GateContext<ChainGateSpec>,
  { watchedMs, bestHeight = 0 }: ChainProgress,
  observed: ObservedResource | undefined,
): boolean {
  const { gate, scope, stalledNetwork } = operation
  if (stalledNetwork === 'accept') return [...(earlier?.values() ?? [])].some(({ height = -1 }) => height >= bestHeight)
  const hasRun = observed?.replicas.every((one) => clock.nowMs() - one.readiness.sinceMs > chainSpanMs('stall', gate))
  // The times in the blocks may be wrong, so a few blocks are awaited all the same.
  return scope.kind === 'network' && hasRun === true && watchedMs >= chainSpanMs('halt', gate)
}

/** Checks whether the release has changed the keys or block history of the nodes in `subjects`. */
async function harmOfRelease(
  context: GateContext<ChainGateSpec> & { readonly recorded: Baseline['nodes'] | undefined },
  facts: ChainFacts,
  subjects: readonly number[],
  { state }: GateState,
): Promise<GateState | undefined> {
  const { earlier = new Map(), target, clock, signal } = context
  const { component, gate: spec } = context.operation
  const all = keyedNodes({ facts, spec })
  const nodes = all.filter(({ ordinal }) => subjects.includes(ordinal))
  const others = workloadsOf(context.rendered).flatMap(({ resource, rollout }) =>
    rollout && resource !== context.operation.resource ? rollout : [],
  )
  const elsewhere = namesKeys(spec) && nodes.length > 0 ? await askKeys(context, others).catch(mayFail()) : []
  const everywhere = [...all, ...(elsewhere ?? [])]
  for (const node of nodes) {
    const keepsKey = context.earlier === undefined || earlier.get(node.ordinal)?.id === node.status.custom?.id
    const shared =
      whySharingKey(node, everywhere, hadKeyIn(context.recorded, keepsKey)) ??
      (await whyKeyOfStopped(context, node, context.recorded))
    if (shared !== undefined) {
      context.keySharers?.push(node, ...twinsOf(node, everywhere))
      return { state: 'fail', reason: shared, condition: sharedKeyCondition }
    }
    // Without a key ID, a syncing node is indistinguishable from one that has lost its voting power.
    const isKeyKnown = node.status.custom?.id !== undefined || state === 'pass'
    const harm =
      (isKeyKnown ? whyOtherKey(node, earlier, { spec, recorded: context.recorded?.[node.name] }) : undefined) ??
      (await whyOtherHistory(node, earlier, { target, clock, signal, component, spec }))
    if (harm !== undefined) return { state: 'fail', reason: harm, condition: harmCondition }
  }
  return elsewhere ? undefined : { state: 'unknown', reason: 'the keys of the other components cannot be read' }
}
