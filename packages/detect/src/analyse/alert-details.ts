import { zeroAddress } from '../read/transactions/public-chains.ts'
import type { AlertDetails } from '../store/scored-transaction.ts'
import type { Evidence } from './detectors/detector.ts'
import { addressZero, fullAddress, isSameAddress } from './history/address.ts'
import type { Amount, Assets } from './history/assets.ts'
import type { Movement } from './history/movement.ts'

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

/** Returns the most valuable payments of a transaction as they are stored; `undefined` if there are none. */
export function paymentsJson(payments: readonly Movement[], assets: Assets): AlertDetails['payments'] {
  const stored = payments
    .filter(({ amount }) => amount > 0)
    .sort((one, other) => (assets.usdOf(other) ?? 0) - (assets.usdOf(one) ?? 0))
    .slice(0, maxRecipients)
    .map((one) => ({
      from: fullAddress(one.from),
      to: isSameAddress(one.to, addressZero) ? zeroAddress : fullAddress(one.to),
      ...amountJson(one, assets),
    }))
  return stored.length > 0 ? stored : undefined
}

function amountJson(moved: Amount, assets: Assets) {
  const { units, name } = assets.named(moved)
  const amount = units.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 15 })
  return { amount, token: moved.token ? fullAddress(moved.token) : null, name }
}
