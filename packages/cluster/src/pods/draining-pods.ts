import { listObjects } from '../api/live/collection.ts'
import { timeMs } from '../api/live/live-object.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from './component-pods.ts'
import type { LivePod } from './stateful-set.ts'

/** Lists the pods of a stack that are being deleted and have time left. A pod on a lost machine outlasts that time. */
export async function drainingPods(scope: NamespaceScope, signal: AbortSignal): Promise<readonly string[]> {
  const { connection, stack } = scope
  const labelSelector = `app.kubernetes.io/instance=${stack}`
  const pods = await listObjects<LivePod>({ connection, path: podsPath(scope), labelSelector, signal })
  return pods
    .filter(
      ({ metadata, status }) => status?.phase === 'Running' && timeMs(metadata.deletionTimestamp) > connection.now(),
    )
    .map(({ metadata }) => metadata.name)
}
