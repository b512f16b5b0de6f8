import type { Unverified } from '@windlass/facts/gate-state'
import { hasDoppelganger } from '@windlass/target/condition'
import { isPodField, isValueField } from '@windlass/target/object-fields'
import type { Observation, ObservedReplica, ObservedResource } from '@windlass/target/observation'
import { readsSettings, readsSettingsOnlyAtStart, requiredKeys } from '@windlass/target/pod-traits'
import type { Rendered, Resource } from '@windlass/target/resource'
import { isKind, isPodController, kindInId, nameInId, objectName } from '@windlass/target/resource-id'
import type { Target } from '@windlass/target/target'
import { commandNameOf } from '@windlass/target/workload-names'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { changedKeys, changesValues } from '../../plan/changed-settings.ts'
import type { CheckedPlan } from '../../plan/clearance.ts'
import { isAllStopped } from '../../plan/replica-state.ts'
import { isScaledToZero, leftAtZero, workloadsOf } from '../../plan/workloads.ts'
import { readHistory } from '../../records/history.ts'
import type { Release } from '../../records/release.ts'
import { verdictOf } from '../../records/verdicts.ts'
import type { TargetContext } from '../../store/target-context.ts'
import { isJob } from '../replicas/new-replicas.ts'

/**
 * The pods of manifests and charts that run an earlier template, as with the update strategy `OnDelete`. They pass the gates,
 * which thereby say nothing about the template of the release.
 */
export function heldPodsIn({ resources, workloads }: Rendered, observation: Observation): readonly string[] {
  const ids = new Set(resources.map(({ id }) => id).filter((id) => isPodController(id)))
  for (const { resource } of workloads) ids.delete(resource)
  return observation.resources
    .filter(({ id }) => ids.has(id))
    .flatMap(({ digest, replicas }) => replicas.filter((replica) => replica.digest !== digest).map(({ name }) => name))
}

export function heldPodChecks(rendered: Rendered, observation: Observation): readonly Unverified[] {
  const pods = heldPodsIn(rendered, observation)
  const what = `${pods.join(', ')} must still be replaced to get the new template`
  return pods.length > 0 ? [{ what, command: 'windlass verify', kind: 'held-pods', pods }] : []
}

/** Whether a workload has pods, or is a CronJob that has succeeded since then. */
export function hasRunSince({ replicas, readiness: { condition } }: ObservedResource, sinceMs: number): boolean {
  return replicas.length > 0 || (condition.kind === 'ready' && (condition.lastSuccessMs ?? 0) > sinceMs)
}

interface Changes {
  readonly rendered: Rendered
  readonly operations: readonly AnyOperation[]
  readonly createdAtMs: number
  /** The state after the operations. */
  readonly observation: Observation
  /** Whether a replica has been running since before the operations. */
  readonly isOlder: (replica: ObservedReplica) => boolean
}

/** The changes that the target has accepted, but that replicas do not run. No gate can have judged them. */
export function unusedChanges(changes: Changes): readonly Unverified[] {
  return [
    ...changedWhileStopped(changes),
    ...jobsWithoutService(changes),
    ...changedWithoutPods(changes),
    ...changes.operations.flatMap((operation) => unreadSettings(operation, changes)),
  ]
}

function changedWhileStopped({ operations, observation }: Changes): readonly Unverified[] {
  const applied = new Set(operations.flatMap(({ kind, resource }) => (kind === 'apply' ? resource : [])))
  return observation.resources.flatMap(({ id, component, stopped = [] }) =>
    (applied.has(id) ? stopped : []).map(({ name }) => ({
      what: `${name} is stopped, and has not run the change`,
      topic: `stop of ${name}`,
      kind: 'stopped-replica' as const,
      subject: component,
      replica: name,
      command: `windlass start ${commandNameOf({ id, component }, observation.resources)}`,
    })),
  )
}

/** Lists the validators that a rollback leaves stopped. No gate waits for them, but their keys sign nothing. */
export function stoppedValidators({ clearance }: CheckedPlan, { resources }: Observation): readonly Unverified[] {
  const signers = clearance.signers.filter(({ signs, isRetired }) => signs === 'yes' && !isRetired)
  return resources
    .filter(({ id }) => signers.some(({ resource }) => resource === id))
    .flatMap(({ component, stopped = [] }) => stopped.map((replica) => ({ ...replica, component })))
    .map((replica) => ({
      what: `${replica.name} ${hasDoppelganger(replica) ? 'has found a doppelganger' : 'is stopped'}, and signs nothing`,
      command: hasDoppelganger(replica) ? 'windlass diagnose' : `windlass start ${replica.name}`,
      topic: `stop of ${replica.name}`,
      kind: 'stopped-replica',
      subject: replica.component,
      replica: replica.name,
    }))
}

/** A job that tests a stopped service has tested nothing. */
function jobsWithoutService({ rendered, operations, observation }: Changes): readonly Unverified[] {
  const stopped = observation.resources.filter(isAllStopped)
  const hasRun = (id: string) =>
    isJob(rendered, id) && operations.some((one) => one.kind === 'apply' && one.resource === id)
  return stopped.flatMap((service) =>
    rendered.resources
      .filter(({ id, needs }) => needs.includes(service.id) && hasRun(id))
      .map(({ component }) => ({
        what: `${component} ran while ${service.component} was stopped, and must run again once that is started`,
        command: `windlass restart ${component}`,
        kind: 'job-without-service',
        subject: component,
      })),
  )
}

