import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import type { WatchState } from '@windlass/rollout/watch-state'
import type { Receiver } from './receivers.ts'

/**
 * Gives each waiting queue to its receiver, whose name depends on its place in the list. A receiver with a new address keeps the
 * queue of its name, because the user may just have corrected that address. It also gets the messages that it chooses among
 * those of removed receivers.
 */
export function followReceivers(
  state: Pick<WatchState, 'undelivered' | 'fingerprints'>,
  receivers: readonly Pick<Receiver, 'name' | 'fingerprint' | 'only'>[],
  isChosen: (receiver: Pick<Receiver, 'only'>, message: WatchEvent) => boolean,
): void {
  const { undelivered, fingerprints } = state
  const formerNames = receivers.map(({ name, fingerprint }) => {
    const formerName = [name, ...Object.keys(fingerprints)].find((one) => fingerprints[one] === fingerprint)
    const hasMovedAway = receivers.some((other) => other.fingerprint === fingerprints[name])
    return formerName ?? (hasMovedAway ? undefined : name)
  })
  const leftOver = Object.entries(undelivered).flatMap(([name, queue]) => (formerNames.includes(name) ? [] : queue))
  const queues = receivers.map((receiver, index) => {
    const own = undelivered[formerNames[index] ?? ''] ?? []
    const isNew = !Object.values(fingerprints).includes(receiver.fingerprint)
    const inherited = isNew ? leftOver.filter((message) => isChosen(receiver, message)) : []
    const byId = new Map([...own, ...inherited].map((message) => [message.id, message]))
    return [receiver.name, [...byId.values()]]
  })
  state.undelivered = Object.fromEntries(queues)
  state.fingerprints = Object.fromEntries(receivers.map(({ name, fingerprint }) => [name, fingerprint]))
}
