import { mayFail } from '@windlass/errors/may-fail'
import { listed } from '@windlass/interfaces/wording'
import type { Observation } from '@windlass/target/observation'
import { readsSettings } from '@windlass/target/pod-traits'
import type { Resource } from '@windlass/target/resource'
import { isKind, isPodController, objectName } from '@windlass/target/resource-id'
import { changedKeys, changesValues } from '../../plan/changed-settings.ts'
import type { Operation } from '../../plan/plan.ts'
import type { ReleaseRun } from './release-context.ts'

/**
 * Settles the ConfigMaps and Secrets that an interrupted deploy has changed for a version that it has not rolled out. The old version
 * would otherwise read them untested: a mounted file at once, and variables at its next start. Returns a remark for each.
 */
export async function settleSettings(run: ReleaseRun): Promise<readonly string[]> {
  const { target, plan, lost: signal } = run
  const changes = plan.operations.filter((one) => isKind(one.resource, 'ConfigMap', 'Secret') && changesValues(one))
  if (changes.length === 0 || plan.intent.kind === 'rollback') return []
  const observation = await target.observe({ isQuick: true, signal }).catch(mayFail({ signal }))
  if (observation === undefined) return []
  const remarks = await Promise.all(changes.map((change) => settle(run, change, observation)))
  return remarks.flatMap((remark) => remark ?? [])
}

async function settle(run: ReleaseRun, change: Operation, observation: Observation): Promise<string | undefined> {
  const { target, plan, before, fallback, lost: signal } = run
  const isIn = ({ resources }: Observation, { id, digest }: Resource) =>
    resources.some((one) => one.id === id && one.digest === digest)
  const settings = plan.rendered.resources.find(({ id }) => id === change.resource)
  if (settings === undefined || !isIn(observation, settings)) return undefined
  const changedReaders = plan.rendered.resources.filter(
    (one) => readsSettings(one, settings.id, changedKeys(change)) && !isIn(before, one),
  )
  const outdated = changedReaders.filter(
    (one) => isPodController(one.id) && before.resources.some(({ id }) => id === one.id) && !isIn(observation, one),
  )
  if (outdated.length === 0) return undefined

  const name = objectName(settings.id)
  const readers = listed(outdated.map(({ id }) => objectName(id)))
  const old = fallback?.release.rendered.resources.find(({ id }) => id === settings.id)
  // The old value of a Secret may have been revoked, and a new version or a running job needs the new values.
  const isNeeded = isKind(settings.id, 'Secret') || changedReaders.some((one) => isInUse(one, observation))
  const stays = `${name} keeps its new values, which the old version of ${readers} gets too.`
  // No release has the values of others that the deploy has overwritten.
  const isKnown = old !== undefined && isIn(before, old) && !(change.kind === 'apply' && change.takes?.length)
  if (!isKnown || isNeeded) return stays
  return target
    .apply({ resource: old, replicas: 'all', signal })
    .then(
      () => `${name} has its old values back, because the new version of ${readers} was not rolled out.`,
      mayFail({ signal, fallback: stays }),
    )
}

/** Whether a workload has its new version, unless that is a job which has ended. */
function isInUse({ id, digest }: Resource, { resources }: Observation): boolean {
  const observed = resources.find((one) => one.id === id && one.digest === digest)
  return observed !== undefined && observed.readiness.condition.kind !== 'completed'
}
