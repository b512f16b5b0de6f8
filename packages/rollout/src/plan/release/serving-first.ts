import { isJobWorkload, type Resource } from '@windlass/target/resource'
import { chainGateOf } from '../chain-gate.ts'
import { bypassing, withoutOperations } from '../operation-graph.ts'
import type { Operation } from '../plan.ts'
import type { PlanContext } from '../plan-context.ts'
import { serves } from '../replica-state.ts'
import { removalPhase } from './plan-removal.ts'

/**
 * Reorders a plan so that what has to change comes first. Nothing waits for a bystander, and what is ready and unchanged is
 * verified afterwards. A rollback repairs no bystander, and brings back what is down without waiting for a chain that serves.
 */
export function withServingFirst(
  context: PlanContext,
  planned: readonly Operation[],
  bystanders: ReadonlySet<string>,
): readonly Operation[] {
  const operations = context.restoresServiceFirst
    ? downFirst(context, withoutRepairs(context, planned, bystanders))
    : planned
  const changed = changedIn(operations)
  if (changed.size === 0) return operations
  const chains = context.rendered.workloads.filter(chainGateOf).map(({ resource }) => resource)
  // No node is replaced before the nodes ahead of it are verified.
  const guarding = chains.some((id) => changed.has(id)) ? chains : []
  const isOnlyVerified = ({ resource }: Operation) =>
    context.gates === 'all' &&
    !changed.has(resource) &&
    !guarding.includes(resource) &&
    context.observed.get(resource)?.readiness.state === 'ready'
  // A job that is put back without running takes no time, and a target may hold back those that need it until then.
  const isAside = (one: Operation) =>
    isOnlyVerified(one) || (bystanders.has(one.resource) && !(one.kind === 'apply' && one.hasRun))

  const pastAside = bypassing(operations, isAside)
  const pastVerified = bypassing(operations, isOnlyVerified)
  const first = operations
    .filter((one) => !isOnlyVerified(one))
    .map((one) => (isAside(one) ? pastVerified(one) : pastAside(one)))
  const changes = first.filter((one) => !isAside(one) && one.phase !== removalPhase)
  const awaited = new Set(changes.flatMap(({ after }) => after))
  const after = changes.map(({ id }) => id).filter((id) => !awaited.has(id))
  return [...first, ...operations.filter(isOnlyVerified).map((one) => ({ ...one, after }))]
}

function changedIn(operations: readonly Operation[]): ReadonlySet<string> {
  return new Set(operations.filter(({ kind }) => kind !== 'gate').map(({ resource }) => resource))
}

function withoutRepairs(
  { rendered, observed }: PlanContext,
  operations: readonly Operation[],
  bystanders: ReadonlySet<string>,
): readonly Operation[] {
  const changed = changedIn(operations)
  const isLeftAlone = ({ id, digest, component }: Resource) => {
    const seen = observed.get(id)
    const isSame = seen?.digest === digest && seen.component === component
    const isWell = seen?.readiness.state === 'ready' && (!changed.has(id) || isJobWorkload(rendered, id))
    const isRecreated = operations.some(({ kind, resource }) => kind === 'remove' && resource === id)
    return bystanders.has(id) && isSame && !isWell && !isRecreated
  }
  const left = new Set(rendered.resources.filter(isLeftAlone).map(({ id }) => id))
  return withoutOperations(operations, ({ resource }) => left.has(resource))
}

function downFirst({ rendered, observed }: PlanContext, operations: readonly Operation[]): readonly Operation[] {
  const servingOf = (id: string) => observed.get(id)?.replicas.filter(serves).length ?? 0
  const isRemoved = (id: string) => operations.some(({ kind, resource }) => kind === 'remove' && resource === id)
  const servingChains = rendered.workloads
    .filter((one) => chainGateOf(one) && servingOf(one.resource) > 1 && !isRemoved(one.resource))
    .map(({ resource }) => resource)
  const down = rendered.workloads
    .filter((one) => !chainGateOf(one) && servingOf(one.resource) === 0)
    .map(({ component }) => component)
  const pastChains = bypassing(operations, ({ resource }) => servingChains.includes(resource))
  return operations.map((one) => (down.includes(one.component) && one.phase !== removalPhase ? pastChains(one) : one))
}
