import type { ChainGateSpec } from '@windlass/target/gate-spec'
import type { Workload } from '@windlass/target/resource'
import { chainGateOf } from '../plan/chain-gate.ts'
import type { TargetContext } from '../plan/clock.ts'
import type { AnsweringNode } from './chain-facts.ts'
import { sourceOf } from './nodes/node-source.ts'

/** The condition of a gate that has failed because two nodes have one validator key. */
export const sharedKeyCondition = 'KeyShared'

type KeyedNode = Pick<AnsweringNode, 'name' | 'status'>

/**
 * Says that a node has the validator key of one of `nodes`, on the same network. It is enough that one of them has voting power:
 * the other reports none until it has caught up. Nodes that share a remote signer have `signs: false`.
 */
export function whySharingKey(node: KeyedNode, nodes: readonly KeyedNode[], spec: ChainGateSpec): string | undefined {
  const { id, power } = node.status.custom ?? {}
  const isTwin = ({ name, status: { custom, network } }: KeyedNode) =>
    name !== node.name && custom?.id === id && (power || custom?.power) && isSame(network, node.status.network)
  const twin = nodes.find(isTwin)
  if (id === undefined || twin === undefined || spec.custom?.signs === false) return undefined
  return `${node.name} has the validator key of ${twin.name} (${id}), so they can sign twice. Only one of them may run; if they share a remote signer, set \`signs: false\``
}

function isSame(network: string | undefined, other: string | undefined): boolean {
  return network === undefined || other === undefined || network === other
}

/** Whether the nodes of a chain may sign, and say with which key. */
export function namesKeys(spec: ChainGateSpec | undefined): spec is ChainGateSpec {
  return spec?.custom?.requests.power?.id !== undefined && spec.custom.signs !== false
}

/** Asks the nodes of these workloads for their validator keys. Returns those that answer. */
export async function askKeys(context: TargetContext, workloads: readonly Workload[]) {
  const { target, clock, signal } = context
  const chains = workloads.flatMap((workload) => {
    const spec = chainGateOf(workload)
    return namesKeys(spec) ? { ...workload, spec } : []
  })
  if (chains.length === 0) return []
  const { resources } = await target.observe({ isQuick: true, signal })
  const asked = chains.flatMap(({ resource, component, spec }) =>
    (resources.find(({ id }) => id === resource)?.replicas ?? []).map(async (replica) => {
      const { name, ordinal } = replica
      const report = await sourceOf(spec).status({ target, clock, signal, component, spec, name, ordinal })
      return report.state === 'answers' ? [{ resource, spec, replica, name, status: report.status }] : []
    }),
  )
  return (await Promise.all(asked)).flat()
}
