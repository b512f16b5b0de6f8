import { leastQuorum } from '@windlass/interfaces/chain-requests'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { countsPower } from '../ask/chain-spec.ts'
import { signedBlocks, type Voter } from '../ask/described-node.ts'
import { type AnsweringNode, answeringNodes, type ChainFacts, type NodeFacts } from './chain-facts.ts'
import { headAgeMs, stallAtOneLook, whyNotServing } from './chain-problems.ts'

export function powerOf(node: NodeFacts): number | undefined {
  return node.state === 'answers' ? node.status.custom?.power : undefined
}

export interface AskedChain {
  readonly facts: ChainFacts
  readonly spec: ChainGateSpec
}

export function voterOf({ status }: AnsweringNode, { voters }: ChainFacts): Voter | undefined {
  return voters?.find(({ id }) => id !== undefined && id === status.custom?.id)
}

/** Says that a validator is missing from the last blocks; undefined for one that signs, and for other nodes. */
export function whyNotSigning(node: AnsweringNode, facts: ChainFacts): string | undefined {
  return voterOf(node, facts)?.isSigning === false
    ? `${node.name} has voting power, but signed none of the last ${signedBlocks} blocks`
    : undefined
}

/** Says why the power of a node does not count. One that signs the newest blocks counts, whatever else is wrong with it. */
export function whyNotVoting(node: NodeFacts, chain: AskedChain): string | undefined {
  const { facts, spec } = chain
  if (node.state === 'silent') return whyNotServing(node, facts, spec)
  if (voterOf(node, facts)?.isSigning && !isBlockOverdue(chain)) return undefined
  return whyNotServing(node, facts, spec) ?? whyNotSigning(node, facts)
}

/** The time in a block may be that of the block before it, and a round may fail. */
const overdueBlocks = 5
const leastOverdueMs = 15_000

export function isBlockOverdue({ facts, spec }: AskedChain): boolean {
  return (headAgeMs(facts) ?? 0) > Math.max(leastOverdueMs, overdueBlocks * spec.blockTimeSeconds * 1_000)
}

/** Whether a chain has stopped making blocks. A lack of power alone does not prove that, because it assumes the worst. */
export function hasHalted(chain: AskedChain): boolean {
  const { facts, spec } = chain
  const lacksPower = facts.voters !== undefined && lackOfPower(chain, []) !== undefined
  if (headAgeMs(facts) === undefined) return lacksPower
  return isBlockOverdue(chain) && (lacksPower || stallAtOneLook(facts, spec) !== undefined)
}

/** Whether the nodes with these ordinals are all the validators of their chain. A silent one may be any validator. */
export function hasAllPower({ nodes, voters = [] }: ChainFacts, ordinals: readonly number[]): boolean {
  const chosen = nodes.filter(({ ordinal }) => ordinals.includes(ordinal))
  if (powerOfAll(chosen) >= sum(voters.map(({ power }) => power))) return true
  const isNamed = voters.every(({ id }) => id !== undefined)
  return (
    isNamed && chosen.length === nodes.length && chosen.filter((node) => powerOf(node) !== 0).length >= voters.length
  )
}

/** The voting power of nodes; a key counts once, however many of them have it. */
function powerOfAll(nodes: readonly NodeFacts[]): number {
  const keyOf = (node: NodeFacts) => (node.state === 'answers' && node.status.custom?.id) || node.ordinal
  return sum([...new Map(nodes.map((node) => [keyOf(node), powerOf(node)])).values()])
}

/**
 * Why the chain makes no blocks without the nodes `leaving`, in words; undefined if it does, or its quorum is no share of
 * voting power. With `isHopeful`, all other nodes of the release count, whatever their present state.
 */
export function lackOfPower(
  { facts, spec }: AskedChain,
  leaving: readonly number[],
  isHopeful = false,
): string | undefined {
  if (spec.custom === undefined || !countsPower(spec)) return undefined
  const { voters } = facts
  if (voters === undefined) return isHopeful ? undefined : 'no node says how much voting power the chain has'
  const nodes = answeringNodes(facts)
  const isSilent = ({ state, ordinal }: NodeFacts) => state === 'silent' && !leaving.includes(ordinal)
  if (isHopeful && facts.nodes.some(isSilent)) return undefined
  const problemOf = (node: NodeFacts) => whyNotVoting(node, { facts, spec })
  const staying = facts.nodes.filter(({ ordinal }) => !leaving.includes(ordinal))
  const voting = staying.filter((node) => isHopeful || problemOf(node) === undefined)
  const total = sum(voters.map(({ power }) => power))
  const isNamed = voters.every(({ id }) => id !== undefined)
  const foreign = voters.filter(({ id }) => !nodes.some(({ status }) => status.custom?.id === id))
  const others = isNamed
    ? foreign.flatMap(({ power, isSigning }) => (isSigning === false ? [] : power))
    : [Math.max(0, total - sum(nodes.map(powerOf)))]
  // A node that does not answer may be any of the other validators: assume the strongest.
  const remaining = sum([
    powerOfAll(voting),
    ...others.toSorted((a, b) => b - a).slice(facts.nodes.length - nodes.length),
  ])
  const needed = leastQuorum(spec.custom.quorum, total)
  if (remaining >= needed) return undefined
  const absent = isNamed ? foreign.filter(({ isSigning }) => isSigning === false).flatMap(({ id }) => id ?? []) : []
  return [
    `validators with ${remaining} of ${total} voting power remain, and the chain needs ${needed}`,
    ...staying.flatMap((node) => (voting.includes(node) || powerOf(node) === 0 ? [] : (problemOf(node) ?? []))),
    ...(absent.length > 0 && absent.length <= namedVoters
      ? [`the last blocks lack the signature of ${absent.join(', ')}`]
      : []),
  ].join('; ')
}

const namedVoters = 3

function sum(powers: readonly (number | undefined)[]): number {
  return powers.reduce<number>((total, power = 0) => total + power, 0)
}
