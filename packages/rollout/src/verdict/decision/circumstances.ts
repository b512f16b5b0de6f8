import { mayFail } from '@windlass/errors/may-fail'
import { answeringNodes } from '@windlass/facts/chain-facts'
import { contradictedBlocksIn } from '@windlass/interfaces/block-removal'
import { ownForkChanges } from '@windlass/stack/fork-changes'
import type { Stack } from '@windlass/stack/stack'
import { givenNameOf } from '@windlass/target/object-traits'
import type { ObservedResource } from '@windlass/target/observation'
import type { Workload } from '@windlass/target/resource'
import { type Circumstances, type Decision, decide } from '../../decision/decide.ts'
import type { Fault } from '../../decision/fault.ts'
import { observeChains } from '../../findings/observe-chains.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { lateMigrationsOf } from '../../plan/data/may-migrate.ts'
import { isPostHook } from '../../plan/data/post-hooks.ts'
import { serves } from '../../plan/replica-state.ts'
import type { BrokenRequest } from '../../records/known-facts.ts'
import { firstContradicted } from '../../safety/release/passed-forks.ts'
import { descriptionOf, isDeploy, reachOf, type VerifiedRun } from '../verified-run.ts'
import { undoRisks } from './undo-risks.ts'

export interface DecidedFault {
  readonly fault: Fault
  readonly circumstances: Circumstances
  readonly decision: Decision
}

/** Gathers what is known about a failed run, and puts that to the table. */
export async function decideOn(run: VerifiedRun, fault: Fault): Promise<DecidedFault> {
  const circumstances = await circumstancesOf(run, fault)
  return { fault, circumstances, decision: decide(fault, circumstances) }
}

async function circumstancesOf(run: VerifiedRun, fault: Fault): Promise<Circumstances> {
  if (run.stage !== 'release') return { change: 'other' }
  const { migrations = [], breaking = [], outdated = [] } = run.facts ?? {}
  const { operations } = reachOf(run)
  return {
    ...run.wayBack?.obstacles,
    ...undoRisks(run, migrations, fault),
    change: isDeploy(run) ? 'deploy' : 'rollback',
    breakingMigration: breaking.find(({ job }) => operations.some(({ resource }) => resource === job))?.component,
    replacesWorkingService: await replacesWorkingService(run, fault),
    outdated: [...outdated].map(([component, request]) => ({ component, request }))[0],
    lateMigration: lateMigrationBefore(run, fault),
    chainPastNewFork: await chainPastNewFork(run),
    movedData: await movedData(run, fault),
    replacedInPlace: replacedInPlace(run, operations),
    onlyAppliesEdits: onlyAppliesEdits(operations),
  }
}

/** Names a component that serves from the place to which the release has moved its data, unless that one is at fault. */
async function movedData(run: VerifiedRun, fault: Fault): Promise<string | undefined> {
  const { target, plan, wayBack, signal, lost = signal } = run
  const moved = plan.rendered.resources.filter(
    (one) => wayBack?.movedWorkloads?.includes(one.id) && !isAtFault(one, fault),
  )
  if (moved.length === 0) return undefined
  const observation = await target.observe({ isQuick: true, signal: lost }).catch(mayFail())
  const replicasOf = (id: string) => observation?.resources.find((one) => one.id === id)?.replicas ?? []
  return moved.find(
    ({ id, digest }) => !observation || replicasOf(id).some((one) => one.digest === digest && serves(one)),
  )?.component
}

function isAtFault({ id, component }: Pick<ObservedResource, 'id' | 'component'>, fault: Fault): boolean {
  return fault.resource === undefined ? component === fault.component : id === fault.resource
}

/** Only the restart for an edit has a difference of its own. */
function onlyAppliesEdits(operations: readonly AnyOperation[]): boolean {
  const changes = operations.filter(({ kind }) => kind !== 'gate' && kind !== 'back-up')
  return changes.every(({ kind }) => kind === 'replace-replica') && changes.some((one) => one.difference.length > 0)
}

