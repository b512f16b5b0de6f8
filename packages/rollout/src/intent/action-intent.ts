import type { Unverified } from '@windlass/facts/gate-state'
import type { Stack } from '@windlass/stack/stack'
import type { Observation } from '@windlass/target/observation'
import type { AppliedResource } from '@windlass/target/resource'
import type { Changed } from '../change/change.ts'
import type { ChangeContext, HeldChangeContext, Hold } from '../change/change-context.ts'
import { lookCloser } from '../change/checked-advice.ts'
import type { ChangeHeading } from '../change/hold-locks.ts'
import type { Intent, ProposedStep, Recorded } from '../change/intent.ts'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { type Action, actionRecordName, nextActionNumber, readActions, writeAction } from '../records/action-history.ts'
import { expectedRelease, latestRelease, readUsableReleases } from '../records/history.ts'
import { Journal } from '../records/journal.ts'
import type { Release } from '../records/release.ts'
import { verified, withUnverifiedChecks } from '../records/verdict-schema.ts'
import { plainVerdict } from '../records/verdicts.ts'
import { busyError } from '../records/with-lock.ts'
import type { Failure } from '../run/rollout-event.ts'
import { discardFilled } from '../run/volume-operations.ts'
import { readSituation } from '../safety/read-situation.ts'
import type { TargetAccess } from '../store/target-context.ts'
import { settledObservation } from './release/settled-observation.ts'

/** An action is planned from these facts. */
export interface ActionFacts {
  /** Set if the record of a recent release is damaged, so that only the target knows what is applied. */
  readonly lostRelease?: { readonly error: Error; readonly applied: readonly AppliedResource[] } | undefined
  /** The recent history, oldest first. */
  readonly releases: readonly Release[]
  readonly observation: Observation
  readonly signal: AbortSignal
  readonly isDryRun: boolean
  /** A dry run has no hold. */
  readonly hold: Hold | undefined
}

export interface WantedAction extends Pick<ChangeHeading, 'what' | 'command' | 'lock'> {
  /** Makes the plan, and throws if the action must not start. Changes nothing. */
  readonly plan: (facts: ActionFacts) => RunnablePlan | Promise<RunnablePlan>
  /** Runs under the lock before the first step, and throws if the action must not begin. */
  readonly before?:
    | ((
        held: HeldChangeContext,
        facts: Pick<ActionFacts, 'releases'> & { readonly plan: RunnablePlan },
      ) => Promise<void>)
    | undefined
  /** Updates other records once the plan has completed, while the lock is still held. */
  readonly afterwards?: ((changeContext: TargetAccess, plan: RunnablePlan) => Promise<void>) | undefined
  /** Says what the gates could not see, once the plan has completed. */
  readonly unverifiedChecks?: (
    changeContext: Pick<ChangeContext, 'target' | 'clock' | 'signal'>,
    plan: RunnablePlan,
  ) => Promise<readonly Unverified[]>
  /** Whether the action ends stops, so that it must know of one that Docker has only just made. */
  readonly endsStops?: boolean
  /** Asks the user whether the plan may run. */
  readonly agrees?: ((plan: RunnablePlan) => Promise<boolean>) | undefined
  /** Says what the action has found wrong after its plan has completed. The history then lists it as failed. */
  readonly finding?: (() => Promise<string | undefined>) | undefined
  /** Number of the release that the caller has read before the lock was taken. It must still be the one that runs. */
  readonly release?: number | undefined
  /** The stack of the plan, if that is not the one of the last release. */
  readonly description?: Stack | undefined
}

type ActionEnd =
  | { readonly state: 'declined' }
  | { readonly state: 'unchanged' }
  | { readonly state: 'done' | 'failed' | 'interrupted'; readonly action: Action }

export type ActionResult = Changed<RunnablePlan, ActionEnd>
export type ActionIntent = Intent<RunnablePlan, ActionEnd>

