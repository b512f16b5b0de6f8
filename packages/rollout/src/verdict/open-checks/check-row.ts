import type { Unverified } from '@windlass/facts/gate-state'
import type { Observation } from '@windlass/target/observation'
import type { ReleaseSnapshot } from '../../findings/snapshot.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import type { Release } from '../../records/release.ts'
import type { TargetContext } from '../../store/target-context.ts'

/** A command whose plan has just completed. */
export interface CompletedRun {
  /** `rollback` is an automatic one, and `unchanged` is a deploy that had nothing to do. */
  readonly stage: 'release' | 'rollback' | 'verification' | 'action' | 'unchanged'
  readonly operations: readonly AnyOperation[]
  /** The checks that its rules and gates have opened. */
  readonly found: readonly Unverified[]
  /** The state before the plan, if the command has changed something. */
  readonly before?: Observation | undefined
}

/** The present state, against which checks are judged. */
export interface CheckContext extends TargetContext {
  /** The release that runs, or has just passed its gates. */
  readonly release: Release
  readonly observation: Observation
  /** Commands that only read have no run. */
  readonly run?: CompletedRun | undefined
  /** The responses that a reader has already, so that it sends no request twice. */
  readonly snapshot?: Pick<ReleaseSnapshot, 'routes' | 'validators'> | undefined
  /** Whether only the stored checks are judged, without a search for new ones. */
  readonly isQuick?: boolean | undefined
}

/** What a change has done, and to which state. */
export interface ObservedChange extends Pick<Release, 'rendered'> {
  readonly operations: readonly AnyOperation[]
  readonly before: Observation
}

type Found = readonly Unverified[] | undefined

/** A check that is computed from the present state every time. */
export interface StateLifetime {
  readonly lifetime: 'state'
  /** Lists the open checks of this kind. If it returns `undefined` or throws, the stored ones stay open. */
  find(now: CheckContext, stored: readonly Unverified[]): Found | Promise<Found>
  /** Whether an action reports this check. By default, an action reports only what its own gates have found. */
  concernsAction?(run: CompletedRun, now: CheckContext): boolean
  /** Whether a check that was not open before a change is harm that this change has caused. */
  isCausedBy?(check: Unverified, change: ObservedChange): boolean
  /** Whether `status` and `health` list the same fact among their problems. */
  readonly isProblem?: true
}

/** A check that a change opens, and that is stored until it is settled or its component is removed. */
export interface EventLifetime {
  readonly lifetime: 'event'
  isSettled(check: Unverified, now: CheckContext): boolean | Promise<boolean>
  /** Returns the command to advise now, if that can differ from the stored one. */
  command?(check: Unverified, now: CheckContext): string
}

/** A check that no later command can complete. It appears only in the verdict of its own change. */
interface RemarkLifetime {
  readonly lifetime: 'remark'
}

/** The rule for one kind of check. The manual's table is generated from the texts. */
export type CheckRow = (StateLifetime | EventLifetime | RemarkLifetime) & {
  readonly subject: 'release' | 'component' | 'replica' | 'route'
  readonly meaning: string
  /** The step that closes the check. Each entry has the exact command. */
  readonly next: string
  /** The likely cause, for a check that hurts clients without being a problem in `health`. The watcher opens an incident for it. */
  readonly incidentCause?: string
  /** Whether that incident is critical. */
  readonly pages?: true
  /** Whether `verify --checked` closes the check. */
  readonly isCheckableByHand?: true
  /** Removes what would make `find` open these checks again, after the user has closed them. */
  forget?(now: CheckContext, checks: readonly Unverified[]): Promise<void>
}
