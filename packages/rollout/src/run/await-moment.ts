import type { AnyOperation } from '../plan/action-operation.ts'

/** Waits until an operation is least disruptive, and reports why it is waiting. */
export type AwaitMoment = (
  operation: AnyOperation,
  report: (reason: string) => void,
  signal: AbortSignal,
) => Promise<void>

interface MomentProgress {
  readonly verdict: { readonly state: 'waiting'; readonly reason: string }
  readonly endsDelay?: true
}

/** Runs such a wait. If it had a reason to wait, its end is reported too, because an outage begins only then. */
export async function awaitAndReport(
  operation: AnyOperation,
  { awaitMoment, signal }: { readonly awaitMoment: AwaitMoment; readonly signal: AbortSignal },
  report: (progress: MomentProgress) => void,
): Promise<void> {
  let hasWaited = false
  const waiting = (reason: string) => {
    hasWaited = true
    report({ verdict: { state: 'waiting', reason } })
  }
  await awaitMoment(operation, waiting, signal)
  if (hasWaited) report({ verdict: { state: 'waiting', reason: operation.reason }, endsDelay: true })
}
