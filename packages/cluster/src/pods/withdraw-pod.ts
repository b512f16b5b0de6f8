import { clientLabel } from '@windlass/interfaces/watcher-config'
import type { IPod } from 'kubernetes-models/v1'
import { patchObject } from '../api/live/collection.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from './component-pods.ts'

const prefix = 'withdrawn-'

/** Takes a pod out of the Services that clients use, or puts it back. It keeps running, and its successor is in them. */
export async function withdrawPod(
  scope: NamespaceScope,
  name: string,
  isWithdrawn: boolean,
  signal: AbortSignal,
): Promise<void> {
  const path = `${podsPath(scope)}/${name}`
  const { body } = await scope.connection.request({ method: 'GET', path, answers: [404], signal })
  const present = (body as IPod).metadata?.labels?.[clientLabel]
  if (present === undefined || present.startsWith(prefix) === isWithdrawn) return
  const labels = { [clientLabel]: isWithdrawn ? prefix + present : present.slice(prefix.length) }
  await patchObject(scope.connection, path, { metadata: { labels } }, { answers: [404], signal })
}
