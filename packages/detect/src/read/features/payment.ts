/** How a payment compares with the earlier ones of its payer. All assets with a price count together, in dollars. */
export interface Habit {
  /** Number of earlier payments; 0 for a transfer between own addresses, which counts as usual. */
  readonly payments: number
  /** Ratio to their geometric mean. */
  readonly overUsual: number
  /** Ratio to the largest comparable one. */
  readonly overLargest: number
  /** Whether the payer had paid the recipient nothing, or only a test amount, before the current day. */
  readonly isNewRecipient: boolean
  /** Ratio of the current day's total to that of the busiest earlier day; `undefined` on the payer's first day. */
  readonly pace: number | undefined
  /** The same for the part of the total that went to this recipient. */
  readonly recipientPace: number | undefined
}

/** The payment that stands for a transaction: the most unusual one, if it has several. */
export interface Payment {
  readonly payer: string
  readonly recipient: string
  /** `undefined` for the coin of the chain. */
  readonly token: string | undefined
  /** Coins, or the smallest units of a token. */
  readonly amount: number
  /** `undefined` if the asset has no price. */
  readonly usd: number | undefined
  /** Whether the transaction only pays, or is a call whose only known effect is that it pays coins. */
  readonly isWholeEffect: boolean
  /** `undefined` if too few payments of the payer are known. */
  readonly habit: Habit | undefined
}
