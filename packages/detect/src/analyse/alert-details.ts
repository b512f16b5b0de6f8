import type { AlertDetails } from '../store/scored-transaction.ts'
import type { Evidence } from './detectors/detector.ts'
import { fullAddress } from './history/address.ts'
import type { Amount, Assets } from './history/assets.ts'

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

function amountJson(moved: Amount, assets: Assets) {
  const { units, name } = assets.named(moved)
  const amount = units.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 15 })
  return { amount, token: moved.token ? fullAddress(moved.token) : null, name }
}
