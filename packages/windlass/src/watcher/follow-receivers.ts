import type { WatchState } from '@windlass/rollout/watch-state'
import type { Receiver } from './receivers.ts'

/**
 * Gives each waiting queue to its receiver, whose name depends on its place in the list. A receiver with a new address keeps the
 * queue of its name, because the user may just have corrected that address.
 */
export function followReceivers(
  state: Pick<WatchState, 'undelivered' | 'fingerprints'>,
  receivers: readonly Pick<Receiver, 'name' | 'fingerprint'>[],
): void {
  const { undelivered, fingerprints } = state
  const queues = receivers.map(({ name, fingerprint }) => {
    const formerName = [name, ...Object.keys(fingerprints)].find((one) => fingerprints[one] === fingerprint)
    if (formerName !== undefined) return [name, undelivered[formerName] ?? []] as const
    const hasMovedAway = receivers.some((other) => other.fingerprint === fingerprints[name])
    return [name, hasMovedAway ? [] : (undelivered[name] ?? [])] as const
  })
  state.undelivered = Object.fromEntries(queues.map(([name, queue]) => [name, [...queue]]))
  state.fingerprints = Object.fromEntries(receivers.map(({ name, fingerprint }) => [name, fingerprint]))
}
