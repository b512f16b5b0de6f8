import { type Address, addressInWord, fullAddress } from './address.ts'
import { amountInWord, wordDigits } from './amount-in-word.ts'
import type { ChainEvent } from './chain-event.ts'
import type { Movement } from './movement.ts'

/** SafeReceived(sender, value), which a Safe logs from version 1.3 on. */
const safeReceived = '0x3d0ce9bfc3ed7d6862dbb28b2dea94561fe714a1b4d019aa8af39730d1ad7c3d'
const weiPerCoin = 1e18

/** Returns the coins that a Safe has logged as received in a transaction. */
export function safeReceiptsIn({ subject }: ChainEvent, safe: Address): Movement[] {
  const logger = fullAddress(safe)
  return (subject.transaction.logs ?? []).flatMap(({ address, topics: [topic, sender], data }) =>
    address === logger && topic === safeReceived && sender !== undefined && data.length === 2 + wordDigits
      ? [{ from: addressInWord(sender, 2), to: safe, token: undefined, amount: amountInWord(data, 2) / weiPerCoin }]
      : [],
  )
}

/** Returns whether a contract has logged anything but a receipt of coins, which anyone can send it. */
export function hasActed(contract: Address, { subject }: ChainEvent): boolean {
  const logger = fullAddress(contract)
  return (subject.transaction.logs ?? []).some(
    ({ address, topics }) => address === logger && topics[0] !== safeReceived,
  )
}
