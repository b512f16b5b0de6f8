import { isAtLeast } from '@windlass/interfaces/alert-choice'
import type { Outcome } from './alert.ts'
import type { Ranking } from './monitors/folding.ts'

type Alert = NonNullable<Outcome['alert']>

/**
 * Adds an alert that neither the budget nor a label may withhold. A transaction has one alert, so the more severe one leads.
 *
 * @param ranking Lets the alert go into a summary, unless the transaction pages for another reason too.
 */
export function withAlert(outcome: Outcome, added: Alert, ranking?: Ranking): Outcome {
  const earlier = outcome.alert ?? outcome.folded?.alert
  // A model only says that the transaction is unusual.
  const other = earlier && (earlier.severity !== 'low' || earlier.monitors) ? earlier : undefined
  const joined = other === undefined ? added : joinAlerts(added, other)
  const alert = { ...joined, isWorse: ranking?.isWorse || other?.isWorse }
  const isNews = outcome.alert && (isAtLeast(outcome.alert.severity, 'high') || outcome.alert.monitors)
  if (ranking?.foldedUntilSeconds === undefined || isNews) return { alert }
  return {
    alert: undefined,
    withheld: { detector: added.detector, severity: added.severity, reason: 'repeat' },
    folded: { alert, untilSeconds: ranking.foldedUntilSeconds, weight: ranking.weight },
  }
}

function joinAlerts(added: Alert, other: Alert): Alert {
  const [first, second] = isAtLeast(added.severity, other.severity) ? [added, other] : [other, added]
  const own = [...new Set([...(first.own ?? []), ...(second.own ?? [])])]
  return {
    ...second,
    ...first,
    explanation: `${first.explanation} ${second.explanation}`,
    own: own.length > 0 ? own : undefined,
    payments: first.payments ?? second.payments,
  }
}
