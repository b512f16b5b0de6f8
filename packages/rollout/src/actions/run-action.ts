import { CodedError } from '@windlass/errors/coded-error'
import type { Observation } from '@windlass/target/observation'
import type { LeaseLock } from '@windlass/target/target'
import type { ProcedureOptions } from '../deploy/release-context.ts'
import { collectEvidence } from '../findings/collect-evidence.ts'
import { runVerified } from '../outcome/run-verified.ts'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import type { Consents } from '../plan/consent.ts'
import { refuseObstacles } from '../plan/plan.ts'
import { withUnverified } from '../plan/unverified.ts'
import {
  type Action,
  actionRecordName,
  nextActionNumber,
  readActions,
  writeAction,
} from '../releases/action-history.ts'
import { expectedRelease, latestRelease, readUsableReleases } from '../releases/history.ts'
import { Journal } from '../releases/journal.ts'
import type { Release } from '../releases/release.ts'
import { withLock } from '../releases/with-lock.ts'
import type { Failure, RolloutEvent } from '../run/rollout-event.ts'
import { discardFilled } from '../run/volume-operations.ts'
import { checkPlan } from '../safety/check-plan.ts'
import { afterOrdinaryStarts } from '../safety/migration-rule.ts'
import { readSituation } from '../safety/read-situation.ts'

export type ActionContext = Omit<ProcedureOptions, 'environment'>

/** An action is planned from these facts. */
export interface ActionFacts {
  /** The recent history, oldest first. */
  readonly releases: readonly Release[]
  readonly observation: Observation
  readonly signal: AbortSignal
}

export interface WantedAction {
  /** The command in words: `restart node-1`. */
  readonly what: string
  /** Makes the plan, and throws if the action must not start. Changes nothing. */
  readonly plan: (facts: ActionFacts) => RunnablePlan | Promise<RunnablePlan>
  /** Asks the user whether the plan may run. */
  readonly agrees?: ((plan: RunnablePlan) => Promise<boolean>) | undefined
  /** Says what the action has found wrong after its plan has completed. The history then lists it as failed. */
  readonly finding?: (() => Promise<string | undefined>) | undefined
  /** Number of the release that the caller has read before the lock was taken. It must still be the one that runs. */
  readonly release?: number | undefined
  /** A lock to hold instead of that of the release, for an action that leaves what runs alone. */
  readonly lock?: LeaseLock | undefined
  /** The stack of the plan, if that is not the one of the last release. */
  readonly description?: unknown
  readonly consents?: Consents | undefined
  /** The action is only planned, without the lock. */
  readonly isDryRun?: boolean | undefined
}

export type ActionResult =
  | { readonly state: 'planned' | 'declined' | 'unchanged'; readonly plan: RunnablePlan }
  | { readonly state: 'done' | 'failed' | 'interrupted'; readonly plan: RunnablePlan; readonly action: Action }

/**
 * Changes what runs without making a release: takes the lock, plans, records the plan, runs it, and keeps the evidence of
 * a failure. Throws `ROLLOUT_LOCKED` and the errors of the planner, with nothing changed.
 */
export async function runAction(context: ActionContext, wanted: WantedAction): Promise<ActionResult> {
  if (wanted.isDryRun) return { state: 'planned', plan: await checkedPlan(context, wanted, await readFacts(context)) }
  return withLock({ ...context, lock: wanted.lock, task: (lost) => runLockedAction(context, wanted, lost) })
}

