import { stoppedReason } from '@windlass/target/observation'
import { phases } from '@windlass/target/resource'
import type { DesiredSet } from '../state/desired-set.ts'
import type { StartRules } from '../state/start-rules.ts'
import { interrupted } from './judge-end.ts'
import type { SetRunner } from './set-runner.ts'

interface Boot {
  readonly all: readonly DesiredSet[]
  readonly runners: ReadonlyMap<string, SetRunner>
  readonly rules: StartRules
}

/**
 * The component that a set has to wait for when a supervisor continues a release, as after a power loss: one that it needs and
 * that has no ready replica, or one of an earlier phase that is still starting. `undefined` if it may start.
 */
export function awaitedSet(desired: DesiredSet, { all, runners, rules }: Boot): string | undefined {
  const { order } = desired
  const { startsFirst, isRestartable, startedNeeds = [] } = rules[desired.id] ?? {}
  if (order === undefined || startsFirst) return undefined
  // A service that would not be retried must not start too early.
  const isRetried = isRestartable || desired.replicas.every(({ care }) => care.restart.budget > 0)
  const hasStarted = (id: string) => runners.get(id)?.replicas.some(({ status }) => status.process !== null)
  // A set that needs a failed one never starts. It must not hold up later phases.
  const isStuck = (id: string, through: readonly string[] = []): boolean =>
    runners.get(id)?.replicas.some(({ status }) => status.readiness.state === 'failed') ||
    (all.find((set) => set.id === id)?.order?.needs ?? []).some(
      (need) => !through.includes(need) && isStuck(need, [...through, id]),
    )
  return all.find(({ id, order: other, replicas }) => {
    if (isRetried && startedNeeds.includes(id) && hasStarted(id)) return false
    const found = runners.get(id)?.replicas.map(({ status }) => status.readiness) ?? []
    if (found.length > 0 && found.every(({ reason }) => reason === stoppedReason)) return false
    // The programs that ran before an interrupted migration serve again.
    if (found.some(({ reason }) => reason === interrupted.reason)) return false
    const states = found.map(({ state }) => state)
    if (replicas.length === 0 || states.includes('ready')) return false
    const isEarlier = other !== undefined && phases.indexOf(other.phase) < phases.indexOf(order.phase)
    return order.needs.includes(id) || (isEarlier && !isStuck(id))
  })?.component
}
