import type { IContainerStatus, IPod } from 'kubernetes-models/v1'
import { firstSeenMs, type Live, type LiveEvent, lastEvent, lastSeenMs, timeMs } from '../api/live/live-object.ts'
import { containersOf } from '../pods/component-pods.ts'

/** A program ends with one of these when the kubelet stops it. */
const stoppedCodes = [0, 137, 143]

/** Describes the probe for which the kubelet has stopped the last run of a container, if it has. */
export function fatalProbeOf(
  pod: Live<IPod>,
  status: IContainerStatus,
  events: readonly LiveEvent[],
): string | undefined {
  const end = status.state?.terminated ?? status.lastState?.terminated
  if (end === undefined || end.reason === 'OOMKilled' || !stoppedCodes.includes(end.exitCode)) return undefined
  const container = containersOf(pod).find(({ name }) => name === status.name)
  const ofRun = events
    .filter(({ involvedObject }) => involvedObject.fieldPath?.endsWith(`{${status.name}}`))
    .filter((event) => lastSeenMs(event) >= timeMs(end.startedAt) && firstSeenMs(event) <= timeMs(end.finishedAt))
  for (const kind of ['liveness', 'startup'] as const) {
    const probe = container?.[`${kind}Probe`]
    const failed = `${kind} probe failed`
    const failures = ofRun.filter(({ message }) => message?.toLowerCase().startsWith(failed))
    const times = failures.reduce((sum, { series, count = 1 }) => sum + (series?.count ?? count), 0)
    if (probe === undefined || times < (probe.failureThreshold ?? 3)) continue
    // The output of a command may contain secrets.
    const answer = probe.exec
      ? undefined
      : lastEvent(failures, ['Unhealthy'])
          ?.message?.slice(failed.length + 1)
          .trim()
    return answer ? `its ${failed} (${answer})` : `its ${failed}`
  }
  return undefined
}
