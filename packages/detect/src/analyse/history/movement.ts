import { type Address, isSameAddress } from './address.ts'

/** A transfer of coins or tokens. */
export interface Movement {
  readonly from: Address
  readonly to: Address
  /** `undefined` for the coin of the chain. */
  readonly token: Address | undefined
  /** Coins, or the smallest units of a token. */
  readonly amount: number
}

export function isSameRoute(one: Movement, other: Movement): boolean {
  return isSameAddress(one.from, other.from) && isSameAddress(one.to, other.to) && isSameAddress(one.token, other.token)
}

/** What an address loses to its final recipient. Only the payments of own addresses have the optional fields. */
export interface Payment extends Movement {
  /**
   * Absent for a plain payment. In a `swap`, both sides have a price, and the payment is their difference. The value of an
   * `exchange` is unknown, because one side has none.
   */
  readonly kind?: 'swap' | 'exchange' | undefined
  /** What a swap or an exchange has returned. */
  readonly returns?: readonly Pick<Movement, 'token' | 'amount'>[] | undefined
  /** The pool or vault that got the money, if the recipient got what that gave for it. */
  readonly via?: Address | undefined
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
