import type { Finding } from '../finding.ts'
import { addressZero, isSameAddress } from '../history/address.ts'
import type { ChainEvent } from '../history/chain-event.ts'
import type { Movement } from '../history/movement.ts'
import type { PartyContext } from './own-movements.ts'
import { ownPaymentsIn } from './own-payments.ts'
import { payerRoleOf, paymentsOf } from './payments.ts'

/** These rules judge what a wallet pays. The others also see transfers that are no payment, such as forged ones. */
const aboutPayments: ReadonlySet<string> = new Set(['drained-wallet', 'sweeper', 'poisoned-payment', 'collector'])

/**
 * Returns the losses that a finding is about: those of its victim, the payments of the own addresses, and the losses of
 * monitored addresses that got nothing in return, since a rule names only one victim. The list is empty if all funds stay with
 * the user, and `undefined` if the finding is about no loss.
 */
export function lossesOf(finding: Finding, event: ChainEvent, context: PartyContext): readonly Movement[] | undefined {
  const { detector, roles = {}, movement, losses } = finding
  const { own } = context
  const from = roles[payerRoleOf(detector) ?? '']
  if (from === undefined || losses !== undefined) return losses
  // No transfer shows a fee, or the coins that a contract pays without a trace.
  const unseen = { from, to: roles['thief'] ?? addressZero, token: movement?.token, amount: movement?.amount ?? 0 }
  if (detector === 'excess-fee') return [unseen]
  const { payments } = ownPaymentsIn(event, context)
  const isCovered = own.isListed(from) && (payments.length > 0 || aboutPayments.has(detector))
  const seen = paymentsOf(from, event)
  const ofVictim = isCovered ? [] : seen.length > 0 ? seen : [unseen]
  const ofMonitored = event.ledger
    .filter(({ address, gainedUsd }) => gainedUsd === 0 && own.has(address) && !own.isListed(address))
    .flatMap(({ address }) => (isSameAddress(address, from) ? [] : paymentsOf(address, event)))
  return [...ofVictim, ...payments, ...ofMonitored].filter((payment) => !own.isInternal(payment))
}
