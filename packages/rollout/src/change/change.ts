import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { KeyedNode } from '@windlass/facts/shared-keys'
import { askVersions } from '../findings/client-versions.ts'
import { scheduledNotes } from '../findings/scheduled-notes.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { recordPasses } from '../records/breaking-migration.ts'
import { withStandingFailure } from '../records/failed-checks.ts'
import { latestRelease } from '../records/history.ts'
import { failed, type Verdict } from '../records/verdict-schema.ts'
import { writeVerdict } from '../records/verdicts.ts'
import type { RunPlanOptions } from '../run/run-plan.ts'
import { afterOrdinaryStarts } from '../safety/data/migration-rule.ts'
import { LateWitnesses } from '../safety/keys/late-witnesses.ts'
import { type Consents, noConsents } from '../store/consent.ts'
import { passedNames } from '../verdict/failed-results.ts'
import { judge, type Trace } from '../verdict/judge.ts'
import { withLastLines } from '../verdict/last-lines.ts'
import { readStoredChecks } from '../verdict/open-checks/stored-checks.ts'
import { awaitingProposals, dutyWarnings, interruptionsOf } from './between-duties.ts'
import { checksOfChange, updateRunningChecks } from './change-checks.ts'
import type { ChangeContext, HeldChangeContext } from './change-context.ts'
import { checkedAdvice, usualAdvice } from './checked-advice.ts'
import { awaitingPredecessors, switchWarnings } from './client-switch.ts'
import { excusedDisputes } from './excused-disputes.ts'
import { holdLocks } from './hold-locks.ts'
import type { Ending, Intent } from './intent.ts'
import { planAndCheck } from './plan-and-check.ts'
import { overriddenStopWarnings, recordStopsAfter, recordStopsBefore } from './record-stops.ts'
import { withRemovedBlocks } from './removed-blocks.ts'
import { type KeySharingChange, secondSignersIntent, stopByHand } from './second-signers.ts'
import { traceRun } from './trace-run.ts'
import { warnUnstored } from './warn-unstored.ts'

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
 * Takes a change through all stages: intent → plan → check → run → verdict.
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
  const waits = !consents.has('missed-proposal')
  const propose = async (at: ChangeContext) => {
    const { draft, plan, report } = await afterOrdinaryStarts(at, () =>
      planAndCheck(at, intent, { consents, isDryRun }),
    )
    const interruptions = interruptionsOf(plan, draft.situation.observation)
    const warnings = [
      ...plan.warnings,
      ...overriddenStopWarnings(draft.situation),
      ...(await dutyWarnings(at, interruptions, waits)),
      ...(await switchWarnings(at, plan)),
    ]
    return { draft, plan: { ...plan, warnings }, interruptions, report }
  }
  if (isDryRun) {
    const { draft, plan } = await propose(changeContext)
    const notes = (await draft.prepare?.(changeContext, plan)) ?? []
    return { state: 'planned', plan: { ...plan, warnings: [...notes, ...plan.warnings] } }
  }

  return holdLocks([changeContext], intent, async (hold): Promise<Changed<Plan, Result>> => {
    const held = { ...changeContext, hold, lost: hold.lost }
    const locked = { ...held, signal: hold.lost }
    const planning = { ...held, signal: AbortSignal.any([changeContext.signal, hold.lost]) }
    const { draft, plan, interruptions, report } = await propose(planning)
    const planned = { ...report, atMs: changeContext.clock.nowMs(), isAccepted: consents.has('double-signing') }
    const declined = await draft.ask?.(plan)
    if (declined) return { plan, ...declined, verdict: { ...failed, left: 'unchanged' } }
    if (plan.operations.length > 0) await hold.open()
    await draft.prepare?.(planning, plan)
    const before = draft.situation.observation
    const disputed = await excusedDisputes(planning, plan, { before, consents })
    const facts = { changeContext: locked, plan, situation: draft.situation }
    // A full disk must not prevent a stop. If this write fails, the replicas' stop marks and the signer record are the
    // fallback.
    if (!intent.lock) await recordStopsBefore(facts).catch(mayFail({ signal: hold.lost }))
    const begun = await draft.begin(held, plan)
    if ('verdict' in begun) {
      const { result, verdict } = begun
      const next = verdict.outcome === 'failed' ? await nextSteps(held, intent, { ending: { result }, verdict }) : []
      return { plan, ...result, verdict: { ...verdict, next } }
    }

    // A wait must not use up the time limit of the change.
    const mostWaitMs = (begun.settings.timeoutMs ?? Number.POSITIVE_INFINITY) / 2
    const witnesses = new LateWitnesses({ changeContext: held, plan, situation: draft.situation }, planned, mostWaitMs)
    const awaitProposals = awaitingProposals(held, waits ? interruptions : [], mostWaitMs)
    const awaitPredecessors = awaitingPredecessors(held, plan)
    const awaitMoment: RunPlanOptions['awaitMoment'] = async (operation, say, signal) => {
      await awaitProposals(operation, say, signal)
      await awaitPredecessors(operation, say, signal)
      // Query the witnesses last, so that their information is as recent as possible.
      await witnesses.check(operation, say, signal)
    }
    const { release, stage } = begun.settings
    const previous = latestRelease(draft.situation.releases ?? [])
    const checked = { stage, release, plan, previous, stored: await readStoredChecks(locked, previous) }
    const onSharedKey = (sharers: readonly KeyedNode[]) =>
      stopSecondSigners(held, { rendered: plan.rendered, release, before, sharers })
    const startedAtMs = changeContext.clock.nowMs()
    const traced = await traceRun(held, {
      plan,
      before,
      unverified: report.unverified,
      disputed,
      onSharedKey,
      acceptsNewData: consents.has('new-data'),
      awaitMoment,
      ...begun.settings,
    })
    if (!intent.lock)
      await recordStopsAfter(facts, traced.ran.state === 'completed').catch(warnUnstored(held, 'the stopped replicas'))
    await witnesses.finish(hold.lost).catch(warnUnstored(held, 'the checks of the signing keys'))
    const found = witnesses.remaining(traced.unverified)
    const unverified =
      traced.ran.state === 'completed'
        ? await checksOfChange(planning, checked, { ...traced, unverified: found })
        : found
    const withRemovals = (seen: Trace) => withRemovedBlocks(locked, seen, { plan, consents, startedAtMs })
    const isCompleted = traced.ran.state === 'completed'
    const trace = isCompleted ? await withRemovals({ ...traced, unverified }) : { ...traced, unverified }
    const passes = { rendered: plan.rendered, names: passedNames(trace.results) }
    if (!intent.lock) await recordPasses(locked, passes).catch(mayFail({ signal: hold.lost }))
    const ending = await begun.end(trace)
    // The rollback of a failure may have taken removed blocks back.
    const verdict = await conclude(held, intent, {
      plan,
      trace: isCompleted ? trace : await withRemovals(trace),
      ending,
    })
    // A change with a lock of its own, such as a drill, leaves the running release alone.
    if (!intent.lock) await updateRunningChecks(locked, checked, verdict).catch(warnUnstored(held, 'the open checks'))
    const retry = intent.retry?.(held, ending.result)
    return retry ? change(held, retry, { consents }) : { plan, ...ending.result, verdict }
  })
}

