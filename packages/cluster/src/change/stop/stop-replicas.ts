import type { ChosenReplicas } from '@windlass/target/target'
import type { NamespaceScope } from '../../api/ownership.ts'
import { stoppedCount } from '../../pods/stopped-pods.ts'
import { isCronJob, resumeCronJob, suspendCronJob } from '../replace/scheduled-runs.ts'
import { readWorkload } from './live-workload.ts'
import { permitSigning } from './permit-signing.ts'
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
