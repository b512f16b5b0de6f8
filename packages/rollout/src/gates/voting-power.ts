import { leastQuorum } from '@windlass/contract/chain-requests'
import type { ChainGateSpec } from '@windlass/target/gate-spec'
import { countsPower } from '../plan/chain-gate.ts'
import { type AnsweringNode, answeringNodes, type ChainFacts, type NodeFacts } from './chain-facts.ts'
import { whyNotServing } from './chain-problems.ts'
import { signedBlocks } from './nodes/described-node.ts'

export function powerOf(node: NodeFacts): number | undefined {
  return node.state === 'answers' ? node.status.custom?.power : undefined
}

/** Says that a validator is missing from the last blocks; undefined for one that signs, and for other nodes. */
export function whyNotSigning({ name, status }: AnsweringNode, { voters }: ChainFacts): string | undefined {
  const voter = voters?.find(({ id }) => id !== undefined && id === status.custom?.id)
  return voter?.isSigning === false
    ? `${name} has voting power, but signed none of the last ${signedBlocks} blocks`
    : undefined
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
  { facts, spec }: { readonly facts: ChainFacts; readonly spec: ChainGateSpec },
  leaving: readonly number[],
  isHopeful = false,
): string | undefined {
  if (spec.custom === undefined || !countsPower(spec)) return undefined
  const { voters } = facts
  if (voters === undefined) return isHopeful ? undefined : 'no node says how much voting power the chain has'
  const nodes = answeringNodes(facts)
  const isSilent = ({ state, ordinal }: NodeFacts) => state === 'silent' && !leaving.includes(ordinal)
  if (isHopeful && facts.nodes.some(isSilent)) return undefined
  const problemOf = (node: NodeFacts) =>
    whyNotServing(node, facts, spec) ?? (node.state === 'answers' ? whyNotSigning(node, facts) : undefined)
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
