import type { Component } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'

/** What the stack file says about the size of a container. */
export interface Sizing {
  /** The targets of its autoscaler, as shares of the requests. */
  readonly cpuTarget?: number | undefined
  readonly memoryTarget?: number | undefined
  /** The memory that it is configured to fill, however little it uses now. */
  readonly reservedBytes?: number | undefined
}

export type Components = Stack['components']

export function sizingOf(components: Components, name: string, container?: string): Sizing {
  const component = components[name]
  if (component?.kind === 'cache' && container === originalNameOf({ components }, name))
    return { reservedBytes: component.config.maxMemoryMiB * 2 ** 20 }
  const autoscaling = component && 'autoscaling' in component ? component.autoscaling : undefined
  if (autoscaling === undefined) return {}
  // Clients of Ethereum are not scaled by their memory.
  const ignoresMemory = component?.kind === 'chain' && component.beacon !== undefined
  return {
    cpuTarget: autoscaling.cpuPercent / 100,
    memoryTarget: ignoresMemory ? undefined : autoscaling.memoryPercent / 100,
  }
}

/** Returns how many replicas may share the load of a component; `undefined` if more replicas would not share it. */
export function maxSharingReplicas(components: Components, name: string): number | undefined {
  const component = components[name]
  switch (component?.kind) {
    case 'service':
      return component.signs ? undefined : (component.autoscaling?.maxReplicas ?? Infinity)
    case 'detector':
      return component.autoscaling?.maxReplicas ?? maxDetectors(component, components)
    case 'chart':
    case 'compose':
    case 'manifests':
    case undefined:
      return Infinity
    default:
      return undefined
  }
}

function maxDetectors(
  { role, config, sources }: Extract<Component, { kind: 'detector' }>,
  components: Components,
): number | undefined {
  if (role === 'api') return Infinity
  if (config.parallelScoring !== true) return undefined
  const partitions = sources.flatMap((source) => {
    if (source.kind !== 'kafka') return []
    const broker = components[source.component]
    return broker?.kind === 'broker' ? (broker.topics[source.topic]?.partitions ?? []) : []
  })
  return Math.min(...partitions)
}
