import { whyPodsAreHeld } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { isKind, isPodController, objectName } from '@windlass/target/resource-id'
import { serves } from '../plan/replica-state.ts'
import { defaultDeadlines } from './deadlines.ts'
import type { OperationContext, OperationResult } from './operation-context.ts'

const lookMs = 500

/**
 * Waits until the version that a rollback has replaced no longer serves, if the restored one was not ready before. No gate does that,
 * since it may never become ready. Kubernetes then keeps pods of the failed version, so they are removed once one old pod serves.
 */
export async function endFailedPods(
  resource: Resource,
  context: OperationContext,
  apply: (version: Resource) => Promise<void>,
): Promise<OperationResult> {
  const { plan } = context
  const { id, digest, body } = resource
  const wasUnready = plan.intent?.kind === 'rollback' && plan.failedBefore?.get(id) === digest
  if (!wasUnready || !isPodController(id) || whyPodsAreHeld(body) !== undefined) return { state: 'done' }
  // Windlass replaces the pods of its own StatefulSets itself.
  const workload = plan.rendered.workloads.find((one) => one.resource === id)
  if (workload && !isKind(id, 'Deployment')) return { state: 'done' }
  return removeOtherPods(resource, { ...context, turnoverMs: workload?.turnoverMs }, apply)
}

/** Waits until only pods of the applied `resource` serve, and has those of a Deployment's other versions removed. */
export async function removeOtherPods(
  resource: Resource,
  context: Pick<OperationContext, 'target' | 'clock' | 'deadlines' | 'stopSignal' | 'report'> & {
    readonly turnoverMs?: number | undefined
  },
  apply: (version: Resource) => Promise<void>,
): Promise<OperationResult> {
  const { target, clock, deadlines, stopSignal: signal, turnoverMs = 0 } = context
  const { id, digest, body } = resource
  const isDeployment = isKind(id, 'Deployment')
  const endMs = clock.nowMs() + Math.max({ ...defaultDeadlines, ...deadlines }.gateMs, turnoverMs)
  let isHurried = false
  try {
    for (; ; await clock.sleep({ ms: lookMs, signal })) {
      const { resources } = await target.observe({ isQuick: true, isPolled: true, signal })
      const serving = resources.find((one) => one.id === id)?.replicas.filter(serves) ?? []
      const failed = serving.filter((one) => one.digest !== digest).map(({ name }) => name)
      if (failed.length === 0) return { state: 'done' }
      const hasOldPod = failed.length < serving.length
      const detail = `the failed version of ${objectName(id)} still serves in ${failed.join(', ')}${hasOldPod ? '' : ', and no pod of the old one is ready'}`
      if (clock.nowMs() >= endMs) return { state: 'failed', detail }
      context.report({ state: 'waiting', reason: detail, isUntimed: true })
      if (isHurried || !hasOldPod || !isDeployment || objectBody(body).spec?.strategy?.type === 'Recreate') continue
      isHurried = true
      await apply(withoutLeastPods(resource))
    }
  } finally {
    if (isHurried) await apply(resource)
  }
}

/** Lets the controller of a Deployment remove the pods of other versions at once. A deleted pod would only be created again. */
function withoutLeastPods(deployment: Resource): Resource {
  const body = objectBody(deployment.body)
  const rollingUpdate = { ...body.spec?.strategy?.rollingUpdate, maxUnavailable: '100%' }
  return {
    ...deployment,
    body: { ...body, spec: { ...body.spec, strategy: { ...body.spec?.strategy, rollingUpdate } } },
  }
}
