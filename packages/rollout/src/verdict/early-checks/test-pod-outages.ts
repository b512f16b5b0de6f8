import type { Unverified } from '@windlass/facts/gate-state'
import type { Resource } from '@windlass/target/resource'
import type { ReplicaRequest } from '../../routes/replica-requests.ts'

interface Outage {
  readonly component: string
  readonly request: ReplicaRequest
  /** When the test pod was created. */
  readonly sinceMs: number
  /** When the last old pod was replaced. */
  readonly untilMs?: number
}

/** Collects the Deployments whose old version has begun to fail beside a test pod that passes. */
export class TestPodOutages {
  readonly #outages = new Map<string, Outage>()

  begin({ id, component }: Resource, request: ReplicaRequest, sinceMs: number): void {
    this.#outages.set(id, { component, request, sinceMs })
  }

  /** Notes that all pods of a workload are new. */
  end(id: string, untilMs: number): void {
    const outage = this.#outages.get(id)
    if (outage) this.#outages.set(id, { untilMs, ...outage })
  }

  has(id: string): boolean {
    return this.#outages.has(id)
  }

  /** Reports the outages. That of a route is left out once it is over, because the test requests have measured it. */
  unverified(): readonly Unverified[] {
    return [...this.#outages.values()].flatMap(({ component, request, sinceMs, untilMs }): Unverified | [] => {
      if (request.route && untilMs !== undefined) return []
      const what =
        untilMs === undefined
          ? `the old pods of ${component} fail ${request.name} since its test pod ran, so the new version was applied, and Kubernetes replaces them`
          : `the old pods of ${component} failed ${request.name} for up to ${Math.ceil((untilMs - sinceMs) / 1_000)} s, from the start of its test pod until they were replaced`
      return { what, command: `windlass logs ${component}`, kind: 'outage' }
    })
  }
}
