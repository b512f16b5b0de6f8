import { startPermit } from '@windlass/target/ethereum-operations'
import { createObject, patchObject } from '../../api/live/collection.ts'
import { podsPath } from '../../pods/component-pods.ts'
import { podsOf } from '../../pods/stateful-set.ts'
import { hasFoundDoppelganger } from '../../pods/stopped-pods.ts'
import { deleteAndWait } from '../remove/delete-exactly.ts'
import type { WorkloadRequest } from './live-workload.ts'

/**
 * Lets a validator that has found a doppelganger sign again: writes a new permit to a ConfigMap, and replaces the pod. The
 * ConfigMap is deleted with its StatefulSet.
 */
export async function permitSigning(request: WorkloadRequest): Promise<void> {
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
