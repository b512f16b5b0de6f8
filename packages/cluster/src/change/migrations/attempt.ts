import type { IContainerStatus, IPod } from 'kubernetes-models/v1'
import { conditionOf, isTerminating, type Live } from '../../api/live/live-object.ts'

/** What is known about one pod of a migration job. */
export interface Attempt {
  readonly pod: Live<IPod>
  readonly hasStarted: boolean
  readonly hasEnded: boolean
  /** Says what has cut it off, if anything has. */
  readonly cause: string | undefined
}

/** Updates an attempt with the next state of its pod. `containers` do its work. What follows their end does not count. */
export function nextAttempt(known: Attempt | undefined, pod: Live<IPod>, containers: readonly string[]): Attempt {
  if (known?.hasEnded) return { ...known, pod }
  const statuses = (pod.status?.containerStatuses ?? []).filter(({ name }) => containers.includes(name))
  const hasStarted = known?.hasStarted || statuses.some(({ state }) => state?.running || state?.terminated?.startedAt)
  const isRestarted = pod.spec?.restartPolicy === 'OnFailure'
  const hasEnded =
    statuses.length > 0 &&
    statuses.every(({ state }) => state?.terminated && (state.terminated.exitCode === 0 || !isRestarted))
  return { pod, hasStarted, hasEnded, cause: hasStarted ? (known?.cause ?? causeOf(pod, statuses)) : undefined }
}

/** These exit codes follow SIGKILL and SIGTERM. */
const killedCodes = [137, 143]

function causeOf(pod: Live<IPod>, statuses: readonly IContainerStatus[]): string | undefined {
  const disruption = conditionOf(pod, 'DisruptionTarget')
  if (disruption?.status === 'True') return `was evicted (${disruption.reason})`
  if (isTerminating(pod)) return 'was deleted'
  if (pod.status?.reason) return `was stopped (${pod.status.reason})`
  const ends = statuses.flatMap(({ state, lastState }) => [state?.terminated ?? [], lastState?.terminated ?? []].flat())
  if (ends.some(({ reason }) => reason === 'OOMKilled')) return 'was killed at its memory limit'
  return ends.some(({ exitCode }) => killedCodes.includes(exitCode)) ? 'was killed' : undefined
}
