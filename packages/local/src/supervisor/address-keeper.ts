import { setTimeout as delay } from 'node:timers/promises'
import type { Home } from '../files/home.ts'
import {
  type AddressPool,
  readAddresses,
  readAddressPool,
  removePlaceholders,
  startPlaceholder,
} from '../launch/network-addresses.ts'
import { stackNetworkOf } from '../processes/container-network.ts'
import type { DesiredReplica, Launch } from '../state/desired-set.ts'
import { type ReplicaStatus, readSetStatus } from '../state/set-status.ts'
import { readStartRules } from '../state/start-rules.ts'

interface Lease {
  readonly image: string
  /** The keys are the names of networks. */
  readonly addresses: Map<string, number>
  /** When the replica last started with another address. */
  readonly movedAtMs: number
}

const maxPlaceholders = 16
const pollMs = 250
/** One container that hangs in its start holds up the others for at most this long. */
const startTimeoutMs = 30_000

/**
 * Gives a container the addresses of its previous run, because callers such as nginx resolve a name only once.
 *
 * Docker accepts `--ip` only in a network with a configured subnet, which those of compose lack. But it always assigns the
 * lowest free address, so placeholder containers occupy the lower ones during a start.
 */
export class AddressKeeper {
  readonly #home: Home
  readonly #leases = new Map<string, Lease>()
  #queue: Promise<void> = Promise.resolve()

  constructor(home: Home) {
    this.#home = home
  }

  /** Prepares the networks for the start of a replica. Dispose of the result once the start was made or given up. */
  async reserve(replica: DesiredReplica, isRunning: () => boolean): Promise<Disposable> {
    const placeholders: string[] = []
    const turn = Promise.withResolvers<void>()
    const networks = replica.launch.container?.runtime === 'docker' ? this.#networksOf(replica.launch) : []
    if (networks.length > 0 && this.#leases.size > 0) {
      const previous = this.#queue
      this.#queue = turn.promise
      await previous
      const started = await Promise.all(networks.map((network) => this.#occupyLower(replica, network)))
      placeholders.push(...started.flatMap((ids) => ids ?? []))
      if (started.every((ids) => ids === undefined)) turn.resolve()
    }
    const finish = async () => {
      await this.record(replica, isRunning)
      await removePlaceholders(placeholders)
    }
    return { [Symbol.dispose]: () => void finish().then(turn.resolve, () => turn.resolve()) }
  }

  /** Waits until the container of a replica has its addresses, and remembers those of a service. */
  async record({ name, launch, care }: DesiredReplica, isRunning: () => boolean): Promise<void> {
    const networks = this.#networksOf(launch)
    if (launch.container === undefined || networks.length === 0) return
    const startedAtMs = Date.now()
    for (; isRunning() && Date.now() - startedAtMs < startTimeoutMs; await delay(pollMs)) {
      const all = await readAddresses(launch.container)
      if (all.size === 0) continue
      if (care.restart.policy !== 'always') return
      const addresses = new Map([...all].filter(([network]) => networks.includes(network)))
      const before = this.#leases.get(name)
      const hasMoved = [...addresses].some(([network, now]) => (before?.addresses.get(network) ?? now) !== now)
      const movedAtMs = hasMoved ? startedAtMs : (before?.movedAtMs ?? 0)
      this.#leases.set(name, { image: imageOf(launch), addresses, movedAtMs })
      return
    }
  }

  forget(replica: string): void {
    this.#leases.delete(replica)
  }

  /** Whether a compose service must restart, because something that it needs could not keep its address. */
  isStale(
    set: { readonly id: string; readonly needs: readonly string[] },
    { launch }: DesiredReplica,
    { readiness, startedAtMs }: ReplicaStatus,
  ): boolean {
    // A service that has not been ready yet may be migrating.
    if (!launch.container?.compose || readiness.state !== 'ready' || startedAtMs === null) return false
    const moved = [...this.#leases].flatMap(([name, { movedAtMs }]) => (movedAtMs > startedAtMs ? name : []))
    if (moved.length === 0 || !readStartRules(this.#home)[set.id]?.isRestartable) return false
    return set.needs
      .flatMap((id) => readSetStatus(this.#home, id)?.replicas ?? [])
      .some((needed) => moved.includes(needed.name) && needed.readiness.state === 'ready')
  }

  /** Starts the placeholders for one network. Returns `undefined` if no address in it is waiting for its replica. */
  async #occupyLower({ name, launch }: DesiredReplica, network: string): Promise<readonly string[] | undefined> {
    const pool = await readAddressPool(network)
    const leases = [...this.#leases.values()]
    // Nobody is left who could have cached an address.
    if (pool?.hasContainers === false) for (const { addresses } of leases) addresses.delete(network)
    const reserved = leases.flatMap(({ addresses }) => addresses.get(network) ?? [])
    if (pool === undefined || reserved.every((address) => pool.used.has(address))) return undefined
    const count = placeholderCount(pool, reserved, this.#leases.get(name)?.addresses.get(network))
    const images = new Set([imageOf(launch), ...leases.map(({ image }) => image)])
    const ids = await Promise.all(Array.from({ length: count }, () => startPlaceholder(network, images)))
    return ids.filter((id) => id !== undefined)
  }

  /** Lists the networks in which others know a container by name, and in which the engine chooses its address. */
  #networksOf({ container }: Launch): readonly string[] {
    if (container === undefined) return []
    if (container.compose === undefined) return container.runtime === 'docker' ? [stackNetworkOf(this.#home)] : []
    return container.compose.networks.flatMap(({ name, address }) => (address === undefined ? name : []))
  }
}

function imageOf({ container, entry }: Launch): string {
  return container?.compose?.imageId ?? entry
}

/** Counts the free addresses below `own`. If that is out of reach, it counts those below the first one that is not reserved. */
function placeholderCount({ first, used }: AddressPool, reserved: readonly number[], own: number | undefined): number {
  const free: number[] = []
  for (let address = first; free.length <= maxPlaceholders; address++) if (!used.has(address)) free.push(address)
  if (own !== undefined && free.includes(own)) return free.indexOf(own)
  const unreserved = free.findIndex((address) => !reserved.includes(address))
  return Math.max(0, unreserved)
}
