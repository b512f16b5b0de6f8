import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation, ObservedResource } from '@windlass/target/observation'
import { isKind, nameInId } from '@windlass/target/resource-id'
import { probeTwice } from '../../gates/probe-twice.ts'
import { workloadsOf } from '../../plan/workloads.ts'
import type { Release } from '../../records/release.ts'
import type { TargetContext } from '../../store/target-context.ts'

/**
 * Probes the ready replicas of these resources once more, and names those that give no good answer. Readiness alone may be
 * outdated: it outlasts the interval of a probe and some failures. The user has allowed these, so the plan does not fail for them.
 */
export async function lastProbes(
  context: TargetContext,
  resources: readonly ObservedResource[],
): Promise<readonly Unverified[]> {
  const asked = resources.flatMap((resource) =>
    resource.replicas
      .filter(({ readiness }) => readiness.state === 'ready')
      .map(({ name }) => lastProbe(context, resource, name)),
  )
  return (await Promise.all(asked)).flat()
}

/** Probes the Services of manifests and charts that a release has changed. Their pods are ready even if no request reaches them. */
export async function serviceProbes(
  context: TargetContext,
  { rendered, operations }: Release,
  observation: Observation,
): Promise<readonly Unverified[]> {
  const adopted = new Set(workloadsOf(rendered, observation).flatMap((one) => (one.isAdopted ? one.component : [])))
  const asked = operations
    .filter((one) => one.kind === 'apply' && adopted.has(one.component) && !(one.joins && one.difference.length === 0))
    .map(({ resource, component }) => serviceProbe(context, resource, component))
  return (await Promise.all(asked)).flat()
}

/** Probes a resource if it is a Service, and returns a check unless it reaches its pods. */
export async function serviceProbe(
  context: TargetContext,
  resource: string,
  subject?: string,
): Promise<readonly Unverified[]> {
  if (!isKind(resource, 'Service')) return []
  const name = nameInId(resource)
  const answer = await probeTwice(context, () => context.target.services?.probeService(name, context.signal))
  if (answer.state === 'pass') return []
  const what = `Service ${name} was not seen to reach its pods: ${answer.detail}`
  return [{ what, command: 'windlass verify', kind: 'service', subject, resource }]
}

async function lastProbe(
  context: TargetContext,
  { id, component }: ObservedResource,
  name: string,
): Promise<Unverified[]> {
  const { target, signal } = context
  const answer = await probeTwice(context, () => target.probeReplica({ id, name, signal }))
  if (answer.state === 'pass') return []
  const finding =
    answer.state === 'fail' ? 'still counts as ready, but fails its probe' : 'was not seen to pass its probe'
  return [
    {
      what: `${name} ${finding}: ${answer.detail}`,
      command: 'windlass verify',
      kind: 'probe',
      subject: component,
      replica: name,
    },
  ]
}
