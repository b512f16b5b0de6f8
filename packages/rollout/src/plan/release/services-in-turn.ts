import { isInGroup, isKind } from '@windlass/target/resource-id'
import { withPredecessors } from '../operation-graph.ts'
import type { Operation } from '../plan.ts'
import type { PlanContext } from '../plan-context.ts'
import { serves } from '../replica-state.ts'
import { shrinks } from './make-room.ts'

/**
 * Shares scarce room among services that would change at once. The one at fault starts first, and if a quota has room for only some
 * extra pods, the others take turns.
 */
export function withServicesInTurn(
  context: PlanContext,
  planned: readonly Operation[],
  services: ReadonlySet<string>,
): readonly Operation[] {
  const { rendered, observed, previous } = context
  // A workload that shrinks frees room, which the others may need.
  const shrinking = rendered.workloads.filter((one) => shrinks(one, observed.get(one.resource), previous))
  const isServiceChange = ({ kind, resource }: Operation) =>
    kind === 'apply' &&
    isKind(resource, 'Deployment') &&
    services.has(resource) &&
    !shrinking.some((one) => one.resource === resource)
  if (planned.filter(isServiceChange).length < 2) return planned

  const faulty = planned.find((one) => isServiceChange(one) && isAtFault(context, one))
  const first = withPredecessors(planned, ({ resource }) => resource === faulty?.resource)
  const operations = [...first, ...planned.filter((one) => !first.includes(one))]
  const changes = operations.filter(isServiceChange)
  const { roomForUpdates = changes.length } = context.observation
  const lanes = Math.max(1, roomForUpdates)
  // The scheduler places pods in the order of their creation. No service waits for more than this one request, though.
  const startsAtOnce =
    faulty && first.every(({ resource }) => resource === faulty.resource || !isInGroup(resource, 'apps', 'batch'))
  return operations.map((operation) => {
    const turn = changes.indexOf(operation)
    if (turn <= 0) return operation
    const before = changes[turn - lanes]
    const ofLane = before ? operations.findLast(({ resource }) => resource === before.resource) : undefined
    const awaited = [ofLane?.id ?? [], startsAtOnce ? faulty.id : []].flat()
    return { ...operation, after: [...new Set([...operation.after, ...awaited])] }
  })
}

/** Whether a rollback undoes a failure of this service, or it does not serve. */
function isAtFault(
  { restoresServiceFirst, faultyComponent, observed }: PlanContext,
  { resource, component }: Operation,
): boolean {
  if (!restoresServiceFirst) return false
  if (faultyComponent !== undefined) return component === faultyComponent
  const { readiness, replicas = [] } = observed.get(resource) ?? {}
  return readiness?.state === 'failed' || !replicas.some(serves)
}
