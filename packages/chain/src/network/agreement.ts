import { bigIntMax } from '@ethereumjs/util'
import type { ChainWeight, ConsensusEngine } from '../consensus/engine.ts'
import type { Peer } from './peers/peer-table.ts'

/** Compares this node's chain with those of its peers. */
export interface Agreement {
  /** Peers whose head is a block of our chain. */
  readonly shared: number
  /** Peers whose chain contains a block that breaks our rules. */
  readonly refused: number
  /**
   * Whether more nodes follow a chain that we refuse than follow ours, so that this node is the one that differs. With
   * equal numbers, the heavier chain decides.
   */
  readonly outvoted: boolean
  /** Blocks between our head and the best counted head that fork choice prefers. */
  readonly lagBlocks: number
  /** Highest total difficulty of all counted chains, including our own. */
  readonly bestTotalDifficulty: bigint
}

interface Comparison extends Pick<ConsensusEngine, 'prefers'> {
  readonly own: ChainWeight
  /** Whether our head was made only a few block times ago. */
  readonly isAdvancing?: boolean
}

/**
 * Compares our head with the announced heads of peers.
 *
 * A peer on a chain that we refuse counts only while we are outvoted, so that one node with other rules cannot make the
 * rest of the network seem to lag. A peer that did not deliver its announced blocks does not count. While our chain
 * advances, it takes two peers to show that there is a better one, because anyone can announce any head.
 */
export function agreementWith(peers: readonly Peer[], { own, prefers, isAdvancing }: Comparison): Agreement {
  const heavier = peers
    .filter(({ head }) => prefers(head, own))
    .toSorted((a, b) => Number(b.head.height - a.head.height))
  const believed = (claimants: readonly Peer[]) => claimants.slice(isAdvancing ? 1 : 0)
  const shared = peers.filter(({ chain }) => chain === 'shared').length
  const refused = peers.filter(({ chain }) => chain === 'refused').length
  const following = shared + 1
  const isRefusedHeavier = believed(heavier.filter(({ chain }) => chain === 'refused')).length > 0
  const outvoted = refused > following || (refused === following && isRefusedHeavier)
  const counted = believed(
    heavier.filter(({ chain, undelivered }) => !undelivered && (chain !== 'refused' || outvoted)),
  )
  return {
    shared,
    refused,
    outvoted,
    lagBlocks: Number(bigIntMax(own.height, ...counted.map(({ head }) => head.height)) - own.height),
    bestTotalDifficulty: bigIntMax(own.totalDifficulty, ...counted.map(({ head }) => head.totalDifficulty)),
  }
}
