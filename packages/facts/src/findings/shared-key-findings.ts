import type { NodeBaselines } from '../judge/node-baseline.ts'
import {
  hadKeyIn,
  type KeyedNode,
  keyedNodes,
  stoppedTwinOf,
  twinsOf,
  whySharingKey,
  whyUsingStoppedKey,
} from '../judge/shared-keys.ts'
import type { ObservedChain } from './ask-chains.ts'
import type { NodeFinding } from './node-finding.ts'

/** Compares the keys that the nodes of all chains report. Of a pair, it names the node that is less likely to own the key. */
export function sharedKeyFindings(chains: readonly ObservedChain[], recorded?: NodeBaselines): readonly NodeFinding[] {
  const hadKey = hadKeyIn(recorded)
  const claimOf = (node: KeyedNode) => Number(hadKey(node)) + Number(node.spec.custom?.signs !== false)
  const nodes = chains
    .flatMap((chain) => keyedNodes(chain).map((node) => ({ ...node, component: chain.component })))
    .toSorted((one, other) => claimOf(other) - claimOf(one))
  return nodes.flatMap((node, index): readonly NodeFinding[] => {
    const { component, name: replica, spec } = node
    const twins = twinsOf(node, nodes.slice(0, index))
    const [twin] = twins
    if (twin === undefined) return []
    const found = { cause: 'key-shared', component, replica, isDeployedByOthers: spec.external !== undefined } as const
    const facts = whySharingKey(node, twins, hadKey)
    const pair = nodes.filter((one) => one === node || twins.includes(one))
    // Other pairs have always counted for `health --ignore-external`.
    const suspects = pair.some((one) => one.spec.custom?.signs === false) ? pair.map((one) => one.component) : undefined
    if (facts !== undefined) return [{ ...found, facts, suspects }]
    const note = `${replica} and ${twin.name} report one validator key. If they share a remote signer, set \`remoteSigner: true\`; otherwise stop one of them`
    return [{ ...found, state: 'healthy', facts: note }]
  })
}

/** Finds the nodes that vote with the key of a stopped one. For a node that is meant to sign, that is how a key moves. */
export function stoppedKeyFindings(
  chains: readonly ObservedChain[],
  stopped: readonly string[],
  recorded?: NodeBaselines,
): readonly NodeFinding[] {
  return chains.flatMap((chain) =>
    keyedNodes(chain).flatMap((node): readonly NodeFinding[] => {
      const owner = stoppedTwinOf(node, stopped, recorded)
      if (owner === undefined) return []
      const fault = whyUsingStoppedKey(node, stopped, recorded)
      return [
        {
          cause: 'key-shared',
          state: fault ? undefined : 'healthy',
          component: chain.component,
          replica: node.name,
          isDeployedByOthers: chain.spec.external !== undefined,
          facts:
            fault ?? `${node.name} votes with the validator key of the stopped ${owner}, which must not start with it`,
          suspects: [],
        },
      ]
    }),
  )
}
