import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { ChainProgress } from '../judge/chain-facts.ts'
import { whyNotServing } from '../judge/chain-problems.ts'
import type { GateState } from '../judge/gate-state.ts'
import { judgeChain } from '../judge/judge-chain.ts'
import { type NodeBaseline, whyPowerLost } from '../judge/node-baseline.ts'
import { hadKeyIn, keyedNodes, whySharingKey } from '../judge/shared-keys.ts'

/**
 * Judges a node as the gate of a rolling update does after replacing it. What a release would list as not verified, such as a
 * long sync, does not pass here: another deployer knows only yes and no.
 */
export function judgeReturn(options: {
  readonly progress: ChainProgress
  readonly spec: ChainGateSpec
  readonly ordinal: number
  readonly before?: NodeBaseline | undefined
}): GateState {
  const { progress, spec, ordinal, before } = options
  const facts = progress.latest
  const { state, reason } = judgeChain({
    progress,
    spec,
    scope: { kind: 'replicas', ordinals: [ordinal], moved: [ordinal] },
    subjects: [ordinal],
    stalledNetwork: 'fail',
    turnoverMs: Number.POSITIVE_INFINITY,
  })
  const nodes = keyedNodes({ facts, spec })
  const node = nodes.find((one) => one.ordinal === ordinal)
  if (node === undefined) return { state, reason }
  const { id } = node.status.custom ?? {}
  const otherKey =
    before?.power && id !== before.id ? `${node.name} has the key ${id} instead of ${before.id}` : undefined
  const harm = whySharingKey(node, nodes, hadKeyIn()) ?? otherKey
  if (harm !== undefined) return { state: 'fail', reason: harm }
  if (state !== 'pass') return { state, reason }
  const problem = whyNotServing(node, facts, spec)
  if (problem !== undefined) return { state: 'waiting', reason: problem }
  const loss = whyPowerLost(node, before, { facts, spec })
  return loss === undefined ? { state, reason: `${node.name} follows the chain` } : { state: 'fail', reason: loss }
}