/** Lists the adopted CronJobs, and the workloads without a rollout or replicas, that have not run since their pods or settings changed. */
function changedWithoutPods({ rendered, operations, observation, createdAtMs }: Changes): readonly Unverified[] {
  const changesPods = (one: AnyOperation, workload: Resource) =>
    one.resource === workload.id
      ? one.kind === 'apply' && !one.joins && one.difference.some(({ path }) => isPodField(path))
      : changesValues(one) && readsSettings(workload, one.resource, changedKeys(one))
  return workloadsOf(rendered, observation).flatMap((listed) => {
    const { resource, isAdopted, isJob, kind, name, observed } = listed
    const workload = rendered.resources.find(({ id }) => id === resource)
    if (kind === undefined || (isJob && !isAdopted) || !workload || !observed || observed.stopped) return []
    if (isScaledToZero(listed)) return []
    if (hasRunSince(observed, createdAtMs) || !operations.some((one) => changesPods(one, workload))) return []
    return {
      what: `no pod of ${kind} ${name} has run the change yet`,
      command: 'windlass verify',
      kind: 'unused-change',
      subject: listed.component,
      resource,
      sinceMs: createdAtMs,
    }
  })
}

/** Lists the workloads without a rollout that are still down. A plan does not repair those that it leaves unchanged. */
export function stillFailing(rendered: Rendered, observation: Observation): readonly Unverified[] {
  return workloadsOf(rendered, observation).flatMap((workload): Unverified | [] => {
    const { resource: id, kind, name, component, isJob, observed } = workload
    if (kind === undefined || isJob) return []
    if (isScaledToZero(workload)) return leftAtZero(workload)
    if (observed?.readiness.state !== 'failed') return []
    return {
      what: `${kind} ${name} is still failing (${observed.readiness.reason})`,
      command: `windlass restart ${commandNameOf({ id, component }, rendered.resources)}`,
      kind: 'still-failing',
    }
  })
}

/**
 * Returns when the releases began that a rollback takes back. Pods that were ready by then still run the settings that return,
 * unless they had missed an earlier change too. In that case, and for other releases, no pod is as old as the result.
 */
export async function rolledBackFromMs(
  { intent, operations }: Release,
  { target, signal }: TargetContext,
): Promise<number> {
  const never = Number.NEGATIVE_INFINITY
  if (intent.kind !== 'rollback' || !operations.some(changesValues)) return never
  const { releases } = await readHistory({ records: target.records, signal })
  const unverifiedChecks = releases
    .filter(({ number }) => number <= intent.to)
    .flatMap((one) => verdictOf(one)?.unverified ?? [])
  if (unverifiedChecks.some(({ kind }) => kind === 'unread-settings')) return never
  return releases.find(({ number }) => number === intent.to + 1)?.createdAtMs ?? never
}

/** Lists the pods that started with the settings of a failed release, and that its automatic rollback has not replaced. */
export function settingsOfFailedRelease(
  { rendered, operations }: Pick<Changes, 'rendered' | 'operations'>,
  { before, after, sinceMs }: { readonly before: Observation; readonly after: Observation; readonly sinceMs: number },
): readonly Unverified[] {
  const started = before.resources.flatMap(({ replicas }) => replicas).filter((one) => one.readiness.sinceMs >= sinceMs)
  const isOlder = ({ name, digest, restarts }: ObservedReplica) =>
    started.some((one) => one.name === name && one.digest === digest && one.restarts === restarts)
  return operations
    .flatMap((operation) => unreadSettings(operation, { rendered, observation: after, isOlder }))
    .filter(({ kind }) => kind === 'unread-settings')
}

/** Kubernetes restarts no pod when a ConfigMap or Secret changes under the same name. */
function unreadSettings(
  operation: AnyOperation,
  { rendered, observation, isOlder }: Pick<Changes, 'rendered' | 'observation' | 'isOlder'>,
): readonly Unverified[] {
  if (!isKind(operation.resource, 'ConfigMap', 'Secret') || !changesValues(operation)) return []
  const [kind, name] = [kindInId(operation.resource), nameInId(operation.resource)]
  const readers = rendered.resources.filter(
    (one) => isPodController(one.id) && readsSettings(one, operation.resource, changedKeys(operation)),
  )
  // The files may only have caught up with a value that kubectl had set before.
  const changesLiveValues = operation.difference.some(({ path }) => isValueField(path))
  const isRemoved = (key: string) =>
    operation.difference.some(({ path, from, to }) => path === `data.${key}` && from !== undefined && to === undefined)
  return readers.flatMap((reader): Unverified[] => {
    const { id, component } = reader
    const about = { subject: component, resource: id, settings: operation.resource }
    const removed = requiredKeys(reader, operation.resource).filter(isRemoved)
    if (removed.length > 0) {
      const what = `${kind} ${name} no longer has ${removed.join(', ')}, so the next pod of ${objectName(id)} cannot start. Put that back`
      return [{ what, command: 'windlass deploy', kind: 'missing-setting', isHarm: true, ...about }]
    }
    const pods = observation.resources.find((resource) => resource.id === id)?.replicas.filter(isOlder) ?? []
    if (pods.length === 0) return []
    const names = pods.map((pod) => pod.name)
    const what = `${kind} ${name} has changed since the start of ${names.join(', ')}`
    const command = `windlass restart ${commandNameOf({ id, component }, rendered.resources)}`
    // A mounted file is updated in a running pod, whose program may read it again.
    const isHarm =
      (changesLiveValues && readsSettingsOnlyAtStart(reader, operation.resource, changedKeys(operation))) || undefined
    return [{ what, command, kind: 'unread-settings', pods: names, isHarm, ...about }]
  })
}

/** Observes the pods that keep an earlier template: see {@link heldPodsIn}. */
export async function heldPodsOf(
  rendered: Rendered,
  target: Pick<Target, 'observe'>,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const hasPods = rendered.resources.some(({ id }) => isPodController(id))
  return hasPods ? heldPodsIn(rendered, await target.observe({ isPolled: true, signal })) : []
}
