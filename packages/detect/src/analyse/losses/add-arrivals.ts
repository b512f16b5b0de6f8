import { isSameAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { isKnownToOwner, ownChangesIn, type PartyContext } from './own-movements.ts'
import { ownPaymentsIn } from './own-payments.ts'

/** Notes for each token without a price that reaches an own address whether the party asked for it, and what it cost. */
export function addArrivals(event: ChainEvent, context: PartyContext): void {
  const { own, assets, arrivals } = context
  if (arrivals === undefined) return
  const changes = ownChangesIn(event, own).filter((change) => assets.usdOf(change) === undefined)
  const payments = changes.some(({ amount }) => amount > 0) ? ownPaymentsIn(event, context).payments : []
  for (const { owner, token, amount } of changes) {
    if (token === undefined) continue
    const holding = { owner, token, atSeconds: event.atSeconds }
    const bought = payments.filter(({ returns }) => returns?.some((one) => isSameAddress(one.token, token)))
    // The holders include an own address that passes the token on to this one.
    const holders = changes.filter((one) => isSameAddress(one.token, token))
    const isAskedFor = bought.length > 0 || holders.some((one) => isKnownToOwner(one.owner, token, event, context))
    if (amount > 0 && isAskedFor) arrivals.markAskedFor(holding)
    const usd = bought.reduce((sum, one) => sum + (one.unitUsd ?? 0) * one.amount, 0)
    if (amount > 0 && usd > 0) arrivals.setCostOfUnitsReceived(token, event, usd)
  }
}
