import type { Unverified } from '@windlass/facts/gate-state'
import type { GateSpec } from '@windlass/interfaces/gate-spec'
import { valueAt } from '@windlass/stack/path'
import { componentsIn, hasChecks } from '@windlass/stack/stored-stack'
import type { ObservedResource } from '@windlass/target/observation'
import { isAllStopped } from '../../plan/replica-state.ts'
import { isResolvedByRestart } from '../../plan/unverified.ts'
import { isDead } from '../../routes/ask-routes.ts'
import { checkedBalancers, whyBalancerFails } from '../../routes/load-balancers.ts'
import { ChangeReach } from '../change-reach.ts'
import { lastProbes, serviceProbe } from '../replicas/last-probes.ts'
import type { CheckContext, EventLifetime } from './check-row.ts'
import { hasRunSince } from './unused-changes.ts'

/* These conditions settle the checks with the lifetime `event`. */

/** Whether a release or `verify` has just judged the stack as a whole. */
export function isJudgedAgain(_check: Unverified, { run }: CheckContext): boolean {
  return run !== undefined && run.stage !== 'action' && run.stage !== 'unchanged'
}

/** Makes the condition that the subject has passed a gate again. The gate opens a new check if it still has a reason. */
export function hasPassed(gate: GateSpec['kind']): EventLifetime['isSettled'] {
  return ({ subject }, { run }) => {
    if (run?.stage === 'verification') return true
    // An action may judge only one node of a chain.
    if (run === undefined || (run.stage === 'action' && gate === 'chain')) return false
    return run.operations.some((one) => one.kind === 'gate' && one.gate.kind === gate && one.component === subject)
  }
}

/** Whether a validator has `signing: false`, so that no attestation is wanted any more. */
export function hasNoDuties({ subject = '' }: Unverified, { release }: CheckContext): boolean {
  return valueAt(componentsIn(release.description)[subject], ['signing']) === false
}

function isReady(check: Unverified, now: CheckContext): boolean {
  return resourcesOf(check, now).every(({ readiness }) => readiness.state === 'ready')
}

/** Whether the subject has become ready since the check was opened. */
export function hasRecovered(check: Unverified, now: CheckContext): boolean {
  const replicas = resourcesOf(check, now).flatMap((resource) => resource.replicas)
  return isReady(check, now) && replicas.some(({ readiness }) => readiness.sinceMs > openedAtMs(check, now))
}

/** Whether a dead subject has recovered, was stopped on purpose, or serves when a release or `verify` judges the stack. */
export function isServedAgain(check: Unverified, now: CheckContext): boolean {
  if (isDead(check.subject ?? '', now.observation)) return false
  return hasRecovered(check, now) || resourcesOf(check, now).some(isAllStopped) || isJudgedAgain(check, now)
}

/** Returns the advice for a subject that was in trouble. */
export function diagnoseUntilReady(check: Unverified, now: CheckContext): string {
  return isReady(check, now) ? 'windlass verify' : 'windlass diagnose'
}

export function isStarted({ replica }: Unverified, { observation }: CheckContext): boolean {
  return !observation.resources.some(({ stopped }) => stopped?.some(({ name }) => name === replica))
}

/** Whether a job has just run again, while everything that it needs was running. */
export function hasRunWithServices({ subject }: Unverified, { run, release, observation }: CheckContext): boolean {
  const needs = release.rendered.resources.flatMap((one) => (one.component === subject ? one.needs : []))
  const hasRun = run?.operations.some(
    ({ kind, component }) => component === subject && (kind === 'apply' || kind === 'restart-replica'),
  )
  return hasRun === true && !observation.resources.some((one) => needs.includes(one.id) && isAllStopped(one))
}

/** Whether the job has run again or was rolled back, or its database has got other data, which opens a check of its own. */
export function isMigrationSettled({ subject, resource }: Unverified, { run }: CheckContext): boolean {
  return (run?.operations ?? []).some((one) =>
    one.kind === 'exchange-volumes'
      ? one.resource === resource
      : one.component === subject &&
        (one.kind === 'restart-replica' || (one.kind === 'apply' && run?.stage === 'release')),
  )
}

/** Whether the workload has just got the data of a backup. */
export function isRestored({ resource }: Unverified, { run }: CheckContext): boolean {
  return (run?.operations ?? []).some((one) => one.kind === 'exchange-volumes' && one.resource === resource)
}

export function hasPodRun(check: Unverified, now: CheckContext): boolean {
  const workload = now.observation.resources.find(({ id }) => id === check.resource)
  return workload === undefined || hasRunSince(workload, openedAtMs(check, now))
}

