import { listCollection } from '../api/live/collection.ts'
import type { NamespaceScope } from '../api/ownership.ts'
import { podsPath } from './component-pods.ts'

export interface PodSelection {
  readonly namespace: string
  readonly labels: Readonly<Record<string, string>>
}

/** Says whether a namespace has a pod with these labels. Returns `undefined` if the user may not list its pods. */
export async function hasPods(
  { connection }: NamespaceScope,
  { namespace, labels }: PodSelection,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const labelSelector = Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join()
  const collection = { path: podsPath({ namespace }), labelSelector, detail: 'whole', ifAllowed: true } as const
  const { isHidden, objects } = await listCollection({ connection, collection, signal })
  return isHidden ? undefined : objects.length > 0
}
