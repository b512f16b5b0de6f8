import { isCometBft } from '@windlass/facts/cosmos-upgrade'
import { askIsSyncing, longestCheckMs, type Witness, watchMsOf } from '@windlass/facts/foreign-votes'
import { sourceOf } from '@windlass/facts/node-source'
import type { Holder } from '@windlass/target/claim'
import { nodeWitnessesOf } from '../../gates/voter-witnesses.ts'
import { chainGateOf } from '../../plan/chain-gate.ts'
import type { ChangeFacts } from '../apply-rules.ts'
import { startsReplicas } from '../plan-effects.ts'
import { mayHaveVoted } from '../situation.ts'
import { startingReplicas } from './key-start.ts'

/** Lists the CometBFT workloads without a vote that a plan brings up beside a signer. Pure. */
export function startingSentries(facts: ChangeFacts, signer: Holder): readonly Holder[] {
  const isCometBftNode = ({ resource }: Holder) => {
    const spec = chainGateOf(facts.plan.rendered.workloads.find((one) => one.resource === resource))
    return spec !== undefined && isCometBft(spec)
  }
  if (!isCometBftNode(signer)) return []
  return facts.situation.wanted
    .filter((holder) => holder !== signer && isCometBftNode(holder) && !mayHaveVoted(holder))
    .filter((holder) => startingReplicas(facts, holder).some(({ isRunning, isDown }) => !isRunning || isDown))
}

/** Lists the starting sentries that a signer can wait for, which excludes those that wait for the signer. Pure. */
export function awaitedSentries(facts: ChangeFacts, signer: Holder): readonly Holder[] {
  const { operations } = facts.plan
  const blocked = new Set<string>()
  for (const { id, kind, resource, after } of operations)
    if ((resource === signer.resource && startsReplicas[kind]) || after.some((one) => blocked.has(one))) blocked.add(id)
  return startingSentries(facts, signer).filter((sentry) =>
    operations.some(
      ({ id, kind, resource }) => resource === sentry.resource && startsReplicas[kind] && !blocked.has(id),
    ),
  )
}

const pollMs = 500
const callMs = 3_000
/** CometBFT takes several seconds to dial its peers and to request the first blocks. */
const leastStallMs = 10_000

/**
 * Waits until a sentry has a block that is newer than the plan, and returns whether one has. Gives up at `untilMs`, or
 * earlier if the sentries make no progress: their chain may need the waiting signer.
 */
export async function awaitCatchUp(
  { changeContext, plan, situation }: ChangeFacts,
  sentries: readonly Holder[],
  untilMs: number,
): Promise<boolean> {
  const { target, clock, signal } = changeContext
  const workloads = plan.rendered.workloads.filter(({ resource }) => sentries.some((one) => one.resource === resource))
  const heights = new Map<string, number>()
  let giveUpAtMs = clock.nowMs() + longestCheckMs
  const hasCaughtUp = async (node: Witness) => {
    const head = await sourceOf(node.spec).head(node)
    if (head.state === 'silent') return false
    if (head.height !== heights.get(node.name))
      giveUpAtMs = clock.nowMs() + Math.max(leastStallMs, watchMsOf(node.spec))
    heights.set(node.name, head.height)
    const isRecent = head.timeSeconds === undefined || head.timeSeconds * 1_000 >= situation.observation.atMs
    return isRecent && (await askIsSyncing(node)) === false
  }
  while (clock.nowMs() < Math.min(untilMs, giveUpAtMs)) {
    const nodes = nodeWitnessesOf(changeContext, workloads, await target.observe({ isQuick: true, signal }))
    if ((await Promise.all(nodes.map((node) => hasCaughtUp({ ...node, callMs })))).includes(true)) return true
    await clock.sleep({ ms: pollMs, signal })
  }
  return false
}
