import type { ChosenReplicas } from '@windlass/target/target'
import { patchObject } from '../../api/live/collection.ts'
import { informer } from '../../api/live/informer.ts'
import type { LiveObject } from '../../api/live/live-object.ts'
import { type LivePod, podsCollectionOf } from '../../pods/stateful-set.ts'
import { hasPodEnded, isStartedOutside, stoppedCount, stoppedMark } from '../../pods/stopped-pods.ts'
import { cannotStop, patchWorkload, type WorkloadRequest } from './live-workload.ts'

/** Scales a workload to zero, and waits until its pods have ended. An annotation marks the stop and keeps the count. */
export async function scaleToZero(request: WorkloadRequest, choice: ChosenReplicas): Promise<void> {
  const { live, name, connection, signal } = request
  const { replicas = 1, persistentVolumeClaimRetentionPolicy: retention } = live.spec ?? {}
  requireAllReplicas(name, replicas, choice)
  if (replicas > 0 && retention?.whenScaled === 'Delete')
    throw cannotStop(`Kubernetes would delete the volumes of ${name}.`, 'Deploy it with `whenScaled: Retain` first.')
  // A workload that others have scaled to zero needs the mark too, or the next deploy would start it.
  const count = replicas || choice.ordinals.length
  if (count > 0 && stoppedCount(live) === undefined)
    await patchWorkload(request, { [stoppedMark]: String(count) }, { replicas: 0 })
  const collection = podsCollectionOf(request, live)
  for await (const { objects } of informer<LivePod>({ connection, collection, signal }))
    if (![...objects.values()].some((pod) => mayRunFor(name, pod))) return
  signal.throwIfAborted()
}

/** Undoes {@link scaleToZero}, given the number of replicas that it recorded. */
export async function scaleBackUp(request: WorkloadRequest, choice: ChosenReplicas, replicas: number): Promise<void> {
  requireAllReplicas(request.name, replicas, choice)
  await patchWorkload(request, { [stoppedMark]: null }, { replicas })
}

/** Ends the stop of a workload that others have scaled up. */
export async function removeOutdatedMark({
  connection,
  path,
  live,
  signal,
}: Pick<WorkloadRequest, 'connection' | 'path' | 'signal'> & { readonly live: LiveObject }): Promise<void> {
  if (!isStartedOutside(live)) return
  const metadata = { uid: live.metadata.uid, annotations: { [stoppedMark]: null } }
  await patchObject(connection, path, { metadata }, { signal })
}

/**
 * Whether a pod belongs to a workload and has not ended. The owner decides, because a selector may also match the pods of
 * other workloads. A Deployment owns its pods through a ReplicaSet, whose name adds a hash.
 */
function mayRunFor(workload: string, pod: LivePod): boolean {
  const { metadata } = pod
  const owners = [workload, `${workload}-${metadata.labels?.['pod-template-hash']}`]
  const isOwn = metadata.ownerReferences?.some(({ name }) => owners.includes(name)) ?? false
  return isOwn && !hasPodEnded(pod)
}

function requireAllReplicas(name: string, replicas: number, { ordinals }: ChosenReplicas): void {
  if (ordinals.length >= replicas) return
  throw cannotStop(
    `The pods of ${name} stop and start only together, because it is no StatefulSet with \`podManagementPolicy: Parallel\`, or was stopped at zero replicas.`,
    `Name ${name} instead of its pod, or change its number of replicas.`,
  )
}
