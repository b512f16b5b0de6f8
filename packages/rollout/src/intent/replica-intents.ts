import type { ObservedResource } from '@windlass/target/observation'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'
import type { HeldChangeContext } from '../change/change-context.ts'
import { headingOf } from '../change/hold-locks.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { withoutOperations } from '../plan/operation-graph.ts'
import type { Operation } from '../plan/plan.ts'
import { planRelease } from '../plan/release/plan-release.ts'
import { expectedRelease, latestRelease } from '../records/history.ts'
import { forgetMissedHalts } from '../records/missed-halts.ts'
import type { Release } from '../records/release.ts'
import { migratingJobs, pendingMigrations } from '../records/restored-jobs.ts'
import { readSituation } from '../safety/read-situation.ts'
import { unnamedStarts } from '../safety/unnamed-starts.ts'
import { noConsents } from '../store/consent.ts'
import type { TargetContext } from '../store/target-context.ts'
import { jailedKeys, jailWarnings } from '../verdict/open-checks/key-standings.ts'
import { type ActionFacts, type ActionIntent, actionIntent } from './action-intent.ts'
import { appliedRendered } from './applied-rendered.ts'
import { backUpOrRefuse, stopNotice } from './backup-first.ts'
import { planRestart, type ReplicaChoice, type RestartOptions } from './plan-restart.ts'
import { planStart, planStop } from './plan-stop.ts'
import { pullBeforeStart } from './pull-before-start.ts'
import { observedState } from './release/observed-state.ts'

/** Finds the replicas that a name means. Throws if it means none. */
type Select = (name: string | undefined, resources: readonly ObservedResource[]) => ReplicaChoice

/** Restarts replicas one after the other, each only after the one before has passed its gates. Without `backups`, it takes none. */
export function restartIntent(
  names: readonly string[],
  select: Select,
  backups?: { readonly report: (line: string) => void },
): ActionIntent {
  return actionIntent({
    ...headingOf('restart', ...names),
    plan: (facts) => planRestart(chosenIn(facts, names, select)),
    async before(held, facts) {
      pullBeforeStart(held, facts.plan)
      if (backups) await backUpBeforeRerun(held, facts, backups.report)
    },
  })
}

export function stopIntent(names: readonly string[], select: Select): ActionIntent {
  const intent = actionIntent({
    ...headingOf('stop', ...names),
    plan: (facts) => planStop(chosenIn(facts, names, select)),
  })
  return {
    ...intent,
    isWayOut: true,
    async draft(changeContext, options) {
      const draft = await intent.draft(changeContext, options)
      const { plan, situation } = draft
      const stop = { rendered: plan.rendered, observation: situation.observation, replicas: stoppedOrStarted(plan) }
      return { ...draft, plan: { ...plan, warnings: [...plan.warnings, ...(await jailWarnings(changeContext, stop))] } }
    },
  }
}

export function startIntent(names: readonly string[], select: Select): ActionIntent {
  return actionIntent({
    ...headingOf('start', ...names),
    endsStops: true,
    before: async (held, { plan }) => pullBeforeStart(held, plan),
    plan(facts) {
      const plan = planStart(chosenIn(facts, names, select))
      const recorded = appliedRendered(facts).resources.map(({ id }) => id)
      // A workload that only the damaged release describes may be a signer.
      if (facts.lostRelease && plan.operations.some(({ resource }) => !recorded.includes(resource)))
        throw facts.lostRelease.error
      return plan
    },
    unverifiedChecks: (context, plan) => jailedKeys(context, plan.rendered, stoppedOrStarted(plan)),
    afterwards: (changeContext, plan) => forgetMissedHalts(changeContext, stoppedOrStarted(plan)),
  })
}

