import { CodedError } from '@windlass/errors/coded-error'
import type { Target } from '@windlass/target/target'
import { carriedBy, type ExchangeRequest, type UseRequest } from '@windlass/target/volumes'
import { listCollection, readObject } from '../api/live/collection.ts'
import { untilGone } from '../api/live/informer.ts'
import { isTerminating, type LiveObject } from '../api/live/live-object.ts'
import { ServedKinds } from '../api/live/served-kinds.ts'
import { claimOwnerLabel, type NamespaceScope } from '../api/ownership.ts'
import { deletePod, detachPods, listDetached } from '../change/remove/delete-exactly.ts'
import { stopPods } from '../change/stop/stop-replicas.ts'
import { podsPath } from '../pods/component-pods.ts'
import { type LivePod, type LiveStatefulSet, ordinalOf } from '../pods/stateful-set.ts'
import { hasPodEnded, isStoppedPod, stoppedCount } from '../pods/stopped-pods.ts'
import { type DataSet, isClaimOf, replicaOf } from './backed-up.ts'
import { bindVolumes, claimOfVolume, keepVolume, nodesOfClaim, volumeOfClaim } from './bind-volumes.ts'
import { deleteTool, runTool, toolLabels } from './tool-pod.ts'

function readSet({ connection, namespace }: NamespaceScope, name: string, signal: AbortSignal) {
  const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets/${name}`
  return readObject<LiveStatefulSet>({ connection, path, signal })
}

/** Throws `CLUSTER_DATA_FAILED` if a pod that keeps running mounts one of these claims, which could then not be released. */
export async function refuseOtherPods(
  scope: NamespaceScope,
  claims: readonly string[],
  { stopping, signal }: Pick<UseRequest, 'stopping' | 'signal'>,
): Promise<void> {
  const { connection, namespace } = scope
  const { objects } = await listCollection({
    connection,
    collection: { path: podsPath(scope), detail: 'whole' },
    signal,
  })
  for (const pod of objects as readonly LivePod[]) {
    const { name } = pod.metadata
    const mounted = pod.spec?.volumes?.map(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName)
    const claim = claims.find((one) => mounted?.includes(one))
    if (claim === undefined || stopping.includes(name) || endsByItself(pod) || isStoppedPod(pod)) continue
    throw new CodedError('CLUSTER_DATA_FAILED', `The pod ${name} also uses ${claim}, so that cannot be exchanged.`, {
      hint: `Stop its workload or run \`kubectl -n ${namespace} delete pod ${name}\`, and repeat the command.`,
    })
  }
}

/** An exchange waits for the pods with which Windlass copies data. */
function endsByItself(pod: LivePod): boolean {
  const isTool = Object.keys(toolLabels).some((label) => pod.metadata.labels?.[label])
  return isTool || pod.spec?.containers[0]?.name === 'copies' || isTerminating(pod) || hasPodEnded(pod)
}

/** Throws if the StatefulSet would return with fewer replicas, or if no pod can carry a vote to a restored volume. */
export async function checkExchange(scope: NamespaceScope, like: DataSet, request: ExchangeRequest): Promise<void> {
  const { bindings, carried, signal } = request
  await refuseOtherPods(
    scope,
    bindings.map(({ claim }) => claim),
    { stopping: request.restarted, signal },
  )
  const live = like.set.isGuest ? (await readSet(scope, like.setName, signal))?.spec?.replicas : undefined
  if (live !== undefined && live > like.replicas)
    throw new CodedError(
      'CLUSTER_DATA_FAILED',
      `${like.setName} has ${live} replicas, and would return with the ${like.replicas} of its files.`,
      {
        hint: 'Give up with --undo, and deploy it with its number of `replicas` first.',
      },
    )
  // In a resync, such a pod has filled the volume.
  if (carried?.onto !== 'backup') return
  for (const { claim, volume } of bindings.filter((binding) => isClaimOf(like, binding.claim))) {
    const claims = { staged: (await claimOfVolume(scope, volume, signal)) ?? '' }
    const task = { kind: 'read-ownership', directories: ['/staged'] } as const
    const nodes = await nodesOfClaim(scope, claim, signal)
    await runTool(scope, { ...request, name: `${claim}-carry`, like, task, claims, nodes })
  }
}

