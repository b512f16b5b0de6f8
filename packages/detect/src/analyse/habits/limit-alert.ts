import { isAtLeast } from '@windlass/interfaces/alert-choice'
import type { DailyLimit } from '@windlass/interfaces/daily-limit'
import { limitText } from '@windlass/interfaces/limit-text'
import type { Outcome } from '../alert.ts'

/** These rules find a wrong recipient, whom no amount should be paid. */
export const aboutRecipient: ReadonlySet<string> = new Set(['poisoned-payment', 'known-attacker'])

/**
 * Names the payer's daily limit in the alert of a transaction.
 *
 * @param ofLimit The alert for crossing that limit, which neither the budget nor a label may withhold.
 */
export function withLimit(outcome: Outcome, limit: DailyLimit, ofLimit: Outcome['alert']): Outcome {
  const { alert } = outcome
  const isAsSevere = alert !== undefined && isAtLeast(alert.severity, ofLimit?.severity ?? 'low')
  const severity = isAsSevere ? alert.severity : (ofLimit?.severity ?? 'low')
  const isWorse = alert?.isWorse ?? ofLimit?.isWorse
  // A limit explains a payment better than a model does, but not better than a wrong recipient or a theft.
  const explainsBetter =
    alert && (aboutRecipient.has(alert.detector) || (isAsSevere && !alert.detector.startsWith('model-')))
  if (ofLimit !== undefined && (!explainsBetter || alert.detector === ofLimit.detector))
    return { alert: { ...ofLimit, severity, limit, isWorse }, withheld: undefined, assumedNew: undefined }
  if (alert?.own === undefined) return outcome
  const explanation = `${alert.explanation} The payer's daily limit is ${limitText(limit)}.`
  return { ...outcome, alert: { ...alert, severity, explanation, limit, isWorse } }
}
