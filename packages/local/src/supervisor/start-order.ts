import { stoppedReason } from '@windlass/target/observation'
import { phases } from '@windlass/target/resource'
import type { DesiredSet } from '../state/desired-set.ts'
import type { SetRunner } from './set-runner.ts'

/**
 * The component that a set has to wait for when a supervisor continues a release, as after a power loss: one that it needs and
 * that has no ready replica, or one of an earlier phase that is still starting. `undefined` if it may start.
 */
export function awaitedSet(
  { order }: DesiredSet,
  all: readonly DesiredSet[],
  runners: ReadonlyMap<string, SetRunner>,
): string | undefined {
  if (order === undefined) return undefined
  // A set that needs a failed one never starts. It must not hold up later phases, such as the watcher.
  const isStuck = (id: string, through: readonly string[] = []): boolean =>
    runners.get(id)?.replicas.some(({ status }) => status.readiness.state === 'failed') ||
    (all.find((set) => set.id === id)?.order?.needs ?? []).some(
      (need) => !through.includes(need) && isStuck(need, [...through, id]),
    )
  return all.find(({ id, order: other, replicas }) => {
    const found = runners.get(id)?.replicas.map(({ status }) => status.readiness) ?? []
    if (found.length > 0 && found.every(({ reason }) => reason === stoppedReason)) return false
    const states = found.map(({ state }) => state)
    if (replicas.length === 0 || states.includes('ready')) return false
    const isEarlier = other !== undefined && phases.indexOf(other.phase) < phases.indexOf(order.phase)
    return order.needs.includes(id) || (isEarlier && !isStuck(id))
  })?.component
}
