import { userInfo } from 'node:os'
import type { Home } from '../files/home.ts'
import { runCommandSync } from '../run-command.ts'
import { readDesiredSets } from '../state/desired-set.ts'
import { runningService } from './service-record.ts'

/* Without root, the unit of a release runs under the systemd manager of its user, `user@UID.service`. */

function property(program: string, words: readonly string[], name: string): string {
  return runCommandSync([program, ...words, `--property=${name}`, '--value']).stdout.trim()
}

/** Without polkit, a user may not enable lingering, even if it is on already. */
export function isLingering(): boolean {
  return property('loginctl', ['show-user', String(userInfo().uid)], 'Linger') === 'yes'
}

/** Warns if a shutdown kills the units of this user before the programs of a release have had their time to stop. */
export function shutdownNotes(home: Home): readonly string[] {
  if (runningService(home) === undefined || userInfo().uid === 0) return []
  const unit = `user@${userInfo().uid}.service`
  const allowedMs = timeSpanMs(property('systemctl', ['show', unit], 'TimeoutStopUSec'))
  // Components that need each other stop one after another.
  const neededMs = readDesiredSets(home).reduce(
    (sum, { replicas }) => sum + Math.max(0, ...replicas.map(({ care }) => care.stopGraceMs)),
    0,
  )
  if (neededMs <= allowedMs) return []
  return [
    `At a shutdown, systemd kills your programs after ${allowedMs / 1_000} s, but they may need ${neededMs / 1_000} s to stop. ` +
      `Run \`sudo systemctl edit ${unit}\`, and add \`TimeoutStopSec=1h\` under \`[Service]\`.`,
  ]
}

const unitMs: Readonly<Record<string, number>> = { us: 0.001, ms: 1, s: 1_000, min: 60_000, h: 3_600_000 }

/** A time span as systemctl prints it, such as `1min 30s`. Days and more, `infinity` and no answer are no limit. */
function timeSpanMs(text: string): number {
  const partsMs = text
    .split(' ')
    .map((part) => Number.parseFloat(part) * (unitMs[part.replace(/^[\d.]+/, '')] ?? Number.NaN))
  return partsMs.reduce((sum, ms) => sum + ms) || Number.POSITIVE_INFINITY
}
