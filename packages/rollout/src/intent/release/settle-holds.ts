import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { ObservedResource } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { isKind, objectName } from '@windlass/target/resource-id'
import { whyNotPutBack } from '../../decision/decide.ts'
import type { Fault } from '../../decision/fault.ts'
import { sentence } from '../../findings/finding.ts'
import { serves } from '../../plan/replica-state.ts'
import { removeOtherPods } from '../../run/failed-pods.ts'
import { undoRisks } from '../../verdict/decision/undo-risks.ts'
import type { ReleaseRun } from './release-context.ts'

interface ReleaseEnding {
  readonly fault?: Fault
  readonly isMigrating?: boolean
}

/**
 * Settles the rollouts that a release still holds at its end, because a hold runs out with its command. Each Deployment gets its old
 * template back where that is safe. Returns a remark for each.
 */
export async function settleHolds(run: ReleaseRun, ending: ReleaseEnding = {}): Promise<readonly string[]> {
  const { target, plan, lost } = run
  const applied = plan.rendered.resources.filter(
    ({ id }) => isKind(id, 'Deployment') && plan.operations.some((one) => one.resource === id),
  )
  if (applied.length === 0) return []
  const observation = await target.observe({ isQuick: true, signal: lost }).catch(mayFail({ signal: lost }))
  const remarks = applied.map(async (resource) => {
    const observed = observation?.resources.find(({ id }) => id === resource.id)
    if (!observed?.isOnProbation || observed.digest !== resource.digest) return []
    const name = objectName(resource.id)
    const reason = await putBack(run, { resource, observed }, ending).catch((error: unknown) => {
      lost.throwIfAborted()
      return `that has failed: ${describeError(error).message}`
    })
    return reason === undefined
      ? `${name} has its old version back, because the new one had not passed its test requests.`
      : `The new version of ${name} has not passed its test requests, and will spread to all pods. ${sentence(`The old one is not put back, because ${reason}`)}`
  })
  return (await Promise.all(remarks)).flat()
}

/** Applies the old version of a held Deployment. If that is unsafe, ends the hold instead, and returns the reason. */
async function putBack(
  run: ReleaseRun,
  { resource, observed }: { readonly resource: Resource; readonly observed: ObservedResource },
  { fault, isMigrating }: ReleaseEnding,
): Promise<string | undefined> {
  const { target, plan, before, fallback, facts, lost: signal } = run
  const { id } = resource
  const old = fallback?.release.rendered.resources.find((one) => one.id === id)
  const own = { ...plan, operations: plan.operations.filter((one) => one.resource === id) }
  const reason = whyNotPutBack({
    hasOldPod: old !== undefined && observed.replicas.some((one) => one.digest !== resource.digest && serves(one)),
    oldPodPasses: fault?.kind === 'check' && fault.component === resource.component,
    program: undoRisks({ ...run, plan: own, previous: fallback?.release }, []).program,
    breakingMigration: facts.breaking[0]?.component,
    isMigrating,
  })
  if (old === undefined || reason !== undefined) {
    await target.probation?.end(resource, signal)
    return reason
  }
  const apply = (version: Resource) => target.apply({ resource: version, replicas: 'all', signal })
  await apply(old)
  // Kubernetes would keep a new pod in the place of each old one that is not ready.
  const wasUnready = before.resources.some((one) => one.id === id && !one.replicas.every(serves))
  if (!wasUnready) return undefined
  const removal = await removeOtherPods(old, { ...run, stopSignal: signal, report() {} }, apply)
  return removal.state === 'failed' ? removal.detail : undefined
}
