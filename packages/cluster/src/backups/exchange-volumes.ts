import type { Target } from '@windlass/target/target'
import type { VolumeBinding, VolumeRequest } from '@windlass/target/volumes'
import { readObject } from '../api/live/collection.ts'
import { untilGone } from '../api/live/informer.ts'
import type { LiveObject } from '../api/live/live-object.ts'
import { ServedKinds } from '../api/live/served-kinds.ts'
import { claimOwnerLabel, type Place } from '../api/ownership.ts'
import { deletePod, detachPods, listDetached } from '../change/remove/delete-exactly.ts'
import { podsPath } from '../pods/component-pods.ts'
import type { LivePod } from '../pods/stateful-set.ts'
import { isStoppedPod } from '../pods/stopped-pods.ts'
import { type BackedUp, isClaimOf } from './backed-up.ts'
import { bindVolumes, keepVolume } from './bind-volumes.ts'

interface ExchangeRequest extends VolumeRequest {
  readonly bindings: readonly VolumeBinding[]
  readonly restarted: readonly string[]
  readonly apply: Target['apply']
}

/** Stops replicas, gives claims other volumes, and starts the replicas again. */
export async function exchangeVolumes(place: Place, backedUp: BackedUp, request: ExchangeRequest): Promise<void> {
  const { restarted, apply, report, signal } = request
  const { labels } = backedUp.claim
  const bindings = request.bindings.map((binding) => ({
    ...binding,
    labels: isClaimOf(backedUp.setName, binding.claim) ? { ...labels, [claimOwnerLabel]: backedUp.setName } : labels,
  }))
  // Fails here if a volume is gone or may not be changed, and not after the replicas were stopped.
  await Promise.all(bindings.map(({ volume }) => keepVolume(place, volume, signal)))
  if (restarted.length > 0) await stopReplicas(place, backedUp, request)
  report(`binding ${bindings.map(({ claim }) => claim).join(', ')}`)
  await bindVolumes(place, bindings, signal)
  if (restarted.length > 0) await apply({ resource: backedUp.set, replicas: 'hold', signal })
}

/**
 * Stops these replicas only. Their StatefulSet would start them again, and create empty volumes for them, so it is
 * deleted without its other pods, which it adopts when it is applied again.
 */
async function stopReplicas(
  place: Place,
  { setName: name }: BackedUp,
  { restarted, report, signal }: ExchangeRequest,
): Promise<void> {
  const { connection } = place
  report(`stopping ${restarted.join(', ')}`)
  const kinds = new ServedKinds(connection)
  const served = await kinds.require({ apiVersion: 'apps/v1', kind: 'StatefulSet', signal })
  await detachPods(place, { served, name, signal })
  const detached = await listDetached(place, { name, signal })
  const stop = async (pod: LiveObject) => {
    // The pod of a stopped replica uses no volume, and its successor would run.
    const whole = await readObject<LivePod>({ connection, path: `${podsPath(place)}/${pod.metadata.name}`, signal })
    if (whole && isStoppedPod(whole)) return
    await deletePod({ connection, namespace: place.namespace, signal }, pod)
    await untilGone({ connection, path: podsPath(place), name: pod.metadata.name, uid: pod.metadata.uid, signal })
  }
  await Promise.all(detached.filter(({ metadata }) => restarted.includes(metadata.name)).map(stop))
}
