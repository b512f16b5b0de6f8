import { lossLevels } from '../detectors/detector.ts'
import { isSameAddress, parseAddress } from '../history/address.ts'
import type { Amount } from '../history/assets.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import { isVoid, netOf, onlyGains, partyIn } from '../history/ledger.ts'
import type { Movement } from '../history/movement.ts'
import { hidesRecipients, type PartyContext, sumOf } from '../losses/own-payments.ts'

/** This share of a trade may go to others, as fees do. */
const feeShare = 0.05

/** What the own addresses got back in a transaction. */
export interface Trade {
  readonly returns: readonly Amount[]
  /** Whether they lost only assets without a price, and got real value for them. */
  readonly isSale: boolean
}

export function tradeOf(
  { payments, returns }: { readonly payments: readonly Movement[]; readonly returns: readonly Amount[] },
  event: ChainEvent,
  { own, assets }: PartyContext,
): Trade {
  const usd = returns.reduce((sum, one) => sum + (assets.usdOf(one) ?? 0), 0)
  if (usd === 0 || payments.some((one) => assets.usdOf(one) !== undefined)) return { returns, isSale: false }
  const gainers = event.ledger.filter((party) => onlyGains(party) && !own.isListed(party.address))
  const isRedemption = gainers.length === 0 && payments.every(({ to }) => isVoid(to))
  const isValuable = usd >= lossLevels.theft && gainers.every(({ gainedUsd }) => gainedUsd < usd)
  return { returns, isSale: isRedemption || isValuable }
}

/** Returns whether a payer has itself exchanged an asset with those who gave something, as in a swap or a deposit. */
export function isExchange(
  payments: readonly Movement[],
  { returns }: Trade,
  event: ChainEvent,
  { own }: PartyContext,
): boolean {
  const { sender, target, ledger, subject } = event
  const { from, token } = payments[0] as Movement
  const isOwnAct =
    token === undefined ||
    own.isListed(sender) ||
    (target !== undefined && own.isListed(target)) ||
    subject.transaction.logs?.some(({ address }) => isSameAddress(parseAddress(address), from))
  if (returns.length === 0 || !isOwnAct) return false
  // A vault issues its shares, and may keep the deposit anywhere. Coins may come back from anyone without a trace.
  const hasNoGiver = ({ token: asset }: Amount) => ledger.every((party) => netOf(party, asset) >= 0)
  if (returns.some(hasNoGiver)) return true
  const diverted = payments.filter((payment) => {
    const recipient = partyIn(ledger, payment.to)
    const isIssuer = returns.some((one) => isSameAddress(one.token, payment.to))
    return recipient !== undefined && onlyGains(recipient) && !isIssuer && !hidesRecipients(payment, event)
  })
  return sumOf(diverted) <= feeShare * sumOf(payments)
}