/** Stops replicas, gives claims other volumes, and starts the replicas again. Returns those that lack their last vote. */
export async function exchangeVolumes(
  scope: NamespaceScope,
  dataSet: DataSet,
  request: ExchangeRequest & { readonly apply: Target['apply'] },
): Promise<readonly string[]> {
  const { restarted, apply, report, signal } = request
  const { set, setName, claim } = dataSet
  const bindings = request.bindings.map((binding) => ({
    ...binding,
    labels: isClaimOf(dataSet, binding.claim) ? { ...claim.labels, [claimOwnerLabel]: setName } : claim.labels,
  }))
  // Fails here if a volume is gone or may not be changed, and not after the replicas were stopped.
  await Promise.all(bindings.map(({ volume }) => keepVolume(scope, volume, signal)))
  let isDetached = restarted.length > 0 && (await stopReplicas(scope, dataSet, request))
  const held = await carryFiles(scope, dataSet, request)
  if (held.length > 0 && isDetached) {
    // Only its StatefulSet can keep a replica stopped. That happens while the replica still has its present data.
    await apply({ resource: set, replicas: 'hold', signal })
    await stopPods(scope, { id: set.id, ordinals: held.map((name) => ordinalOf({ metadata: { name } })), signal })
    isDetached = await stopReplicas(scope, dataSet, request)
    // The other replicas may have voted meanwhile.
    if (restarted.length > held.length)
      await carryFiles(scope, dataSet, { ...request, restarted: restarted.filter((name) => !held.includes(name)) })
  }
  report(`binding ${bindings.map((binding) => binding.claim).join(', ')}`)
  await bindVolumes(scope, bindings, signal)
  if (isDetached) await apply({ resource: set, replicas: 'hold', signal })
  return held
}

/** Copies what the stopped replicas take along. Returns those that must not start. */
async function carryFiles(scope: NamespaceScope, like: DataSet, request: ExchangeRequest): Promise<readonly string[]> {
  const { bindings, restarted, emptied, report, signal } = request
  const held: string[] = []
  for (const { claim, volume } of bindings) {
    const carried = carriedBy(claim, request)
    // The keys of a node that gets an empty volume are in no backup, so it takes them along even if no release runs.
    const carries = restarted.includes(replicaOf(like, claim)) || emptied?.claims.includes(claim)
    if (carried === undefined || !carries) continue
    const name = `${claim}-carry`
    await deleteTool(scope, name, signal)
    const present = await volumeOfClaim(scope, claim, signal)
    const staged = await claimOfVolume(scope, volume, signal)
    const isGivenUp = present === undefined && bindings.some((other) => other.claim.startsWith(`${claim}-`))
    // Claims are released only after their files were carried, so an earlier command has done that.
    if (staged === undefined || staged === claim || isGivenUp) continue
    report(`carrying the own files of ${replicaOf(like, claim)}`)
    const task = { ...carried, kind: 'carry', directories: [{ from: '/present', to: '/staged' }] } as const
    const claims = present ? { present: claim, staged } : { staged }
    if ((await runTool(scope, { ...request, name, like, task, claims })).lacksVote) held.push(replicaOf(like, claim))
  }
  return held
}

/**
 * Stops these replicas only. Their StatefulSet would start them again, and create empty volumes for them, so it is
 * deleted without its other pods, which it adopts when it is applied again. Returns false for a set that is stopped as a whole:
 * that stays, because a new one would start.
 */
async function stopReplicas(
  scope: NamespaceScope,
  { setName: name }: DataSet,
  { restarted, report, signal }: ExchangeRequest,
): Promise<boolean> {
  const { connection } = scope
  const live = await readSet(scope, name, signal)
  if (live !== undefined && stoppedCount(live) !== undefined) return false
  report(`stopping ${restarted.join(', ')}`)
  const kinds = new ServedKinds(connection)
  const served = await kinds.require({ apiVersion: 'apps/v1', kind: 'StatefulSet', signal })
  await detachPods(scope, { served, name, signal })
  const detached = await listDetached(scope, { name, signal })
  const stop = async (pod: LiveObject) => {
    // The pod of a stopped replica uses no volume, and its successor would run.
    const whole = await readObject<LivePod>({ connection, path: `${podsPath(scope)}/${pod.metadata.name}`, signal })
    if (whole && isStoppedPod(whole)) return
    await deletePod({ connection, namespace: scope.namespace, signal }, pod)
    await untilGone({ connection, path: podsPath(scope), name: pod.metadata.name, uid: pod.metadata.uid, signal })
  }
  await Promise.all(detached.filter(({ metadata }) => restarted.includes(metadata.name)).map(stop))
  return true
}
