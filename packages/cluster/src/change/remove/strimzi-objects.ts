import type { INetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1'
import { readObject } from '../../api/live/collection.ts'
import type { LiveObject } from '../../api/live/live-object.ts'
import { objectPath } from '../../api/live/served-kinds.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import type { ObjectRequest } from './delete-exactly.ts'

/**
 * Whether a stored release has created the object for a broker with `form: strimzi`. The operator would delete the messages
 * together with its objects, and without their network policy the brokers cannot reach each other.
 */
export async function belongsToStrimzi(
  scope: NamespaceScope,
  { served, name, signal }: ObjectRequest,
): Promise<boolean> {
  const isOfOperator = served.apiVersion.startsWith('kafka.strimzi.io/')
  if (!isOfOperator && served.kind !== 'NetworkPolicy') return false
  const path = objectPath(served, scope.namespace, name)
  const live = await readObject<LiveObject & Pick<INetworkPolicy, 'spec'>>({
    connection: scope.connection,
    path,
    signal,
  })
  const labels = live?.metadata.labels ?? {}
  if (labels['app.kubernetes.io/managed-by'] !== 'windlass' || labels['app.kubernetes.io/component'] !== 'broker')
    return false
  return isOfOperator || live?.spec?.podSelector?.matchLabels?.['strimzi.io/cluster'] !== undefined
}
