import type { ObservedChain } from '@windlass/facts/ask-chains'
import { type AnsweringNode, answeringNodes } from '@windlass/facts/chain-facts'
import { networkHeightOf } from '@windlass/facts/node-phase'
import { isBlockOverdue, powerOf, whyNotVoting } from '@windlass/facts/voting-power'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'
import { readBaseline } from '../gates/baseline-record.ts'
import type { TargetContext } from '../store/target-context.ts'
import { observeChains } from './observe-chains.ts'

/** How a node stands at the end of a change that has not succeeded. */
export interface NodeStanding {
  readonly name: string
  readonly ordinal: number
  readonly resource: string
  readonly network: string | undefined
  /** This is missing if the node does not answer. */
  readonly height: number | undefined
  /** Whether it adds no blocks, although it lacks some or the next one is overdue. */
  readonly standsStill: boolean
  readonly isValidator: boolean
  readonly isVoting: boolean
}

/** A node that is catching up adds a block within this time. */
const motionMs = 2_000

/** Asks the nodes of a release, and asks a second time only if one seems to stand still. A probe shows neither. */
export async function findNodeStandings(
  context: TargetContext,
  release: { readonly rendered: Rendered; readonly observation: Observation },
): Promise<readonly NodeStanding[]> {
  const { target, clock, signal } = context
  const ask = async () => (await observeChains({ ...context, ...release })).filter(({ spec }) => !spec.external)
  let chains = await ask()
  if (chains.length === 0) return []
  const lateHeights = new Map(
    chains.flatMap((chain) =>
      answeringNodes(chain.facts)
        .filter((node) => isLate(node, chain))
        .map(({ name, status }) => [name, status.height] as const),
    ),
  )
  if (lateHeights.size > 0) {
    await clock.sleep({ ms: motionMs, signal })
    chains = await ask()
  }
  const { nodes: recorded = {} } = await readBaseline(target.records, signal)
  return chains.flatMap((chain) =>
    chain.facts.nodes.map((node) => {
      const { name, ordinal } = node
      const status = node.state === 'answers' ? node.status : undefined
      const standsStill = status !== undefined && lateHeights.get(name) === status.height
      const isValidator = (powerOf(node) ?? recorded[name]?.power ?? 0) > 0
      return {
        name,
        ordinal,
        resource: chain.resource,
        network: status?.network ?? recorded[name]?.network,
        height: status?.height,
        standsStill,
        isValidator,
        isVoting: isValidator && !standsStill && whyNotVoting(node, chain) === undefined,
      }
    }),
  )
}

function isLate({ status }: AnsweringNode, chain: ObservedChain): boolean {
  const { facts, spec } = chain
  // A development node may mine only on demand.
  return networkHeightOf(facts) - status.height > spec.maxLagBlocks || (spec.observeBlocks > 0 && isBlockOverdue(chain))
}

/** Names the nodes that stand still, and the validators that do not vote. */
export function standingNotes(nodes: readonly NodeStanding[]): readonly string[] {
  return nodes.flatMap(({ name, height, standsStill, isValidator, isVoting }) => {
    const findings = [standsStill && `stands still at height ${height}`, isValidator && !isVoting && 'is not voting']
    return findings.some(Boolean) ? `${name} ${findings.filter(Boolean).join(', and ')}` : []
  })
}
