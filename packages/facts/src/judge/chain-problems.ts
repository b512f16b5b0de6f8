import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { AnyNodeStatus } from '@windlass/interfaces/node-status'
import { sourceOf } from '../ask/node-source.ts'
import {
  type AnsweringNode,
  answeringNodes,
  type ChainFacts,
  type ChainProgress,
  isOutvoted,
  type NodeFacts,
} from './chain-facts.ts'
import { chainSpanMs } from './chain-times.ts'
import type { GateState } from './gate-state.ts'
import { bestHeightOf, compareChains } from './same-hash.ts'
import { seesNetwork } from './sees-network.ts'

export interface NetworkStall {
  readonly height: number
  /** Observed time without a block. */
  readonly forMs: number
  /** These are the names of the nodes that answer. */
  readonly nodes: readonly string[]
  /** If this is false, the network may well make blocks that these nodes do not get. */
  readonly isOfNetwork: boolean
}

function extentOfStall(facts: ChainFacts, spec: ChainGateSpec): Pick<NetworkStall, 'nodes' | 'isOfNetwork'> {
  return { nodes: answeringNodes(facts).map(({ name }) => name), isOfNetwork: seesNetwork(facts, spec) }
}

/**
 * Detects that no blocks arrive: all nodes that answer (at least two, unless there is only
 * one) are on one chain whose head has not moved for long. If a node stands still or forks while others advance, that
 * is no stall.
 */
export function findStall(progress: ChainProgress, spec: ChainGateSpec): NetworkStall | undefined {
  const forMs = progress.watchedMs - progress.bestAdvancedAtMs
  if (forMs < chainSpanMs('stall', spec) || !onOneChain(progress.latest, spec)) return undefined
  return { height: progress.bestHeight ?? 0, forMs, ...extentOfStall(progress.latest, spec) }
}

/** Nodes may make the next block this long before its time. */
const futureMs = 15_000
/** Other chains allow for more: Bitcoin for two hours. */
const customFutureMs = 3 * 3_600_000

/**
 * Detects a stall from one snapshot: the newest block of all nodes is too old, or in the future, because a clock was set
 * back. Only valid for a network that should have been running all along; a network that was just started has an old head
 * too.
 */
export function stallAtOneLook(facts: ChainFacts, spec: ChainGateSpec): NetworkStall | undefined {
  const nodes = answeringNodes(facts)
  const height = Math.max(0, ...nodes.map((node) => node.status.height))
  const forMs = headAgeMs(facts)
  if ((height === 0 && !spec.custom) || forMs === undefined || !onOneChain(facts, spec)) return undefined
  const isTimely = forMs > -(spec.custom ? customFutureMs : futureMs)
  return isTimely && forMs < chainSpanMs('stall', spec) ? undefined : { height, forMs, ...extentOfStall(facts, spec) }
}

/** Age of the newest block of all nodes; undefined if none says it. */
export function headAgeMs(facts: ChainFacts): number | undefined {
  const times = answeringNodes(facts).flatMap(({ status }) => status.headTimestampSeconds ?? [])
  return times.length === 0 ? undefined : facts.atMs - Math.max(...times) * 1000
}

function onOneChain(facts: ChainFacts, spec: ChainGateSpec): boolean {
  const nodes = answeringNodes(facts)
  if (nodes.length === 0 || nodes.length < Math.min(2, facts.nodes.length)) return false
  // In its first sync an execution client keeps its old head for hours, while the network advances.
  if (nodes.every(({ status }) => status.beacon?.isUnverified)) return false
  if (nodes.every(({ status }) => (status.custom?.missingBlocks ?? 0) > spec.maxLagBlocks)) return false
  // Others may make the blocks, and nodes without peers cannot see them.
  if (sourceOf(spec).hasStrangers && nodes.every(({ status }) => status.peers.length < spec.minPeers)) return false
  // Nodes that a reference node or their peers have left behind are stuck by themselves.
  if (isLeftBehind(facts) || isOutvoted(facts)) return false
  return nodes.every((node) => compareChains(node, nodes) === 'agrees')
}

/** Whether the reference node has newer blocks than all nodes that answer. */
export function isLeftBehind(facts: ChainFacts): boolean {
  return answeringNodes(facts).every((node) => referenceLagOf(node, facts) > 0)
}

function referenceLagOf({ reference, status }: AnsweringNode, { referenceHeight = 0 }: ChainFacts): number {
  return reference?.lagBlocks ?? referenceHeight - status.height
}

export function describeStall(stall: NetworkStall): string {
  const who = stall.nodes.length === 1 ? 'the only node' : `any of the ${stall.nodes.length} nodes that answer`
  const seconds = Math.round(stall.forMs / 1000)
  if (!stall.isOfNetwork && seconds >= 0)
    return `${stall.nodes.join(', ')} ${stall.nodes.length === 1 ? 'gets' : 'get'} no blocks after height ${stall.height}; without a \`reference\` that answers on the same chain, Windlass cannot tell whether the network makes any`
  if (stall.height === 0 && seconds > 86_400) return `the network is stalled at height 0: there is no block on ${who}`
  if (seconds < 0)
    return `the network is stalled at height ${stall.height}: that block is ${-seconds} s in the future, so a clock was set back`
  return `the network is stalled at height ${stall.height}: no block for ${seconds} s on ${who}`
}

/** Whether the peers of a node are those of other operators, because its stack has too few. */
export function seeksStrangers({ nodes }: ChainFacts, spec: ChainGateSpec): boolean {
  return sourceOf(spec).hasStrangers && nodes.length <= spec.minPeers
}

