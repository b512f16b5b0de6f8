import { recordsIn, regionIn, type SnapshotContent } from '../../store/snapshot.ts'
import { State } from '../../store/state.ts'
import { addressKey } from '../history/address.ts'
import { Arrivals } from '../losses/arrivals.ts'
import type { OwnAddresses } from '../own-addresses.ts'

/** The layouts of 0.6.0. */
const pair = { paidAt: 8, fields: 13 }
const holding = { receivedAt: 7, fields: 8 }

/**
 * Returns the regions of the arrivals for a snapshot of 0.6.0 or earlier, or of a time without own addresses. It has only observed
 * balances. One that arrived just when its owner paid something was asked for.
 */
export function convertedArrivals(snapshot: SnapshotContent, own: OwnAddresses): SnapshotContent['regions'] {
  if (regionIn(snapshot, 'own-arrivals-version')) return []
  const payments = new Set<string>()
  for (const record of recordsIn(regionIn(snapshot, 'pairs'), pair.fields)) {
    const [head = 0, tail = 0] = record
    if (own.isListed({ head, tail })) payments.add(`${addressKey({ head, tail })} ${record[pair.paidAt]}`)
  }
  const state = new State({ isFinal: true })
  const arrivals = new Arrivals(state, own)
  for (const record of recordsIn(regionIn(snapshot, 'holdings'), holding.fields)) {
    const [head = 0, tail = 0, tokenHead = 0, tokenTail = 0] = record
    const owner = { head, tail }
    const atSeconds = record[holding.receivedAt] as number
    if (atSeconds !== 0 && payments.has(`${addressKey(owner)} ${atSeconds}`))
      arrivals.markAskedFor({ owner, token: { head: tokenHead, tail: tokenTail }, atSeconds })
  }
  return state.regions
}
