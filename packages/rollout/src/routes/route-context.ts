import { mayFail } from '@windlass/errors/may-fail'
import { withDeadline } from '@windlass/facts/clock'
import type { TargetContext } from '../store/target-context.ts'

export interface RouteContext extends TargetContext {
  /** The time limit for a request to a replica. One through the ingress may take twice as long, because Caddy retries for 5 s. */
  readonly callMs?: number
}

export const defaultCallMs = 4_000

/** Returns `undefined` if a further question fails or takes too long. */
export async function ifAnswered<Answer>(
  { clock, signal, callMs = defaultCallMs }: RouteContext,
  task: (signal: AbortSignal) => Promise<Answer>,
): Promise<Answer | undefined> {
  const result = await withDeadline({ clock, ms: callMs, signal, task }).catch(mayFail({ signal }))
  return result?.state === 'done' ? result.value : undefined
}