/** Slots in a row that may stay empty on a healthy network. They count as distance, although no block is missing. */
const emptySlots = 3

/**
 * Why a node does not follow its network yet, by its own words and those of the reference node:
 * if all nodes of a stack are behind, their heads do not show it.
 */
export function behindNetwork(node: AnsweringNode, facts: ChainFacts, spec: ChainGateSpec): string | undefined {
  const { name, status, notReady } = node
  const { distanceSlots = 0, isUnverified = false } = status.beacon ?? {}
  const { missingBlocks = 0 } = status.beacon ?? status.custom ?? {}
  if (missingBlocks > spec.maxLagBlocks)
    return `${name} is at ${status.height} and has yet to fetch ${missingBlocks.toLocaleString('en')} blocks`
  const lagBlocks = referenceLagOf(node, facts)
  if (lagBlocks > spec.maxLagBlocks)
    return `${name} is at ${status.height}, ${lagBlocks} blocks behind the reference node`
  if (distanceSlots > spec.maxLagBlocks + emptySlots)
    return `${name} is at ${status.height}, ${distanceSlots} slots behind its network`
  if (!isUnverified) return undefined
  return [`the execution client of ${name} has not verified the newest blocks`, ...notReady].join('; ')
}

/**
 * Why a node cannot be relied on while another one is replaced. Windlass's own node knows by itself whether it is ready;
 * others call themselves ready as soon as they answer.
 */
export function whyNotServing(node: NodeFacts, facts: ChainFacts, spec: ChainGateSpec): string | undefined {
  if (node.state === 'silent') return `${node.name} does not answer: ${node.reason}`
  if (sourceOf(spec).knowsReadiness) return undefined
  if (node.status.peers.length < spec.minPeers)
    return `${node.name} has ${node.status.peers.length} of at least ${spec.minPeers} peers`
  const nodes = answeringNodes(facts)
  if (compareChains(node, nodes) === 'diverges')
    return `${node.name} has other blocks than ${node.reference ? 'the reference node' : 'the others'}`
  const lag = bestHeightOf(nodes) - node.status.height
  if (lag > spec.maxLagBlocks) return `${node.name} is ${lag} blocks behind the best head`
  return behindNetwork(node, facts, spec)
}

/** Says that a node has marked blocks as invalid which others may hold, since they are ahead of it or on another branch. */
export function whyRejecting({ name, status }: AnsweringNode, facts: ChainFacts): string | undefined {
  const top = status.custom?.rejectedHeight
  if (top === undefined) return undefined
  const mayHold = (other: AnsweringNode) =>
    other.status.height >= top && (top > status.height || other.hashes[top] !== status.headHash)
  if (!answeringNodes(facts).some((other) => other.name !== name && mayHold(other))) return undefined
  return `${name} refuses the blocks of the others: it is at height ${status.height} with ${status.peers.length} peers, and has marked a branch up to height ${top} as invalid`
}

type BlockRefusal = NonNullable<AnyNodeStatus['lastRefusal']>

/** Two groups of nodes that hold different blocks because one refuses a block of the other: their rules differ. */
export interface RuleConflict {
  readonly height: number
  /** The smaller group; of two equal ones, the one with the node that was just replaced. */
  readonly minority: readonly AnsweringNode[]
  readonly majority: readonly AnsweringNode[]
  readonly refusal: BlockRefusal
  readonly refusedBy: AnsweringNode
}

/**
 * Finds a block that one node refused and that is canonical on others, or a node that reports that most of its peers
 * are on a chain that it refuses. Waiting solves neither. A refused block that no node holds is ignored.
 */
export function findRuleConflict(facts: ChainFacts, suspects: readonly number[]): RuleConflict | undefined {
  const nodes = answeringNodes(facts)
  for (const refusedBy of nodes) {
    const refusal = refusedBy.status.lastRefusal
    if (!refusal) continue
    const { height } = refusal
    const rest = nodes.filter((node) => node !== refusedBy)
    if (isOutvoted(facts)) return { height, minority: nodes, majority: [], refusal, refusedBy }
    if (refusedBy.status.outvoted) return { height, minority: [refusedBy], majority: rest, refusal, refusedBy }
    const holders = rest.filter((node) => node.hashes[height] === refusal.hash)
    if (holders.length === 0 || refusedBy.hashes[height] === refusal.hash) continue
    const others = nodes.filter((node) => !holders.includes(node))
    const suspected = (side: readonly AnsweringNode[]) => side.some((node) => suspects.includes(node.ordinal))
    const holdersAreFew = holders.length < others.length || (holders.length === others.length && suspected(holders))
    const [minority, majority] = holdersAreFew ? [holders, others] : [others, holders]
    return { height, minority, majority, refusal, refusedBy }
  }
  return undefined
}

export function judgeRefusals(progress: ChainProgress, spec: ChainGateSpec, suspects: readonly number[]): GateState {
  const conflict = findRuleConflict(progress.latest, suspects)
  if (!conflict) return { state: 'pass', reason: 'no canonical block is rejected' }
  const { height, minority, refusal, refusedBy } = conflict
  const names = minority.map((node) => node.name).join(', ')
  const finding = `${refusedBy.name} rejects block ${refusal.hash} (${refusal.reason}: ${refusal.detail})`
  const forMs = progress.watchedMs - (progress.conflictSinceMs ?? progress.watchedMs)
  const state = forMs < chainSpanMs('conflict', spec) ? 'waiting' : 'fail'
  return { state, reason: `${names} left the chain at height ${height}: ${finding}` }
}
