import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { type AnsweringNode, answeringNodes } from './chain-facts.ts'
import type { NodeBaselines } from './node-baseline.ts'
import type { AskedChain } from './voting-power.ts'

/** The condition of a gate that has failed because two nodes have one validator key. */
export const sharedKeyCondition = 'KeyShared'

export const sharedKeyRisk = 'has shared its key with another node and can sign twice unless each has its own by now'

export interface KeyedNode extends Pick<AnsweringNode, 'name' | 'status'> {
  readonly spec: ChainGateSpec
}

/** Says whether a node had its present key when the last release passed. */
type HadKey = (node: KeyedNode) => boolean

export function keyedNodes({ facts, spec }: AskedChain): readonly (AnsweringNode & KeyedNode)[] {
  return answeringNodes(facts).map((node) => ({ ...node, spec }))
}

/** The first versions of Windlass recorded no keys. For their releases, the answer is `withoutRecord`. */
export function hadKeyIn(recorded: NodeBaselines = {}, withoutRecord = true): HadKey {
  if (Object.keys(recorded).length === 0) return () => withoutRecord
  return ({ name, status }) => recorded[name]?.id === status.custom?.id
}

/**
 * Returns those of `nodes` that report the validator key of a node on its network, unless both name a remote signer. It is enough
 * that one of two has voting power: the other reports none until it has caught up.
 */
export function twinsOf(node: KeyedNode, nodes: readonly KeyedNode[]): readonly KeyedNode[] {
  const { id, power } = node.status.custom ?? {}
  if (!id) return []
  return nodes
    .filter(({ name, status }) => name !== node.name && isSame(status.network, node.status.network))
    .filter(({ status: { custom } }) => custom?.id === id && (power || custom.power))
    .filter(({ spec }) => !(spec.custom?.remoteSigner && node.spec.custom?.remoteSigner))
}

/** Says that a node can sign twice with one of `nodes`. `signs: false` used to declare a remote signer, so it excuses an old pair. */
export function whySharingKey(node: KeyedNode, nodes: readonly KeyedNode[], hadKey: HadKey): string | undefined {
  const isExcused = (one: KeyedNode) => one.spec.custom?.signs === false && hadKey(one)
  const twin = twinsOf(node, nodes).find((other) => !(isExcused(node) && isExcused(other)))
  if (twin === undefined) return undefined
  // No answer shows which of the two it is: a copied directory also has the ID of its node.
  if (node.spec.external || twin.spec.external)
    return `${node.name} has the validator key of ${twin.name} (${node.status.custom?.id}). If both addresses lead to one node, name it only once. Two nodes can sign twice, so stop one; if they share a remote signer, set \`remoteSigner: true\``
  return `${node.name} has the validator key of ${twin.name} (${node.status.custom?.id}), so they can sign twice. Only one of them may run; if they share a remote signer, set \`remoteSigner: true\``
}

/** Returns the one of the `stopped` nodes with whose last known key a node votes. */
export function stoppedTwinOf(
  { spec, status }: KeyedNode,
  stopped: readonly string[],
  recorded: NodeBaselines = {},
): string | undefined {
  const { id, power } = status.custom ?? {}
  if (!id || !power || spec.custom?.remoteSigner) return undefined
  return stopped.find((name) => recorded[name]?.id === id && isSame(recorded[name]?.network, status.network))
}

/** Says that a node which should not sign now votes with the key of a stopped validator, whose last vote it lacks. */
export function whyUsingStoppedKey(
  node: KeyedNode,
  stopped: readonly string[],
  recorded: NodeBaselines = {},
): string | undefined {
  const owner = stoppedTwinOf(node, stopped, recorded)
  if (owner === undefined || node.spec.custom?.signs !== false || hadKeyIn(recorded)(node)) return undefined
  return `${node.name} has \`signs: false\`, but has the validator key of the stopped ${owner} (${node.status.custom?.id}), so it can sign twice`
}

function isSame(network: string | undefined, other: string | undefined): boolean {
  return network === undefined || other === undefined || network === other
}

/** Whether the nodes of a chain say which validator key they have. */
export function namesKeys(spec: ChainGateSpec | undefined): spec is ChainGateSpec {
  return spec?.custom?.requests.power?.id !== undefined
}
