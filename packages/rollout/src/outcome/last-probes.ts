import { describeError } from '@windlass/errors/describe-error'
import type { ObservedResource } from '@windlass/target/observation'
import type { ProbeAnswer } from '@windlass/target/target'
import type { TargetContext } from '../plan/clock.ts'
import type { Unverified } from '../plan/unverified.ts'

/** A busy machine can make a single probe fail. */
const retryMs = 1_000

/**
 * Probes the ready replicas of these resources once more, and names those that give no good answer. Readiness alone may be
 * outdated: it outlasts the interval of a probe and some failures. The user has allowed these, so the plan does not fail for them.
 */
export async function lastProbes(
  context: TargetContext,
  resources: readonly ObservedResource[],
): Promise<readonly Unverified[]> {
  const asked = resources.flatMap(({ id, replicas }) =>
    replicas.filter(({ readiness }) => readiness.state === 'ready').map(({ name }) => lastProbe(context, id, name)),
  )
  return (await Promise.all(asked)).flat()
}

async function lastProbe({ target, clock, signal }: TargetContext, id: string, name: string): Promise<Unverified[]> {
  const ask = () => target.probeReplica?.({ id, name, signal }).catch(unreadable)
  let answer = await ask()
  if (answer?.state === 'fail') {
    await clock.sleep({ ms: retryMs, signal })
    answer = await ask()
  }
  if (answer === undefined || answer.state === 'pass') return []
  const finding =
    answer.state === 'fail' ? 'still counts as ready, but fails its probe' : 'was not seen to pass its probe'
  return [{ what: `${name} ${finding}: ${answer.detail}`, command: 'windlass verify' }]
}

function unreadable(error: unknown): ProbeAnswer {
  return { state: 'unknown', detail: describeError(error).message }
}
