import { startPermit } from '@windlass/target/ethereum-operations'
import type { ChosenReplicas } from '@windlass/target/target'
import { createObject, patchObject } from '../../api/live/collection.ts'
import type { NamespaceScope } from '../../api/ownership.ts'
import { podsPath } from '../../pods/component-pods.ts'
import { podsOf } from '../../pods/stateful-set.ts'
import { hasFoundDoppelganger, stoppedCount } from '../../pods/stopped-pods.ts'
import { deleteAndWait } from '../remove/delete-exactly.ts'
import { isCronJob, resumeCronJob, suspendCronJob } from '../replace/scheduled-runs.ts'
import type { WorkloadRequest } from './live-workload.ts'
import { readWorkload } from './live-workload.ts'
import { removeOutdatedMark, scaleBackUp, scaleToZero } from './scale-to-zero.ts'
import { deleteGatedPods, gatePods, removeGateFromTemplate } from './scheduling-gates.ts'

/**
 * Stops pods until {@link startPods}, and waits until they have ended. A CronJob is suspended, the pods of a parallel
 * StatefulSet are gated individually, and other workloads are scaled to zero. Throws `CLUSTER_CANNOT_STOP`.
 */
export async function stopPods(scope: NamespaceScope, choice: ChosenReplicas): Promise<void> {
  if (isCronJob(choice.id)) return suspendCronJob({ ...scope, ...choice })
  const request = await readWorkload(scope, choice)
  const { replicas = 1, podManagementPolicy } = request.live.spec ?? {}
  if (podManagementPolicy === 'Parallel' && replicas > 0) return gatePods(request, choice.ordinals)
  return scaleToZero(request, choice)
}

/** Lets stopped pods start. Throws `CLUSTER_CANNOT_STOP`. */
export async function startPods(scope: NamespaceScope, choice: ChosenReplicas): Promise<void> {
  if (isCronJob(choice.id)) return resumeCronJob({ ...scope, ...choice })
  const request = await readWorkload(scope, choice)
  const replicasBeforeStop = stoppedCount(request.live)
  if (replicasBeforeStop !== undefined) return scaleBackUp(request, choice, replicasBeforeStop)
  await removeOutdatedMark(request)
  await removeGateFromTemplate(request)
  await permitSigning(request)
  return deleteGatedPods(request, (ordinal) => choice.ordinals.includes(ordinal))
}

/**
 * Lets a validator that has found a doppelganger sign again: writes a new permit to a ConfigMap, and replaces the pod. The
 * ConfigMap is deleted with its StatefulSet.
 */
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
