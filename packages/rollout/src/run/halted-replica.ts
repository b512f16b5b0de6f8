import { chainSpanMs } from '@windlass/facts/chain-times'
import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import type { AskedNode } from '@windlass/facts/node-report'
import { sourceOf } from '@windlass/facts/node-source'
import { firstLine } from '@windlass/interfaces/log-text'
import type { ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { readLoggedProgress } from '../gates/logged-height.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { OperationOf } from '../plan/plan.ts'
import type { TargetContext } from '../store/target-context.ts'

const askAgainMs = 1_000

/**
 * Waits until a node has reached the halt height, and yields the reason for waiting: the node is behind, starting or
 * hanging. Only the old program can bring it to that height. Returns true once the node is there, and false if it does
 * not run the old program of an upgrade.
 *
 * No gate runs during this wait. So it fails if the node makes no progress while every upgraded node fails.
 */
export async function* untilReplicaHalts(
  { resource, component, ordinal }: Pick<OperationOf<'replace-replica'>, 'resource' | 'component' | 'ordinal'>,
  context: TargetContext & { readonly plan: Pick<RunnablePlan, 'rendered' | 'halted'> },
): AsyncGenerator<{ readonly state: 'waiting' | 'fail'; readonly reason: string }, boolean> {
  const { plan, target, clock, signal } = context
  const spec = chainGateOf(plan.rendered.workloads.find((workload) => workload.resource === resource))
  if (!plan.halted?.has(resource) || spec?.custom?.halt === undefined) return false
  const { height } = spec.custom.halt
  // Programs other than CometBFT may stop one block before the halt height.
  const lastHeight = isCometBft(spec) ? height : height - 1
  const node = { target, clock, signal, component, ordinal, spec }
  let progress = { height: -1, atMs: clock.nowMs() }
  for (let hasWaited = false; ; hasWaited = true) {
    const { resources } = await target.observe({ isQuick: true, signal })
    const replica = resources.find(({ id }) => id === resource)?.replicas.find((one) => one.ordinal === ordinal)
    if (replica === undefined || replica.digest !== plan.halted.get(resource)) return false
    const head = await sourceOf(spec).head(node)
    const hasHalted = head.state === 'answered' ? head.height >= lastHeight : await hasEndedAt(height, node, replica)
    // A node reports the height a moment before it has written the file that the new program needs.
    if (hasWaited) await clock.sleep({ ms: askAgainMs, signal })
    if (hasHalted) return true
    const where = head.state === 'answered' ? `is at height ${head.height}` : 'does not answer'
    const reason = `${replica.name} ${where}, and keeps the old program until it reaches ${height}`
    if (head.state === 'answered' && head.height > progress.height)
      progress = { height: head.height, atMs: clock.nowMs() }
    const upgraded = upgradedReplicas(plan, resources)
    const failed = upgraded.filter(({ readiness }) => readiness.state === 'failed')
    const [first] = failed
    if (first === undefined) {
      yield { state: 'waiting', reason }
      continue
    }
    const isStuck = failed.length === upgraded.length && clock.nowMs() - progress.atMs >= chainSpanMs('stall', spec)
    const detail = isStuck ? first.readiness.detail : firstLine(first.readiness.detail)
    yield {
      state: isStuck ? 'fail' : 'waiting',
      reason: `${reason}; the new program fails on ${first.name}: ${detail}`,
    }
  }
}

/** Lists the nodes of all components of the halt that run the new program. */
function upgradedReplicas(
  { rendered, halted }: Pick<RunnablePlan, 'rendered' | 'halted'>,
  observed: readonly ObservedResource[],
): readonly ObservedReplica[] {
  return rendered.resources
    .filter(({ id }) => halted?.has(id))
    .flatMap(
      ({ id, digest }) => observed.find((one) => one.id === id)?.replicas.filter((one) => one.digest === digest) ?? [],
    )
}

/** Whether a silent node is taken to be at the height. Some programs exit there without a word, but so does one that crashes earlier. */
async function hasEndedAt(
  height: number,
  node: AskedNode & TargetContext,
  { readiness }: ObservedReplica,
): Promise<boolean> {
  if (!isCometBft(node.spec)) return true
  const logged = await readLoggedProgress(node, height)
  return logged.hasHalted || (readiness.state === 'failed' && (logged.height ?? height) >= height - 1)
}
