import type { Care } from '../state/desired-set.ts'
import type { ReplicaStatus } from '../state/set-status.ts'

/**
 * Whether a service rests after a crash, and one of the `needed` replicas has become ready since that run began. Its absence
 * may have caused the crash. The start of the run counts, because a program may give up just after the return.
 */
export function hasCrashedWithoutNeed(
  { readiness, exits }: ReplicaStatus,
  { policy, budget }: Care['restart'],
  needed: readonly ReplicaStatus[],
): boolean {
  const crash = exits.at(-1)
  if (crash === undefined || policy !== 'always' || budget === 0) return false
  if (readiness.reason !== 'BackOff' && readiness.reason !== 'CrashLoop') return false
  return needed.some(({ readiness: { state, sinceMs } }) => state === 'ready' && sinceMs > crash.startedAtMs)
}