/** Names the first changed component, if all of them differ from the way back only in installed programs. */
function replacedInPlace({ target, plan, wayBack }: VerifiedRun, changes: readonly AnyOperation[]): string | undefined {
  const isSameAfterRollback = ({ resource }: AnyOperation) => {
    const [old, next] = [wayBack?.destination, plan].map((one) =>
      one?.rendered.resources.find(({ id }) => id === resource),
    )
    return old !== undefined && next !== undefined && target.programs?.differOnlyInPrograms(old, next) === true
  }
  return changes.every(isSameAfterRollback) ? changes[0]?.component : undefined
}

/** Whether a request that the old version is known to fail is served by a newer version, or is about to be. */
async function replacesWorkingService(run: VerifiedRun, fault: Fault): Promise<boolean> {
  const { target, wayBack, facts, signal, lost = signal } = run
  const breaking = facts?.breaking ?? []
  // No service works on a database that has lost its data.
  if (wayBack?.destination === undefined || breaking.length === 0 || fault.kind === 'other-data') return false
  const observation = await target.observe({ isQuick: true, signal: lost }).catch(mayFail())
  if (observation === undefined || breaking.some(({ broken }) => broken.length === 0)) return true
  const { resources } = wayBack.destination.rendered
  const newReplicasOf = ({ id, replicas }: ObservedResource) =>
    replicas.filter(({ digest }) => digest !== resources.find((one) => one.id === id)?.digest)
  const isDown = (workload: ObservedResource) =>
    (isAtFault(workload, fault) || workload.readiness.state === 'failed') && !newReplicasOf(workload).some(serves)
  const works = ({ workloads }: BrokenRequest) => {
    const updated = observation.resources.filter(
      (one) => workloads.some(({ id }) => id === one.id) && newReplicasOf(one).length > 0,
    )
    return workloads.length === 0 || (updated.length > 0 && !updated.some(isDown))
  }
  return breaking.some(({ broken }) => broken.some(works))
}

/** Names the migration in a post-upgrade hook that a failed hook has waited for. */
function lateMigrationBefore(run: VerifiedRun, { resource }: Fault): string | undefined {
  const { rendered } = run.plan
  const hook = rendered.resources.find((one) => one.id === resource && isPostHook(one))
  if (hook === undefined || run.previous === undefined || !isDeploy(run)) return undefined
  const migration = lateMigrationsOf({ rendered, description: descriptionOf(run) }).find(({ id }) =>
    hook.needs.includes(id),
  )
  return migration && givenNameOf(migration)
}

/** Names a chain of Windlass's own node whose updated nodes may have blocks that the genesis of a rollback would contradict. */
async function chainPastNewFork(run: VerifiedRun): Promise<string | undefined> {
  for (const workload of run.plan.rendered.workloads) if (await isPastNewFork(run, workload)) return workload.component
  return undefined
}

async function isPastNewFork(run: VerifiedRun, workload: Workload): Promise<boolean> {
  const { target, clock, plan, wayBack, unfinished = [], lost: signal = run.signal } = run
  const { component, resource } = workload
  const changesSince = (description: Stack | undefined) => ownForkChanges(component, description, descriptionOf(run))
  const changes = changesSince(wayBack?.destination?.description)
  if (!changes?.length) return false
  const context = { target, clock, signal }
  const observation = await target.observe({ isQuick: true, signal }).catch(mayFail({ fallback: { resources: [] } }))
  const wanted = plan.rendered.resources.find(({ id }) => id === resource)?.digest
  const resources = observation.resources
    .filter(({ id }) => id === resource)
    .map((one) => ({ ...one, replicas: one.replicas.filter(({ digest }) => digest === wanted) }))
  const [chain] = await observeChains({ ...context, rendered: plan.rendered, observation: { resources } })
  if (chain && answeringNodes(chain.facts).length > 0)
    return (await firstContradicted(context, chain, changes)) !== undefined
  // Silent nodes may have run this genesis in an earlier release that failed and stayed, unless they refuse it.
  const refuses = resources.some(({ replicas }) =>
    replicas.some(({ readiness }) => contradictedBlocksIn(readiness.detail)),
  )
  return !refuses && unfinished.some(({ description }) => changesSince(description)?.length === 0)
}
