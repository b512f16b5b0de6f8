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

  /** Whether the old version has failed, so that the release must go forward at once. */
  get hasFailed(): boolean {
    return [...this.results.values()].some(({ hasFailed }) => hasFailed)
  }

  /** Waits until the old version is checked for every job that an operation needs and that `hasFinished`. */
  async before({ resource }: AnyOperation, hasFinished: (job: string) => boolean, signal: AbortSignal): Promise<void> {
    const needs = this.#run.plan.rendered.resources.find(({ id }) => id === resource)?.needs ?? []
    for (const job of this.#jobs.filter((one) => needs.includes(one.resource) && hasFinished(one.resource))) {
      // A failed read leaves the job without a result, which allows no rollback.
      const checking = this.#checking.get(job.resource) ?? this.#check(job, signal).catch(() => undefined)
      this.#checking.set(job.resource, checking)
      await checking
    }
  }

  async #check(job: AnyOperation, signal: AbortSignal): Promise<void> {
    const context = { ...this.#run, signal }
    const { target, previous, before: observation } = context
    const reach = reachOf(context)
    const all = await listTestRequests(context, observation, previous?.description)
    const tests = all.filter((test) => reach.dependenciesOf(test).includes(job.component))
    if (tests.length === 0) return
    const history = await readBaseline(target.records, signal)
    const asked = await Promise.all(tests.map((test) => askWithRetries(context, test, { observation, history })))
    const failures = asked.filter((one) => isFailure(one) && history.workingRoutes?.[historyKeyOf(one)] !== undefined)
    const proofs = failures.length > 0 ? [] : asked.filter(provesWork)
    // The data is not to blame for what failed before the job too.
    const broken = failures.filter(({ id }) => history.routesBeforeChange?.includes(id))
    for (const { id } of broken) this.brokenRequests.add(id)
    this.results.set(job.resource, {
      hasFailed: broken.length > 0,
      passed: proofs.map((one) => ({ component: one.backends[0], service: serviceOf(one) })),
    })
  }
}