/** Works like {@link runAction}, for a caller that holds the lock. `lost` aborts when the lock is taken over. */
export async function runLockedAction(
  context: ActionContext,
  wanted: WantedAction,
  lost: AbortSignal,
): Promise<ActionResult> {
  const { target, clock, holder: by } = context
  const planning = { ...context, signal: AbortSignal.any([context.signal, lost]) }
  const { facts, release, plan } = await afterOrdinaryStarts(planning, () => planLocked(planning, wanted))
  if (plan.operations.length === 0) return { state: 'unchanged', plan }
  if (wanted.agrees && !(await wanted.agrees(plan))) return { state: 'declined', plan }

  const stored = { records: target.records, signal: lost }
  const hasOwnLock = wanted.lock && true
  // This command holds the lock, so any other action that is still `running` under the same lock was killed.
  const wasKilled = (other: Action) => other.status === 'running' && other.hasOwnLock === hasOwnLock
  for (const killed of (await readActions(stored)).filter(wasKilled))
    await writeAction(stored, { ...killed, status: 'interrupted' })
  const started: Action = {
    version: 1,
    number: await nextActionNumber(stored),
    status: 'running',
    what: wanted.what,
    release,
    hasOwnLock,
    by,
    createdAtMs: clock.nowMs(),
    // The history has no need of whole objects.
    operations: plan.operations.map(withoutVersion),
  }
  await writeAction(stored, started)

  const events: RolloutEvent[] = []
  const emit = (event: RolloutEvent) => {
    events.push(event)
    context.emit(event)
  }
  const journal = new Journal({ ...stored, clock, record: actionRecordName('journal', started.number) })
  const known = { release: expectedRelease(facts.releases), before: facts.observation }
  const { ran, unverified } = await runVerified({ ...context, ...known, plan, stage: 'action', lost, emit, journal })
  lost.throwIfAborted()
  const state = ran.state === 'completed' ? 'done' : ran.state
  const explained =
    ran.state === 'failed' ? await explain({ ...context, signal: lost }, started, { ...ran, plan, events }) : started
  if (failedFills.has(explained.failure?.code)) await discardFilled(plan, target, lost)
  const paragraph = state === 'done' ? await wanted.finding?.() : undefined
  const outcome = paragraph === undefined ? ({ status: state } as const) : ({ status: 'failed', paragraph } as const)
  const action: Action = {
    ...explained,
    paragraph: withUnverified(explained.paragraph, unverified),
    ...outcome,
    finishedAtMs: clock.nowMs(),
  }
  await writeAction(stored, action)
  return { state, plan, action }
}

/** Failures of a restore after which nothing is left to continue, so that it must not stay open. */
const failedFills: ReadonlySet<string | undefined> = new Set([
  'CLUSTER_BACKUP_POD_FAILED',
  'LOCAL_BACKUP_FAILED',
  'LOCAL_DATA_FAILED',
  'LOCAL_NO_CONTAINERS',
  'LOCAL_PROGRAM_FAILED',
])

function withoutVersion(operation: AnyOperation): AnyOperation {
  if (operation.kind !== 'apply') return operation
  const { version: _, ...rest } = operation
  return rest
}

async function planLocked(context: ActionContext, wanted: WantedAction) {
  const facts = await readFacts(context)
  const release = expectedRelease(facts.releases)?.number
  if (wanted.release !== undefined && wanted.release !== release)
    throw new CodedError('ROLLOUT_LOCKED', `Another command has replaced release ${wanted.release} meanwhile.`, {
      hint: 'Nothing was changed. Run the command again.',
    })
  return { facts, release, plan: await checkedPlan(context, wanted, facts) }
}

/** Makes the plan of an action, and throws what the safety rules refuse. */
async function checkedPlan(context: ActionContext, action: WantedAction, facts: ActionFacts): Promise<RunnablePlan> {
  const plan = await action.plan(facts)
  if (plan.operations.length === 0) return plan
  const { description = latestRelease(facts.releases)?.description } = action
  const wanted = { rendered: plan.rendered, description }
  const situation = await readSituation({ ...context, signal: facts.signal }, { ...facts, wanted })
  const checked = checkPlan(plan, situation, action.consents)
  refuseObstacles(checked)
  return checked
}

async function readFacts({ target, signal }: ActionContext): Promise<ActionFacts> {
  // A damaged record must not stand in the way of a recovery.
  const { releases } = await readUsableReleases({ records: target.records, signal })
  return { releases, observation: await target.observe({ signal }), signal }
}

/** Stores the evidence of a failure, and adds its explanation to the action. */
async function explain(
  context: ActionContext,
  action: Action,
  run: { readonly plan: RunnablePlan; readonly failure: Failure; readonly events: readonly RolloutEvent[] },
): Promise<Action> {
  const { target, signal } = context
  const { release = 0, what, number } = action
  const { evidence } = await collectEvidence({ ...context, ...run, release, subject: `\`${what}\``, file: undefined })
  await target.records.write({ name: actionRecordName('evidence', number), value: evidence, signal })
  return { ...action, failure: run.failure, paragraph: evidence.paragraph }
}
