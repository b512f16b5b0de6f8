import { addressKey, isSameAddress } from '../history/address.ts'
import { type Assets, sumOf } from '../history/assets.ts'
import type { Onward } from './hidden-links.ts'
import type { Holder, NetTransfer } from './net-transfers.ts'
import { maxHops, type Pipe, pour } from './pour.ts'

/** A return below this share of a payment is dust. Prices are fixed, so a fair trade may seem to return far less than it cost. */
export const dustShare = 0.1

/** What has become of the things that the recipient of a transfer gave for it. */
export interface Proceeds {
  /** The share of them that reached the own addresses, from 0 to 1. */
  readonly ownShare: number
  readonly returns: readonly NetTransfer[]
  /** The largest transfer to another address that kept some of the rest. */
  readonly diverted: NetTransfer | undefined
}

const nothing: Proceeds = { ownShare: 0, returns: [], diverted: undefined }

/** Returns a function that follows what the recipient of a transfer gave, through further trades, to those who keep it. */
export function proceedsBy(onward: Onward, assets: Assets): (transfer: NetTransfer) => Proceeds {
  const known = new Map<Holder, Proceeds>()

  const ofTransfer = (transfer: NetTransfer, hops: number): Proceeds => {
    const { from, to, token } = transfer
    if (!known.has(to) && hops < maxHops) {
      // What comes back to this holder in a circle reaches no one.
      known.set(to, nothing)
      known.set(to, ofHolder(to, hops))
    }
    const all = known.get(to) ?? nothing
    // A pool may trade with others in the same transaction, who then get their own part of what it gives.
    const intake = to.gets.filter((one) => isSameAddress(one.token, token))
    const ofGiver = intake.filter((one) => (from.isOwn ? one.from.isOwn : one.from === from))
    return { ...all, ownShare: Math.min(1, (all.ownShare * sumOf(intake)) / sumOf(ofGiver)) }
  }

  const ofHolder = (holder: Holder, hops: number): Proceeds => {
    const groups = Map.groupBy(onward(holder), (one) => (assets.usdOf(one) === undefined ? addressKey(one.token) : ''))
    const all = [...groups.values()].map((comparable) => ofComparable(comparable, hops))
    // The lowest share counts, so that a worthless token cannot make up for shares that went to a stranger.
    const [least] = all.filter(({ ownShare }) => ownShare > 0).sort((one, other) => one.ownShare - other.ownShare)
    return { ...(least ?? all[0] ?? nothing), returns: [...new Set(all.flatMap(({ returns }) => returns))] }
  }

  /** Weighs transfers that all have a price, or else all the same token. */
  const ofComparable = (transfers: readonly NetTransfer[], hops: number): Proceeds => {
    const returned = new Set(transfers.filter(({ to }) => to.isOwn).map(({ token }) => addressKey(token)))
    const parts = transfers.map((transfer) => {
      const amount = assets.usdOf(transfer) ?? transfer.amount
      if (transfer.to.isOwn) return { amount, ownShare: 1, returns: [transfer], diverted: undefined }
      const isKept = returned.has(addressKey(transfer.token)) || onward(transfer.to).length === 0
      return { amount, ...(isKept ? { ...nothing, diverted: transfer } : ofTransfer(transfer, hops + 1)) }
    })
    const lostOf = ({ amount, ownShare }: (typeof parts)[number]) => amount * (1 - ownShare)
    return {
      ownShare: parts.reduce((sum, { amount, ownShare }) => sum + amount * ownShare, 0) / sumOf(parts),
      returns: parts.flatMap(({ returns }) => returns),
      diverted: parts.toSorted((one, other) => lostOf(other) - lostOf(one))[0]?.diverted,
    }
  }

  return (transfer) => ofTransfer(transfer, 0)
}

/** A transfer of an own address with its value in dollars. */
export interface ValuedTransfer {
  readonly transfer: NetTransfer
  readonly usd: number
}

/** Returns the dollars that the recipient of each transfer gave the own addresses. Each return counts once. */
export function creditsOf(paid: readonly ValuedTransfer[], onward: Onward, assets: Assets): Map<NetTransfer, number> {
  const credits = new Map<NetTransfer, number>()
  const unclaimed = new Map<NetTransfer, number>()
  const unclaimedOf = (one: NetTransfer) => unclaimed.get(one) ?? assets.usdOf(one) ?? 0

  const claim = (claimants: readonly ValuedTransfer[], route: Route) => {
    const pipes = new Map<Holder, Pipe<Holder>[]>()
    const pipesFrom = (holder: Holder) => {
      const between = () => route.transfersOf(holder).filter(({ to }) => !to.isOwn)
      const found = pipes.get(holder) ?? between().map((one) => ({ to: one.to, left: route.capacityOf(one) }))
      pipes.set(holder, found)
      return found
    }
    for (const { transfer, usd } of claimants) {
      const keep = (holder: Holder, offered: number) => {
        let kept = 0
        for (const one of route.transfersOf(holder)) {
          if (!one.to.isOwn || !route.mayReturn(transfer, one, holder)) continue
          const taken = Math.min(offered - kept, unclaimedOf(one))
          unclaimed.set(one, unclaimedOf(one) - taken)
          kept += taken
        }
        return kept
      }
      const earlier = credits.get(transfer) ?? 0
      credits.set(transfer, earlier + pour(transfer.to, usd - earlier, { pipesFrom, keep }))
    }
  }

  claim(paid, { transfersOf: ({ gives }) => gives, capacityOf: (one) => assets.usdOf(one) ?? 0, mayReturn: () => true })
  // Where links are only probable, the payment that best matches a return has the first claim to it.
  const mismatchOf = ({ transfer, usd }: ValuedTransfer) =>
    Math.abs(onward(transfer.to).reduce((sum, one) => sum + unclaimedOf(one), 0) - usd) / usd
  // A swap may lead through an asset with a wrong price or with none. Such a route cannot end in the asset that was paid.
  claim(
    paid.toSorted((one, other) => mismatchOf(one) - mismatchOf(other)),
    {
      transfersOf: onward,
      capacityOf: (one) => (assets.usdOf(one) ?? Number.POSITIVE_INFINITY) / dustShare,
      mayReturn: (payment, returned, giver) => giver === payment.to || !isSameAddress(payment.token, returned.token),
    },
  )
  return credits
}

/** The ways on which value may get from a recipient to the own addresses. */
interface Route {
  readonly transfersOf: Onward
  /** Returns the dollars that a transfer between two others can carry. */
  readonly capacityOf: (transfer: NetTransfer) => number
  readonly mayReturn: (payment: NetTransfer, returned: NetTransfer, giver: Holder) => boolean
}
