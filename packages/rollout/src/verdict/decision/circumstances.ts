import { mayFail } from '@windlass/errors/may-fail'
import { givenNameOf } from '@windlass/target/object-traits'
import type { ObservedResource } from '@windlass/target/observation'
import { type Circumstances, type Decision, decide } from '../../decision/decide.ts'
import type { Fault } from '../../decision/fault.ts'
import { lateMigrationsOf } from '../../plan/data/may-migrate.ts'
import { isPostHook } from '../../plan/data/post-hooks.ts'
import { serves } from '../../plan/replica-state.ts'
import type { BrokenRequest } from '../../records/known-facts.ts'
import { descriptionOf, isDeploy, reachOf, type VerifiedRun } from '../verified-run.ts'
import { chainPastNewFork } from './new-fork.ts'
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
  }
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
  const isAtFault = ({ id, component }: ObservedResource) =>
    fault.resource === undefined ? component === fault.component : id === fault.resource
  const isDown = (workload: ObservedResource) =>
    (isAtFault(workload) || workload.readiness.state === 'failed') && !newReplicasOf(workload).some(serves)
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
