import type { Observation, ObservedResource } from '@windlass/target/observation'
import type { AppliedResource, Rendered, Resource, Workload } from '@windlass/target/resource'
import { serves } from '../../plan/replica-state.ts'

/** Sources of the revisions that resources had: what the target says was applied, and releases, the best first. */
export interface KnownRevisions {
  readonly applied: readonly AppliedResource[]
  readonly releases: readonly Rendered[]
}

/**
 * Observed resources in the revision that a rollback restores if no good release describes them: the one that serves,
 * else the one that was applied last. Resources of which no revision is known are left out.
 *
 * Only resources that serve get a workload: nothing can tell whether the others ever will, so a rollback puts them back
 * without waiting for them.
 */
export function observedState({ resources }: Pick<Observation, 'resources'>, known: KnownRevisions): Rendered {
  const found = resources.flatMap((observed) => {
    const serving = servingRevisions(observed)
    // The best first.
    const revisions = serving.has(observed.digest) ? [observed.digest] : [...serving, observed.digest]
    const resource = revisions.map((digest) => resourceOf({ ...observed, digest }, known)).find((one) => one)
    return resource ? [{ observed, resource }] : []
  })
  return {
    resources: found.map(({ resource }) => resource),
    workloads: found.flatMap(({ observed, resource }) => workloadOf(observed, resource, known)),
  }
}

/** Digests of the revisions that serve. */
export function servingRevisions({ replicas }: Pick<ObservedResource, 'replicas'>): ReadonlySet<string> {
  return new Set(replicas.filter(serves).map(({ digest }) => digest))
}

function resourceOf(
  { id, digest }: Pick<ObservedResource, 'id' | 'digest'>,
  { applied, releases }: KnownRevisions,
): Resource | undefined {
  const described = releases.flatMap(({ resources }) => resources.filter((resource) => resource.id === id))
  const recorded = described.find((resource) => resource.digest === digest)
  if (recorded) return recorded
  const found = applied.find((resource) => resource.id === id && resource.digest === digest)
  if (found === undefined) return undefined
  const { phase = 'core', needs = [], ...rest } = described[0] ?? {}
  return { ...rest, ...found, phase, needs }
}

function workloadOf(observed: ObservedResource, resource: Resource, known: KnownRevisions): readonly Workload[] {
  if (!servingRevisions(observed).has(resource.digest)) return []
  const replicas = observed.replicas.length
  const described = known.releases.flatMap(({ workloads }) => workloads).find((one) => one.resource === resource.id)
  // If an autoscaler sets the number of replicas, keep its bounds.
  if (described) return [described.maxReplicas === undefined ? { ...described, replicas } : described]
  const gates = [{ kind: 'replicas-ready' }] as const
  return [{ component: observed.component, resource: resource.id, replicas, rolling: { kind: 'together' }, gates }]
}
