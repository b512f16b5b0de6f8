import { variableOfKey } from '@windlass/interfaces/process-environment'
import { type Component, type ComponentOf, componentSchemas } from '@windlass/stack/component'
import { customPorts } from '@windlass/stack/custom-chain'
import { originalNameOf } from '@windlass/stack/former-name'
import { localPort } from '@windlass/stack/replicas'
import type { Stack } from '@windlass/stack/stack'
import type { Workload } from '@windlass/target/resource'
import { chainWorkload } from '../chain-workload.ts'
import { savingSeconds } from '../drain-seconds.ts'
import { objectNameOf } from './context.ts'
import { headlessServiceOf } from './service-names.ts'

/** Replaces custom chains by databases, which have what they need: replicas with a fixed name and a volume each. */
export function withCustomChains(stack: Stack): Stack {
  const components = Object.entries(stack.components).map(([name, component]): [string, Component] => [
    name,
    component.kind === 'chain' && component.facts ? databaseOf(stack, name, component) : component,
  ])
  return { ...stack, components: Object.fromEntries(components) }
}

/** What the workload of a custom chain has beyond that of a database; nothing for other components. */
export function customChainWorkload(described: Stack, name: string): Partial<Workload> {
  const chain = described.components[name]
  if (chain?.kind !== 'chain' || chain.facts === undefined) return {}
  const elsewhere = (described.elsewhere?.[name] ?? []).reduce((sum, { nodes }) => sum + nodes, 0)
  return chainWorkload(chain, elsewhere)
}

/** The file with the last vote of the nodes of a component, relative to their data. */
export function lastVoteOf(described: Stack, name: string): string | undefined {
  const chain = described.components[name]
  return (chain?.kind === 'chain' && chain.lastVote) || undefined
}

function databaseOf(stack: Stack, name: string, chain: ComponentOf<'chain'>): ComponentOf<'database'> {
  const { upgrade, replicas, dataPath = '/data' } = chain
  const isLocal = stack.target === 'local'
  const ports = customPorts(chain.ports)
  const { p2p } = ports
  const addressOf = (port: number, ordinal: number) =>
    isLocal
      ? `127.0.0.1:${localPort(port, ordinal)}`
      : `${objectNameOf(stack, name)}-${ordinal}.${headlessServiceOf(stack, name)}:${port}`
  const peers = p2p === undefined ? [] : Array.from({ length: replicas }, (_, ordinal) => addressOf(p2p, ordinal))
  const env: Record<string, string> = { [variableOfKey('peers')]: peers.join(',') }
  if (!isLocal) env[variableOfKey('dataDir')] = dataPath
  const nameVariable = { name: variableOfKey('name'), valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }
  const named = {
    spec: { template: { spec: { containers: [{ name: originalNameOf(stack, name), env: [nameVariable] }] } } },
  }
  const shared = Object.entries(chain).filter(([key]) => Object.hasOwn(componentSchemas.database.shape, key))
  return {
    ...(Object.fromEntries(shared) as ComponentOf<'database'>),
    kind: 'database',
    image: upgrade?.image ?? chain.image,
    run: isLocal ? (upgrade?.run ?? chain.run) : undefined,
    args: upgrade?.args ?? chain.args ?? [],
    env: { ...env, ...chain.env },
    pod: { ...chain.pod, drainSeconds: savingSeconds(stack, name) ?? chain.pod.drainSeconds },
    ports,
    dataPath,
    patches: [{ kind: 'StatefulSet', merge: named }, ...chain.patches],
  }
}
