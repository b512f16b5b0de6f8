import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { answeringNodes, type ChainFacts, type ChainProgress, type NodeFacts } from '../judge/chain-facts.ts'
import { whyNotServing } from '../judge/chain-problems.ts'
import { chainSpanMs } from '../judge/chain-times.ts'
import { followChain } from '../judge/follow-chain.ts'
import { networkHeightOf } from '../judge/node-phase.ts'
import { compareChains } from '../judge/same-hash.ts'
import { judgeReturn } from './judge-return.ts'

export interface NodeReadiness {
  /** `undecided` means that the checks have just begun, and the node has neither passed nor failed them. */
  readonly state: 'ready' | 'not-ready' | 'undecided'
  readonly reason: string
  /** The number of looks in a row at which a node that is not ready has passed its gate. */
  readonly passes: number
}

export interface ChainReadiness {
  readonly progress: ChainProgress
  /** The readiness of each node, by node name. */
  readonly nodes: ReadonlyMap<string, NodeReadiness>
}

/** On a slow chain the gate waits for no block, so a node must pass this often to return without flapping. */
const passesWithoutBlocks = 3

/** Decides which nodes may get requests. A node becomes ready on a definite yes, and only a definite no removes it. Pure. */
export function judgeReadiness(
  before: ChainReadiness | undefined,
  facts: ChainFacts,
  spec: ChainGateSpec,
): ChainReadiness {
  const progress = followChain({ before: before?.progress, facts, spec })
  const followed = new Map(progress.nodes)
  const judge = (node: NodeFacts): NodeReadiness => {
    const known = before?.nodes.get(node.name)
    const fault = definiteFault(node, facts, spec)
    if (fault !== undefined) {
      // The progress of the node is reset, so that only blocks added after its recovery count.
      followed.delete(node.ordinal)
      return { state: 'not-ready', reason: fault, passes: 0 }
    }
    if (hasLostDispute(node, progress, spec))
      return {
        state: 'not-ready',
        reason: `${node.name} stands still on another branch than the reference node`,
        passes: 0,
      }
    const unseen = node.state === 'silent' && `${node.name} was ready, and cannot be asked now: ${node.reason}`
    if (known?.state === 'ready')
      return { ...known, reason: unseen || `${node.name} is neither behind nor known to be forked` }
    const { state, reason } = judgeReturn({ progress, spec, ordinal: node.ordinal })
    const passes = state === 'pass' ? (known?.passes ?? 0) + 1 : 0
    if (passes >= (spec.observeBlocks > 0 ? 1 : passesWithoutBlocks)) return { state: 'ready', reason, passes }
    return {
      state: known?.state ?? 'undecided',
      reason: passes > 0 ? `${reason}, but not for long yet` : reason,
      passes,
    }
  }
  const nodes = new Map(facts.nodes.map((node) => [node.name, judge(node)]))
  return { progress: { ...progress, nodes: followed }, nodes }
}

/**
 * Returns the nodes that must get no client requests, each with the reason: nodes that are not ready, and nodes in
 * `others` that were not checked. If no node is ready, the one with the highest block keeps serving. If none answers,
 * none is withdrawn.
 */
export function withdrawnNodes(
  { nodes, progress }: ChainReadiness,
  others: readonly { readonly name: string }[],
): ReadonlyMap<string, string> {
  const withdrawn = new Map(
    [...nodes].flatMap(([name, { state, reason }]) => (state === 'not-ready' ? [[name, reason]] : [])),
  )
  if (withdrawn.size === nodes.size) {
    const [best] = answeringNodes(progress.latest).toSorted((one, other) => other.status.height - one.status.height)
    if (best === undefined) return new Map()
    withdrawn.delete(best.name)
  }
  for (const { name } of others) if (!nodes.has(name)) withdrawn.set(name, 'it is not ready')
  return withdrawn
}

/** Whether the nodes differ without a majority or a reference node, so that nobody knows which side is wrong. */
export function isSplit(facts: ChainFacts): boolean {
  const nodes = answeringNodes(facts)
  return nodes.every((node) => !node.reference && compareChains(node, nodes) === 'diverges')
}

/** A node keeps the benefit of the doubt only while its own branch advances. */
function hasLostDispute(node: NodeFacts, { nodes, watchedMs }: ChainProgress, spec: ChainGateSpec): boolean {
  if (node.state === 'silent' || (node.dispute?.lagBlocks ?? 0) <= spec.maxLagBlocks) return false
  return watchedMs - (nodes.get(node.ordinal)?.advancedAtMs ?? watchedMs) >= chainSpanMs('standstill', spec)
}

/** Only silence, another branch, unverified blocks and known newer blocks count. Missing peers and an old head also occur when the whole chain stalls. */
function definiteFault(node: NodeFacts, facts: ChainFacts, spec: ChainGateSpec): string | undefined {
  const nodes = answeringNodes(facts)
  // If every node refuses the judge, its own login is at fault.
  const isJudgeBlind = !spec.external || nodes.length === 0
  if (node.state === 'silent') return node.isUnseen && isJudgeBlind ? undefined : whyNotServing(node, facts, spec)
  const isForked = compareChains(node, nodes) === 'diverges'
  if (isForked && isSplit(facts)) return undefined
  const { missingBlocks = 0 } = node.status.custom ?? node.status.beacon ?? {}
  const isBehind = Math.max(missingBlocks, networkHeightOf(facts) - node.status.height) > spec.maxLagBlocks
  const isUnverified = node.status.beacon?.isUnverified && nodes.some(({ status }) => !status.beacon?.isUnverified)
  return isForked || isBehind || isUnverified ? whyNotServing(node, facts, { ...spec, minPeers: 0 }) : undefined
}
