import type { Clock } from '@windlass/facts/clock'
import type { Deadlines } from '@windlass/target/deadlines'
import type { Target } from '@windlass/target/target'
import type { Emit } from '../run/rollout-event.ts'
import type { ObserveSettings } from '../verdict/verified-run.ts'

/** A target, with everything that a command needs to change it. */
export interface ChangeContext {
  readonly target: Target
  readonly clock: Clock
  /** Requests a graceful stop: no new operation starts, and operations in progress finish. */
  readonly signal: AbortSignal
  readonly emit: Emit
  /** Holder of the lock: command, user, host, process id. */
  readonly holder: string
  /** How long to wait for the lock while the watcher does routine work; by default not at all. */
  readonly watcherWaitMs?: number | undefined
  readonly deadlines?: Partial<Deadlines>
  readonly observe?: ObserveSettings | undefined
  /** If set, the change is a part of an outer change, which holds the lock. */
  readonly hold?: Hold | undefined
}

/** The locks and the record of a change. */
export interface Hold {
  /** Aborts when another command has taken over a lock: nothing may be changed any more, not even the history. */
  readonly lost: AbortSignal
  /** When the change began. A resumed change keeps the start time of the original command. */
  readonly startedAtMs: number
  /** Records the change as in progress. Idempotent. Must be called before the first side effect. */
  open(): Promise<void>
  /** Deletes the record of an indivisible change that has reached its end. */
  close(): Promise<void>
}

/** A target and its records, bound to the lock. Ctrl-C does not abort this signal, so an interrupted change can still record its end. */
export interface LockedTarget extends Pick<ChangeContext, 'target' | 'clock' | 'signal' | 'holder'> {
  readonly records: Target['records']
}

export interface HeldChangeContext extends ChangeContext, Pick<Hold, 'lost'> {
  readonly hold: Hold
  readonly locked: LockedTarget
}

/** Binds a context to the locks that its change holds. */
export function holding(changeContext: ChangeContext, hold: Hold): HeldChangeContext {
  const { target, clock, holder } = changeContext
  const { lost } = hold
  return { ...changeContext, hold, lost, locked: { target, records: target.records, clock, holder, signal: lost } }
}

/** Returns the context for work that has changed nothing yet, which both Ctrl-C and the loss of the lock end at once. */
export function cancellable(held: HeldChangeContext): HeldChangeContext {
  return { ...held, signal: AbortSignal.any([held.signal, held.lost]) }
}
