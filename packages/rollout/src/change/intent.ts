import type { Rule } from '../check/apply-rules.ts'
import type { Checked } from '../check/check-plan.ts'
import type { Situation } from '../check/situation.ts'
import type { RunnablePlan } from '../plan/action-operation.ts'
import type { NextStep, Verdict } from '../records/verdict-schema.ts'
import type { HistoryEntry } from '../records/verdicts.ts'
import type { Consents } from '../store/consent.ts'
import type { Aftereffects, Trace } from '../verdict/judge.ts'
import type { ChangeContext, HeldChangeContext } from './change-context.ts'
import type { ChangeHeading } from './hold-locks.ts'
import type { RunSettings } from './trace-run.ts'

/** An intent says what a user or the watcher wants. It makes a plan and writes the history; `change` does all the rest. */
export interface Intent<Plan extends RunnablePlan, Result> extends ChangeHeading {
  /** Reads the target and plans. It changes nothing, and throws if there is no plan. */
  draft(changeContext: ChangeContext, options: DraftOptions): Promise<Draft<Plan, Result>>
  /** Proposes next steps. By default, an interrupted change is repeated, and a failed one after its cause is corrected. */
  advise?(changeContext: ChangeContext, ending: Ending<Result>): Promise<readonly ProposedStep[] | undefined>
  /** Returns another attempt, which follows under the same lock and whose result counts. */
  retry?(changeContext: ChangeContext, result: Result): Intent<Plan, Result> | undefined
}

export interface DraftOptions {
  readonly consents: Consents
  readonly isDryRun: boolean
}

/** A draft is a plan that the checker has not seen yet. */
export interface Draft<Plan extends RunnablePlan, Result> {
  readonly plan: Plan
  readonly situation: Situation
  /** The `releaseRules` or `removalRules`, which need more facts than the rules that every plan passes. */
  readonly rules?: readonly Rule<Plan>[]
  /** Says whether the `rest` of a plan is worth running if the checker refuses some of its workloads. By default it is not. */
  mayRunInPart?(rest: Plan & Checked): boolean
  /** Asks the user whether the checked plan may run, and returns the result if it may not. */
  ask?(plan: Plan & Checked): Promise<Result | undefined>
  /** Waits for the right moment, and takes precautions such as a backup. A dry run only returns what it would do. */
  prepare?(changeContext: ChangeContext, plan: Plan & Checked): Promise<readonly string[]>
  /** Writes the plan into the history. If there is nothing to do, it returns the result at once. */
  begin(changeContext: HeldChangeContext, plan: Plan & Checked): Promise<Begun<Result> | Settled<Result>>
}

export interface Settled<Result> {
  readonly result: Result
  readonly verdict: Verdict
}

/** A change that is in the history, and about to run. */
export interface Begun<Result> {
  readonly settings: RunSettings
  /** Undoes a failure where that is wanted, and writes the end into the history. */
  end(trace: Trace): Promise<Ending<Result>>
}

export interface Ending<Result> extends Aftereffects {
  readonly result: Result
  /** The verdict is stored for this entry. */
  readonly entry?: HistoryEntry
}

/** A next step that an intent proposes. A command is offered only after its rehearsal. */
export type ProposedStep =
  | Extract<NextStep, { kind: 'person' }>
  | (Extract<NextStep, { kind: 'command' }> & {
      /** Throws what the checker would refuse. */
      rehearse(changeContext: ChangeContext, consents: Consents): Promise<void>
    })
