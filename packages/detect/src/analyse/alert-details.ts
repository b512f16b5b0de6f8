import type { AlertDetails } from '../store/scored-transaction.ts'
import type { Evidence } from './detectors/detector.ts'
import { namedAmount, type Token } from './detectors/words.ts'
import { fullAddress } from './history/address.ts'

/** Returns the full addresses and amounts of an alert. */
export function detailsOf({ roles = {}, movement }: Evidence, tokens: readonly Token[]): AlertDetails {
  const addresses = Object.entries(roles).flatMap(([role, address]) =>
    address === undefined ? [] : [{ address: fullAddress(address), role }],
  )
  if (movement === undefined) return { addresses }
  const { units, name } = namedAmount(movement, tokens)
  const amount = units.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 15 })
  return { addresses, amounts: [{ amount, token: movement.token ? fullAddress(movement.token) : null, name }] }
}
