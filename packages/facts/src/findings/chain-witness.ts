import { isCometBft } from '../ask/cosmos-upgrade.ts'
import { askVoters } from '../ask/described-node.ts'
import type { AskedNode, Head } from '../ask/node-report.ts'
import { sourceOf } from '../ask/node-source.ts'
import type { NodeContext } from '../ask/replica-call.ts'
import { answeringNodes, type ChainFacts } from '../judge/chain-facts.ts'
import { phaseOf } from '../judge/node-phase.ts'
import type { ObservedChain } from './ask-chains.ts'

export interface WitnessContext extends NodeContext {
  /** All chains of the stack. */
  readonly chains: readonly ObservedChain[]
  readonly callMs?: number
}

/** A node that knows the current state of a CometBFT chain, and can therefore be asked about its validators. */
export interface Witness {
  readonly node: AskedNode
  readonly head: Omit<Head, 'state'>
  readonly voters?: ChainFacts['voters']
}

const networkOf = ({ facts }: ObservedChain) => answeringNodes(facts)[0]?.status.network

/** Lists the witnesses of a chain, the most current first. A node that lacks even one block may have missed a jailing. */
export async function findWitnesses(
  context: WitnessContext,
  chain: ObservedChain,
  recordedNetwork: string | undefined,
): Promise<readonly Witness[]> {
  const own = findStackWitness(context, chain, recordedNetwork)
  if (own !== undefined && own.head.height >= (chain.facts.referenceHeight ?? 0)) return [own]
  return [await findReferenceWitness(context, chain), own].filter((witness) => witness !== undefined)
}

/**
 * Returns the highest node of the stack that follows the chain's network. It may belong to another component, such as a
 * sentry, because a node that is behind knows only the past. Returns `undefined` if the network is ambiguous.
 * `recordedNetwork` applies while none of the chain's own nodes answers.
 */
export function findStackWitness(
  context: WitnessContext,
  chain: ObservedChain,
  recordedNetwork: string | undefined,
): Witness | undefined {
  const own = networkOf(chain) ?? recordedNetwork
  const related = context.chains.filter((one) => isCometBft(one.spec) && (own === undefined || networkOf(one) === own))
  const witnesses = related.flatMap(({ component, spec, facts }) =>
    answeringNodes(facts)
      .filter((node) => phaseOf(node, { facts, spec }) === 'following')
      .map(({ ordinal, status: { height, network, headTimestampSeconds: timeSeconds } }) => ({
        node: { ...context, component, spec, ordinal },
        head: { height, network, timeSeconds },
        voters: facts.voters,
      })),
  )
  if (new Set(witnesses.map(({ head }) => head.network)).size > 1) return undefined
  return witnesses.toSorted((one, other) => other.head.height - one.head.height)[0]
}

/**
 * Returns the first of the chain's references that answers. A lone validator that is down or behind has no other witness,
 * just when it is closest to being jailed.
 */
export async function findReferenceWitness(
  context: WitnessContext,
  chain: ObservedChain,
): Promise<Witness | undefined> {
  const { component, spec, facts } = chain
  if (facts.uncompared !== undefined && networkOf(chain) !== undefined) return undefined
  const responses = [spec.reference ?? []].flat().map(async (reference): Promise<readonly Witness[]> => {
    const node = { ...context, component, spec, ordinal: 0, reference }
    const head = await sourceOf(spec).head(node)
    return head.state === 'answered' ? [{ node, head }] : []
  })
  const [first] = (await Promise.all(responses)).flat()
  return first && { ...first, voters: await askVoters(first.node, first.head.height) }
}
