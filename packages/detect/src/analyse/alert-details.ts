import { zeroAddress } from '../read/transactions/public-chains.ts'
import type { AlertDetails } from '../store/scored-transaction.ts'
import type { Evidence } from './detectors/detector.ts'
import { type Address, addressZero, fullAddress, isSameAddress } from './history/address.ts'
import type { Amount, Assets } from './history/assets.ts'
import type { ChainEvent } from './history/chain-event.ts'
import type { Payment } from './history/movement.ts'
import { hidesRecipients, type PartyContext } from './losses/own-movements.ts'

const maxRecipients = 20
/** A smaller share of a loss may be a fee, so a label does not track its recipient. */
const minShareOfLoss = 0.05

/** Returns the full addresses and amounts of an alert. */
export function detailsOf(
  { roles = {}, movement, otherRecipients = [] }: Pick<Evidence, 'roles' | 'movement' | 'otherRecipients'>,
  assets: Assets,
): AlertDetails {
  const addresses = Object.entries(roles).flatMap(([role, address]) =>
    address === undefined ? [] : [{ address: fullAddress(address), role }],
  )
  for (const { address, amount } of otherRecipients.slice(0, maxRecipients - 1)) {
    const isMinor = amount < minShareOfLoss * (movement?.amount ?? 0)
    addresses.push({ address: fullAddress(address), role: isMinor ? 'minor recipient' : 'recipient' })
  }
  return movement === undefined ? { addresses } : { addresses, amounts: [amountJson(movement, assets)] }
}

/** Returns the payments that a label of a transaction covers. None names a contract through which anyone can be paid. */
export function storedPayments(
  payments: readonly Payment[],
  event: ChainEvent,
  { own, assets }: PartyContext,
): AlertDetails['payments'] {
  const isHidden = (one: Payment) => own.isListed(one.from) && hidesRecipients(one, event)
  return paymentsJson(
    payments.map((one) => (isHidden(one) ? { ...one, to: addressZero } : one)),
    assets,
  )
}

/** Returns the most valuable payments of a transaction as they are stored; `undefined` if there are none. */
function paymentsJson(payments: readonly Payment[], assets: Assets): AlertDetails['payments'] {
  const stored = payments
    .filter(({ amount }) => amount > 0)
    .sort((one, other) => (assets.usdOf(other) ?? 0) - (assets.usdOf(one) ?? 0))
    .slice(0, maxRecipients)
    .map((one) => ({
      from: fullAddress(one.from),
      to: addressJson(one.to),
      ...amountJson(one, assets),
      kind: one.kind,
      returns: one.returns?.slice(0, maxRecipients).map((returned) => amountJson(returned, assets)),
      via: one.via && addressJson(one.via),
    }))
  return stored.length > 0 ? stored : undefined
}

function addressJson(address: Address): string {
  return isSameAddress(address, addressZero) ? zeroAddress : fullAddress(address)
}

function amountJson(moved: Amount, assets: Assets) {
  const { units, name } = assets.named(moved)
  const amount = units.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 15 })
  return { amount, token: moved.token ? fullAddress(moved.token) : null, name }
}
