import type { Alarm } from '@windlass/interfaces/watcher-report'
import { timeText } from '@windlass/rollout/watch'

/** Shows an alarm with the id that `acknowledge` takes. */
export function alarmLine({ id, title, acknowledgedUntilMs }: Alarm): string {
  const acknowledged = acknowledgedUntilMs === undefined ? '' : `, acknowledged until ${timeText(acknowledgedUntilMs)}`
  return `${title} (${id}${acknowledged})`
}
