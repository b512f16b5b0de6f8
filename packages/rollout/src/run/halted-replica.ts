import { hasLoggedHalt, isCometBft } from '../gates/nodes/cosmos-upgrade.ts'
import { sourceOf } from '../gates/nodes/node-source.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { TargetContext } from '../plan/clock.ts'
import type { OperationOf } from '../plan/plan.ts'

const askAgainMs = 1_000

/**
 * Yields why a node of CometBFT keeps its old program although the chain has halted: it is behind, starts or hangs. Only the
 * old program can bring it to the halt height. Returns whether the node is such a one, and has now arrived.
 */
export async function* untilReplicaHalts(
  { resource, component, ordinal }: Pick<OperationOf<'replace-replica'>, 'resource' | 'component' | 'ordinal'>,
  context: TargetContext & { readonly plan: Pick<RunnablePlan, 'rendered' | 'halted'> },
): AsyncGenerator<{ readonly state: 'waiting'; readonly reason: string }, boolean> {
  const { plan, target, clock, signal } = context
  const spec = chainGateOf(plan.rendered.workloads.find((workload) => workload.resource === resource))
  if (!plan.halted?.has(resource) || spec?.custom?.halt === undefined || !isCometBft(spec)) return false
  const { height } = spec.custom.halt
  const node = { target, clock, signal, component, ordinal, spec }
  for (let hasWaited = false; ; hasWaited = true) {
    const { resources } = await target.observe({ isQuick: true, signal })
    const replica = resources.find(({ id }) => id === resource)?.replicas.find((one) => one.ordinal === ordinal)
    if (replica === undefined || replica.digest !== plan.halted.get(resource)) return false
    const head = await sourceOf(spec).head(node)
    const hasHalted =
      head.state === 'answered'
        ? head.height >= height
        : replica.readiness.state === 'failed' || (await hasLoggedHalt(node, height))
    // A node reports the height a moment before it has written the file that the new program needs.
    if (hasWaited) await clock.sleep({ ms: askAgainMs, signal })
    if (hasHalted) return true
    const where = head.state === 'answered' ? `is at height ${head.height}` : 'does not answer'
    yield { state: 'waiting', reason: `${replica.name} ${where}, and keeps the old program until it reaches ${height}` }
  }
}
