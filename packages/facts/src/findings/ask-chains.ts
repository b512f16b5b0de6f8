import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import type { NamedNode } from '../ask/chain-spec.ts'
import { unknownFork } from '../ask/next-fork.ts'
import type { NodeContext } from '../ask/replica-call.ts'
import { type ChainFacts, collectChainFacts } from '../judge/chain-facts.ts'
import type { NodeBaseline } from '../judge/node-baseline.ts'

/** The nodes of one chain of a release at one time. */
export interface ObservedChain {
  readonly component: string
  readonly resource: string
  readonly spec: ChainGateSpec
  readonly facts: ChainFacts
  /** Maps the name of each node to its earlier state. */
  readonly before?: Readonly<Record<string, NodeBaseline>> | undefined
  /** Forks ahead that only one of the clients of a node knows, in words. */
  readonly unknownForks?: readonly string[] | undefined
  /** Whether its height has grown between two looks. */
  readonly isAdvancing?: boolean
  /** Ordinals of the nodes that are behind, and have added no block although they had the time. */
  readonly standing?: readonly number[] | undefined
  /** Ordinals of the nodes in a long sync that have added blocks. */
  readonly advancing?: readonly number[] | undefined
}

/** A chain with the nodes that can be asked now. */
export interface NamedChain extends Pick<ObservedChain, 'component' | 'resource' | 'spec'> {
  readonly nodes: readonly NamedNode[]
}

export interface ChainQuery extends NodeContext {
  readonly chains: readonly NamedChain[]
  /** Time limit for each request, if it differs from the default. */
  readonly callMs?: number
}

/** Asks all nodes of some chains, once. */
export function askChains({ chains, ...look }: ChainQuery): Promise<ObservedChain[]> {
  return Promise.all(
    chains.map(async ({ component, resource, spec, nodes }) => {
      const replicas = nodes.toSorted((a, b) => a.ordinal - b.ordinal)
      const forks = replicas.map(async ({ name, ordinal }) =>
        spec.source === 'ethereum'
          ? unknownFork({ ...look, component, spec, name, ordinal }, look.clock.nowMs())
          : undefined,
      )
      const facts = await collectChainFacts({ ...look, component, spec, replicas })
      const unknownForks = (await Promise.all(forks)).filter((words) => words !== undefined)
      return { component, resource, spec, facts, unknownForks: unknownForks.length > 0 ? unknownForks : undefined }
    }),
  )
}
