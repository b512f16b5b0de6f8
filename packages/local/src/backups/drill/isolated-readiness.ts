import { setTimeout as delay } from 'node:timers/promises'
import { describeError } from '@windlass/errors/describe-error'
import type { Care } from '../../state/desired-set.ts'
import { drillFailure } from './agent-client.ts'
import type { IsolatedReplica } from './isolated-replica.ts'

const askAgainMs = 500

/** Waits until an isolated replica passes its probes, and returns what was seen. */
export async function untilReady(
  isolated: IsolatedReplica,
  { probes, probing }: Care,
  signal: AbortSignal,
): Promise<string> {
  const { command, ready } = probes
  if (command) await until(() => isolated.run(command.command), signal, 'it does not become ready')
  else if (ready)
    await until(
      () => isolated.ask({ kind: 'probe', probe: ready, ports: isolated.ports }),
      signal,
      'it does not become ready',
    )
  else await delay(probing.unprobedReadyMs, undefined, { signal })
  return command || ready ? 'it became ready' : 'it keeps running'
}

/** Repeats an attempt until it succeeds. If `signal` aborts first, the error begins with `otherwise`. */
export async function until(attempt: () => Promise<unknown>, signal: AbortSignal, otherwise: string): Promise<void> {
  const aborted = new Promise<string>((resolve) => signal.addEventListener('abort', () => resolve('no response')))
  for (let problem = ''; ; await delay(askAgainMs)) {
    if (signal.aborted) throw drillFailure(`${otherwise}: ${problem}`)
    const outcome = await Promise.race([
      attempt().then(
        () => undefined,
        (error: unknown) => describeError(error).message,
      ),
      aborted,
    ])
    if (outcome === undefined) return
    problem = signal.aborted && problem ? problem : outcome
  }
}
