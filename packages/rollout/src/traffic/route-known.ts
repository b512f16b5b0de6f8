import { describeError } from '@windlass/errors/describe-error'
import type { GateReport } from '@windlass/facts/gate-state'
import type { Canary } from '@windlass/target/resource'
import type { TargetContext } from '../store/target-context.ts'
import { countedSince, readCounts } from './request-counts.ts'

const lookMs = 1_000
/** Some controllers cannot be asked, or redirect all plain HTTP. They get this long to learn the route. */
const longestWaitMs = 60_000

/**
 * Passes once every pod of the ingress controller has passed a request on to the new version. Traefik learns of a route and of its
 * backends separately, and answers with 404 while it has only the route.
 */
export async function* routeKnown(
  context: TargetContext,
  canary: Canary,
  ready: GateReport,
): AsyncGenerator<GateReport> {
  const { clock, signal } = context
  const endMs = clock.nowMs() + longestWaitMs
  for (; ; await clock.sleep({ ms: lookMs, signal })) {
    const why = await whyUnreached(context, canary).catch((error) => describeError(error).message)
    if (why === undefined) return yield ready
    const what = `the ingress controller was not seen to reach ${canary.component}: ${why}`
    if (clock.nowMs() >= endMs)
      return yield { ...ready, unverified: [{ what, command: 'windlass health', kind: 'canary' }] }
    yield { state: 'waiting', reason: what }
  }
}

async function whyUnreached(
  { target, signal }: TargetContext,
  { probe, counters }: Canary,
): Promise<string | undefined> {
  if (probe === undefined || target.otherPods === undefined) return undefined
  const before = await readCounts(target, { counters }, signal)
  const statuses = await target.otherPods.probePods({ ...probe, pods: { ...counters.pods, port: probe.port }, signal })
  const after = await readCounts(target, { counters }, signal)
  // The program may return any status for the unknown path, so only the counters show which version responded.
  const missed = statuses.filter((status, pod) => {
    const { requests } = countedSince('next', before.slice(pod, pod + 1), after.slice(pod, pod + 1))
    return requests === 0 || status === 502 || status === 504
  })
  return missed.length === 0 ? undefined : `${missed.length} of its ${statuses.length} pods did not pass a request on`
}
