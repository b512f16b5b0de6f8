import { mayFail } from '@windlass/errors/may-fail'
import type { Observation } from '@windlass/target/observation'
import type { StoredRecords } from '@windlass/target/stored-record'
import { askVersions } from '../findings/client-versions.ts'
import { scheduledNotes } from '../findings/scheduled-notes.ts'
import { findNodeStandings, standingNotes } from '../findings/standing-nodes.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import { type Action, writeAction } from '../records/action-history.ts'
import { withStandingFailure } from '../records/failed-checks.ts'
import { failedByHarm } from '../records/harm.ts'
import { writeRelease } from '../records/history.ts'
import type { Release } from '../records/release.ts'
import type { Verdict } from '../records/verdict-schema.ts'
import { judge, servingIn, type Trace } from '../verdict/judge.ts'
import { withLastLines } from '../verdict/last-lines.ts'
import type { CheckedChange } from './change-checks.ts'
import type { HeldChangeContext } from './change-context.ts'
import { checkedAdvice, usualAdvice } from './checked-advice.ts'
import type { ChangeRequest, Draft, Ending, Proposal } from './intent.ts'
import { withRemovedBlocks } from './removed-blocks.ts'
import type { RunningRecords } from './running-records.ts'
import { warnUnstored } from './warn-unstored.ts'

/** A checked change that is marked as in progress on its target. */
export interface OpenChange extends Proposal {
  readonly held: HeldChangeContext
  /** The ids of the chains whose disagreement with their references is not the fault of the change. */
  readonly disputed: Set<string>
  /** A change with a lock of its own leaves the running release alone, and has none. */
  readonly records: RunningRecords | undefined
}

/** A change whose plan has run, to its end or to a failure. */
export interface RanChange extends OpenChange {
  readonly trace: Trace
  readonly checked: CheckedChange
  readonly startedAtMs: number
}

/** Builds and stores the verdict. The history already has the outcome, so an error from the target now only makes it less detailed. */
export async function conclude<Plan extends RunnablePlan, Result>(
  change: RanChange,
  request: ChangeRequest<Draft<Plan>, Result>,
  ending: Ending<Result>,
): Promise<Verdict> {
  const { held, plan } = change
  const { locked } = held
  const isCompleted = change.trace.ran.state === 'completed'
  // The rollback of a failure may have taken removed blocks back, so a failed change counts them only now.
  const trace = isCompleted ? change.trace : await withRemovedBlocks(locked, change.trace, change)
  const after = await locked.target.observe({ isQuick: true, isPolled: true, signal: locked.signal }).catch(mayFail())
  const judged = await withLastLines(
    locked,
    failedByHarm(withStandingFailure(judge(trace, ending, after), ending.entry ?? {})),
    after,
  )
  const finalState = isCompleted ? after : undefined
  const versions = finalState ? await askVersions({ ...locked, rendered: plan.rendered, observation: finalState }) : []
  const isUnfinished = !isCompleted || judged.outcome === 'failed'
  const end = after && { rendered: plan.rendered, observation: after }
  const nodes = end && isUnfinished ? await findNodeStandings(locked, end).catch(mayFail({ fallback: [] })) : []
  const standStill = nodes.flatMap(({ name, standsStill }) => (standsStill ? name : []))
  const notes = [
    ...standingNotes(nodes),
    ...(finalState ? scheduleNotes(plan, finalState) : []),
    ...gateNotes(trace),
    ...(trace.notes ?? []),
  ]
  const verdict = {
    ...judged,
    serving: after && servingIn(after, standStill),
    notes: notes.length > 0 ? notes : undefined,
    versions: versions.length > 0 ? versions : undefined,
    next: await nextSteps(held, request, {
      ending: { ...ending, finalState: after && { observation: after, nodes } },
      verdict: judged,
    }),
  }
  if (ending.entry) await writeEntry(locked, { ...ending.entry, verdict }).catch(warnUnstored(held, 'the verdict'))
  await change.records?.openChecks(change.checked, verdict)
  return verdict
}

function writeEntry(stored: StoredRecords, entry: Release | Action): Promise<void> {
  return 'intent' in entry ? writeRelease({ ...stored, release: entry }) : writeAction(stored, entry)
}

/** Returns the first step of the request's advice that the safety rules would let the user take. */
export async function nextSteps<Plan extends RunnablePlan, Result>(
  held: HeldChangeContext,
  request: ChangeRequest<Draft<Plan>, Result>,
  { ending, verdict }: { readonly ending: Ending<Result>; readonly verdict: Verdict },
): Promise<Verdict['next']> {
  const context = { ...held, ...held.locked }
  const advice = await request.advise?.(context, ending, verdict).catch(mayFail())
  return checkedAdvice(context, advice ?? usualAdvice(request, verdict))
}

function scheduleNotes({ rendered, operations }: RunnablePlan, after: Observation): readonly string[] {
  const isApplied = (id: string) => operations.some(({ kind, resource }) => kind === 'apply' && resource === id)
  return scheduledNotes(rendered, { ...after, resources: after.resources.filter(({ id }) => isApplied(id)) })
}

function gateNotes({ events }: Trace): readonly string[] {
  return events.flatMap(
    (one) => (one.type === 'operation-finished' && one.facts?.kind === 'duties' && one.facts.note) || [],
  )
}
