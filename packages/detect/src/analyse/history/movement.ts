import type { Address } from './address.ts'

/** A transfer of coins or tokens. */
export interface Movement {
  readonly from: Address
  readonly to: Address
  /** `undefined` for the coin of the chain. */
  readonly token: Address | undefined
  /** Coins, or the smallest units of a token. */
  readonly amount: number
}

/** The right to transfer tokens of the owner. */
export interface Approval {
  readonly owner: Address
  readonly spender: Address
  readonly token: Address
  /** 0 if the approval is revoked. */
  readonly amount: number
  /**
   * Set if the owner is a contract, and the spender got control of it as a new owner or with a new program, or
   * let it run the program `token` with all its rights.
   */
  readonly control?: 'owner' | 'program' | 'delegate'
}
