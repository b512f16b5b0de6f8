import { holdersOf } from '@windlass/target/holders-of'
import type { Observation } from '@windlass/target/observation'
import type { Rendered } from '@windlass/target/resource'

/** A Service reaches a pod some seconds after that has become ready. */
const routingMs = 5_000

/**
 * Returns the ids of the workloads with data that a resource may use without waiting for them. Charts and manifests do not say
 * what needs what, so their workloads change together. All other components wait for their `needs`.
 */
export function storesBeside(rendered: Rendered, id: string): readonly string[] {
  const adopted = rendered.resources.filter(({ isGuest }) => isGuest)
  if (!adopted.some((resource) => resource.id === id)) return []
  return holdersOf({ rendered: { ...rendered, resources: adopted }, description: undefined })
    .filter(({ resource, data }) => resource !== id && data.some(({ kind }) => kind === 'volume-claim'))
    .map(({ resource }) => resource)
}

/**
 * Finds one of the `stores` that was away at a time, or has been since. Many programs exit while they cannot reach their database,
 * so such an exit says nothing about them. A store that has failed excuses nothing.
 */
export function storeAwayAt(atMs: number, stores: readonly string[], { resources }: Observation): string | undefined {
  return resources
    .filter(({ id, readiness }) => stores.includes(id) && readiness.state !== 'failed')
    .find(
      ({ readiness, replicas }) =>
        readiness.state === 'progressing' || replicas.some((replica) => replica.readiness.sinceMs + routingMs > atMs),
    )?.id
}
