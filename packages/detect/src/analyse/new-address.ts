import { severities } from '../store/severity.ts'
import type { Outcome } from './alert.ts'
import { unseenAddress } from './detectors/words.ts'

/** Corrects an alert that takes an address for new, once a node has told how many transactions that address had sent. */
export function withSentCount<Result extends Outcome>(outcome: Result, sent: number | undefined): Result {
  const { alert, assumedNew } = outcome
  if (alert === undefined || assumedNew === undefined || sent === undefined) return outcome
  const rank = severities.indexOf(alert.severity)
  const harm = sent === 0 ? Math.max(rank, assumedNew.harm) : Math.min(rank, 1 + Number(alert.own !== undefined))
  const explanation = alert.explanation.replace(unseenAddress, sent === 0 ? 'a new address' : 'an address in use')
  return { ...outcome, alert: { ...alert, severity: severities[harm] ?? alert.severity, explanation } }
}
