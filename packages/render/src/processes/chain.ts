import { type NodeConfig, nodeSettingsSchema } from '@windlass/chain/schemas/node-config'
import { variableOfKey } from '@windlass/interfaces/process-environment'
import type { ComponentOf } from '@windlass/stack/component'
import { outsidePeersOf, peersVariable } from '@windlass/stack/peers'
import { localPort, nodeKeyName } from '@windlass/stack/replicas'
import type { ProcessSet } from '@windlass/target/process-set'
import { loopback, processSet } from './process-set.ts'

type Chain = ComponentOf<'chain'>

/** The nodes of a chain, one process each. Every node is configured with the addresses of all others. */
export function chainProcesses(name: string, chain: Chain): ProcessSet {
  const { consensus, genesis, p2pHost } = chain
  const config = {
    ...nodeSettingsSchema.parse(chain.config),
    consensus,
    genesis,
    p2pHost,
  } satisfies Partial<NodeConfig>
  return processSet({
    name,
    component: chain,
    config,
    replicas: chain.replicas,
    ports: chain.ports,
    environment: (ordinal) => ({
      [peersVariable]: JSON.stringify([...siblingsOf(chain, ordinal), ...outsidePeersOf(chain)]),
      ...keyFileOf(chain.keys, 'identityKeyFile', ordinal),
      ...keyFileOf(chain.signers, 'signerKeyFile', ordinal),
    }),
    probes: chain.probes,
  })
}

/** The variable with the path of a key, if the keys are files. */
function keyFileOf(source: Chain['keys'], key: keyof NodeConfig, ordinal: number): Record<string, string> {
  return source?.from === 'file' ? { [variableOfKey(key)]: `${source.path}/${nodeKeyName(ordinal)}` } : {}
}

function siblingsOf(chain: Chain, ordinal: number): string[] {
  const { p2pHost = loopback } = chain
  const host = p2pHost === '0.0.0.0' ? loopback : p2pHost === '::' ? '::1' : p2pHost
  return Array.from({ length: chain.replicas }, (_, other) => other)
    .filter((other) => other !== ordinal)
    .map((other) => `/${host.includes(':') ? 'ip6' : 'ip4'}/${host}/tcp/${localPort(chain.ports.p2p, other)}`)
}
