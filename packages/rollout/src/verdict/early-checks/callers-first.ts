import type { AnyOperation } from '../../plan/action-operation.ts'
import { serves } from '../../plan/replica-state.ts'
import { type ReleaseWorkload, workloadsOf } from '../../plan/workloads.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import { reachOf, type VerifiedRun } from '../verified-run.ts'
import type { CourseContext } from './course-context.ts'

const lookMs = 100
const observationMs = 5_000
/** A caller whose earlier version is not ready after this time may need the earlier version of its callee to start. */
const startMs = 60_000

/**
 * Lets a service of a rollback wait for its changed callers, whose newer version may need its own. In an outage, or once a caller
 * does not come back, speed matters more, and nothing waits any longer.
 */
export class CallersFirst {
  readonly #context: CourseContext
  /** Maps the id of a service that has yet to wait to its callers. */
  readonly #callers: Map<string, readonly ReleaseWorkload[]>
  readonly #allCallers: ReadonlySet<string>
  #nextObservationMs: number
  #isGivenUp = false

  constructor(context: CourseContext) {
    this.#context = context
    this.#callers = awaitedCallers(context.run)
    this.#allCallers = new Set([...this.#callers.values()].flat().map(({ resource }) => resource))
    this.#nextObservationMs = context.run.clock.nowMs() + startMs
  }

  giveUp(): void {
    this.#isGivenUp = true
  }

  /** Delays the first change of a service. */
  async before({ kind, resource }: AnyOperation, { signal, reportWait }: OperationTurn): Promise<void> {
    const { run, pending, hasOutage } = this.#context
    const { clock } = run
    const callers = this.#callers.get(resource) ?? []
    if (kind === 'gate' || callers.length === 0) return
    this.#callers.delete(resource)
    let reported = ''
    await pending.whileWaiting({ id: resource }, async () => {
      for (; ; await clock.sleep({ ms: lookMs, signal })) {
        const open = callers.filter((caller) => !pending.hasFinished(caller.resource))
        if (hasOutage() || (await this.#hasStuckCaller(signal))) this.giveUp()
        if (this.#isGivenUp || open.length === 0) return
        const names = open.map(({ name }) => name).join(', ')
        if (names !== reported) reportWait(`its callers go back first: ${names}`)
        reported = names
      }
    })
  }

  /** Whether a replica or a test pod of an earlier version has been unready for too long. */
  async #hasStuckCaller(signal: AbortSignal): Promise<boolean> {
    const { run, pending } = this.#context
    const nowMs = run.clock.nowMs()
    if (nowMs < this.#nextObservationMs) return false
    this.#nextObservationMs = nowMs + observationMs
    const { resources } = await run.target.observe({ isQuick: true, isPolled: true, signal })
    return resources
      .filter(({ id }) => this.#allCallers.has(id) && !pending.hasFinished(id))
      .flatMap(({ id, replicas, testPod }) => {
        const wanted = run.plan.rendered.resources.find((one) => one.id === id)?.digest
        return [...replicas.filter(({ digest }) => digest === wanted), ...(testPod ? [testPod] : [])]
      })
      .some((replica) => !serves(replica) && nowMs - replica.readiness.sinceMs > startMs)
  }
}

/** Finds the changed callers of each service, except for those that wait for it themselves. Pure. */
function awaitedCallers(run: VerifiedRun): Map<string, readonly ReleaseWorkload[]> {
  const { followsCallers = [], rendered, operations } = run.plan
  const callers = new Map<string, readonly ReleaseWorkload[]>()
  if (followsCallers.length === 0) return callers
  const reach = reachOf(run)
  const changed = workloadsOf(rendered).filter(
    ({ resource, isJob }) => !isJob && operations.some((one) => one.resource === resource && one.kind !== 'gate'),
  )
  const resourceOf = new Map(operations.map(({ id, resource }) => [id, resource]))
  const waitsFor = (resource: string, other: string) => {
    const awaited = new Set([resource])
    for (const id of awaited) {
      const planned = operations.filter((one) => one.resource === id).flatMap(({ after }) => after)
      for (const one of planned) awaited.add(resourceOf.get(one) ?? id)
      for (const caller of callers.get(id) ?? []) awaited.add(caller.resource)
    }
    return awaited.has(other)
  }
  for (const callee of changed.filter(({ resource }) => followsCallers.includes(resource))) {
    const own = changed.filter(
      ({ component, resource }) =>
        component !== callee.component &&
        reach.dependenciesOf({ component, backends: [component] }).includes(callee.component) &&
        !waitsFor(resource, callee.resource),
    )
    callers.set(callee.resource, own)
  }
  return callers
}
