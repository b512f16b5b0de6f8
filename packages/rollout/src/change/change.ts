import type { RunnablePlan } from '../plan/action-operation.ts'
import { latestRelease } from '../records/history.ts'
import { failed, type Verdict } from '../records/verdict-schema.ts'
import { type Consents, noConsents } from '../store/consent.ts'
import { readStoredChecks } from '../verdict/open-checks/stored-checks.ts'
import { checksOfChange } from './change-checks.ts'
import { type ChangeContext, cancellable, type HeldChangeContext, holding } from './change-context.ts'
import { conclude, type OpenChange, type RanChange } from './conclude.ts'
import { excusedDisputes } from './excused-disputes.ts'
import { holdLocks } from './hold-locks.ts'
import type { ChangeRequest, Intent, IntentDraft, Proposal } from './intent.ts'
import { restartOutdatedWatcher, warnOfBlindWatcher } from './outdated-watcher.ts'
import { planAndCheck } from './plan-and-check.ts'
import { givenUpBlocks, withRemovedBlocks } from './removed-blocks.ts'
import { RunningRecords } from './running-records.ts'
import { signerPrecautions } from './signer-precautions.ts'
import { type RunSettings, traceRun } from './trace-run.ts'

export interface ChangeOptions<IsDryRun extends boolean = boolean> {
  readonly consents?: Consents | undefined
  /** Whether to only plan and check the change, without taking the lock. */
  readonly isDryRun?: IsDryRun | undefined
}

/** The result of a change: only the plan for a dry run, and otherwise also the verdict, even if there was nothing to do. */
export type Changed<Plan, Result, IsDryRun extends boolean = boolean> =
  | (IsDryRun extends true ? { readonly state: 'planned'; readonly plan: Plan } : never)
  | (Result & { readonly plan: Plan; readonly verdict: Verdict })

/**
 * Takes a change that is never rolled back, such as a restart or an automatic rollback, through its stages.
 * `runRelease` takes a release through the same ones.
 *
 * Throws before changing anything if the stack is locked (`ROLLOUT_LOCKED`), or if the planner or a safety rule refuses
 * the change. If the lock is lost later, stops immediately and throws the reason.
 */
export function change<Plan extends RunnablePlan, Result, IsDryRun extends boolean = false>(
  changeContext: ChangeContext,
  intent: Intent<Plan, Result>,
  options?: ChangeOptions<IsDryRun>,
): Promise<Changed<Plan, Result, IsDryRun>>
export async function change<Plan extends RunnablePlan, Result>(
  changeContext: ChangeContext,
  intent: Intent<Plan, Result>,
  { consents = noConsents, isDryRun = false }: ChangeOptions = {},
): Promise<Changed<Plan, Result>> {
  const propose = (context: ChangeContext) =>
    planAndCheck<Plan, IntentDraft<Plan, Result>>(context, intent, { consents, isDryRun })
  if (isDryRun) return { state: 'planned', plan: (await propose(changeContext)).plan }

  return holdLocks([changeContext], intent, async (hold): Promise<Changed<Plan, Result>> => {
    const held = holding(changeContext, hold)
    const proposal = await propose(cancellable(held))
    const { draft, plan } = proposal
    const declined = await draft.ask?.(plan)
    if (declined) return { plan, ...declined, verdict: { ...failed, left: 'unchanged' } }
    const opened = await openChange(held, intent, proposal)
    const recorded = await draft.record(held, plan)
    if ('verdict' in recorded) return { plan, ...recorded.result, verdict: recorded.verdict }
    const ran = await runAndVerify(opened, recorded.settings)
    const ending = await recorded.finish(ran.trace)
    return { plan, ...ending.result, verdict: await conclude(ran, intent, ending) }
  })
}

/** Marks a change as in progress, and notes the disputes and the stops that precede it. */
export async function openChange(
  held: HeldChangeContext,
  { lock, isWayOut }: Pick<ChangeRequest<never, never>, 'lock' | 'isWayOut'>,
  proposal: Proposal,
): Promise<OpenChange> {
  const { plan, situation, consents } = proposal
  if (!lock && !isWayOut) await restartOutdatedWatcher(cancellable(held), situation.releases, plan.intent)
  if (plan.operations.length > 0) await held.hold.open()
  const disputed = await excusedDisputes(cancellable(held), plan, { before: situation.observation, consents })
  const records = lock ? undefined : new RunningRecords(held, proposal)
  await records?.stopsBefore()
  return { ...proposal, held, disputed, records }
}

/** Runs the plan with its gates and test requests, and lists what they could not verify. A failure is in the trace, and is not thrown. */
export async function runAndVerify(opened: OpenChange, settings: RunSettings): Promise<RanChange> {
  const { held, plan, situation, consents, report, disputed, records } = opened
  const { stage, release, timeoutMs } = settings
  const signers = signerPrecautions(held, opened, { release, timeoutMs, runPart: change })
  const previous = latestRelease(situation.releases ?? [])
  const stored = previous ? await readStoredChecks(held.locked, previous) : []
  const checked = { stage, release, plan, previous, stored, before: situation.observation }
  const running = { ...opened, checked, startedAtMs: held.clock.nowMs() }
  let trace = await traceRun(held, {
    plan,
    before: situation.observation,
    unverified: [...(report.unverified ?? []), ...givenUpBlocks(plan, situation)],
    disputed,
    awaitMoment: signers.awaitMoment,
    onSharedKey: signers.onSharedKey,
    acceptsNewData: consents.has('new-data'),
    acceptsMigratedData: consents.has('migrated-data'),
    ...settings,
  })
  await records?.stopsAfter(trace)
  trace = { ...trace, unverified: await signers.finish(trace.unverified) }
  if (trace.ran.state === 'completed') {
    const unverified = await checksOfChange(cancellable(held), checked, trace)
    trace = await withRemovedBlocks(held.locked, { ...trace, unverified }, running)
  }
  await records?.passedChecks(trace)
  await warnOfBlindWatcher(cancellable(held), situation.releases)
  return { ...running, trace }
}
