import { hasCondition } from '@windlass/target/condition'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'
import type { WatchState } from './watch-state.ts'

/** Whether the machine, or every replica, has started since the watcher last ran. */
export function isReboot(
  { aliveAtMs, events }: WatchState,
  { observation }: ReleaseSnapshot,
  machineBootedAtMs = 0,
): boolean {
  // A new watcher follows a release that has passed its gates, so nothing is still starting.
  const lastMs = aliveAtMs ?? events.at(-1)?.atMs ?? Number.POSITIVE_INFINITY
  if (machineBootedAtMs > lastMs) return true
  const replicas = observation?.resources.flatMap((resource) => resource.replicas) ?? []
  const running = replicas.filter((replica) => !hasCondition(replica, 'completed'))
  return running.length > 1 && running.every(({ readiness }) => readiness.sinceMs > lastMs)
}

/** Says why the watcher was absent. */
export function absenceCause({ wasShutDown }: WatchState, hasRebooted: boolean): string {
  if (hasRebooted)
    return `Likely cause: the machine ${wasShutDown ? 'was rebooted or shut down' : 'lost power, or crashed'}.`
  return wasShutDown ? 'It was stopped, but not by a command of Windlass.' : 'It ended without being stopped.'
}
