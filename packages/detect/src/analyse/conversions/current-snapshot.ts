import { regionIn, type SnapshotContent } from '../../store/snapshot.ts'
import { noChain } from '../history/chain-prices.ts'
import type { OwnAddresses } from '../own-addresses.ts'
import { convertedArrivals } from './earlier-arrivals.ts'
import { convertedOutflows } from './earlier-outflows.ts'

/**
 * Adds the regions that a snapshot of an earlier version lacks. They come last, because journals refer to regions by position,
 * and the first of each name counts.
 */
export function currentSnapshot(snapshot: SnapshotContent, own: OwnAddresses, recipients: number): SnapshotContent {
  const addresses = own.listed.length
  const ofOwn =
    addresses > 0
      ? [...convertedOutflows(snapshot, { addresses, recipients }), ...convertedArrivals(snapshot, own)]
      : []
  return { ...snapshot, regions: [...snapshot.regions, stackChainOf(snapshot), ...ofOwn] }
}

/** Up to 0.5.0, every unknown chain had the prices of Ethereum. The chain of the history keeps them until a node says otherwise. */
function stackChainOf(snapshot: SnapshotContent): SnapshotContent['regions'][number] {
  const [live, , , chainId] = regionIn(snapshot, 'counted-facts') ?? []
  return { name: 'stack-chain', numbers: Float64Array.of((live && chainId) || noChain) }
}
