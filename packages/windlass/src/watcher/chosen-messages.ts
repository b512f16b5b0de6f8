import { type Choice, isAtLeast, isChosen } from '@windlass/interfaces/alert-choice'
import type { WatcherConfig } from '@windlass/interfaces/watcher-config'
import type { WatchEvent } from '@windlass/interfaces/watcher-report'

/** The severities of the watcher, on the scale of alerts. */
const severities = { info: 'low', warning: 'high', critical: 'critical' } as const

interface Surroundings extends Pick<WatcherConfig, 'alerts'> {
  /** The events so far, among which are the earlier messages of an incident. */
  readonly events: readonly WatchEvent[]
}

/** Returns whether a receiver gets a message. One that has heard of an incident also hears how it goes on. */
export function isForReceiver(
  only: Choice | undefined,
  message: WatchEvent,
  { alerts, events }: Surroundings,
): boolean {
  const { type, severity, alert, incident } = message
  if (only === undefined) {
    const source = alerts.find(({ component }) => component === alert?.component)
    return alert === undefined || isAtLeast(alert.severity, source?.minSeverity)
  }
  if (alert !== undefined) return isChosen(only, alert)
  if (type === 'test') return true
  if (!['problem', 'worse', 'over'].includes(type)) return isChosen(only, { type, severity: severities[severity] })
  const course = [...events.filter((event) => incident !== undefined && event.incident === incident), message]
  // If its beginning is forgotten, the incident may have been critical, and must not stay open at a pager.
  const reached = course.some((event) => event.type === 'problem') ? course : [{ severity: 'critical' } as const]
  return reached.some((event) => isChosen(only, { type: 'problem', severity: severities[event.severity] }))
}
