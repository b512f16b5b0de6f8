import { chainSpanMs } from '@windlass/facts/chain-times'
import { syncingNodes } from '@windlass/facts/running-chains'
import { continueFollowers, type Follower } from '../findings/followers.ts'
import type { ReleaseSnapshot } from '../findings/snapshot.ts'

/** Tracks when each syncing node and follower last added a block, because one poll cannot distinguish a pause from a stall. */
export class SyncProgress {
  #nodes = new Map<string, { readonly height: number; readonly roseAtMs: number | undefined }>()
  #followers: readonly Follower[] = []

  /** Returns the snapshot with each sync marked as advancing if it added a block within the time that a gate allows. */
  follow(snapshot: ReleaseSnapshot): ReleaseSnapshot {
    const { atMs } = snapshot
    const before = this.#nodes
    this.#nodes = new Map()
    const chains = snapshot.chains?.map((chain) => {
      const advancing: number[] = []
      for (const { name, ordinal, status } of syncingNodes(chain)) {
        const key = `${chain.resource} ${name}`
        const known = before.get(key)
        const hasRisen = chain.advancing?.includes(ordinal) || (known !== undefined && status.height > known.height)
        const roseAtMs = hasRisen ? atMs : known?.roseAtMs
        this.#nodes.set(key, { height: status.height, roseAtMs })
        if (roseAtMs !== undefined && atMs - roseAtMs < chainSpanMs('standstill', chain.spec)) advancing.push(ordinal)
      }
      return { ...chain, advancing, standing: chain.standing?.filter((ordinal) => !advancing.includes(ordinal)) }
    })
    const followers = snapshot.followers && continueFollowers(snapshot.followers, this.#followers)
    this.#followers = followers ?? this.#followers
    return { ...snapshot, chains, followers }
  }
}
