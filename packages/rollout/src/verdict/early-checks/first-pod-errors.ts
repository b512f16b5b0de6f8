import type { Unverified } from '@windlass/facts/gate-state'
import { type Measurement, mostFrequentOf } from '../../routes/measurement.ts'
import { leastOutage } from '../../routes/samples.ts'

interface PodError {
  readonly component: string
  readonly pod: string
  /** The name of the test request. */
  readonly name: string
  readonly reason: string
  readonly atMs: number
}

/** Collects the error responses of first new pods. A ready pod gets client traffic, so clients have had these errors too. */
export class FirstPodErrors {
  readonly #errors: PodError[] = []

  add(error: PodError): void {
    this.#errors.push(error)
  }

  measurement(): Measurement | undefined {
    const failed = this.#errors.length
    const mostFrequent = mostFrequentOf(this.#errors.map(({ reason }) => ({ reason, count: 1 })))
    return failed > 0 ? { total: failed, failed, mostFrequent, outages: [], notes: [] } : undefined
  }

  /** Reports the pods that kept failing before they passed. The pods that followed them have probably done the same. */
  unverified(): readonly Unverified[] {
    return [...Map.groupBy(this.#errors, ({ pod }) => pod).values()].flatMap((errors): Unverified | [] => {
      const [first] = errors
      const ms = (errors.at(-1)?.atMs ?? 0) - (first?.atMs ?? 0)
      if (first === undefined || errors.length < leastOutage.failures || ms < leastOutage.ms) return []
      const what = `${first.pod} failed ${first.name} for ${Math.round(ms / 1_000)} s while it was ready and got clients. Its readiness probe should pass only once it can serve`
      return { what, command: `windlass logs ${first.component}`, kind: 'outage' }
    })
  }
}