/** Starts all stopped replicas but those that only `start NAME` may start. `onHeld` receives these, each with the reason. */
export function startAllIntent(
  changeContext: TargetContext,
  onHeld: (held: ReadonlyMap<string, string>) => void,
): ActionIntent {
  return actionIntent({
    ...headingOf('start'),
    endsStops: true,
    before: async (held, { plan }) => pullBeforeStart(held, plan),
    async plan(facts) {
      // Without the settings of the release, it is unknown which replicas sign.
      if (facts.lostRelease) throw facts.lostRelease.error
      const context = { ...changeContext, signal: facts.signal }
      const rendered = appliedRendered(facts)
      const wanted = { rendered, description: latestRelease(facts.releases)?.description }
      const { free, held } = await unnamedStarts(context, await readSituation(context, { ...facts, wanted }))
      onHeld(held)
      return planStart({ rendered, observation: facts.observation }, free)
    },
  })
}

/** Starts the versions that ran when the machine lost its power. It makes no release, and runs no job. */
export function resumeIntent(): ActionIntent {
  return actionIntent({
    what: 'start after a power cut',
    plan(facts) {
      if (facts.lostRelease) throw facts.lostRelease.error
      const rendered = appliedRendered(facts)
      const plan = planRelease({ rendered, observation: facts.observation, intent: { kind: 'deploy' } })
      const ran = new Set(facts.observation.resources.map(({ id }) => id))
      const isOtherWork = ({ kind, resource }: Operation) =>
        kind === 'remove' || !ran.has(resource) || isJobWorkload(rendered, resource)
      return { rendered, operations: withoutOperations(plan.operations, isOtherWork), warnings: [] }
    },
  })
}

/** Returns the names of the replicas that a plan stops or starts. */
export function stoppedOrStarted({ operations }: RunnablePlan): readonly string[] {
  return operations.flatMap((one) =>
    one.kind === 'stop-replicas' || one.kind === 'start-replicas' ? one.replicas.map(({ name }) => name) : [],
  )
}

function chosenIn(facts: ActionFacts, names: readonly string[], select: Select): RestartOptions {
  const { observation, lostRelease } = facts
  const recorded = appliedRendered(facts)
  const found = lostRelease && observedState(observation, { applied: lostRelease.applied, releases: [recorded] })
  const rendered = found ? withFound(recorded, found) : recorded
  const further = names.slice(1).map((name) => select(name, observation.resources))
  return { rendered, observation, ...select(names[0], observation.resources), further }
}

/** Replaces the resources of the last intact release by those that run. */
function withFound(recorded: Rendered, found: Rendered): Rendered {
  const resources = new Map([...recorded.resources, ...found.resources].map((one) => [one.id, one]))
  const workloads = new Map([...recorded.workloads, ...found.workloads].map((one) => [one.resource, one]))
  return { resources: [...resources.values()], workloads: [...workloads.values()] }
}

/**
 * Backs up restored data before a restart repeats a migration on it, as a deploy would. That migration may have been the reason for
 * the restore. Throws `WINDLASS_BACKUP_FAILED`.
 */
async function backUpBeforeRerun(
  context: HeldChangeContext,
  { plan, releases }: { readonly plan: RunnablePlan; readonly releases: readonly Release[] },
  report: (line: string) => void,
): Promise<void> {
  const running = expectedRelease(releases)
  if (running === undefined) return
  const restarted = new Set(plan.operations.map(({ resource }) => resource))
  if (!migratingJobs(running).some(({ resource }) => restarted.has(resource.id))) return
  const pending = await pendingMigrations(context, running, releases)
  const release = { rendered: running.rendered, isApplied: true }
  for (const backedUp of context.target.volumes?.backedUp(running.rendered) ?? []) {
    const { component } = backedUp
    const job = pending.find((one) => one.component === component && restarted.has(one.job.id))?.job
    if (job === undefined) continue
    report(
      `${component} is backed up first: ${job.component} runs the migrations of release ${running.number} on its restored data.${stopNotice(backedUp)}`,
    )
    await backUpOrRefuse(context, {
      release,
      backedUp,
      report,
      consents: noConsents,
      beforeRelease: { isHalted: false },
    })
  }
}
