import type { DetectorState, ShownAlert } from '../../dashboard-state.ts'

/** Whether an alert waits for a person. */
export function isOpen({ label, isFromFile }: ShownAlert): boolean {
  return label === undefined && !isFromFile
}

export function isSerious({ severity }: ShownAlert): boolean {
  return severity === 'high' || severity === 'critical'
}

/** Says why a detector may have alerts that the page does not show; `undefined` if it has none. */
export function whyUnread({ silence, alertsProblem }: DetectorState): string | undefined {
  const reasons = [silence, alertsProblem].filter((reason) => reason !== undefined)
  return reasons.length === 0 ? undefined : ['Not all alerts could be read.', ...reasons].join(' ')
}
