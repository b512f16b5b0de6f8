import { lossLevels } from '../../detectors/detector.ts'
import type { Amount, Assets } from '../../history/assets.ts'

export type SeverityLimit = 'none' | 'high' | 'critical'

/** A payment from unseen funds is routine unless it is this many times the sum of the earlier ones. */
const unusualOverdraft = 5

/**
 * Returns the highest severity of an outflow from an observed balance. The real balance may be far larger, so the share
 * alone proves no drain.
 *
 * @param overdraft The sum that the contract has paid from funds whose arrival the detector did not see.
 */
export function limitOfObserved(outflow: Amount, overdraft: number, assets: Assets): SeverityLimit {
  const usd = assets.usdOf(outflow)
  const hasHeldMore = overdraft > outflow.amount
  if (usd === undefined) return hasHeldMore ? 'high' : 'critical'
  if (usd >= lossLevels.large) return 'critical'
  return hasHeldMore && usd < lossLevels.theft ? 'none' : 'high'
}

/** Returns the highest severity of a payment above the observed balance. `overdraft` includes the excess of this payment. */
export function limitOfOverdraft(
  payment: Amount,
  { balance, overdraft }: { readonly balance: number; readonly overdraft: number },
  assets: Assets,
): SeverityLimit {
  const earlier = overdraft - (payment.amount - balance)
  const hasHistory = balance > 0 || earlier > 0
  if (!hasHistory || payment.amount < unusualOverdraft * earlier) return 'none'
  const limit = balance > 0 ? limitOfObserved({ token: payment.token, amount: balance }, overdraft, assets) : 'none'
  return limit === 'none' && (assets.usdOf(payment) ?? 0) >= lossLevels.fortune / 10 ? 'high' : limit
}
