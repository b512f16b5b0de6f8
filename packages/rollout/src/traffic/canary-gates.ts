import { describeError } from '@windlass/errors/describe-error'
import { mayFail } from '@windlass/errors/may-fail'
import type { GateReport } from '@windlass/facts/gate-state'
import type { Canary, Rendered } from '@windlass/target/resource'
import type { GateContext } from '../gates/gate.ts'
import { judgeReplicas } from '../gates/replicas-ready.ts'
import { runGate } from '../gates/run-gate.ts'
import type { CanaryGate, OperationOf } from '../plan/plan.ts'
import type { TargetContext } from '../store/target-context.ts'
import { readDecision, writeStep } from './decision.ts'
import { judgeTraffic } from './judge-traffic.ts'
import { countedSince, noRequests, type RequestCounts, readCounts, type VersionCounts } from './request-counts.ts'
import { sameAnswers } from './same-answers.ts'
import { readUsual, usualRequestsCounted, writeUsual } from './usual-requests.ts'
import { harmWatch, takeBaseline } from './watch-chain.ts'

type AnyGate = OperationOf<'gate'>
type GateOf<Kind extends CanaryGate['kind']> = AnyGate & { readonly gate: Extract<CanaryGate, { kind: Kind }> }

/** The number of the release that is being made, and of the one that it replaces. */
export interface ReleaseNumbers {
  readonly next: number
  readonly old: number
}

type Context = TargetContext & { readonly rendered: Rendered }

const lookMs = 2_000
const standstillMs = 4_000
const longestUseMs = 40_000

/**
 * Runs the gate of any operation, whether it judges a component or a canary, and yields its reports. The gates that keep
 * records yield nothing without `numbers`: only the command that makes the release runs them.
 */
export function runAnyGate(
  context: Context &
    Pick<GateContext, 'awaitedByExits' | 'restored' | 'isAdded'> & {
      readonly operation: AnyGate
      readonly numbers?: ReleaseNumbers | undefined
    },
): AsyncIterable<GateReport> | readonly never[] {
  const { operation, numbers } = context
  const { gate } = operation
  switch (gate.kind) {
    case 'trial-ready':
      return canaryReady(context, { ...operation, gate })
    case 'same-answers':
      return sameAnswers(context, gate)
    case 'traffic':
      return numbers ? trafficServed(context, { ...operation, gate }, numbers) : []
    case 'baseline':
      return numbers ? baselineTaken({ ...context, ...gate.trial }) : []
    case 'usual-requests':
      return numbers ? usualRequestsCounted(context, gate.trial) : []
    case 'unused':
      return versionUnused(context, gate)
    default:
      return runGate({ ...context, operation: { ...operation, gate } })
  }
}

async function* canaryReady(
  context: Context,
  { resource: id, component, gate: { digest, replicas } }: GateOf<'trial-ready'>,
): AsyncGenerator<GateReport> {
  const { target, signal, rendered } = context
  const canary = rendered.workloads.find((workload) => workload.trial?.resource === id)?.trial
  const resource = { id, component, digest, phase: 'application', needs: [], body: {} } as const
  const ordinals = Array.from({ length: replicas }, (_, ordinal) => ordinal)
  for await (const { resources } of target.watch({ signal })) {
    const observed = resources.find((one) => one.id === id)
    const report = judgeReplicas({ resource, observed, ordinals, wanted: replicas })
    if (report.state === 'pass' && canary) return yield* routeKnown(context, canary, report)
    yield report
  }
}

/** Returns a function that describes any crash of a new-version replica since the function was first called. */
function crashWatch({ target, signal }: TargetContext, id: string): () => Promise<string | undefined> {
  const known = new Map<string, number>()
  const wasReady = new Set<string>()
  return async () => {
    const replicas = (await target.observe({ signal })).resources.find((one) => one.id === id)?.replicas ?? []
    for (const { name, restarts, lastEnd, readiness } of replicas) {
      if (restarts > (known.get(name) ?? restarts))
        return `${name} has crashed: it ${lastEnd?.detail ?? 'was started again'}`
      if (readiness.state === 'ready') wasReady.add(name)
      const hasLostReadiness = readiness.condition.kind === 'probe-fails' && wasReady.has(name)
      if (hasLostReadiness || readiness.condition.kind === 'crashed' || readiness.state === 'failed')
        return `${name} is down: ${readiness.detail}`
      known.set(name, restarts)
    }
    return undefined
  }
}

/** Probes the new version before letting a step pass, because a pod stays ready until several probes have failed. */
async function withProbes({ target, signal }: TargetContext, id: string, report: GateReport): Promise<GateReport> {
  if (report.state !== 'pass') return report
  const replicas = (await target.observe({ signal })).resources.find((one) => one.id === id)?.replicas ?? []
  for (const { name } of replicas) {
    const answer = await target.probeReplica({ id, name, signal })
    if (answer.state === 'fail') return { state: 'waiting', reason: `${name} fails its probe: ${answer.detail}` }
  }
  return report
}

function unprobed(error: unknown): GateReport {
  return { state: 'waiting', reason: `the new version cannot be probed: ${describeError(error).message}` }
}

