import type { Decision } from '../../decision/decide.ts'
import type { FaultKind } from '../../decision/fault.ts'

/** How a release has ended, as far as the next step depends on it. */
export interface ReleaseOutcome {
  /** `doubted` has completed without failing, but may have let its clients down. `kept` has completed and failed. */
  readonly state: 'migrating' | 'interrupted' | 'doubted' | 'kept' | 'stopped' | 'rolled-back' | 'rollback-failed'
  readonly fault?: FaultKind | undefined
  readonly decision?: Decision | undefined
  /** Whether a rollback might break a component that works, because that has changed its data or is a node. */
  readonly endangersOthers?: boolean | undefined
  /** Whether nothing has shown that the old version can use today's data. */
  readonly isUntested?: boolean | undefined
  /** Whether a service is down that the old version cannot bring back on today's data. */
  readonly needsOldData?: boolean | undefined
  /** Whether a migration has failed, or may have broken the old version. */
  readonly mayHaveDamagedData?: boolean | undefined
  /** Whether the last working release is another one than that which an automatic rollback has returned to. */
  readonly hasReturnedToBroken?: boolean | undefined
}

/**
 * `repeat` is the same command, and `accept-new-data` adds that flag to it. `repair` is an obstacle that only a person can remove, such
 * as a stopped dependency. `rollback` goes to the last working release, and `restore` to the release before the migration, with its data.
 * `correct-or-restore` leaves the restore to the user's look at the data, and `correct-unless-urgent` to the urgency of the fault.
 */
export type Advice =
  | { readonly kind: 'repeat' | 'accept-new-data' | 'rollback'; readonly purpose: string }
  | { readonly kind: 'repair' | 'restore' | 'correct-or-restore' | 'correct-unless-urgent' | 'correct' }

/** Lists the steps that suit the end of a release, the best first. The user sees only the first that passes the release rules. Pure. */
export function advise(end: ReleaseOutcome): readonly Advice[] {
  const { state, decision } = end
  if (state === 'migrating') return [{ kind: 'repeat', purpose: 'go on waiting' }]
  if (state === 'interrupted') return [{ kind: 'repeat', purpose: 'continue' }]
  if (end.fault === 'other-major-version')
    return [
      { kind: 'accept-new-data', purpose: 'continue, if you have upgraded the data with pg_upgrade' },
      { kind: 'correct' },
    ]
  // What the table has stopped for a reason must stay, like a rollback that the rules have partly refused. A failed check leaves the choice to the user.
  const mustStay =
    state === 'stopped' && (decision === undefined || (decision.action === 'stop' && decision.reason !== undefined))
  const condition = end.isUntested ? ', if the old version can use the present data' : ''
  const back = (purpose: string): readonly Advice[] =>
    mustStay || end.endangersOthers ? [] : [{ kind: 'rollback', purpose: purpose + condition }]
  if (state === 'doubted') return back('go back')
  const isUndone = state === 'rolled-back' || state === 'rollback-failed'
  const wayBack = isUndone ? end.hasReturnedToBroken && back('run the last working release') : back('go back')
  return [
    { kind: 'repair' },
    ...(end.mayHaveDamagedData && !end.needsOldData ? ([{ kind: 'correct-or-restore' }] as const) : []),
    ...(wayBack || []),
    // The version of a kept release runs, and may still take writes that a restore would lose.
    ...(end.needsOldData ? ([{ kind: state === 'kept' ? 'correct-unless-urgent' : 'restore' }] as const) : []),
    { kind: 'correct' },
  ]
}