/** Whether the pods were replaced, or a rollback has changed their settings back. It opens its own check for newer pods. */
export function hasCurrentSettings(check: Unverified, now: CheckContext): boolean {
  const { run, release, observation } = now
  const isTakenBack =
    run?.stage === 'release' &&
    release.intent.kind === 'rollback' &&
    run.operations.some(({ kind, resource }) => kind === 'apply' && resource === (check.settings ?? resource))
  return isTakenBack || isResolvedByRestart(check, observation, openedAtMs(check, now))
}

/** Whether a release has added a key to the settings, or has changed or removed the workload that reads them. */
export function hasRepairedSettings({ resource, settings }: Unverified, { run }: CheckContext): boolean {
  if (run?.stage !== 'release') return false
  return run.operations.some((one) =>
    one.kind === 'apply' && one.resource === settings
      ? one.difference.some(({ path, from }) => path.startsWith('data.') && from === undefined)
      : one.kind !== 'gate' && one.resource === resource,
  )
}

/** Whether a release or `verify` finds that a Service reaches its pods, or is gone. */
export async function reachesPods(check: Unverified, now: CheckContext): Promise<boolean> {
  if (!isJudgedAgain(check, now)) return false
  const service = now.release.rendered.resources.find(({ id }) => id === check.resource)
  return service === undefined || (await serviceProbe(now, service.id)).length === 0
}

/** Whether a release or `verify` gets a response from a load balancer, or no longer has a check for it. */
export async function respondsAgain(check: Unverified, now: CheckContext): Promise<boolean> {
  if (!isJudgedAgain(check, now)) return false
  const balancer = checkedBalancers(now.release).find(({ resource }) => resource === check.resource)
  return balancer === undefined || (await whyBalancerFails(now, balancer)) === undefined
}

/** Whether the subject has new replicas, or a release or `verify` finds that it passes its probes. */
export async function passesProbes(check: Unverified, now: CheckContext): Promise<boolean> {
  if (hasRecovered(check, now)) return true
  return isJudgedAgain(check, now) && (await lastProbes(now, resourcesOf(check, now))).length === 0
}

/** Whether backups work now, or the subject no longer has any. */
export function canBackUp({ subject }: Unverified, { target, release }: CheckContext): boolean {
  const backedUp = target.volumes?.backedUp(release.rendered) ?? []
  return !backedUp.some(({ component }) => component === (subject ?? component)) || !target.machine?.whyNoBackups()
}

/** Whether the user has accepted the files that a rollback left, or has put the earlier ones back. */
export async function areFilesSettled(check: Unverified, now: CheckContext): Promise<boolean> {
  if (isJudgedAgain(check, now)) return true
  if (now.isQuick) return false
  const left = (await now.target.machine?.unverifiedFiles({ rollbackSinceMs: openedAtMs(check, now) })) ?? []
  return !left.some(({ kind, subject }) => kind === check.kind && subject === check.subject)
}

function resourcesOf({ subject }: Unverified, { observation }: CheckContext): readonly ObservedResource[] {
  return observation.resources.filter(({ component }) => component === subject)
}

function openedAtMs({ sinceMs }: Unverified, { release }: CheckContext): number {
  return sinceMs ?? release.createdAtMs
}

/** Whether a release or a restore has affected the routes of the subject. Only a change sends enough requests to show a rate of errors. */
export function isMeasuredAgain({ subject }: Unverified, { run, release }: CheckContext): boolean {
  if (subject === undefined || run === undefined) return false
  if (run.stage !== 'release' && !run.operations.some(({ kind }) => kind === 'exchange-volumes')) return false
  const reach = new ChangeReach(
    { operations: run.operations, rendered: release.rendered, warnings: [] },
    release.description,
  )
  return reach.affects({ component: subject, backends: [subject] })
}

export function isDeployedAgain({ subject }: Unverified, { run }: CheckContext): boolean {
  return (
    run?.stage === 'release' && run.operations.some(({ kind, component }) => kind === 'apply' && component === subject)
  )
}

/** Whether a release has applied the workload again, or `verify` has run its gates. */
export function isReplacedOrVerified({ resource }: Unverified, { run }: CheckContext): boolean {
  if (run?.stage !== 'release') return run?.stage === 'verification'
  return run.operations.some((one) => one.kind === 'apply' && one.resource === resource)
}

/** Whether a component has got a check or been deployed again, or a store that it needs has just got the data of a backup. */
export function endsDoubtAboutData(check: Unverified, now: CheckContext): boolean {
  const needs = now.release.rendered.resources.flatMap((one) => (one.component === check.subject ? one.needs : []))
  const component = componentsIn(now.release.description)[check.subject ?? '']
  return (
    hasChecks(component) ||
    isDeployedAgain(check, now) ||
    needs.some((resource) => isRestored({ ...check, resource }, now))
  )
}
