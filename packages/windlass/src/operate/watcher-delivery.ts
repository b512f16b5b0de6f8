import { confirms, fails, type Outcome, passes } from '@windlass/cluster/check-result'
import { isCodedError } from '@windlass/errors/coded-error'
import type { OpenedTarget } from '../target/opened-target.ts'
import { testReceivers } from './call-watcher.ts'

/** Lets the watcher send a test to each of its receivers, as `events --send-test` does, and judges the result for `go-live`. */
export async function checkWatcherDelivery(target: OpenedTarget, signal: AbortSignal): Promise<Outcome> {
  try {
    const outcomes = await testReceivers(target, signal)
    const problems = outcomes.flatMap(({ receiver, problem }) =>
      problem === undefined ? [] : `${receiver}: ${problem}`,
    )
    if (problems.length > 0)
      return fails(
        problems.join('\n'),
        'Correct the receiver or its secret, deploy, and run `windlass events --send-test`.',
      )
    if (outcomes.length === 0) return fails('the running watcher has no receivers', 'Deploy the stack file.')
    return passes(`a test was accepted by ${outcomes.map(({ receiver }) => receiver).join(', ')}`)
  } catch (error) {
    if (!isCodedError(error) || signal.aborted) throw error
    return confirms(`not checked: ${error.message}`, error.hint)
  }
}
