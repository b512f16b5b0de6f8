import { CodedError } from '@windlass/errors/coded-error'
import { startPermit } from '@windlass/target/ethereum-operations'
import type { ChosenReplicas } from '@windlass/target/target'
import { createObject, patchObject } from '../../api/live/collection.ts'
import { informer, untilObject } from '../../api/live/informer.ts'
import { isTerminating, type LiveObject, parseResourceId } from '../../api/live/live-object.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { podsPath } from '../../pods/component-pods.ts'
import {
  type LivePod,
  type LiveStatefulSet,
  type NamedRequest,
  ordinalOf,
  podsCollectionOf,
  podsOf,
  revisionLabel,
  untilObserved,
} from '../../pods/stateful-set.ts'
import {
  hasFoundDoppelganger,
  hasPodEnded,
  isStartedOutside,
  isStoppedPod,
  stoppedCount,
  stoppedMark,
  watchesDoppelganger,
} from '../../pods/stopped-pods.ts'
import { deleteAndWait, deletePod } from '../remove/delete-exactly.ts'
import { isCronJob, resumeCronJob, suspendCronJob } from './scheduled-runs.ts'

interface WorkloadRequest extends NamedRequest {
  readonly path: string
  /** Of a Deployment, only the fields that both kinds have are used. */
  readonly live: LiveStatefulSet
}

/** Stops pods until {@link startPods}, and waits until they have ended. Throws `CLUSTER_CANNOT_STOP`. */
export async function stopPods(scope: NamespaceScope, choice: ChosenReplicas): Promise<void> {
  if (isCronJob(choice.id)) return suspendCronJob({ ...scope, ...choice })
  const request = await readWorkload(scope, choice)
  const { live, name, connection, signal } = request
  const { replicas = 1, podManagementPolicy, persistentVolumeClaimRetentionPolicy: retention } = live.spec ?? {}
  if (podManagementPolicy === 'Parallel' && replicas > 0) return gatePods(request, choice.ordinals)
  requireAll(name, replicas, choice)
  if (replicas > 0 && retention?.whenScaled === 'Delete')
    throw cannotStop(`Kubernetes would delete the volumes of ${name}.`, 'Deploy it with `whenScaled: Retain` first.')
  // A workload that others have scaled to zero needs the mark too, or the next deploy would start it.
  const count = replicas || choice.ordinals.length
  if (count > 0 && stoppedCount(live) === undefined)
    await patch(request, { [stoppedMark]: String(count) }, { replicas: 0 })
  const collection = podsCollectionOf(request, live)
  for await (const { objects } of informer<LivePod>({ connection, collection, signal }))
    if (![...objects.values()].some((pod) => mayRunFor(name, pod))) return
  signal.throwIfAborted()
}

