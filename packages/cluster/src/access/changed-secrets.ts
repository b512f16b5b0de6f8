import type { IPod } from 'kubernetes-models/v1'
import { isTerminating, type Live, type LiveObject, timeMs } from '../api/live/live-object.ts'
import { fieldManager, type NamespaceScope } from '../api/ownership.ts'
import { listReplicaPods, type ReplicaPod } from '../pods/component-pods.ts'
import { secretKeysOfPods } from '../pods/referenced.ts'
import { secretsApi } from '../state/secrets-api.ts'

/** A Secret that has changed since some of the pods that read it were started. */
export interface ChangedSecret {
  readonly name: string
  readonly changedAtMs: number
  readonly pods: readonly { readonly name: string; readonly component: string }[]
}

/** Lists the changed Secrets of a stack's pods. Reads only their metadata, and never a value. */
export async function changedSecrets(scope: NamespaceScope, signal: AbortSignal): Promise<readonly ChangedSecret[]> {
  const pods = (await listReplicaPods(scope, { foreign: true, signal })).filter(({ pod }) => keepsRunning(pod))
  const names = new Set(pods.flatMap(({ pod }) => namedKeys(pod).map(({ secret }) => secret)))
  const secrets = await Promise.all([...names].toSorted().map((name) => secretsApi(scope).get(name, signal)))
  return secrets.flatMap((secret) => (secret && changeOf(secret, pods)) ?? [])
}

/**
 * Compares the start of each pod with the last write of the keys that it reads. Kubernetes records one time for each writer, so
 * a change of one key also counts for the other keys of the same writer.
 */
function changeOf({ metadata }: LiveObject, pods: readonly ReplicaPod[]): ChangedSecret | undefined {
  const { name, managedFields = [] } = metadata
  // A deploy replaces the pods whose secrets it changes.
  const foreignWrites = managedFields.filter(({ manager }) => !manager?.startsWith(fieldManager))
  const outdated = pods.flatMap(({ pod, component }) => {
    const keys = namedKeys(pod).filter(({ secret }) => secret === name)
    const writes = foreignWrites.filter(({ fieldsV1 }) =>
      keys.some(({ key }) => `f:${key}` in Object(Object(fieldsV1)['f:data'])),
    )
    const changedAtMs = Math.max(...writes.map(({ time }) => timeMs(time)))
    return changedAtMs > startedAtMs(pod) ? [{ changedAtMs, pod: { name: pod.metadata.name, component } }] : []
  })
  if (outdated.length === 0) return undefined
  return {
    name,
    changedAtMs: Math.max(...outdated.map((one) => one.changedAtMs)),
    pods: outdated.map(({ pod }) => pod),
  }
}

/** Leaves out Secrets for registries, which only the kubelet reads. */
function namedKeys(pod: Live<IPod>) {
  return secretKeysOfPods([pod]).filter(({ key }) => key !== undefined)
}

function keepsRunning(pod: Live<IPod>): boolean {
  return pod.spec?.restartPolicy === 'Always' && !isTerminating(pod)
}

/** Returns when the oldest running container started; infinity if none runs. */
function startedAtMs({ status }: Live<IPod>): number {
  const starts = (status?.containerStatuses ?? []).flatMap(({ state }) => state?.running?.startedAt ?? [])
  return Math.min(...starts.map((time) => timeMs(time)))
}
