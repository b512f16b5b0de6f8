import { mayFail } from '@windlass/errors/may-fail'
import type { ChainFacts } from '@windlass/facts/chain-facts'
import type { GateState } from '@windlass/facts/gate-state'
import {
  hadKeyIn,
  keyedNodes,
  namesKeys,
  sharedKeyCondition,
  twinsOf,
  whySharingKey,
} from '@windlass/facts/shared-keys'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { workloadsOf } from '../plan/workloads.ts'
import type { Baseline } from './baseline-record.ts'
import { harmCondition, whyOtherHistory, whyOtherKey } from './earlier-nodes.ts'
import type { GateContext } from './gate.ts'
import { askKeys, whyKeyOfStopped } from './reported-keys.ts'

/** Checks whether the release has changed the keys or block history of the nodes in `subjects`. */
export async function harmOfRelease(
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
