import { checksum } from 'ox/Address'

/** Whether an address contradicts its checksum (EIP-55). Only one in mixed case has a checksum. */
export function hasWrongChecksum(address: string): boolean {
  return /[a-f]/.test(address) && /[A-F]/.test(address) && checksum(address.toLowerCase()) !== address
}
