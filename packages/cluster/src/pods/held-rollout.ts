import { defaultProgressDeadlineSeconds, objectBody } from '@windlass/target/resource-body'
import type { IDeploymentSpec } from 'kubernetes-models/apps/v1'
import type { LiveObject } from '../api/live/live-object.ts'
import { digestAnnotation, fieldManager, holdAnnotation } from '../api/ownership.ts'

/*
 * Kubernetes removes no old pod of a Deployment for a new one that has been ready for less than `minReadySeconds`. A raised value
 * therefore holds a rollout, and unlike `paused` it blocks no other tool. It is a timer, so it is kept just ahead of the new pods' age.
 */

type Spec = Partial<Pick<IDeploymentSpec, 'minReadySeconds' | 'progressDeadlineSeconds' | 'strategy'>>

interface Deployment {
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined }
}

/** After a kill, the rollout stays held for at most this long. A longer lead would slow the repairs with kubectl and Helm down. */
const leadSeconds = 30
const leastLeadSeconds = 10
/** A hold is extended once its lead has shrunk to this. */
const renewalLeadSeconds = 20

function specOf(deployment: object): Spec {
  return (deployment as { readonly spec?: Spec }).spec ?? {}
}

/** Returns the fields that hold the rollout of a Deployment whose first new pod has been ready for `readySeconds`. */
function heldSpec(wanted: object, readySeconds: number): Spec {
  const own = specOf(wanted)
  const deadlineSeconds = own.progressDeadlineSeconds ?? defaultProgressDeadlineSeconds
  const aheadSeconds = Math.ceil(readySeconds) + leadSeconds
  // The deadline must be the larger value. Helm would reset a raised one, and then be refused, so it is raised as late as possible.
  const fitsDeadline = readySeconds + leastLeadSeconds < deadlineSeconds
  const minReadySeconds = fitsDeadline ? Math.min(aheadSeconds, deadlineSeconds - 1) : aheadSeconds
  if (minReadySeconds <= (own.minReadySeconds ?? 0)) return {}
  if (fitsDeadline) return { minReadySeconds }
  return { minReadySeconds, progressDeadlineSeconds: deadlineSeconds + minReadySeconds }
}

/** Adds the hold to a Deployment that is about to be applied. */
export function withHold<Wanted extends Deployment>(wanted: Wanted, digest: string, live?: LiveObject): Wanted {
  // The pods of a hold that a killed command has left may have been ready for almost its whole time.
  const isResumed = live?.metadata.annotations?.[holdAnnotation] === digest
  const readySeconds = isResumed ? (specOf(live).minReadySeconds ?? 0) : 0
  const metadata = { ...wanted.metadata, annotations: { ...wanted.metadata.annotations, [holdAnnotation]: digest } }
  return { ...wanted, metadata, spec: { ...specOf(wanted), ...heldSpec(wanted, readySeconds) } }
}

/** The fields of {@link withHold}, as the API server names them in conflicts. */
export const holdFields = [
  '.spec.minReadySeconds',
  '.spec.progressDeadlineSeconds',
  `.metadata.annotations.${holdAnnotation}`,
] as const

/** Returns the fields that extend a hold, if that is due. */
export function extendedHold(live: LiveObject, wanted: object, readySeconds: number): Spec | undefined {
  const { minReadySeconds = 0 } = specOf(live)
  const held = heldSpec(wanted, readySeconds)
  const isDue = minReadySeconds < readySeconds + renewalLeadSeconds && minReadySeconds < (held.minReadySeconds ?? 0)
  return isDue ? held : undefined
}

/** Whether Windlass holds the rollout of a Deployment. `kubectl rollout undo` can copy the annotation back, so that does not suffice. */
export function isHeld(live: LiveObject): boolean {
  const { annotations = {} } = live.metadata
  const { minReadySeconds = 0 } = specOf(live)
  const revision = annotations[holdAnnotation]
  return revision !== undefined && revision === annotations[digestAnnotation] && minReadySeconds >= leastLeadSeconds
}

/**
 * Returns the desired values of the fields that Windlass changes only during a release, if they still differ: those of a hold,
 * and the strategy with which a rollback removes failed pods. Empty for other kinds.
 */
export function restoredSpec(live: LiveObject, wanted: object): Spec {
  if (objectBody(wanted).kind !== 'Deployment') return {}
  const [present, own] = [specOf(live), specOf(wanted)]
  const isOurs = (field: keyof Spec) =>
    (live.metadata.managedFields ?? []).some(
      ({ manager, fieldsV1 }) => manager === fieldManager && fieldsV1?.['f:spec']?.[`f:${field}`] !== undefined,
    )
  const restored: Spec = {}
  const minReadySeconds = own.minReadySeconds ?? 0
  if (isOurs('minReadySeconds') && (present.minReadySeconds ?? 0) > minReadySeconds) {
    restored.minReadySeconds = minReadySeconds
    if (isOurs('progressDeadlineSeconds'))
      restored.progressDeadlineSeconds = own.progressDeadlineSeconds ?? defaultProgressDeadlineSeconds
  }
  const { maxUnavailable = '25%', ...rolling } = own.strategy?.rollingUpdate ?? {}
  const isHurried = present.strategy?.rollingUpdate?.maxUnavailable === '100%' && maxUnavailable !== '100%'
  if (isOurs('strategy') && isHurried && own.strategy?.type !== 'Recreate')
    restored.strategy = { ...own.strategy, rollingUpdate: { ...rolling, maxUnavailable } }
  return restored
}

/** Returns the paths of the fields that {@link restoredSpec} puts back. */
export function leftoverFields(live: LiveObject, wanted: object): readonly string[] {
  return Object.keys(restoredSpec(live, wanted)).map((field) => `spec.${field}`)
}

export function hasLeftovers(live: LiveObject, wanted: object): boolean {
  return leftoverFields(live, wanted).length > 0
}

/** Makes a wanted object set those fields explicitly, because an apply does not remove what a patch has written. */
export function withoutLeftovers<Wanted extends object>(live: LiveObject | undefined, wanted: Wanted): Wanted {
  if (live === undefined || !hasLeftovers(live, wanted)) return wanted
  return { ...wanted, spec: { ...specOf(wanted), ...restoredSpec(live, wanted) } }
}
