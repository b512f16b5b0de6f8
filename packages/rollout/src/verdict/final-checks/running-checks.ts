import { describeError } from '@windlass/errors/describe-error'
import type { Observation } from '@windlass/target/observation'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { type Measurement, sumOfMeasurements } from '../../routes/measurement.ts'
import type { RolloutEvent } from '../../run/rollout-event.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import type { VerifiedRun } from '../verified-run.ts'
import { type CheckResult, couldNotCheck, type FinalCheck, type RunningPlan, type StartedCheck } from './final-check.ts'
import { finalChecks } from './final-checks.ts'

/** Runs the final checks of one plan. This is the only place that catches their errors, and it never turns one into a pass. */
export class RunningChecks implements Disposable {
  readonly #started = new Map<FinalCheck, StartedCheck>()
  readonly #earlyMeasurement: () => Measurement | undefined

  /** `earlyMeasurement` returns what the early checks have counted, which belongs to the totals too. */
  constructor(earlyMeasurement: () => Measurement | undefined) {
    this.#earlyMeasurement = earlyMeasurement
  }

  /** Starts the checks that apply. One that cannot start must not hold up the change, which may be a repair. */
  async start(run: VerifiedRun, running: RunningPlan): Promise<void> {
    for (const check of finalChecks.filter((one) => one.appliesTo(run))) {
      const start = async () => check.start(run, running)
      const started = await start()
        .catch(start)
        .catch((error: unknown) => ({ finish: () => Promise.reject(error) }))
      this.#started.set(check, started)
    }
  }

  follow(event: RolloutEvent): void {
    for (const started of this.#started.values()) started.follow?.(event)
  }

  hasFailingRoute(): boolean {
    return this.#started.values().some((started) => started.hasFailingRoute?.())
  }

  faultyServices(): readonly string[] {
    return [...this.#started.values()].flatMap((started) => started.faultyServices?.() ?? [])
  }

  async before(operation: AnyOperation, turn: OperationTurn): Promise<void> {
    for (const started of this.#started.values()) await started.before?.(operation, turn)
  }

  /** Yields the results of one check after the other, so that a failure need not wait for the rest. */
  async *finish(finalState: () => Promise<Observation>): AsyncGenerator<readonly CheckResult[]> {
    for (const [check, started] of this.#started) {
      yield resultsOf(check, () => started.finish(finalState))
      await started.commit?.()
    }
  }

  async afterDeletions(): Promise<readonly CheckResult[]> {
    const repeated = [...this.#started].map(([check, started]) =>
      resultsOf(check, async () => (await started.afterDeletions?.()) ?? [{ state: 'not-applicable' }]),
    )
    return (await Promise.all(repeated)).flat()
  }

  measurement(): Measurement | undefined {
    return sumOfMeasurements(
      this.#earlyMeasurement(),
      ...[...this.#started.values()].map((started) => started.measurement?.()),
    )
  }

  [Symbol.dispose](): void {
    for (const started of this.#started.values()) started[Symbol.dispose]?.()
  }
}

async function resultsOf(
  { subject }: FinalCheck,
  judge: () => Promise<readonly CheckResult[]>,
): Promise<readonly CheckResult[]> {
  try {
    return await judge()
  } catch (error) {
    return [couldNotCheck(subject, describeError(error).message)]
  }
}
