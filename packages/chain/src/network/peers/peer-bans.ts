import { LRUCache } from 'lru-cache'
import { publicIp } from './subnet.ts'

/** Behaviour that no correct node shows, whatever its consensus rules. */
export type Offence = keyof typeof scores

export type PeerBans = ReturnType<typeof createPeerBans>

interface PeerRecord {
  score: number
  atMs: number
  bans: number
  bannedUntilMs: number
}

const scores = {
  'invalid-transactions': 10,
  'unreadable-message': 20,
  'false-difficulty': 20,
  'invalid-seal': 50,
  'altered-block': 50,
} as const
const banScore = 100
const halfLifeMs = 600_000
const firstBanMs = 600_000
const maxBanMs = 86_400_000
const maxRecords = 1_000

/**
 * Scores peers by the invalid data that they send. A score halves every ten minutes; at 100 the peer is banned for ten
 * minutes, and for twice as long each further time.
 */
export function createPeerBans(options: {
  /** Milliseconds since the epoch. */
  readonly now: () => number
  /** Returns the multiaddresses that a peer is connected from. */
  readonly addressesOf: (peerId: string) => readonly string[]
  readonly onBanned: (peerId: string, ban: { readonly offence: Offence; readonly forMs: number }) => void
}) {
  const { now, addressesOf, onBanned } = options
  const records = new LRUCache<string, PeerRecord>({ max: maxRecords })
  /** IP addresses are banned too, because a new identity is free and a new public address is not. */
  const bannedIps = new LRUCache<string, { readonly untilMs: number }>({ max: maxRecords })
  return {
    report(peerId: string, offence: Offence): void {
      const record = records.get(peerId) ?? { score: 0, atMs: now(), bans: 0, bannedUntilMs: Number.NEGATIVE_INFINITY }
      if (record.bannedUntilMs > now()) return
      record.score = record.score * 2 ** ((record.atMs - now()) / halfLifeMs) + scores[offence]
      record.atMs = now()
      records.set(peerId, record)
      if (record.score < banScore) return
      const forMs = Math.min(firstBanMs * 2 ** record.bans, maxBanMs)
      Object.assign(record, { score: 0, bans: record.bans + 1, bannedUntilMs: now() + forMs })
      for (const address of addressesOf(peerId)) {
        const ip = publicIp(address)
        if (ip !== undefined) bannedIps.set(ip, { untilMs: record.bannedUntilMs })
      }
      onBanned(peerId, { offence, forMs })
    },
    /** Whether this peer is banned, or another one with the same public address. */
    isBanned({ peerId, address }: { readonly peerId: string; readonly address: string }): boolean {
      const untilMs = [records.get(peerId)?.bannedUntilMs, bannedIps.get(publicIp(address) ?? '')?.untilMs]
      return untilMs.some((ms) => ms !== undefined && ms > now())
    },
  }
}
