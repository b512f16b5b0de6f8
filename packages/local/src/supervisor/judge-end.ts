import type { Readiness } from '@windlass/target/observation'
import type { Care } from '../state/desired-set.ts'
import type { ProcessExit } from '../state/set-status.ts'
import type { HealthFinding } from './watch-health.ts'

/** The consequence of an unrequested end of a run: a restart after `restMs`, or none if that is infinite. */
export interface EndJudgement {
  readonly finding: HealthFinding
  readonly restMs: number
}

export const completed = { state: 'ready', reason: 'Completed', detail: 'completed with exit code 0' } as const

/**
 * The state of a service that has exited without an error. It may have been stopped from outside, so the next
 * supervisor starts it again.
 */
const ended = { ...completed, reason: 'Ended' } as const

/** The state of a replica whose process has ended, before that end is judged. */
export const exited = {
  state: 'progressing',
  reason: 'Exited',
  detail: 'has ended; what it has started is being stopped',
} as const

export function draining(unwell: string | undefined, graceMs: number): HealthFinding {
  const why = unwell === undefined ? '' : ` because ${unwell}`
  return { state: 'progressing', reason: 'Draining', detail: `is draining${why}, and has ${graceMs / 1000} s to stop` }
}

/** The state of a migration whose end no supervisor has seen. A second run would repeat what it has done. */
export const interrupted = {
  state: 'failed',
  reason: 'Interrupted',
  detail: 'was interrupted, and is not repeated by itself; check its data, and run `windlass deploy`',
} as const

/** Why a new version is stopped while its release runs. A restart would only fill the disk again. */
export const filledDisk = 'it has filled the disk'
export const floodedLog = 'its log would have filled the disk'

const endedWellHint = ' (a service must stay in the foreground, also when its input is closed, as it is here)'
const firstRestMs = 250
const longestRestMs = 30_000
/** Docker waits no longer either. The cause of a crash loop may end at any time, as the outage of a provider does. */
const loopRestMs = 60_000

/**
 * Judges an unrequested end of a run. `exits` are the ends that count against the budget, the current one last. The
 * delay before a restart doubles with each of them in the window.
 */
export function judgeEnd(options: {
  readonly restart: Care['restart']
  readonly exits: readonly ProcessExit[]
  readonly exit: ProcessExit
  /** The reason, if the process was stopped because of its live probe. */
  readonly unwell: string | undefined
  /** Whether this run has been ready, and whether an earlier one ran until it was stopped. */
  readonly wasReady?: boolean
  readonly hasServed?: boolean
  /** The number of consecutive retries since the replica used up its restart budget. */
  readonly loops?: number
  readonly migrates?: boolean
}): EndJudgement {
  const { exits, exit, unwell } = options
  const { policy, budget, windowMs, mayEnd } = options.restart
  if (options.migrates && exit.code === null && exit.signal === null)
    return { finding: interrupted, restMs: Number.POSITIVE_INFINITY }
  if (policy === 'on-failure' && exit.code === 0 && unwell === undefined)
    return { finding: completed, restMs: Number.POSITIVE_INFINITY }
  if (mayEnd && exit.code === 0 && !options.hasServed && (mayEnd === 'later' || !options.wasReady))
    return { finding: options.wasReady ? ended : completed, restMs: Number.POSITIVE_INFINITY }
  const what =
    unwell === undefined
      ? `${endInWords(exit)}${exit.code === 0 ? endedWellHint : ''}`
      : `was stopped because ${unwell}`
  const count = exits.filter((past) => past.endedAtMs > exit.endedAtMs - windowMs).length
  const loops = exit.endedAtMs - exit.startedAtMs < windowMs ? (options.loops ?? 0) : 0
  const isTriedAgain = policy === 'always' && budget > 0
  const again = isTriedAgain ? `; it is tried again in ${loopRestMs / 1_000} s` : ''
  if (loops > 0 || ((unwell === filledDisk || unwell === floodedLog) && isTriedAgain))
    return { finding: { state: 'failed', reason: 'CrashLoop', detail: `${what}${again}` }, restMs: loopRestMs }
  if (count > budget) {
    const times = count === 1 ? 'once' : `${count} times`
    const often = `${times} within ${windowMs / 1000} s; at most ${budget} restarts are allowed`
    const finding = { state: 'failed', reason: 'CrashLoop', detail: `${what}; exited ${often}${again}` } as const
    return { finding, restMs: isTriedAgain ? loopRestMs : Number.POSITIVE_INFINITY }
  }
  const restMs = Math.min(longestRestMs, firstRestMs * 2 ** (count - 1))
  return {
    finding: { state: 'progressing', reason: 'BackOff', detail: `${what}; restarts in ${restMs} ms` },
    restMs,
  }
}

/** Failures that may pass by themselves: a taken port, or a system that is out of disk space or processes. */
const passing: readonly string[] = ['PortTaken', 'StartFailed', 'SecondCopy', 'RunFailed', 'DataLost', 'VoteLost']

/** Whether a replica that does not run stays stopped until the next deploy. */
export function restsForGood(readiness: Pick<Readiness, 'state' | 'reason'>): boolean {
  return readiness.reason === completed.reason || (readiness.state === 'failed' && !passing.includes(readiness.reason))
}

/** Says how a run ended: `exited with code 1`. */
export function endInWords(exit: ProcessExit): string {
  if (exit.cause === 'live-probe') return 'stopped answering and was restarted'
  if (exit.signal !== null) return `was killed by ${exit.signal}`
  if (exit.code !== null) return `exited with code ${exit.code}`
  return 'exited (an earlier supervisor had started it, so its exit code is unknown)'
}