/**
 * Stops nodes that started with another node's key, and returns a hint for the user. Ignores the quorum and Ctrl-C,
 * because double signing is worse than a halted chain.
 */
async function stopSecondSigners(changeContext: HeldChangeContext, sharing: KeySharingChange): Promise<string> {
  const { target, clock, holder, hold } = changeContext
  const part = { target, clock, holder, hold, signal: hold.lost, emit: () => undefined }
  try {
    return (await change(part, secondSignersIntent(sharing), { consents: new Set(['quorum-loss']) })).hint
  } catch (error) {
    return `${describeError(error).message} ${stopByHand}`
  }
}

/** Builds the verdict. The history already has the outcome, so an error from the target now only makes it less detailed. */
async function conclude<Plan extends RunnablePlan, Result>(
  changeContext: HeldChangeContext,
  intent: Intent<Plan, Result>,
  { plan, trace, ending }: { readonly plan: Plan; readonly trace: Trace; readonly ending: Ending<Result> },
): Promise<Verdict> {
  const { target, lost: signal } = changeContext
  const after = await target.observe({ isQuick: true, isPolled: true, signal }).catch(mayFail())
  const standing = withStandingFailure(judge(trace, ending, after), ending.entry ?? {})
  const judged = await withLastLines({ ...changeContext, signal }, standing, after)
  const versions =
    after && trace.ran.state === 'completed'
      ? await askVersions({ ...changeContext, signal, rendered: plan.rendered, observation: after })
      : []
  const applied = after?.resources.filter(({ id }) =>
    plan.operations.some(({ kind, resource }) => kind === 'apply' && resource === id),
  )
  const scheduled =
    after && applied && trace.ran.state === 'completed'
      ? scheduledNotes(plan.rendered, { ...after, resources: applied })
      : []
  const notes = [...scheduled, ...gateNotes(trace), ...(trace.notes ?? [])]
  const verdict = {
    ...judged,
    notes: notes.length > 0 ? notes : undefined,
    versions: versions.length > 0 ? versions : undefined,
    next: await nextSteps(changeContext, intent, { ending, verdict: judged }),
  }
  if (ending.entry)
    await writeVerdict({ records: target.records, signal }, ending.entry, verdict).catch(
      warnUnstored(changeContext, 'the verdict'),
    )
  return verdict
}

function gateNotes({ events }: Trace): readonly string[] {
  return events.flatMap(
    (one) => (one.type === 'operation-finished' && one.facts?.kind === 'duties' && one.facts.note) || [],
  )
}

async function nextSteps<Plan extends RunnablePlan, Result>(
  changeContext: HeldChangeContext,
  intent: Intent<Plan, Result>,
  { ending, verdict }: { readonly ending: Ending<Result>; readonly verdict: Verdict },
): Promise<Verdict['next']> {
  const locked = { ...changeContext, signal: changeContext.lost }
  const advice = await intent.advise?.(locked, ending, verdict).catch(mayFail())
  return checkedAdvice(locked, advice ?? usualAdvice(intent, verdict))
}
