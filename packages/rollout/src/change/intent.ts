import type { Observation } from '@windlass/target/observation'
import type { NodeStanding } from '../findings/standing-nodes.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { Action } from '../records/action-history.ts'
import type { Release } from '../records/release.ts'
import type { NextStep, Verdict } from '../records/verdict-schema.ts'
import type { Rule, RuleReport } from '../safety/apply-rules.ts'
import type { Checked } from '../safety/check-plan.ts'
import type { Situation } from '../safety/situation.ts'
import type { Consents } from '../store/consent.ts'
import type { Aftereffects, Trace } from '../verdict/judge.ts'
import type { ChangeContext, HeldChangeContext } from './change-context.ts'
import type { ChangeHeading } from './hold-locks.ts'
import type { RunSettings } from './trace-run.ts'

/** A request from a user or the watcher, as far as it can be planned and rehearsed. */
export interface ChangeRequest<Drafted, Result> extends ChangeHeading {
  /** Whether it also runs beside records of a later format. Only what ends programs, or undoes this command's own change, may. */
  readonly isWayOut?: true
  /** Reads the target and creates a plan, without side effects. Throws if no plan is possible. */
  draft(changeContext: ChangeContext, options: DraftOptions): Promise<Drafted>
  /** Proposes next steps, the best first. By default, an interrupted change is repeated, and a failed one after its cause is corrected. */
  advise?(
    changeContext: ChangeContext,
    ending: Ending<Result>,
    verdict: Verdict,
  ): Promise<readonly ProposedStep[] | undefined>
}

/** A request for `change`. An intent creates the plan and writes the history; `change` does everything else. */
export type Intent<Plan extends RunnablePlan, Result> = ChangeRequest<IntentDraft<Plan, Result>, Result>

export interface DraftOptions {
  readonly consents: Consents
  readonly isDryRun: boolean
}

/** A plan that has not yet been checked against the safety rules. */
export interface Draft<Plan extends RunnablePlan> {
  readonly plan: Plan
  readonly situation: Situation
  /** The `releaseRules` or `removalRules`, which need more facts than the rules that every plan passes. */
  readonly rules?: readonly Rule<Plan>[]
  /** Whether to run the `rest` of a plan if the safety rules refuse some of its workloads. Defaults to false. */
  mayRunInPart?(rest: Plan & Checked): boolean
}

export interface IntentDraft<Plan extends RunnablePlan, Result> extends Draft<Plan> {
  /** Asks the user to confirm the checked plan. Returns the final result if the user declines. */
  ask?(plan: Plan & Checked): Promise<Result | undefined>
  /** Writes the plan into the history. If there is nothing to do, it returns the result at once. */
  record(changeContext: HeldChangeContext, plan: Plan & Checked): Promise<Recorded<Result> | Settled<Result>>
}

/** A plan that has passed the safety rules. */
export interface Proposal<Plan extends RunnablePlan = RunnablePlan, Drafted = unknown> {
  readonly draft: Drafted
  readonly plan: Plan & Checked
  readonly situation: Situation
  readonly consents: Consents
  readonly report: RuleReport
  readonly checkedAtMs: number
}

interface Settled<Result> {
  readonly result: Result
  readonly verdict: Verdict
}

/** A change that is in the history, and about to run. */
export interface Recorded<Result> {
  readonly settings: RunSettings
  /** Writes the outcome to the history. */
  finish(trace: Trace): Promise<Ending<Result>>
}

export interface Ending<Result> extends Aftereffects {
  readonly result: Result
  /** The history entry under which the verdict is stored. */
  readonly entry?: Release | Action
  /** The advice gets the state at the very end, if that could be read. `nodes` is empty after a success. */
  readonly finalState?: { readonly observation: Observation; readonly nodes: readonly NodeStanding[] } | undefined
}

/** Checks a command in a dry run, and throws if it would be refused. */
type Rehearsal = (changeContext: ChangeContext, consents: Consents) => Promise<void>

/** A next step that an intent suggests. It is shown only if `rehearse` succeeds, which a task needs if it quotes a command. */
export type ProposedStep =
  | (Extract<NextStep, { kind: 'person' }> & { readonly rehearse?: Rehearsal })
  | (Extract<NextStep, { kind: 'command' }> & { readonly rehearse: Rehearsal })
