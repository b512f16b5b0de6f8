import type { AlertDetails } from '../store/scored-transaction.ts'
import type { Evidence } from './detectors/detector.ts'
import { fullAddress } from './history/address.ts'
import type { Amount, Assets } from './history/assets.ts'

/** Returns the full addresses and amounts of an alert. */
export function detailsOf(
  { roles = {}, movement }: Pick<Evidence, 'roles' | 'movement'>,
  assets: Assets,
): AlertDetails {
  const addresses = Object.entries(roles).flatMap(([role, address]) =>
    address === undefined ? [] : [{ address: fullAddress(address), role }],
  )
  return movement === undefined ? { addresses } : { addresses, amounts: [amountJson(movement, assets)] }
}

function amountJson(moved: Amount, assets: Assets) {
  const { units, name } = assets.named(moved)
  const amount = units.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 15 })
  return { amount, token: moved.token ? fullAddress(moved.token) : null, name }
}