/** Passes once a version's request counters stop rising, or after a timeout, since a tester may keep selecting it by header. */
async function* versionUnused(
  { target, clock, signal }: TargetContext,
  { version, trial: canary }: Extract<CanaryGate, { kind: 'unused' }>,
): AsyncGenerator<GateReport> {
  // A rollback must not depend on counters that cannot be read.
  const read = () => readCounts(target, canary, signal).catch(mayFail())
  let last = await read()
  for (let waitedMs = 0; waitedMs < longestUseMs; waitedMs += standstillMs) {
    await clock.sleep({ ms: standstillMs, signal })
    const now = await read()
    const { requests } = countedSince(version, last, now)
    if (last && now && requests === 0) return yield { state: 'pass', reason: 'it gets no more requests' }
    const reason =
      last && now ? `it still got ${requests} requests in ${standstillMs / 1000} s` : 'its requests cannot be counted'
    yield { state: 'waiting', reason }
    last = now
  }
  const what = `the ${version === 'old' ? 'old' : 'tried'} version may still have got requests when it was stopped`
  yield { state: 'pass', reason: what, unverified: [{ what, command: 'windlass health', kind: 'canary' }] }
}

async function* baselineTaken(watch: Parameters<typeof takeBaseline>[0]): AsyncGenerator<GateReport> {
  const { clock, signal } = watch
  while (!signal.aborted) {
    yield await takeBaseline(watch).then(
      (): GateReport => ({ state: 'pass', reason: 'what happens from now on can stop the release' }),
      (error): GateReport => ({ state: 'waiting', reason: describeError(error).message }),
    )
    await clock.sleep({ ms: lookMs, signal })
  }
}

/** Counts the requests to both versions since the step began, watches the chain, and listens to `promote` and `abort`. */
async function* trafficServed(
  context: Context,
  { id: gate, component, gate: { percent, trial: canary } }: GateOf<'traffic'>,
  numbers: ReleaseNumbers,
): AsyncGenerator<GateReport> {
  const { target, clock, signal } = context
  const stored = { records: target.records, signal }
  const step = { release: numbers.next, gate, component, percent }
  const names = { next: `release ${numbers.next}`, old: `release ${numbers.old}` }
  const lookForHarm = harmWatch({ ...context, ...canary })
  const lookForCrash = crashWatch(context, canary.resource)
  const startedMs = clock.nowMs()
  const backAtMs = startedMs + canary.keepMs + canary.stepMs
  const kept = { target, component, signal }
  let usual: RequestCounts | undefined
  let first: readonly VersionCounts[] | undefined
  let now: readonly VersionCounts[] | undefined
  while (!signal.aborted) {
    const problems: string[] = []
    const noting = (what: string) => (error: unknown) => {
      signal.throwIfAborted()
      return void problems.push(`${what}: ${describeError(error).message}`)
    }
    now = (await readCounts(target, canary, signal).catch(noting('the requests cannot be counted'))) ?? now
    first ??= now
    if (percent === 100) usual ??= await readUsual(kept).catch(noting('the earlier requests cannot be read'))
    const old = percent === 100 ? (usual ?? noRequests) : countedSince('old', first, now)
    const counts = { old, next: countedSince('next', first, now) }
    const crash = await lookForCrash().catch(noting('the new version cannot be observed'))
    const harm = crash ?? (await lookForHarm().catch(noting('the chain cannot be watched')))
    const decision = await readDecision(stored, step).catch(noting('decisions cannot be read'))
    const judged = judgeTraffic({
      percent,
      trial: canary,
      counts,
      names,
      decision,
      harm,
      problems,
      startedMs,
      nowMs: clock.nowMs(),
    })
    const report = await withProbes(context, canary.resource, judged).catch(unprobed)
    // The last step compares with these counts of the old version. If the write fails, that step reports that it has no
    // baseline.
    if (report.state === 'pass' && percent < 100) await writeUsual(kept, old).catch(mayFail())
    const isOver = report.state === 'fail' || (report.state === 'pass' && percent === 100)
    // A failed write is ignored, because the record only informs other commands and is written again at the next check.
    await writeStep(stored, isOver ? null : { ...step, reason: report.reason, backAtMs }).catch(mayFail())
    if (report.state === 'pass' && canary.rpcPort !== undefined && canary.queries === undefined) {
      const what = `the JSON-RPC errors of ${component} have the status 200, so only \`rollout.queries\` would count them`
      yield {
        ...report,
        unverified: [...(report.unverified ?? []), { what, command: `windlass logs ${component}`, kind: 'canary' }],
      }
    } else yield report
    await clock.sleep({ ms: lookMs, signal })
  }
}

const askAgainMs = 1_000
/** Some controllers cannot be asked, or redirect all plain HTTP. They get this long to learn the route. */
const longestWaitMs = 60_000

/**
 * Passes once every pod of the ingress controller has passed a request on to the new version. Traefik learns of a route and of its
 * backends separately, and answers with 404 while it has only the route.
 */
async function* routeKnown(context: TargetContext, canary: Canary, ready: GateReport): AsyncGenerator<GateReport> {
  const { clock, signal } = context
  const endMs = clock.nowMs() + longestWaitMs
  for (; ; await clock.sleep({ ms: askAgainMs, signal })) {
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
