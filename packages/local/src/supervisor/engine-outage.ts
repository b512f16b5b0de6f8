import { statSync } from 'node:fs'
import { join } from 'node:path'
import { describeError } from '@windlass/errors/describe-error'
import { writeFileAtomic } from '../files/atomic-file.ts'
import type { Home } from '../files/home.ts'
import { askRuntimeLater } from '../processes/container-runtime.ts'
import type { Launch } from '../state/desired-set.ts'
import type { RunnerContext } from './runner-context.ts'

/** The file is empty: only its time counts. */
const markerOf = (home: Home) => join(home.status, 'engine-outage')

/** When the supervisor last found that Docker was down or had restarted. */
export function engineOutageAtMs(home: Home): number | undefined {
  return statSync(markerOf(home), { throwIfNoEntry: false })?.mtimeMs
}

/** Records an outage if Docker does not answer, or has started after `sinceMs`. */
export async function recordEngineOutage(
  { home, log }: RunnerContext,
  launch: Launch | undefined,
  sinceMs: number,
): Promise<void> {
  if (launch?.container?.runtime !== 'docker') return
  // Under systemd, a question waits for the next engine instead of failing. That engine creates its default network again.
  const created = await askRuntimeLater('docker', ['network', 'inspect', 'bridge', '--format={{json .Created}}'])
  const isOutage =
    created === undefined
      ? (await askRuntimeLater('docker', ['ps', '--quiet'])) === undefined
      : Date.parse(created.replaceAll('"', '')) > sinceMs
  try {
    if (isOutage) writeFileAtomic(markerOf(home), '', { durable: false })
  } catch (error) {
    log('cannot record engine outage', { error: describeError(error) })
  }
}
