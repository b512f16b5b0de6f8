import type { Habit } from '../read/features/payment.ts'
import type { FeatureName } from '../read/features/transaction-features.ts'
import type { Rows } from '../read/features/tree-table.ts'

/** The score at which a payment becomes unusual. It is also the default threshold of predictions. */
export const unusualScore = 0.6

/** A payment is unusual from these multiples of the payer's largest payment. */
const largestFactor = { newRecipient: 2, knownRecipient: 10 }
/** It is also unusual from these multiples of the busiest day: for one new recipient, and for all recipients together. */
const paceFactor = { recipient: 3, all: 4 }
/** On a busy day, only payments of this many times the usual one are unusual, so that a theft does not taint all others. */
const usualFactor = 10
/** The dollars from which a payment is unusual if its payer is unknown. */
const unusualUsd = 10_000_000
/** Five times the unusual amount scores as `high`, and sixteen times as `critical`. */
const logOddsPerDecade = 0.37

type Ratios = Omit<Habit, 'payments'>

/** Returns a payment's size and pace as multiples of what would be unusual for its payer. */
export function excessOf(habit: Ratios): { readonly size: number; readonly pace: number } {
  const { overUsual, overLargest, isNewRecipient, pace = 0, recipientPace = 0 } = habit
  if (!isNewRecipient) return { size: overLargest / largestFactor.knownRecipient, pace: 0 }
  return {
    size: overLargest / largestFactor.newRecipient,
    pace: Math.max(recipientPace / paceFactor.recipient, Math.min(pace / paceFactor.all, overUsual / usualFactor)),
  }
}

/**
 * Scores a payment between 0 and 1, on the scale of an isolation forest. A forest cannot do this itself: it gives the same
 * score to all amounts beyond those that it was trained on, and finds small ones as unusual as large ones.
 */
export function paymentScore(payment: {
  readonly usd: number | undefined
  readonly habit: Ratios | undefined
}): number {
  const { usd = 0, habit } = payment
  const { size, pace } = habit === undefined ? { size: usd / unusualUsd, pace: 0 } : excessOf(habit)
  const decades = Math.max(-20, Math.min(20, Math.log10(Math.max(size, pace))))
  return 1 / (1 + (1 / unusualScore - 1) * Math.exp(-logOddsPerDecade * decades))
}

/**
 * Scores the payment in a row of features.
 *
 * @returns With `isDecisive` if the payer's habits are known and the transaction does nothing else.
 */
export function scorePaymentRow(
  { values, features }: Rows,
  names: readonly string[],
  row: number,
): { readonly score: number; readonly isDecisive: boolean } {
  const read = (name: FeatureName) => values[row * features + names.lastIndexOf(name)] as number
  const ratio = (name: FeatureName) => 10 ** read(name) || undefined
  const overUsual = ratio('over_usual')
  if (overUsual === undefined)
    return { score: paymentScore({ usd: ratio('payment_usd'), habit: undefined }), isDecisive: false }
  const habit = {
    overUsual,
    overLargest: ratio('over_largest') ?? 0,
    isNewRecipient: read('new_recipient') === 1,
    pace: ratio('pace'),
    recipientPace: ratio('recipient_pace'),
  }
  return { score: paymentScore({ usd: undefined, habit }), isDecisive: read('only_pays') === 1 }
}
