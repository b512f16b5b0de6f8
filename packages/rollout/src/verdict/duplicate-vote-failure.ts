import { withDeadline } from '@windlass/facts/clock'
import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import { askDuplicateVotes } from '@windlass/facts/duplicate-votes'
import type { Witness } from '@windlass/facts/foreign-votes'
import { startsReplicas } from '../check/plan-effects.ts'
import { askKeys } from '../gates/reported-keys.ts'
import { witnessesOf } from '../gates/voter-witnesses.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { Failure } from '../run/rollout-event.ts'
import type { TargetContext } from '../store/target-context.ts'

const limits = { callMs: 3_000, totalMs: 15_000 }

/** Returns a failure if the chain has recorded, since `sinceMs`, a duplicate vote of a key that the plan has started. */
export async function duplicateVoteFailure(
  context: TargetContext,
  { rendered, operations }: RunnablePlan,
  sinceMs: number,
): Promise<Failure | undefined> {
  const { target, clock, signal } = context
  for (const workload of rendered.workloads) {
    const { resource, component } = workload
    const spec = chainGateOf(workload)
    if (!spec || !isCometBft(spec) || (spec.custom?.signs === false && !spec.custom.remoteSigner)) continue
    if (!operations.some((one) => one.resource === resource && startsReplicas[one.kind])) continue
    const observation = await target.observe({ isQuick: true, signal })
    const witnesses = witnessesOf(context, { rendered, observation, spec, replica: '' })
    const evidence = await Promise.all(witnesses.map((witness) => askEvidence(witness, sinceMs)))
    const heights = new Map(evidence.flatMap((votes) => [...votes]))
    const nodes = heights.size > 0 ? await askKeys(context, [workload]) : []
    const node = nodes
      .map((one) => ({ ...one, height: heights.get(one.status.custom?.id ?? '') }))
      .find(({ height }) => height)
    if (!node) continue
    return {
      cause: 'gate-failed',
      component,
      resource,
      ordinals: [node.ordinal],
      detail: `the key of ${node.name} has voted twice at height ${node.height}, so a second signer is running`,
      hint: `Stop the other signer now, or run \`windlass stop ${node.name}\`.`,
      atMs: clock.nowMs(),
    }
  }
  return undefined
}

async function askEvidence(witness: Witness, sinceMs: number): Promise<ReadonlyMap<string, number>> {
  const task = (signal: AbortSignal) => askDuplicateVotes({ ...witness, callMs: limits.callMs, signal }, sinceMs)
  const result = await withDeadline({ clock: witness.clock, signal: witness.signal, ms: limits.totalMs, task })
  return result.state === 'done' ? result.value : new Map()
}
