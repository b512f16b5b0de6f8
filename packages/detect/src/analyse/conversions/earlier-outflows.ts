import { ethereum } from '../../read/transactions/public-chains.ts'
import { recordsIn, regionIn, type SnapshotContent } from '../../store/snapshot.ts'
import { State } from '../../store/state.ts'
import { daySeconds, dollars, Outflows } from '../habits/outflows.ts'
import { type Address, addressZero } from '../history/address.ts'
import { allOwnAddresses } from '../own-addresses.ts'

/** The layouts of 0.5.0. A record begins with the four numbers of its key. */
const payer = {
  startedAt: 5,
  total: 7,
  toOne: 8,
  reportedTotal: 11,
  learnedTotal: 13,
  highestTotals: 16,
  highestToOne: 19,
  fields: 22,
}
const recipient = { startedAt: 5, total: 7, highest: 8, fields: 12 }
const rankedDays = 3

/** Returns the regions of the outflows for a snapshot of 0.7.0 or earlier, in which every day counted at once. */
export function convertedOutflows(
  snapshot: SnapshotContent,
  size: { readonly addresses: number; readonly recipients: number },
): SnapshotContent['regions'] {
  if (regionIn(snapshot, 'first-outflow-day')) return []
  const state = new State({ isFinal: true })
  const outflows = new Outflows(state, size)
  if (regionIn(snapshot, 'outflows-2')) state.restore({ ...snapshot, journals: [] })
  else addUndatedOutflows(snapshot, outflows)
  const days = outflows.recordedDays().flatMap(({ days, lastDay }) => [...days, lastDay])
  days.sort((one, other) => one - other)
  return [
    { name: 'first-outflow-day', numbers: Float64Array.of(days[0] ?? 0) },
    { name: 'last-earlier-outflow-day', numbers: Float64Array.of(days.at(-1) ?? 0) },
    ...state.regions,
  ]
}

/** Adds the outflows of a snapshot of 0.5.0. Its highest days have no dates, so they count as the days before its last. */
function addUndatedOutflows(snapshot: SnapshotContent, outflows: Outflows): void {
  for (const record of recordsIn(regionIn(snapshot, 'own-outflows'), payer.fields)) {
    const [head = 0, tail = 0, assetHead = 0, assetKey = 0] = record
    const read = (field: number) => record[field] as number
    if (head === allOwnAddresses.head) continue
    for (const { asset, scale } of assetsOf(assetHead, assetKey)) {
      const key = { payer: { head, tail }, asset, atSeconds: read(payer.startedAt) }
      const totalsOf = (field: number) => ({ paid: scale * read(field), toNew: scale * read(field), traded: 0 })
      outflows.addPayments(key, totalsOf(payer.total))
      outflows.markPaged(key, totalsOf(payer.reportedTotal))
      const dayOf = (toAll: number, toOne: number) => ({ toAll: scale * read(toAll), toOne: scale * read(toOne) })
      outflows.addToDay(key, dayOf(payer.learnedTotal, payer.toOne))
      for (let rank = 0; rank < rankedDays; rank++) {
        const atSeconds = key.atSeconds - (1 + rank) * daySeconds
        outflows.addToDay({ ...key, atSeconds }, dayOf(payer.highestTotals + rank, payer.highestToOne + rank))
      }
    }
  }
  for (const record of recordsIn(regionIn(snapshot, 'own-recipients'), recipient.fields)) {
    const [, , assetKeyOrHead = 0, headAndTail = 0] = record
    const read = (field: number) => record[field] as number
    const head = Math.max(0, assetKeyOrHead)
    const to = { head, tail: headAndTail - head }
    const atSeconds = read(recipient.startedAt)
    for (const { asset, scale } of assetsOf(0, Math.min(0, assetKeyOrHead))) {
      outflows.addToRecipient({ asset, atSeconds: atSeconds - daySeconds }, to, scale * read(recipient.highest))
      outflows.addToRecipient({ asset, atSeconds }, to, scale * read(recipient.total))
    }
  }
}

/** 0.5.0 priced the coin of an unknown chain as ether. That coin now has no price, so dollars are also stored as coins. */
function assetsOf(head: number, assetKey: number): { readonly asset: Address; readonly scale: number }[] {
  if (assetKey !== 0) return [{ asset: { head, tail: -1 - assetKey }, scale: 1 }]
  return [
    { asset: dollars, scale: 1 },
    { asset: addressZero, scale: 1 / ethereum.coin.usd },
  ]
}
