import { leastQuorum } from '@windlass/interfaces/chain-requests'
import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { sourceOf } from '../ask/node-source.ts'
import { answeringNodes, type ChainFacts } from './chain-facts.ts'

/** Two nodes may have dialled each other, and then count each other twice. */
const connectionsPerSibling = 2

/**
 * Says whether Windlass sees enough of a network to blame it when the nodes get no blocks. That takes a reference, validators
 * without which no block can be made, or nodes that have no peers but each other.
 */
export function seesNetwork(facts: ChainFacts, spec: ChainGateSpec): boolean {
  if (!sourceOf(spec).hasStrangers || facts.referenceHeight !== undefined) return true
  const statuses = answeringNodes(facts).map(({ status }) => status)
  const { voters } = facts
  if (voters === undefined || spec.custom === undefined)
    return statuses.every(({ peers }) => peers.length <= connectionsPerSibling * (facts.nodes.length - 1))
  const total = sum(voters.map(({ power }) => power))
  const unseen = voters.every(({ id }) => id !== undefined)
    ? voters
        .filter(({ id, isSigning }) => isSigning !== false && !statuses.some(({ custom }) => custom?.id === id))
        .map(({ power }) => power)
    : [total - sum(statuses.map(({ custom }) => custom?.power ?? 0))]
  // Each silent node is taken for one of these validators, beginning with the weakest.
  const ofStrangers = unseen.toSorted((a, b) => a - b).slice(facts.nodes.length - statuses.length)
  return sum(ofStrangers) < leastQuorum(spec.custom.quorum, total)
}

function sum(powers: readonly number[]): number {
  return powers.reduce((total, power) => total + power, 0)
}
