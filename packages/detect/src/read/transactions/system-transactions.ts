import type { Transaction } from './transaction.ts'

/** Messages from the parent chain: a deposit, a retry and its submission on Arbitrum, and a deposit of the OP Stack. */
const depositTypes: ReadonlySet<number | undefined> = new Set([0x64, 0x68, 0x69, 0x7e])
/** The internal transaction of Arbitrum, and the state sync of Polygon. */
const bookkeepingTypes: ReadonlySet<number | undefined> = new Set([0x6a, 0x7f])
/** The OP Stack begins each block with a deposit from this address. */
const attributesDepositor = '0xdeaddeaddeaddeaddeaddeaddeaddeaddead0001'

/** Returns whether the chain itself creates the transactions of an EIP-2718 type. */
export function isSystemType(type: number | undefined): boolean {
  return depositTypes.has(type) || bookkeepingTypes.has(type)
}

/** Returns whether a system transaction runs no call of a user. One that does can be an attack like any other. */
export function isBookkeeping({ type, from, input = '0x' }: Transaction): boolean {
  return bookkeepingTypes.has(type) || (depositTypes.has(type) && (input === '0x' || from === attributesDepositor))
}
