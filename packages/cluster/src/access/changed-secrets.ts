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

/** Reads when others last wrote `SECRET/KEY`, or any key of `SECRET`; `undefined` if the Secret does not exist. */
export async function secretWrittenAtMs(
  scope: NamespaceScope,
  entry: string,
  signal: AbortSignal,
): Promise<number | undefined> {
  const [name = '', key] = entry.split('/')
  const secret = await secretsApi(scope).get(name, signal)
  return secret && lastWriteMs(secret, key)
}

/**
 * Returns when a key, or else any key, was last written other than by a deploy. Kubernetes records one time for each writer, so
 * a change of one key also counts for the other keys of the same writer.
 */
export function lastWriteMs({ metadata: { managedFields = [] } }: LiveObject, key: string | undefined): number {
  const writes = managedFields.filter(({ manager, fieldsV1 }) => {
    const data = fieldsV1?.['f:data']
    return !manager?.startsWith(fieldManager) && data && (key === undefined || `f:${key}` in data)
  })
  return Math.max(...writes.map(({ time }) => timeMs(time)))
}

/** Compares the start of each pod with the last write of the keys that it reads. A deploy replaces the pods whose secrets it changes. */
function changeOf(live: LiveObject, pods: readonly ReplicaPod[]): ChangedSecret | undefined {
  const { name } = live.metadata
  const outdated = pods.flatMap(({ pod, component }) => {
    const keys = namedKeys(pod).filter(({ secret }) => secret === name)
    const changedAtMs = Math.max(...keys.map(({ key }) => lastWriteMs(live, key)))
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
export function startedAtMs({ status }: Live<IPod>): number {
  const starts = (status?.containerStatuses ?? []).flatMap(({ state }) => state?.running?.startedAt ?? [])
  return Math.min(...starts.map((time) => timeMs(time)))
}
