import { patchObject, readObject } from '../../api/live/collection.ts'
import { inventoryCollection } from '../../api/live/kind-inventory.ts'
import { type LiveObject, parseResourceId } from '../../api/live/live-object.ts'
import { leastReplicasAnnotation, type NamespaceScope } from '../../api/ownership.ts'
import { type LiveStatefulSet, ordinalOf } from '../../pods/stateful-set.ts'
import { listDetached } from '../remove/delete-exactly.ts'
import type { WantedObject } from './wanted-object.ts'

/*
 * A workload that is created without `replicas` gets one, and a StatefulSet then deletes its other pods, perhaps with their volumes.
 * So the number is noted in the inventory before a workload is deleted to be created again, where it also outlasts a kill.
 */

interface WorkloadRequest {
  readonly id: string
  readonly signal: AbortSignal
}

/** Notes the number of replicas of a workload that is about to be deleted and created again. */
export async function noteReplicas(scope: NamespaceScope, { id, signal }: WorkloadRequest): Promise<void> {
  if (!isScalable(id)) return
  const { kind, name } = parseResourceId(id)
  const path = `/apis/apps/v1/namespaces/${scope.namespace}/${kind.toLowerCase()}s/${name}`
  const replicas = (await readObject<LiveStatefulSet>({ ...scope, path, signal }))?.spec?.replicas
  if (replicas !== undefined) await writeNote(scope, { id, signal }, String(replicas))
}

/** Returns the number of replicas that a workload had before it was deleted, or `undefined` if it is new. */
export async function formerReplicas(scope: NamespaceScope, request: WorkloadRequest, wanted: WantedObject) {
  const { id, signal } = request
  if (!isScalable(id)) return undefined
  const { kind, name } = parseResourceId(id)
  type Inventory = LiveObject & { readonly data?: Readonly<Record<string, string>> }
  const noted = (await readObject<Inventory>({ ...scope, path: inventoryPath(scope), signal }))?.data?.[keyOf(id)]
  // A user, or an earlier version of Windlass, may have deleted a StatefulSet around its pods without a note.
  const pods = kind === 'StatefulSet' && noted === undefined ? await listDetached(scope, { name, signal }) : []
  if (noted === undefined && pods.length === 0) return undefined
  const firstOrdinal = (wanted['spec'] as LiveStatefulSet['spec'])?.ordinals?.start ?? 0
  const least = Number(wanted.metadata.annotations?.[leastReplicasAnnotation] ?? 0)
  return Math.max(least, Number(noted ?? 0), ...pods.map((pod) => ordinalOf(pod) - firstOrdinal + 1))
}

/** Removes the note of a workload that exists again. */
export function forgetReplicas(scope: NamespaceScope, request: WorkloadRequest): Promise<void> {
  return writeNote(scope, request, null)
}

async function writeNote(scope: NamespaceScope, { id, signal }: WorkloadRequest, value: string | null): Promise<void> {
  const content = { data: { [keyOf(id)]: value } }
  await patchObject(scope.connection, inventoryPath(scope), content, { query: {}, answers: [404], signal })
}

function isScalable(id: string): boolean {
  return /^apps\/v1\/(Deployment|StatefulSet)\//.test(id)
}

function keyOf(id: string): string {
  const { kind, name } = parseResourceId(id)
  return `replicas.${kind}.${name}`
}

function inventoryPath(scope: NamespaceScope): string {
  const { path, name } = inventoryCollection(scope)
  return `${path}/${name}`
}
