import type { Judgement } from '../../routes/judge-response.ts'
import { works } from '../../routes/route-history.ts'
import type { Sample } from '../../routes/samples.ts'
import type { TestSubject } from '../../routes/test-request.ts'
import type { ChangeReach } from '../change-reach.ts'

/** Whether the application itself has answered with 500 or a wrong body. That shows that it has started, and is reachable. */
export function isWrongResponse({ state, status, missingScript }: Judgement): boolean {
  if (state === 'fails' || status === undefined) return false
  if (state === 'regressed' && missingScript) return true
  return status === 500 || (state === 'check-fails' && status < 300)
}

/** A route has settled after this many consecutive results without a failure. */
export const settlingResults = 3

/** Returns the time of the first wrong response since a route last settled. Old replicas may answer some requests in between. */
export function firstWrongAtMs(samples: readonly Sample[]): number | undefined {
  const hasSettledAt = (index: number) =>
    index >= settlingResults - 1 &&
    samples.slice(index + 1 - settlingResults, index + 1).every(({ asked }) => works(asked))
  const unsettled = samples.slice(samples.findLastIndex((_, index) => hasSettledAt(index)) + 1)
  return unsettled.find(({ asked }) => isWrongResponse(asked))?.sentAtMs
}

/** Whether the wrong responses to a request may come from a start or a migration that no probe shows. */
export function mayBeStarting(test: TestSubject, reach: ChangeReach): boolean {
  return hasUnprobedCallee(test, reach) || reach.mayStillMigrate(test)
}

/** Whether a request depends on a program behind its backend that the change restarts, and that may be starting unnoticed. */
export function hasUnprobedCallee(test: TestSubject, reach: ChangeReach): boolean {
  return reach.unprobed(test).some((name) => !test.backends.includes(name))
}
