import type { ChainGateSpec } from '@windlass/interfaces/gate-spec'
import { addressesOf, type ExternalChain } from '@windlass/stack/external-chain'
import type { Stack } from '@windlass/stack/stack'
import type { Rendered, Workload } from '@windlass/target/resource'
import { adoptedGate } from './adopted-workload.ts'

/** The gate for nodes that are only addresses. */
export function externalGate(chain: ExternalChain): ChainGateSpec {
  const external = Object.entries(chain.nodes).map(([name, node]) => ({ name, addresses: addressesOf(node) }))
  const hasBeacons = external.some(({ addresses }) => addresses['beacon'])
  // Validators make the blocks of Ethereum, however many nodes run.
  const rule = chain.quorum ?? (hasBeacons ? 'none' : undefined)
  const { custom, ...gate } = adoptedGate({ ...chain, quorum: rule, port: 'rpc' }, external.length, String)
  const quorum = custom.quorum === 'none' ? Math.min(gate.quorum, external.length - 1) : gate.quorum
  // A single node too is part of a network. One that needs no peers is not asked for them: many providers refuse that call.
  const { peers, ...withoutPeers } = custom.requests
  const { minPeers = peers ? 1 : 0 } = chain
  const common = { ...gate, quorum, external, minPeers, publicKeys: chain.publicKeys }
  if (hasBeacons) return { ...common, source: 'ethereum' }
  return { ...common, custom: minPeers > 0 ? custom : { ...custom, requests: withoutPeers } }
}

/** Adds a workload for each external chain. It has no resource, so no plan has an operation for it. */
export function withExternalChains(rendered: Rendered, { externalChains = {} }: Stack): Rendered {
  const added = Object.entries(externalChains).map(
    ([component, chain]): Workload => ({
      component,
      resource: `external/${component}`,
      replicas: 0,
      rolling: { kind: 'together' },
      gates: [externalGate(chain)],
    }),
  )
  return { ...rendered, workloads: [...rendered.workloads, ...added] }
}
