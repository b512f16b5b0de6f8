import { readBaseline } from '../../gates/baseline-record.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { lateMigrationsOf, migratorsOf } from '../../plan/data/may-migrate.ts'
import { askWithRetries } from '../../routes/ask-routes.ts'
import { historyKeyOf, isFailure, provesWork } from '../../routes/route-history.ts'
import { listTestRequests, serviceOf } from '../../routes/test-request.ts'
import { descriptionOf, type OldVersionResult, reachOf, type VerifiedRun } from '../verified-run.ts'

/** Checks the old version on migrated data, after each migration job and before anything that waits for that job is replaced. */
export class OldVersionChecks {
  /** The results by the id of the job. */
  readonly results = new Map<string, OldVersionResult>()
  /** The ids of the requests that worked before a migration, and that the old version fails after it. */
  readonly brokenRequests = new Set<string>()
  readonly #run: VerifiedRun
  readonly #jobs: readonly AnyOperation[]
  readonly #checking = new Map<string, Promise<void>>()
  /** The ids of the requests that already failed when a job started, by the id of the job. */
  readonly #earlierFailures = new Map<string, readonly string[]>()
  #hasFailed = false

  constructor(run: VerifiedRun) {
    const { plan, unfinished = [] } = run
    const release = { rendered: plan.rendered, description: descriptionOf(run) }
    const migrators = migratorsOf(release)
    const late = lateMigrationsOf(release).map(({ id }) => id)
    this.#run = run
    // After an unfinished release, the replicas that serve need not be those to which a rollback returns.
    this.#jobs =
      unfinished.length > 0
        ? []
        : reachOf(run).operations.filter(
            ({ resource }) => migrators.get(resource)?.kind === 'job' && !late.includes(resource),
          )
  }

  /** Whether the old version has failed, for whatever cause, so that the release must go forward at once. */
  get hasFailed(): boolean {
    return this.#hasFailed
  }

  /** Whether a migration is the cause, so that the old version must not return. */
  get failsOnMigratedData(): boolean {
    return this.brokenRequests.size > 0
  }

  /** Waits until the old version is checked for every job that an operation needs and that `hasFinished`. */
  async before(operation: AnyOperation, hasFinished: (job: string) => boolean, signal: AbortSignal): Promise<void> {
    const needs = this.#run.plan.rendered.resources.find(({ id }) => id === operation.resource)?.needs ?? []
    for (const job of this.#jobs.filter((one) => needs.includes(one.resource) && hasFinished(one.resource))) {
      // A failed read leaves the job without a result, which allows no rollback.
      const checking = this.#checking.get(job.resource) ?? this.#check(job, signal).catch(() => undefined)
      this.#checking.set(job.resource, checking)
      await checking
    }
    if (this.#jobs.some(({ id }) => id === operation.id))
      await this.#recordEarlierFailures(operation, signal).catch(() => undefined)
  }

  /** Finds the requests that an earlier step has broken, as a new port or password of the database does. The job is not to blame for them. */
  async #recordEarlierFailures(job: AnyOperation, signal: AbortSignal): Promise<void> {
    const { regressions } = await this.#test(job, signal)
    this.#earlierFailures.set(job.resource, regressions)
  }

  async #check(job: AnyOperation, signal: AbortSignal): Promise<void> {
    const { regressions, proofs } = await this.#test(job, signal)
    const broken = regressions.filter((id) => !this.#earlierFailures.get(job.resource)?.includes(id))
    for (const id of broken) this.brokenRequests.add(id)
    this.#hasFailed ||= regressions.length > 0
    this.results.set(job.resource, {
      hasFailed: broken.length > 0,
      passed: proofs.map((one) => ({ component: one.backends[0], service: serviceOf(one) })),
    })
  }

  /** Sends the requests that depend on a job. `regressions` are the ids of those that worked before the release, and fail now. */
  async #test(job: AnyOperation, signal: AbortSignal) {
    const context = { ...this.#run, signal }
    const { target, previous, before: observation } = context
    const reach = reachOf(context)
    const all = await listTestRequests(context, observation, previous?.description)
    const tests = all.filter((test) => reach.dependenciesOf(test).includes(job.component))
    if (tests.length === 0) return { regressions: [], proofs: [] }
    const history = await readBaseline(target.records, signal)
    const asked = await Promise.all(tests.map((test) => askWithRetries(context, test, { observation, history })))
    const failures = asked.filter((one) => isFailure(one) && history.workingRoutes?.[historyKeyOf(one)] !== undefined)
    return {
      regressions: failures.map(({ id }) => id).filter((id) => history.routesBeforeChange?.includes(id)),
      proofs: failures.length > 0 ? [] : asked.filter(provesWork),
    }
  }
}
