import type { ChainGateSpec } from '@windlass/target/gate-spec'
import { countsPower } from '../plan/chain-gate.ts'
import type { ChainFacts } from './chain-facts.ts'
import { whyNotServing } from './chain-problems.ts'
import { lackOfPower, powerOf } from './voting-power.ts'

/**
 * Says why a chain cannot spare a node now; `undefined` if it can. `quorum` is the number of other nodes that must serve,
 * unless voting power decides. The state is `fail` if the return of other nodes would not help.
 */
export function whyNeeded(
  chain: { readonly facts: ChainFacts; readonly spec: ChainGateSpec },
  { ordinal, name, quorum }: { readonly ordinal: number; readonly name: string; readonly quorum: number },
): { readonly state: 'waiting' | 'fail'; readonly reason: string } | undefined {
  const { facts, spec } = chain
  const own = facts.nodes.find((node) => node.ordinal === ordinal)
  // Most programs count as ready on a wrong chain. Replacing such a node interrupts nothing, and may be the remedy.
  if (own?.state === 'answers' && whyNotServing(own, facts, spec)) return undefined
  if (countsPower(spec) && quorum > 0) {
    const lack = own && powerOf(own) === 0 ? undefined : lackOfPower(chain, [ordinal])
    if (lack === undefined) return undefined
    const state = lackOfPower(chain, [ordinal], true) === undefined ? 'waiting' : 'fail'
    return { state, reason: `the chain would halt without ${name}: ${lack}` }
  }
  const others = facts.nodes.filter((node) => node !== own)
  const problems = others.flatMap((node) => whyNotServing(node, facts, spec) ?? [])
  const serving = others.length - problems.length
  if (serving >= quorum) return undefined
  return {
    state: 'waiting',
    reason: [`${serving} of ${quorum} other replicas that must serve answer`, ...problems].join('; '),
  }
}
