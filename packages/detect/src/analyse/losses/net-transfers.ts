import { type Address, addressKey, isSameAddress } from '../history/address.ts'
import type { Amount } from '../history/assets.ts'
import { isVoid } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import type { OwnAddresses } from '../own-addresses.ts'
import { type Pipe, pour } from './pour.ts'

/** Amounts are doubles: a smaller share of what moved is an error of rounding. */
export const roundingShare = 1e-9

/** An address in a transaction. A token's own address also stands for its mints and burns. */
export interface Holder {
  readonly address: Address
  readonly isOwn: boolean
  readonly gives: NetTransfer[]
  readonly gets: NetTransfer[]
}

/** An amount that one holder has lost and another has kept, whatever routers lie between them. */
export interface NetTransfer extends Amount {
  readonly from: Holder
  readonly to: Holder
  /** The address to which the giver itself sent it. */
  readonly firstRecipient: Address
}

/** One movement between holders. */
interface Step extends Pipe<Holder> {
  readonly from: Holder
  readonly recipient: Address
}

/**
 * Follows each asset from those who lose it to those who keep it. Other addresses count with their net change, but what
 * leaves the own addresses is not netted with what reaches them, unless it is the same money coming back.
 */
export function netTransfersOf(movements: readonly Movement[], own: OwnAddresses): NetTransfer[] {
  const holders = new Map<string, Holder>()
  const holderAt = (party: Address, token: Address | undefined): Holder => {
    const isIssuer = token !== undefined && isVoid(party)
    const address = isIssuer ? token : party
    // Minting for others takes nothing from a token that is itself an own address.
    const isOwn = !isIssuer && own.isListed(address)
    const key = `${addressKey(address)} ${isOwn}`
    const holder = holders.get(key) ?? { address, isOwn, gives: [], gets: [] }
    holders.set(key, holder)
    return holder
  }
  const byAsset = Map.groupBy(movements, ({ token }) => addressKey(token))
  const transfers = [...byAsset.values()].flatMap((ofAsset) => {
    const steps = ofAsset.map(({ from, to, token, amount }) => ({
      from: holderAt(from, token),
      to: holderAt(to, token),
      recipient: to,
      left: amount,
    }))
    const external = steps.filter(({ from, to }) => !from.isOwn || !to.isOwn)
    return follow(external, ofAsset[0]?.token)
  })
  for (const transfer of transfers) {
    transfer.from.gives.push(transfer)
    transfer.to.gets.push(transfer)
  }
  return transfers
}

/** Returns whether a transfer ends at the contract of its token, which usually means that it was burnt. */
export function isBurnt({ to, token }: NetTransfer): boolean {
  return isSameAddress(to.address, token)
}

function follow(steps: readonly Step[], token: Address | undefined): NetTransfer[] {
  const nets = new Map<Holder, number>()
  for (const { from, to, left } of steps) {
    nets.set(from, (nets.get(from) ?? 0) - left)
    nets.set(to, (nets.get(to) ?? 0) + left)
  }
  const stepsFrom = Map.groupBy(steps, ({ from }) => from)
  const pipesFrom = (holder: Holder) => (holder.isOwn ? [] : (stepsFrom.get(holder) ?? []))
  const gainOf = (holder: Holder) => (holder.isOwn ? 0 : Math.max(0, nets.get(holder) ?? 0))
  const transfers: NetTransfer[] = []
  const add = ({ from, recipient }: Step, to: Holder, amount: number) =>
    transfers.push({ from, to, token, amount, firstRecipient: recipient })
  /** Sends up to some amount of a step on to the holders that have room for it. Returns how much they took. */
  const send = (step: Step, amount: number, roomOf: (holder: Holder) => number) => {
    const keep = (holder: Holder, offered: number) => {
      const kept = Math.min(offered, roomOf(holder))
      nets.set(holder, (nets.get(holder) ?? 0) - kept)
      const isRoundTrip = step.from.isOwn && holder.isOwn
      if (kept > roundingShare * amount && !isRoundTrip) add(step, holder, kept)
      return kept
    }
    const sent = pour(step.to, amount, { pipesFrom, keep })
    step.left -= sent
    return sent
  }
  const gainOrReturnOf = (holder: Holder) => (holder.isOwn ? Number.POSITIVE_INFINITY : gainOf(holder))

  const exits = steps.filter(({ from }) => from.isOwn).map((step) => ({ step, amount: step.left }))
  // The gains of others come first, so that no arrival can be taken for the return of money that a stranger has kept.
  for (const { step } of exits) send(step, step.left, gainOf)
  for (const { step, amount } of exits) {
    if (step.left > roundingShare * amount) send(step, step.left, gainOrReturnOf)
    if (step.left > roundingShare * amount) add(step, step.to, step.left)
  }
  for (const step of steps) {
    const net = step.from.isOwn ? 0 : (nets.get(step.from) ?? 0)
    if (step.left > 0 && -net > roundingShare * step.left)
      nets.set(step.from, net + send(step, Math.min(step.left, -net), gainOrReturnOf))
  }
  return transfers
}
