import type { Choice } from '@windlass/interfaces/alert-choice'
import type { WatcherConfig } from '@windlass/interfaces/watcher-config'

export type AlertSettings = Pick<WatcherConfig, 'alerts' | 'ownAlerts'>

/** What concerns the user's own money: every match of a monitor, and what pages for an own address. */
const ownRules: Choice = [{ monitors: 'all' }, { own: true, minSeverity: 'high' }]

/** Returns the names of the detectors that a watcher reads. */
export function readDetectors({ alerts, ownAlerts = [] }: AlertSettings): string[] {
  return [...new Set([...alerts.map(({ component }) => component), ...ownAlerts])]
}

/** Returns the rules by which a receiver without `only` gets the alerts of a detector. */
export function defaultRules({ alerts, ownAlerts = [] }: AlertSettings, detector: string): Choice {
  const listed = alerts.filter(({ component }) => component === detector)
  return [...listed.map(({ minSeverity }) => ({ minSeverity })), ...(ownAlerts.includes(detector) ? ownRules : [])]
}
