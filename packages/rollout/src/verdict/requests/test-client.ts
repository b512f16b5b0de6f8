import { mayFail } from '@windlass/errors/may-fail'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import type { Observation } from '@windlass/target/observation'
import type { RunnablePlan } from '../../plan/action-operation.ts'
import { isFailure, type RouteHistory, withHistory } from '../../routes/route-history.ts'
import type { Samples } from '../../routes/samples.ts'
import { type AskedRoute, sendRequest } from '../../routes/send-request.ts'
import { listTestRequests, type TestRequest, type TestSubject } from '../../routes/test-request.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import type { TargetContext } from '../../store/target-context.ts'

interface TestClientOptions extends TargetContext {
  readonly plan: RunnablePlan
  readonly description: Stack | undefined
  readonly before: Observation
  readonly tests: readonly TestRequest[]
  readonly history: RouteHistory
  readonly samples: Samples
  /** Gets each result once it is among the samples. */
  readonly onResult: (asked: AskedRoute) => void
}

export const roundMs = 1_000
const mostRequestsPerSecond = 10
/** Test requests use at most this share of a rate limit. */
const rateLimitShare = 0.25

/** Returns the least time in which each of these requests may be sent once. */
export function leastRoundMs(tests: readonly TestSubject[], description: Stack | undefined): number {
  const limits = Object.entries(componentsIn(description)).flatMap(([name, component]): number[] => {
    const { host, rateLimitPerSecond, config = {} } = component
    const isOnPath = tests.some(({ route, backends }) => backends.includes(name) || (route && route.host === host))
    const limit = rateLimitPerSecond ?? Number('rateLimitPerSecond' in config ? config['rateLimitPerSecond'] : 0)
    return isOnPath && limit >= 1 ? [limit * rateLimitShare] : []
  })
  return (1_000 * tests.length) / Math.min(mostRequestsPerSecond, ...limits)
}

/** Sends test requests through the ingress at a steady pace, until its signal aborts. */
export class TestClient {
  readonly #options: TestClientOptions
  /** The workloads whose requests a canary is counting. */
  readonly #counted = new Set<string>()
  /** The ids of the requests that wait for their response. */
  readonly #unanswered = new Set<string>()
  #tests: readonly TestRequest[]
  #isRefreshing = false

  constructor(options: TestClientOptions) {
    this.#options = options
    this.#tests = options.tests
  }

  /** Rejects with the reason of the signal. A request that is still unanswered skips its turn, and delays no other. */
  async run(): Promise<void> {
    const { clock, signal, description, tests } = this.#options
    const ms = Math.max(roundMs, leastRoundMs(tests, description)) / tests.length
    for (let turn = 0; tests.length > 0; turn++) {
      await clock.sleep({ ms, signal })
      const test = this.#tests[turn % tests.length]
      if (test === undefined || this.#unanswered.has(test.id)) continue
      this.#unanswered.add(test.id)
      this.#send(test)
        // An error of the target proves nothing about the route.
        .catch(mayFail())
        .finally(() => this.#unanswered.delete(test.id))
    }
  }

  /** Spares a workload from the start of its canary until a version is seen to get no more requests. */
  follow(event: RolloutEvent): void {
    if (event.type !== 'operation-started' && event.type !== 'operation-finished') return
    const { operations, rendered } = this.#options.plan
    const operation = operations.find(({ id }) => id === event.operation)
    if (operation?.kind !== 'gate' || !['trial-ready', 'unused'].includes(operation.gate.kind)) return
    const workload = rendered.workloads.find((one) => [one.resource, one.trial?.resource].includes(operation.resource))
    if (workload === undefined) return
    if (event.type === 'operation-started') this.#counted.add(workload.component)
    else if (operation.gate.kind === 'unused') this.#counted.delete(workload.component)
  }

  async #send(test: TestRequest): Promise<void> {
    const { clock, signal, before, history, samples } = this.#options
    const sentAtMs = clock.nowMs()
    if (test.backends.some((name) => this.#counted.has(name))) {
      const { request: _, ...subject } = test
      const facts = `none went to ${test.backends.join(', ')} while its canary counted real requests`
      return samples.add({ ...subject, state: 'skipped', facts }, sentAtMs)
    }
    const asked = withHistory(await sendRequest(this.#options, test, before), history)
    signal.throwIfAborted()
    samples.add(asked, sentAtMs)
    this.#options.onResult(asked)
    if (isFailure(asked) && !this.#isRefreshing) await this.#refresh()
  }

  /** The change may have given a route another address or backend. If it has lost its address, clients still use the old one. */
  async #refresh(): Promise<void> {
    const { target, signal, description } = this.#options
    this.#isRefreshing = true
    try {
      const current = await listTestRequests(
        this.#options,
        await target.observe({ isQuick: true, isPolled: true, signal }),
        description,
      )
      this.#tests = this.#tests.map((test) => current.find(({ id, route }) => id === test.id && route?.address) ?? test)
    } finally {
      this.#isRefreshing = false
    }
  }
}