/** Makes the intent of an action, which changes what runs without making a release. */
export function actionIntent(wanted: WantedAction): ActionIntent {
  const { what, command, lock, agrees } = wanted
  return {
    what,
    command,
    lock,
    advise: async (_changeContext, { result }) =>
      result.state === 'failed' ? [adviceOn(result.action.failure)] : undefined,
    async draft(changeContext, { isDryRun }) {
      if (wanted.endsStops) await settledObservation(changeContext, [])
      const facts = { ...(await readFacts(changeContext)), isDryRun, hold: changeContext.hold }
      const release = expectedRelease(facts.releases)
      if (wanted.release !== undefined && wanted.release !== release?.number)
        throw busyError(
          `Another command has replaced release ${wanted.release} meanwhile.`,
          'Nothing was changed. Run the command again.',
        )
      const plan = await wanted.plan(facts)
      const isEmpty = plan.operations.length === 0
      const { description = latestRelease(facts.releases)?.description } = wanted
      return {
        plan,
        situation: await readSituation(
          changeContext,
          isEmpty ? facts : { ...facts, wanted: { rendered: plan.rendered, description } },
        ),
        ask: async (checked) => (isEmpty || !agrees || (await agrees(checked)) ? undefined : { state: 'declined' }),
        async record(held, checked) {
          if (isEmpty)
            return { result: { state: 'unchanged' }, verdict: withUnverifiedChecks(verified, plan.unverified ?? []) }
          await wanted.before?.(held, { plan: checked, releases: facts.releases })
          return recordAction(held, wanted, { plan: checked, release })
        },
      }
    },
  }
}

/** An error of the target knows its remedy. After a failed gate the action has had its effect, so repeating it would not help. */
function adviceOn(failure: Failure | undefined): ProposedStep {
  return failure?.code && failure.hint
    ? { kind: 'person', task: failure.hint }
    : { ...lookCloser, rehearse: async () => undefined }
}

async function recordAction(
  { target, holder: by, clock, locked }: HeldChangeContext,
  wanted: WantedAction,
  { plan, release }: { readonly plan: RunnablePlan; readonly release: Release | undefined },
): Promise<Recorded<ActionEnd>> {
  const hasOwnLock = wanted.lock && true
  // This command holds the lock, so any other action that is still `running` under the same lock was killed.
  const wasKilled = (other: Action) => other.status === 'running' && other.hasOwnLock === hasOwnLock
  for (const killed of (await readActions(locked)).filter(wasKilled))
    await writeAction(locked, { ...killed, status: 'interrupted' })
  const started: Action = {
    version: 2,
    number: await nextActionNumber(locked),
    status: 'running',
    what: wanted.what,
    release: release?.number,
    hasOwnLock,
    by,
    createdAtMs: clock.nowMs(),
    // The history has no need of whole objects.
    operations: plan.operations.map(withoutVersion),
  }
  await writeAction(locked, started)

  const journal = new Journal({ ...locked, record: actionRecordName('journal', started.number) })
  const evidence = { name: actionRecordName('evidence', started.number), subject: `\`${wanted.what}\`` }
  return {
    settings: { stage: 'action', release, journal, evidence },
    async finish({ ran, unverified, explained }) {
      const state = ran.state === 'completed' ? 'done' : ran.state
      const failure = explained?.evidence.failure
      if (failedFills.has(failure?.code)) await discardFilled(plan, target, locked.signal)
      if (state === 'done') await wanted.afterwards?.(locked, plan)
      const fault = state === 'done' ? await wanted.finding?.() : undefined
      const unseen = state === 'done' ? await wanted.unverifiedChecks?.(locked, plan) : []
      const unverifiedChecks = state === 'done' ? [...(plan.unverified ?? []), ...(unseen ?? [])] : []
      const status = fault === undefined ? state : 'failed'
      const action: Action = {
        ...started,
        status,
        failure,
        paragraph: fault ?? explained?.evidence.paragraph,
        verdict: plainVerdict(status, [...unverified, ...unverifiedChecks]),
        finishedAtMs: clock.nowMs(),
      }
      await writeAction(locked, action)
      return { result: { state, action }, entry: action, fault, unverified: unverifiedChecks }
    },
  }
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

async function readFacts({ target, signal }: ChangeContext): Promise<Omit<ActionFacts, 'isDryRun' | 'hold'>> {
  // A damaged record must not stand in the way of a recovery.
  const { releases, damaged } = await readUsableReleases({ records: target.records, signal })
  const lostRelease = damaged[0] && { error: damaged[0].error, applied: await target.applied({ signal }) }
  return { releases, lostRelease, observation: await target.observe({ signal }), signal }
}
