import type { Home } from '../files/home.ts'
import { type DesiredReplica, readDesiredSets } from '../state/desired-set.ts'
import { readSetStatus } from '../state/set-status.ts'

const sharedNetwork = '--network=container:'

/**
 * Whether a container shares the network of another one that has crashed and is back. The network ended with that crash, and only
 * a new start joins the new one.
 */
export function hasLostNetwork(home: Home, { launch }: DesiredReplica, startedAtMs: number | null): boolean {
  const option = launch.container?.compose?.options.find((one) => one.startsWith(sharedNetwork))
  if (option === undefined || startedAtMs === null) return false
  return readDesiredSets(home).some(({ id, replicas }) => {
    const owner = replicas.find((one) => one.launch.container?.compose?.name === option.slice(sharedNetwork.length))
    const status = owner && readSetStatus(home, id)?.replicas.find(({ name }) => name === owner.name)
    if (!status?.process || status.readiness.state !== 'ready') return false
    return status.exits.some(({ cause, endedAtMs }) => cause !== 'stopped' && endedAtMs > startedAtMs)
  })
}
