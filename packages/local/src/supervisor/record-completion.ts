import { describeError } from '@windlass/errors/describe-error'
import { recordFinished } from '../state/finished-jobs.ts'
import type { ReplicaStatus } from '../state/set-status.ts'
import { completed } from './judge-end.ts'
import type { RunnerContext, SetFacts } from './runner-context.ts'

/** Records a replica as finished if it has completed, so that no later supervisor runs it again. */
export function recordCompletion(
  { home, log }: RunnerContext,
  { id, needs }: SetFacts,
  { name, revision, readiness }: ReplicaStatus,
): void {
  if (readiness.reason !== completed.reason) return
  try {
    recordFinished(home, name, { id, revision, needs: [...needs] })
  } catch (error) {
    log('cannot record finished job', { replica: name, error: describeError(error) })
  }
}
