import { setTimeout as delay } from 'node:timers/promises'
import { ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { readSetStatus } from '../state/set-status.ts'

const inFlightMs = 500

/**
 * Waits for the requests that Caddy has already sent to a replica, which it now passes over. Most programs drop them at the stop
 * signal, and Caddy does not repeat a POST.
 */
export async function leaveIngress(home: Home, id: string): Promise<void> {
  const sets = ifReadable(() => readDesiredSets(home)) ?? []
  // The status still has the replicas that a smaller set no longer wants.
  const running = ifReadable(() => readSetStatus(home, id))?.replicas ?? []
  const hasPeers = running.length > 1 && sets.some((set) => set.id === id && set.replicas.length > 0)
  const isRouted = sets.some(
    ({ order, replicas }) => replicas[0]?.launch.entry === 'caddy' && order?.needs.includes(id),
  )
  if (hasPeers && isRouted) await delay(inFlightMs)
}
