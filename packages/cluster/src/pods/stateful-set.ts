import { isDeepStrictEqual } from 'node:util'
import { selectorText } from '@windlass/target/label-selector'
import type { IDeployment, IStatefulSet, IStatefulSetSpec } from 'kubernetes-models/apps/v1'
import type { IPod } from 'kubernetes-models/v1'
import type { Connection } from '../api/connection.ts'
import { listObjects } from '../api/live/collection.ts'
import { untilObject } from '../api/live/informer.ts'
import { isObserved, type Live, type LiveObject, ownerUid } from '../api/live/live-object.ts'

export type LiveStatefulSet = Live<IStatefulSet>
export type LivePod = Live<IPod>
export type UpdateStrategy = NonNullable<IStatefulSetSpec['updateStrategy']>

/** Label of a pod: the revision that it was created from. */
export const revisionLabel = 'controller-revision-hash'

export function revisionOf(pod: LivePod): string | undefined {
  return pod.metadata.labels?.[revisionLabel]
}

/** Ordinal of a StatefulSet's pod: 2 for `node-2`. */
export function ordinalOf(pod: { readonly metadata: { readonly name: string } }): number {
  return Number(/-(\d+)$/.exec(pod.metadata.name)?.[1] ?? 0)
}

/** What it takes to request objects of one namespace. */
export interface NamespaceRequest {
  readonly connection: Connection
  readonly namespace: string
  readonly signal: AbortSignal
}

export type NamedRequest = NamespaceRequest & { readonly name: string }

/** Selects the pods of a workload in its namespace. */
export function podsCollectionOf(
  { namespace }: NamespaceRequest,
  workload: Pick<LiveStatefulSet | Live<IDeployment>, 'spec'>,
) {
  const labelSelector = selectorText(workload.spec?.selector.matchLabels)
  return { path: `/api/v1/namespaces/${namespace}/pods`, labelSelector, detail: 'whole' } as const
}

/** The pods that a StatefulSet created, by ordinal. */
export async function podsOf(request: NamespaceRequest, set: LiveStatefulSet): Promise<readonly LivePod[]> {
  const { connection, signal } = request
  const pods = await listObjects<LivePod>({ ...podsCollectionOf(request, set), connection, signal })
  return pods.filter((pod) => ownerUid(pod) === set.metadata.uid).toSorted((a, b) => ordinalOf(a) - ordinalOf(b))
}

/** Waits until the controller has observed the last change, and at least `generation`; `undefined` if the set is gone. */
export function untilObserved({ connection, namespace, name, signal }: NamedRequest, generation = 0) {
  const path = `/apis/apps/v1/namespaces/${namespace}/statefulsets`
  const is = (set: LiveStatefulSet | undefined) =>
    set === undefined || (isObserved(set) && (set.metadata.generation ?? 0) >= generation)
  return untilObject({ connection, path, name, is, signal })
}

/**
 * The update strategy that holds pods of older revisions: the controller does not update pods below the partition, and
 * recreates them at the old revision. Pods above the last held one are recreated at the new revision.
 *
 * If no pod is held, this is the described strategy.
 */
export function holdingStrategy(
  described: UpdateStrategy | undefined,
  pods: readonly LivePod[],
  updateRevision: string,
): UpdateStrategy {
  const held = pods.filter((pod) => revisionOf(pod) !== updateRevision).map(ordinalOf)
  if (held.length === 0) return described ?? { type: 'RollingUpdate', rollingUpdate: { partition: 0 } }
  return { type: 'RollingUpdate', rollingUpdate: { partition: Math.max(...held) + 1 } }
}

/** Whether a StatefulSet is to replace no pod by itself, but has a partition, which server-side apply would not remove. */
export function leavesPartition(live: object | undefined, wanted: object): boolean {
  const [before, after] = [live, wanted].map((set) => (set as LiveStatefulSet | undefined)?.spec?.updateStrategy)
  return after?.type === 'OnDelete' && before?.rollingUpdate !== undefined
}

/** A wanted StatefulSet as a dry run accepts it. The update strategy is not compared. */
export function forDryRun<Wanted extends object>(live: object, wanted: Wanted): Wanted {
  if (!leavesPartition(live, wanted)) return wanted
  const { spec } = wanted as unknown as LiveStatefulSet
  return { ...wanted, spec: { ...spec, updateStrategy: (live as LiveStatefulSet).spec?.updateStrategy } }
}

/** Whether two states of a StatefulSet create the same pods. */
export function makesSamePods(one: LiveStatefulSet, other: LiveStatefulSet): boolean {
  return isDeepStrictEqual(one.spec?.template, other.spec?.template)
}

/** Label on the pods of a StatefulSet: their own name. */
export const podNameLabel = 'statefulset.kubernetes.io/pod-name'

/** Whether this is a pod of a StatefulSet that no controller manages. */
export function isDetached({ metadata }: LiveObject): boolean {
  return metadata.labels?.[podNameLabel] === metadata.name && (metadata.ownerReferences ?? []).length === 0
}

/** `node` of `node-2` */
export function setNameOf({ metadata }: LiveObject): string {
  return metadata.name.replace(/-\d+$/, '')
}
