import { doppelgangerExitCode, startPermit } from '@windlass/target/ethereum-operations'
import type { LiveObject } from '../api/live/live-object.ts'
import type { LivePod } from './stateful-set.ts'

/*
 * A StatefulSet cannot leave out one of its pods. So a stopped replica is a pod with a scheduling gate: it holds the name, but
 * gets no machine, and so is never evicted either. Other workloads stop as a whole, by being scaled to zero.
 */

/** Name of that scheduling gate, and of the annotation with the number of replicas to which a stopped workload returns. */
export const stoppedMark = 'windlass.dev/stopped'

/** Whether a pod, or a template for pods, has the scheduling gate. */
export function isStoppedPod({ spec }: Pick<LivePod, 'spec'>): boolean {
  return spec?.schedulingGates?.some(({ name }) => name === stoppedMark) ?? false
}

/** Whether a pod, or a template for pods, runs a validator that stops itself after a doppelganger. */
export function watchesDoppelganger({ spec }: Pick<LivePod, 'spec'>): boolean {
  return spec?.containers[0]?.env?.some(({ name }) => name === startPermit.variable) ?? false
}

/**
 * A pod that has found a doppelganger has no gate. Kubernetes starts its container again and again, and its script ends
 * before the client starts.
 */
export function hasFoundDoppelganger(pod: LivePod): boolean {
  const ends = pod.status?.containerStatuses?.map(({ state, lastState }) => state?.terminated ?? lastState?.terminated)
  return watchesDoppelganger(pod) && (ends?.some((end) => end?.exitCode === doppelgangerExitCode) ?? false)
}

/** The number of replicas of a workload that was stopped as a whole; `undefined` if it was not, or was scaled up since. */
export function stoppedCount(workload: LiveObject | undefined): number | undefined {
  const count = workload?.metadata.annotations?.[stoppedMark]
  return count !== undefined && (workload as Scaled).spec?.replicas === 0 ? Number(count) : undefined
}

/** Whether a workload was stopped as a whole and then scaled up by others. Its mark would make a later outage look like that stop. */
export function isStartedOutside(workload: LiveObject): boolean {
  return workload.metadata.annotations?.[stoppedMark] !== undefined && stoppedCount(workload) === undefined
}

interface Scaled {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined }
  readonly spec?: { readonly replicas?: number; readonly suspend?: boolean }
}

/** Annotation of a CronJob that Windlass has suspended, which says why. */
export const suspendedMark = 'windlass.dev/suspended-for'

/** Returns `stop` or `manual-run` for a CronJob that Windlass has suspended, and that others have not resumed since. */
export function suspensionOf(object: LiveObject | undefined): string | undefined {
  return (object as Scaled | undefined)?.spec?.suspend ? object?.metadata.annotations?.[suspendedMark] : undefined
}

/** A wanted object in the form that leaves a stopped workload stopped. */
export function keepingStopped<Wanted extends Pick<Scaled, 'metadata'>>(
  live: LiveObject | undefined,
  wanted: Wanted,
): Wanted {
  const { metadata, spec } = wanted as Scaled
  const suspension = suspensionOf(live)
  if (suspension !== undefined) {
    const annotations = { ...metadata.annotations, [suspendedMark]: suspension }
    return { ...wanted, metadata: { ...metadata, annotations }, spec: { ...spec, suspend: true } }
  }
  const count = stoppedCount(live)
  return count === undefined ? wanted : asStopped(wanted, count)
}

/** Returns a workload with no replicas, and with the mark of a stop. */
export function asStopped<Wanted extends Pick<Scaled, 'metadata'>>(wanted: Wanted, count: number): Wanted {
  const { metadata, spec } = wanted as Scaled
  const annotations = { ...metadata.annotations, [stoppedMark]: String(spec?.replicas ?? count) }
  return { ...wanted, metadata: { ...metadata, annotations }, spec: { ...spec, replicas: 0 } }
}

export function hasPodEnded({ status }: LivePod): boolean {
  return status?.phase === 'Failed' || status?.phase === 'Succeeded'
}
