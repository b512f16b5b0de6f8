import { patchObject } from '../../api/live/collection.ts'
import { untilObject } from '../../api/live/informer.ts'
import { isTerminating } from '../../api/live/live-object.ts'
import { podsPath } from '../../pods/component-pods.ts'
import {
  type LivePod,
  type LiveStatefulSet,
  type NamedRequest,
  ordinalOf,
  podsOf,
  revisionLabel,
  untilObserved,
} from '../../pods/stateful-set.ts'
import { hasFoundDoppelganger, isStoppedPod, stoppedMark, watchesDoppelganger } from '../../pods/stopped-pods.ts'
import { deleteAndWait, deletePod } from '../remove/delete-exactly.ts'
import { patchWorkload, type WorkloadRequest } from './live-workload.ts'

/** This annotation keeps the update strategy while the template has the gate, so an interrupted stop can restore it. */
const strategyBeforeStop = 'windlass.dev/strategy-before-stop'

/**
 * Stops single pods of a StatefulSet by replacing them with pods that a scheduling gate keeps pending. A pod can get a gate
 * only when it is created, so the template has the gate meanwhile, and `OnDelete` protects the other pods from an update.
 */
export async function gatePods(request: WorkloadRequest, chosen: readonly number[]): Promise<void> {
  const { live, name, connection, signal } = request
  const podsBefore = await podsOf(request, live)
  const ordinals = chosen.filter((ordinal) => ordinal < (live.spec?.ordinals?.start ?? 0) + (live.spec?.replicas ?? 1))
  const strategy = live.metadata.annotations?.[strategyBeforeStop] ?? JSON.stringify(live.spec?.updateStrategy)
  const template = { spec: { schedulingGates: [...otherGates(live), { name: stoppedMark }] } }
  const updateStrategy = { type: 'OnDelete', rollingUpdate: null }
  const gatedSet = await patchWorkload(request, { [strategyBeforeStop]: strategy }, { template, updateStrategy })
  await untilObserved(request, gatedSet.metadata.generation)

  for (const pod of await podsOf(request, live))
    if (ordinals.includes(ordinalOf(pod)) && !isStoppedPod(pod)) await deletePod(request, pod)
  const isGated = (pod: LivePod | undefined) => pod !== undefined && isStoppedPod(pod) && !isTerminating(pod)
  for (const ordinal of ordinals)
    await untilObject({ connection, path: podsPath(request), name: `${name}-${ordinal}`, is: isGated, signal })

  await removeGateFromTemplate({ ...request, live: gatedSet })
  // Another pod that was evicted meanwhile has come back with the gate.
  const stopped = [...ordinals, ...podsBefore.filter(isStoppedPod).map(ordinalOf)]
  await deleteGatedPods(request, (ordinal) => !stopped.includes(ordinal))
}

/** Deletes the chosen gated pods, so that the controller replaces them with pods that run. */
export async function deleteGatedPods(request: WorkloadRequest, isChosen: (ordinal: number) => boolean): Promise<void> {
  const pods = (await podsOf(request, request.live)).filter((pod) => isStoppedPod(pod) && isChosen(ordinalOf(pod)))
  await Promise.all(pods.map((pod) => deleteAndWait({ ...request, path: podsPath(request) }, pod)))
}

/** Restores the template and the update strategy that a StatefulSet had before a stop, unless that is already done. */
export async function removeGateFromTemplate(request: WorkloadRequest): Promise<void> {
  const strategy = request.live.metadata.annotations?.[strategyBeforeStop]
  if (strategy === undefined) return
  const gates = otherGates(request.live)
  const template = { spec: { schedulingGates: gates.length > 0 ? gates : null } }
  const restored = await patchWorkload(request, {}, { template })
  await passOverStopped(request, restored.metadata.generation)
  const finished = await patchWorkload(
    request,
    { [strategyBeforeStop]: null },
    { updateStrategy: JSON.parse(strategy) },
  )
  await untilObserved(request, finished.metadata.generation)
}

function otherGates({ spec }: LiveStatefulSet) {
  return spec?.template.spec?.schedulingGates?.filter(({ name }) => name !== stoppedMark) ?? []
}

/** Labels the stopped pods of a StatefulSet as up to date. The controller would replace outdated ones by pods that run. */
export async function passOverStopped(request: NamedRequest, generation: number | undefined): Promise<void> {
  const { connection, signal } = request
  const set = await untilObserved(request, generation)
  if (set === undefined) return
  const labels = { [revisionLabel]: set.status?.updateRevision }
  for (const { metadata } of (await podsOf(request, set)).filter((pod) => staysStopped(pod, set))) {
    const content = { metadata: { uid: metadata.uid, labels } }
    // A pod may be gone meanwhile, because the set has become smaller.
    await patchObject(connection, `${podsPath(request)}/${metadata.name}`, content, { answers: [404], signal })
  }
}

/** Whether an update must skip a pod. After a doppelganger, only a pod that exports its history may replace a validator. */
function staysStopped(pod: LivePod, { spec }: LiveStatefulSet): boolean {
  return isStoppedPod(pod) || (hasFoundDoppelganger(pod) && watchesDoppelganger(spec?.template ?? {}))
}
