import type { Component, ComponentOf } from '@windlass/stack/component'

/** A port that the pods of a component listen on. */
export interface ComponentPort {
  /** Name in the description: `rpc`. */
  readonly name: string
  readonly port: number
  /** Callers of the port: other components, replicas of the same component, or readers of metrics. */
  readonly callers: readonly ('clients' | 'peers' | 'metrics')[]
  /** Application protocol, as service meshes read it. */
  readonly protocol: 'http' | 'tcp'
}

/** Number of replicas from which a cache has Sentinels. */
export const sentinelReplicas = 3

/** Names of ports that a service speaks HTTP on. */
const httpNames = /^(http|api|web|ws|rpc|metrics)(-|$)/

/** The first port for clients; undefined if a component has none. */
export function clientPortOf(component: Component): ComponentPort | undefined {
  return portsOf(component).find(({ callers }) => callers.includes('clients'))
}

/** Every port that pods of a component listen on, in the order of the description. */
export function portsOf(component: Component): readonly ComponentPort[] {
  switch (component.kind) {
    case 'chain': {
      const { p2p, rpc, ws, metrics } = component.ports
      return [
        { name: 'p2p', port: p2p, callers: ['peers'], protocol: 'tcp' },
        { name: 'rpc', port: rpc, callers: ['clients'], protocol: 'http' },
        { name: 'ws', port: ws, callers: ['clients'], protocol: 'http' },
        { name: 'metrics', port: metrics, callers: ['metrics'], protocol: 'http' },
        // Validators call the consensus client of an Ethereum node.
        ...(component.beacon
          ? [
              { name: 'beacon', port: component.beacon.ports.api, callers: ['clients'], protocol: 'http' } as const,
              {
                name: 'beacon-metrics',
                port: component.beacon.ports.metrics,
                callers: ['metrics'],
                protocol: 'http',
              } as const,
            ]
          : []),
      ]
    }
    case 'detector':
      return [{ name: 'api', port: component.ports.api, callers: ['clients', 'metrics'], protocol: 'http' }]
    case 'cache': {
      const { redis, sentinel, master, metrics } = component.ports
      const replicated = component.replicas >= sentinelReplicas
      return [
        // Clients are given the first port: of several replicas, only the master accepts writes.
        ...(replicated ? [{ name: 'master', port: master, callers: ['clients'], protocol: 'tcp' } as const] : []),
        { name: 'redis', port: redis, callers: replicated ? ['clients', 'peers'] : ['clients'], protocol: 'tcp' },
        ...(replicated
          ? [{ name: 'sentinel', port: sentinel, callers: ['clients', 'peers'], protocol: 'tcp' } as const]
          : []),
        { name: 'metrics', port: metrics, callers: ['metrics'], protocol: 'http' },
      ]
    }
    case 'broker':
      if (component.form === 'external') return []
      return [
        { name: 'kafka', port: component.ports.kafka, callers: ['clients', 'peers'], protocol: 'tcp' },
        { name: 'controller', port: component.ports.controller, callers: ['peers'], protocol: 'tcp' },
      ]
    case 'database':
    case 'service':
      return Object.entries(component.ports).map(([name, port]) => ({
        name,
        port,
        callers: [
          'clients',
          // Only the database knows on which port its replicas talk to each other, so peers may call all of them.
          ...(component.kind === 'database' && component.replicas > 1 ? (['peers'] as const) : []),
          ...(component.metrics?.port === name ? (['metrics'] as const) : []),
        ],
        protocol: speaksHttp(component, name) ? 'http' : 'tcp',
      }))
    default:
      return []
  }
}

/**
 * Whether a service mesh may parse the traffic on a port as HTTP. It breaks traffic that it wrongly takes for HTTP, and
 * passes on unchanged what it takes for TCP. A database speaks its own protocol, whatever the name of its port.
 */
function speaksHttp(component: ComponentOf<'database' | 'service'>, name: string): boolean {
  if (component.kind === 'database') return false
  const { healthPath, metrics, probes, ports } = component
  const [firstPort] = Object.keys(ports)
  const asked = [metrics, ...Object.values(probes)].map((question) => question?.port)
  return httpNames.test(name) || asked.includes(name) || (healthPath !== undefined && name === firstPort)
}
