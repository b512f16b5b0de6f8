import type { Observation } from '@windlass/target/observation'
import { readBaseline } from '../gates/baseline-record.ts'
import { failedChecksOf } from '../records/failed-checks.ts'
import type { Release } from '../records/release.ts'
import { askWithRetries } from '../routes/ask-routes.ts'
import type { RouteContext } from '../routes/route-context.ts'
import type { AskedRoute } from '../routes/send-request.ts'
import { listTestRequests, serviceRequests, type TestRequest } from '../routes/test-request.ts'

/**
 * Tests every route, every check and every request that a release has failed, at the same time. `health` and the watcher judge by
 * this. The workloads in `canaries` get no request, because it would count as their traffic.
 */
export async function askRoutes(
  context: RouteContext,
  observation: Observation,
  release: Release | undefined,
  canaries: readonly string[] = [],
): Promise<readonly AskedRoute[]> {
  const marks = failedChecksOf(release)
  const failed = serviceRequests(release?.description).filter(({ name }) => marks.some((one) => one.name === name))
  const tests = await listTestRequests(context, observation, release?.description, failed)
  if (tests.length === 0) return []
  const history = await readBaseline(context.target.records, context.signal)
  const spared = (test: TestRequest): TestRequest =>
    test.backends.some((name) => canaries.includes(name))
      ? { ...test, request: { whySkipped: 'a canary is counting its requests' } }
      : test
  return Promise.all(tests.map((test) => askWithRetries(context, spared(test), { observation, history })))
}
