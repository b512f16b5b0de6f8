import { LRUCache } from 'lru-cache'
import type { ChainWeight, ConsensusEngine } from '../../consensus/engine.ts'

/** The latest block that a peer announced. */
export type PeerHead = ChainWeight

interface Comparison extends Pick<ConsensusEngine, 'prefers'> {
  /** Head of our own chain. */
  readonly own: ChainWeight
}

/** A connected peer of the same chain. */
export interface Peer {
  readonly id: string
  readonly address: string
  readonly head: PeerHead
  /**
   * Relation to our chain: `shared` if the peer's head is a block that we have, `refused` if its chain contains a block
   * that breaks our rules, `unknown` until we have its blocks.
   */
  readonly chain: 'shared' | 'refused' | 'unknown'
  /** Whether it recently announced a head that it then did not deliver, so that its head does not count for now. */
  readonly undelivered: boolean
}

export type PeerTable = ReturnType<typeof createPeerTable>

interface SyncFailure {
  readonly kind: 'refused' | 'undelivered'
  readonly untilMs: number
  /** Consecutive failures; each one doubles the wait. */
  readonly times: number
}

const minBackoffMs = { refused: 15_000, undelivered: 2_000 } as const
const maxBackoffMs = 300_000

/** Creates the table of connected peers with their heads and sync failures. `now` returns milliseconds. */
export function createPeerTable({ now }: { readonly now: () => number }) {
  const peers = new Map<string, Omit<Peer, 'undelivered'>>()
  /** Kept after a peer disconnects, so that reconnecting does not clear them. */
  const failures = new LRUCache<string, SyncFailure>({ max: 1_000 })

  const recordFailure = (id: string, kind: SyncFailure['kind'], latestMs = Number.POSITIVE_INFINITY): void => {
    const before = failures.get(id)
    const times = before?.kind === kind ? before.times + 1 : 1
    const waitMs = Math.min(minBackoffMs[kind] * 2 ** (times - 1), maxBackoffMs)
    failures.set(id, { kind, times, untilMs: Math.min(now() + waitMs, latestMs) })
  }
  const blockedUntilMs = (id: string): number => failures.get(id)?.untilMs ?? Number.NEGATIVE_INFINITY
  const view = (peer: Omit<Peer, 'undelivered'>): Peer => ({
    ...peer,
    undelivered: failures.get(peer.id)?.kind === 'undelivered' && blockedUntilMs(peer.id) > now(),
  })
  const better = ({ own, prefers }: Comparison) => [...peers.values()].filter(({ head }) => prefers(head, own))

  return {
    get size() {
      return peers.size
    },
    list: (): readonly Peer[] => [...peers.values()].map(view),
    get(id: string): Peer | undefined {
      const peer = peers.get(id)
      return peer === undefined ? undefined : view(peer)
    },
    join({ id, address, head }: Pick<Peer, 'id' | 'address' | 'head'>): void {
      const chain = failures.get(id)?.kind === 'refused' ? 'refused' : 'unknown'
      peers.set(id, { id, address, head, chain })
    },
    leave: (id: string): void => void peers.delete(id),
    /** Records the announced head of a peer. `shared` is true if we have that block. */
    announced(id: string, head: PeerHead, { shared }: { readonly shared: boolean }): void {
      const peer = peers.get(id)
      if (peer === undefined) return
      if (shared) failures.delete(id)
      const chain = shared ? 'shared' : peer.chain === 'shared' ? 'unknown' : peer.chain
      peers.set(id, { ...peer, head, chain })
    },
    /**
     * Records that a block of the peer's chain broke our rules. The peer is not used for sync for a while, but at the
     * latest again at `validAtMs`, when a block that was only too early is allowed.
     */
    refused(id: string, validAtMs?: number): void {
      recordFailure(id, 'refused', validAtMs)
      const peer = peers.get(id)
      if (peer !== undefined) peers.set(id, { ...peer, chain: 'refused' })
    },
    /** Records that the peer did not deliver its announced blocks. The peer is not used for sync for a while. */
    undelivered: (id: string): void => recordFailure(id, 'undelivered'),
    /** Returns the available peer with the best chain, if fork choice prefers that chain to ours. */
    best(comparison: Comparison): Peer | undefined {
      const ready = better(comparison).filter(({ id }) => blockedUntilMs(id) <= now())
      const [best] = ready.toSorted((a, b) => (comparison.prefers(a.head, b.head) ? -1 : 1))
      return best === undefined ? undefined : view(best)
    },
    /** Returns when the next peer with a better chain becomes available; `undefined` if there is none. */
    nextRetryMs(comparison: Comparison): number | undefined {
      const times = better(comparison).map(({ id }) => blockedUntilMs(id))
      return times.length === 0 ? undefined : Math.min(...times)
    },
  }
}
