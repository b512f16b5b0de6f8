import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { sourceOf } from '../ask/node-source.ts'
import { type AnsweringNode, answeringNodes, type NodeFacts } from '../judge/chain-facts.ts'
import { behindNetwork, isLeftBehind, whyRejecting } from '../judge/chain-problems.ts'
import { describeOldHead, hasOldHead, missingOf, type NodeView, networkHeightOf, phaseOf } from '../judge/node-phase.ts'
import { bestHeightOf, compareChains } from '../judge/same-hash.ts'
import { whyNotSigning } from '../judge/voting-power.ts'
import type { ObservedChain } from './ask-chains.ts'
import type { NodeFinding } from './node-finding.ts'

export type NodeProblem = Pick<NodeFinding, 'cause' | 'facts' | 'likely'>

interface Network {
  readonly chain: ObservedChain
  /** The limits that apply to its nodes. */
  readonly spec: ChainGateSpec
  readonly isStalled: boolean
}

/** A node beside the others of its chain. */
interface Standing extends Network {
  readonly node: AnsweringNode
  readonly phase: ReturnType<typeof phaseOf>
  readonly comparison: ReturnType<typeof compareChains>
  readonly lagBlocks: number
}

/** The problems that a node can have. Each one may explain those after it, so only the first is reported. */
const problems = [
  lacksPeers,
  rejectsBlocks,
  standsStill,
  syncsFirstTime,
  lagsBehindPeers,
  hasOtherBlocks,
  lagsBehindNetwork,
]

/** Returns the problem of a node that answers, if it has one. */
export function nodeProblem(node: AnsweringNode, network: Network): NodeProblem | undefined {
  const nodes = answeringNodes(network.chain.facts)
  const standing = {
    ...network,
    node,
    phase: phaseOf(node, viewOf(node, network.chain)),
    comparison: compareChains(node, nodes),
    lagBlocks: bestHeightOf(nodes) - node.status.height,
  }
  for (const problemOf of problems) {
    const problem = problemOf(standing)
    if (problem !== undefined) return problem
  }
  return undefined
}

function lacksPeers({ node, spec, chain: { facts } }: Standing): NodeProblem | undefined {
  const { height, peers } = node.status
  if (peers.length >= spec.minPeers) return undefined
  const explained = node.notReady.length > 0 ? `. It says: ${node.notReady.join('; ')}` : ''
  const cutOff = isLeftBehind(facts) ? `. It is cut off: its network has reached ${networkHeightOf(facts)}` : ''
  const counted = `with ${peers.length} of at least ${spec.minPeers} peers`
  return {
    cause: 'cannot-peer',
    facts: `${node.name} cannot peer: it runs, at height ${height}, ${counted}${cutOff}${explained}`,
  }
}

function rejectsBlocks({ node, chain }: Standing): NodeProblem | undefined {
  const why = whyRejecting(node, chain.facts)
  return why === undefined ? undefined : { cause: 'forked', facts: why }
}

function standsStill({ node, phase, comparison, chain: { facts, spec } }: Standing): NodeProblem | undefined {
  if (phase !== 'standing-still' || comparison === 'diverges') return undefined
  const { name, status } = node
  const peers = spec.custom?.requests.peers ? ` with ${status.peers.length} peers` : ''
  return {
    cause: 'stands-still',
    facts: `${name} stands still at height ${status.height}${peers}, while its network has reached ${status.height + missingOf(node, facts)}`,
  }
}

/** Says what is known about the progress of a first sync; undefined if the node was not watched for long enough. */
function syncsFirstTime({ node, phase, comparison, chain: { facts, advancing } }: Standing): NodeProblem | undefined {
  if (phase !== 'first-sync' || comparison === 'diverges') return undefined
  const { name, ordinal, status } = node
  const missing = `${missingOf(node, facts).toLocaleString('en')} blocks are missing`
  if (status.custom && status.height === 0)
    return {
      cause: 'behind',
      facts: `${name} has no block yet, as during a state sync; ${missing}`,
      likely: 'It fetches headers or a snapshot. Only its log shows whether that advances.',
    }
  if (!advancing?.includes(ordinal)) return undefined
  return {
    cause: 'behind',
    facts: `${name} syncs and advances: it is at height ${status.height}, and ${missing}`,
    likely: 'It is new or was away for long, and needs time to fetch the chain.',
  }
}

function lagsBehindPeers({ node, spec, comparison, lagBlocks }: Standing): NodeProblem | undefined {
  if (lagBlocks <= spec.maxLagBlocks) return undefined
  // Only Windlass's own node reports why it has forked. Any other node with diverging blocks must not be reported as merely behind.
  if (comparison === 'diverges' && !sourceOf(spec).knowsReadiness) return undefined
  const { height, peers } = node.status
  const where = `it is at height ${height} with ${peers.length} peers, ${lagBlocks} blocks behind the best head`
  return { cause: 'behind', facts: `${node.name} does not keep up: ${where}` }
}

function hasOtherBlocks({ node, comparison }: Standing): NodeProblem | undefined {
  if (comparison === 'agrees') return undefined
  const others = node.reference ? 'the reference node' : 'the other nodes'
  return { cause: 'diverged', facts: `${node.name} has other blocks than ${others}` }
}

function lagsBehindNetwork({ node, spec, chain, phase, isStalled }: Standing): NodeProblem | undefined {
  if (isStalled) return undefined
  const { facts } = chain
  const old = phase !== 'following' && hasOldHead(node, viewOf(node, chain)) ? describeOldHead(node, facts) : undefined
  const behind = behindNetwork(node, facts, spec) ?? old ?? whyNotSigning(node, facts)
  return behind === undefined ? undefined : { cause: 'behind', facts: behind }
}

export function viewOf({ ordinal }: NodeFacts, { facts, spec, standing, isAdvancing }: ObservedChain): NodeView {
  return { facts, spec, motion: standing?.includes(ordinal) ? 'still' : isAdvancing ? 'advances' : undefined }
}
