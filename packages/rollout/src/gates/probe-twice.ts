import { describeError } from '@windlass/errors/describe-error'
import type { ProbeAnswer } from '@windlass/target/observation'
import type { TargetContext } from '../store/target-context.ts'

const retryMs = 1_000

/** Repeats a probe that has failed, because a busy machine can make a single one fail. An error or a missing probe is `unknown`. */
export async function probeTwice(
  { clock, signal }: Pick<TargetContext, 'clock' | 'signal'>,
  ask: () => Promise<ProbeAnswer> | undefined,
): Promise<ProbeAnswer> {
  const probe = () => ask()?.catch(unreadable) ?? unreadable('this target cannot run it')
  const answer = await probe()
  if (answer.state !== 'fail') return answer
  await clock.sleep({ ms: retryMs, signal })
  return probe()
}

function unreadable(error: unknown): ProbeAnswer {
  return { state: 'unknown', detail: describeError(error).message }
}
