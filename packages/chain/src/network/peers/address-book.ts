/** Address of a peer to dial. */
export interface DialTarget {
  readonly address: string
  /** Peer at the address; unknown for a bootstrap address without a peer ID until it was reached once. */
  readonly peerId: string | undefined
  readonly bootstrap: boolean
  /** Failed attempts since the last successful one. */
  readonly failures: number
}

export type AddressBook = ReturnType<typeof createAddressBook>

interface Entry extends DialTarget {
  peerId: string | undefined
  /** Whether it last led to this node. */
  isOwn: boolean
  reached: boolean
  reachedAtMs: number
  /** Consecutive connections that soon ended: the peer is full or refuses this node. */
  shortConnections: number
  failures: number
  nextMs: number
}

const minBackoffMs = 250
const maxBackoffMs = 15_000
const shortConnectionMs = 30_000
const maxLearned = 512
const ownAddressRetryMs = 60_000
/** Failures in a row after which a learned address is removed. Bootstrap addresses are never removed. */
const maxFailures = 8

const unreached = { isOwn: false, reached: false, failures: 0, shortConnections: 0, reachedAtMs: -Infinity }

/** Schedules dialing with back-off: bootstrap addresses indefinitely, learned addresses as long as they answer. */
export function createAddressBook(options: {
  readonly bootstrap: readonly string[]
  readonly ownPeerId: string
  /** Milliseconds since the epoch. */
  readonly now: () => number
  /** Returns a number from 0 to 1, which spreads retries. */
  readonly random: () => number
}) {
  const { bootstrap, ownPeerId, now, random } = options
  const entries = new Map<string, Entry>()
  for (const address of bootstrap) {
    const peerId = /\/p2p\/([^/]+)$/.exec(address)?.[1]
    if (peerId === ownPeerId) continue
    entries.set(address, { address, peerId, bootstrap: true, ...unreached, nextMs: now() })
  }
  const notConnected = (connected: ReadonlySet<string>): Entry[] =>
    [...entries.values()].filter(({ peerId }) => peerId === undefined || !connected.has(peerId))

  return {
    /** Whether no bootstrap address leads to another node, so that this node is a network by itself until others dial it. */
    get standalone(): boolean {
      return ![...entries.values()].some((entry) => entry.bootstrap && !entry.isOwn)
    },
    /** Peers that were reached and have not failed since. */
    get reachedPeers(): readonly string[] {
      return [...entries.values()].filter(({ reached }) => reached).flatMap(({ peerId }) => peerId ?? [])
    },
    /** Learned addresses to share with peers: those that answered, and those of `connected` peers. */
    shareable(connected: ReadonlySet<string>): readonly string[] {
      const isUsable = ({ reached, peerId }: Entry) => reached || (peerId !== undefined && connected.has(peerId))
      return [...entries.values()].filter((entry) => !entry.bootstrap && isUsable(entry)).map(({ address }) => address)
    },
    learn(address: string, peerId: string): void {
      if (peerId === ownPeerId || entries.has(address)) return
      const learned = [...entries.values()].filter((entry) => !entry.bootstrap)
      const oldest = learned[0]
      if (learned.length >= maxLearned && oldest !== undefined) entries.delete(oldest.address)
      entries.set(address, { address, peerId, bootstrap: false, ...unreached, nextMs: now() })
    },
    /** Returns the targets that are due now, without those of `connected` peers, bootstrap addresses first. */
    due: (connected: ReadonlySet<string>): readonly DialTarget[] =>
      notConnected(connected)
        .filter(({ nextMs }) => nextMs <= now())
        .toSorted((a, b) => Number(b.bootstrap) - Number(a.bootstrap)),
    /** Returns when the next target that `include` accepts is due. */
    nextDueMs(connected: ReadonlySet<string>, include: (address: string) => boolean): number | undefined {
      const times = notConnected(connected).flatMap(({ address, nextMs }) => (include(address) ? nextMs : []))
      return times.length === 0 ? undefined : Math.min(...times)
    },
    reached(address: string, peerId: string): void {
      const entry = entries.get(address)
      if (entry === undefined) return
      const isShort = now() - entry.reachedAtMs < shortConnectionMs
      entry.shortConnections = isShort ? entry.shortConnections + 1 : 0
      const waitMs = Math.min(minBackoffMs * 2 ** entry.shortConnections, maxBackoffMs)
      Object.assign(entry, {
        peerId,
        isOwn: false,
        reached: true,
        failures: 0,
        reachedAtMs: now(),
        nextMs: now() + waitMs,
      })
    },
    failed(address: string): void {
      const entry = entries.get(address)
      if (entry === undefined) return
      entry.reached = false
      entry.failures++
      const waitMs = Math.min(minBackoffMs * 2 ** (entry.failures - 1), maxBackoffMs)
      entry.nextMs = now() + waitMs * (0.75 + random() / 2)
      if (!entry.bootstrap && entry.failures >= maxFailures) entries.delete(address)
    },
    /** Records that the address leads to this node. It is retried, because its name may later resolve to another node. */
    ownAddress(address: string): void {
      const entry = entries.get(address)
      if (entry !== undefined) Object.assign(entry, { isOwn: true, reached: false, nextMs: now() + ownAddressRetryMs })
    },
    /** Records that the node at the address is not usable. It is retried after `forMs`. */
    postpone(address: string, forMs: number): void {
      const entry = entries.get(address)
      if (entry !== undefined) Object.assign(entry, { isOwn: false, nextMs: now() + forMs })
    },
  }
}
