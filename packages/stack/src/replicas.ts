import { portStride } from '@windlass/interfaces/quantities'

interface Replicated {
  readonly replicas?: number | undefined
  readonly autoscaling?: { readonly maxReplicas: number } | undefined
}

/** Maximum number of replicas: the autoscaler's maximum, or the configured number. */
export function mostReplicas({ replicas = 1, autoscaling }: Replicated): number {
  return Math.max(replicas, autoscaling?.maxReplicas ?? 0)
}

/** The smallest majority of `replicas` nodes. */
export function quorumOf(replicas: number): number {
  return Math.floor(replicas / 2) + 1
}

/** Port of a replica on a local target, given that of the first replica. */
export function localPort(base: number, ordinal: number): number {
  return base + portStride * ordinal
}

/** Name under which the key of a node is stored, in any kind of source: `node-0`. */
export function nodeKeyName(ordinal: number): string {
  return `node-${ordinal}`
}

/** Names of the keys for the maximum number of nodes. */
export function nodeKeyNames(chain: Replicated): readonly string[] {
  return Array.from({ length: mostReplicas(chain) }, (_, ordinal) => nodeKeyName(ordinal))
}

/** Counts the sets of ports that a component needs on a local target. Two versions of one replica may run side by side. */
export function portSetCount(
  component: object & { readonly replicas?: number | undefined; readonly replace?: string | undefined },
): number {
  return Math.max(component.replicas ?? 1, component.replace === 'side-by-side' ? 2 : 1)
}