/** Lets stopped pods start. Throws `CLUSTER_CANNOT_STOP`. */
export async function startPods(scope: NamespaceScope, choice: ChosenReplicas): Promise<void> {
  if (isCronJob(choice.id)) return resumeCronJob({ ...scope, ...choice })
  const request = await readWorkload(scope, choice)
  const replicas = stoppedCount(request.live)
  if (replicas === undefined) {
    await removeOutdatedMark(request)
    await removeGateFromTemplate(request)
    await permitSigning(request)
    return deleteGated(request, (ordinal) => choice.ordinals.includes(ordinal))
  }
  requireAll(request.name, replicas, choice)
  await patch(request, { [stoppedMark]: null }, { replicas })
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

/** Lets a validator that has found a doppelganger sign again. The ConfigMap is deleted with its StatefulSet. */
async function permitSigning(request: WorkloadRequest): Promise<void> {
  const { connection, namespace, name, live, signal } = request
  const [pod] = (await podsOf(request, live)).filter(hasFoundDoppelganger)
  if (pod === undefined) return
  const path = `/api/v1/namespaces/${namespace}/configmaps`
  const owner = { apiVersion: 'apps/v1', kind: 'StatefulSet', name, uid: live.metadata.uid }
  const metadata = { name: startPermit.configMapOf(name), ownerReferences: [owner] }
  await createObject(connection, path, { metadata }, { answers: [409], signal })
  const data = { [startPermit.key]: crypto.randomUUID() }
  await patchObject(connection, `${path}/${metadata.name}`, { data }, { signal })
  await deleteAndWait({ ...request, path: podsPath(request) }, pod)
}

/** After a doppelganger, a validator is replaced only by one that exports its history. */
function staysStopped(pod: LivePod, { spec }: LiveStatefulSet): boolean {
  return isStoppedPod(pod) || (hasFoundDoppelganger(pod) && watchesDoppelganger(spec?.template ?? {}))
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

async function readWorkload(
  { connection, namespace }: NamespaceScope,
  { id, signal }: ChosenReplicas,
): Promise<WorkloadRequest> {
  const { kind, name } = parseResourceId(id)
  if (kind !== 'StatefulSet' && kind !== 'Deployment')
    throw cannotStop(`The ${kind} ${name} cannot be scaled to zero.`, 'Deploy the stack without it.')
  const path = `/apis/apps/v1/namespaces/${namespace}/${kind.toLowerCase()}s/${name}`
  const { body } = await connection.request({ method: 'GET', path, signal })
  return { connection, namespace, name, signal, path, live: body as LiveStatefulSet }
}

/** The selector of a workload may also match pods of others. A ReplicaSet has the name of its Deployment and a hash. */
function mayRunFor(workload: string, pod: LivePod): boolean {
  const { metadata } = pod
  const owners = [workload, `${workload}-${metadata.labels?.['pod-template-hash']}`]
  const isOwn = metadata.ownerReferences?.some(({ name }) => owners.includes(name)) ?? false
  return isOwn && !hasPodEnded(pod)
}

/** Annotation while the template has the gate: the update strategy to return to, also after an interruption. */
const strategyBeforeStop = 'windlass.dev/strategy-before-stop'

/** A pod gets a scheduling gate only when it is created, so the template has the gate while these pods are replaced. */
async function gatePods(request: WorkloadRequest, chosen: readonly number[]): Promise<void> {
  const { live, name, connection, signal } = request
  const pods = await podsOf(request, live)
  const ordinals = chosen.filter((ordinal) => ordinal < (live.spec?.ordinals?.start ?? 0) + (live.spec?.replicas ?? 1))
  const strategy = live.metadata.annotations?.[strategyBeforeStop] ?? JSON.stringify(live.spec?.updateStrategy)
  const template = { spec: { schedulingGates: [...otherGates(live), { name: stoppedMark }] } }
  const updateStrategy = { type: 'OnDelete', rollingUpdate: null }
  const gating = await patch(request, { [strategyBeforeStop]: strategy }, { template, updateStrategy })
  await untilObserved(request, gating.metadata.generation)
  for (const pod of await podsOf(request, live))
    if (ordinals.includes(ordinalOf(pod)) && !isStoppedPod(pod)) await deletePod(request, pod)
  const is = (pod: LivePod | undefined) => pod !== undefined && isStoppedPod(pod) && !isTerminating(pod)
  for (const ordinal of ordinals)
    await untilObject({ connection, path: podsPath(request), name: `${name}-${ordinal}`, is, signal })
  await removeGateFromTemplate({ ...request, live: gating })
  // Another pod that was evicted meanwhile has come back with the gate.
  const stopped = [...ordinals, ...pods.filter(isStoppedPod).map(ordinalOf)]
  await deleteGated(request, (ordinal) => !stopped.includes(ordinal))
}

/** Returns a StatefulSet to the template and the update strategy that it had before a stop, if that is still to do. */
export async function removeGateFromTemplate(request: WorkloadRequest): Promise<void> {
  const strategy = request.live.metadata.annotations?.[strategyBeforeStop]
  if (strategy === undefined) return
  const gates = otherGates(request.live)
  const template = { spec: { schedulingGates: gates.length > 0 ? gates : null } }
  const restored = await patch(request, {}, { template })
  await passOverStopped(request, restored.metadata.generation)
  const finished = await patch(request, { [strategyBeforeStop]: null }, { updateStrategy: JSON.parse(strategy) })
  await untilObserved(request, finished.metadata.generation)
}

function otherGates({ spec }: LiveStatefulSet) {
  return spec?.template.spec?.schedulingGates?.filter(({ name }) => name !== stoppedMark) ?? []
}

async function deleteGated(request: WorkloadRequest, isChosen: (ordinal: number) => boolean): Promise<void> {
  const pods = (await podsOf(request, request.live)).filter((pod) => isStoppedPod(pod) && isChosen(ordinalOf(pod)))
  await Promise.all(pods.map((pod) => deleteAndWait({ ...request, path: podsPath(request) }, pod)))
}

async function patch({ connection, path, live, signal }: WorkloadRequest, annotations: object, spec: object) {
  const content = { metadata: { uid: live.metadata.uid, annotations }, spec }
  return (await patchObject(connection, path, content, { signal })).body as LiveStatefulSet
}

function requireAll(name: string, replicas: number, { ordinals }: ChosenReplicas): void {
  if (ordinals.length >= replicas) return
  throw cannotStop(
    `The pods of ${name} stop and start only together, because it is no StatefulSet with \`podManagementPolicy: Parallel\`, or was stopped at zero replicas.`,
    `Name ${name} instead of its pod, or change its number of replicas.`,
  )
}

function cannotStop(message: string, hint: string): CodedError {
  return new CodedError('CLUSTER_CANNOT_STOP', message, { hint })
}
