import type { FeatureSubject } from '../../../read/features/feature-subject.ts'
import { type Address, fullAddress } from '../../history/address.ts'
import { netOf, type Party } from '../../history/ledger.ts'
import type { Block } from '../state-request.ts'

/** A transaction that involves a contract, with what the contract gained and lost in it. */
export interface Step {
  readonly subject: FeatureSubject
  readonly party: Party | undefined
}

/** Identifies the balance of a contract in a token, or in the coin. */
export function balanceKey(address: string, token: Address | undefined): string {
  return `${address} ${token === undefined ? '' : fullAddress(token)}`
}

interface Holding {
  readonly address: string
  readonly token: Address | undefined
  /** Before the block. */
  readonly balance: number | undefined
  readonly isUnread: boolean
}

/** Adds the balance of a contract before each transaction that involves it. */
export function addBalances(
  { address, token, balance, isUnread }: Holding,
  steps: readonly Step[],
  block: Block,
): void {
  const key = balanceKey(address, token)
  let change = 0
  for (const { subject, party } of steps) {
    if (balance !== undefined) block.readingsOf(subject).balances.set(key, balance + change)
    if (isUnread) block.readingsOf(subject).unread.add(key)
    change += netOf(party, token)
  }
}

export function netIn(steps: readonly Step[], token: Address | undefined): number {
  return steps.reduce((sum, { party }) => sum + netOf(party, token), 0)
}
