import { mayFail } from '@windlass/errors/may-fail'
import { serviceSelects } from '@windlass/target/object-traits'
import type { Observation, ObservedReplica } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import { objectId } from '@windlass/target/resource-id'
import { readBaseline } from '../../gates/baseline-record.ts'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { lateMigrationsOf, type Migrator, migratorsOf } from '../../plan/data/may-migrate.ts'
import { serves } from '../../plan/replica-state.ts'
import { workloadsOf } from '../../plan/workloads.ts'
import type { BrokenRequest } from '../../records/known-facts.ts'
import { askWithRetries, retryOnErrors } from '../../routes/ask-routes.ts'
import { askReplica, isServedBy, unchangedRequests } from '../../routes/replica-requests.ts'
import {
  historyKeyOf,
  isFailure,
  provesWork,
  type RouteHistory,
  withHistory,
  works,
} from '../../routes/route-history.ts'
import type { AskedRoute } from '../../routes/send-request.ts'
import { listTestRequests, serviceOf, type TestSubject } from '../../routes/test-request.ts'
import { descriptionOf, reachOf, type VerifiedRun } from '../verified-run.ts'

/** Checks the old version on migrated data, after each migration job and before anything that waits for that job is replaced. */
export class OldVersionChecks {
  readonly #run: VerifiedRun
  readonly #jobs: readonly AnyOperation[]
  readonly #migrators: ReadonlyMap<string, Migrator>
  readonly #checking = new Map<string, Promise<void>>()
  /** The ids of the requests that worked when a job started, by the id of the job. */
  readonly #workingAtStart = new Map<string, readonly string[]>()
  #hasFailed = false

  constructor(run: VerifiedRun) {
    const { plan } = run
    const release = { rendered: plan.rendered, description: descriptionOf(run) }
    const migrators = migratorsOf(release)
    const late = lateMigrationsOf(release).map(({ id }) => id)
    this.#run = run
    this.#migrators = migrators
    this.#jobs = reachOf(run).operations.filter(
      ({ resource }) => migrators.get(resource)?.kind === 'job' && !late.includes(resource),
    )
  }

  /** Whether the old version has failed, for whatever cause, so that the release must go forward at once. */
  get hasFailed(): boolean {
    return this.#hasFailed
  }

  /** Waits until the old version is checked for every job that an operation needs and that `hasFinished`. */
  async before(operation: AnyOperation, hasFinished: (job: string) => boolean, signal: AbortSignal): Promise<void> {
    const needs = this.#run.plan.rendered.resources.find(({ id }) => id === operation.resource)?.needs ?? []
    for (const job of this.#jobs.filter((one) => needs.includes(one.resource) && hasFinished(one.resource))) {
      // A failed read leaves the job without a result, which allows no rollback.
      const checking = this.#checking.get(job.resource) ?? this.#check(job, signal).catch(mayFail())
      this.#checking.set(job.resource, checking)
      await checking
    }
    if (this.#jobs.includes(operation) && !this.#workingAtStart.has(operation.resource))
      await this.#recordWorking(operation, signal).catch(mayFail())
  }

  /** Tests the old version just before a job. An earlier step may have broken it, as a new port or password of the database does. */
  async #recordWorking(job: AnyOperation, signal: AbortSignal): Promise<void> {
    const { asked } = await this.#test(job, signal)
    this.#workingAtStart.set(
      job.resource,
      asked.filter(works).map(({ id }) => id),
    )
  }

  async #check(job: AnyOperation, signal: AbortSignal): Promise<void> {
    const { asked, history, isComplete } = await this.#test(job, signal)
    const { workingRoutes = {}, routesBeforeChange = [] } = history
    const { facts, previous } = this.#run
    const failures = asked.filter((one) => isFailure(one) && workingRoutes[historyKeyOf(one)] !== undefined)
    // If an unfinished release has run the job, only its record shows what worked before that.
    const ranEarlier = facts?.ranEarlier(job.resource)
    const workedBefore = [
      ...(this.#workingAtStart.get(job.resource) ?? routesBeforeChange),
      ...(ranEarlier ? routesBeforeChange : []),
    ]
    // A program that is only busy has not failed on the data. It has not passed either.
    const errors = failures.filter(({ isTimeout }) => !isTimeout)
    const broken = errors.filter(({ id }) => workedBefore.includes(id))
    this.#hasFailed ||= broken.length > 0 || errors.some(({ id }) => routesBeforeChange.includes(id))
    const proofs = failures.length > 0 || !isComplete ? [] : asked.filter(provesWork)
    const migrator = this.#migrators.get(job.resource)
    if (facts === undefined || previous === undefined || migrator === undefined) return
    await facts.recordPasses({ rendered: previous.rendered, names: asked.filter(works).map(({ name }) => name) })
    // What an unfinished release has found out still holds if no old replica is left to be asked.
    if (broken.length + proofs.length === 0) return
    await facts.recordOldVersion(migrator, {
      oldVersion: broken.length > 0 ? 'fails' : 'passes',
      passed: proofs.map((one) => ({ component: one.backends[0], service: serviceOf(one) })),
      broken: broken.map((one) => ({ name: one.name, workloads: this.#oldWorkloadsOf(one, job, previous.rendered) })),
    })
  }

  /** Lists the workloads that serve a request and use the data of a job. A proxy in front of them counts too. */
  #oldWorkloadsOf(test: TestSubject, job: AnyOperation, old: Rendered): BrokenRequest['workloads'] {
    const reach = reachOf(this.#run)
    const usesJob = (name: string) =>
      reach.dependenciesOf({ component: name, backends: [name] }).includes(job.component)
    const ingress = test.backends.includes(test.component) ? undefined : test.component
    const components = reach.dependenciesOf(test).filter((name) => usesJob(name) && name !== ingress)
    const workloads = workloadsOf(old).filter(({ component, isJob }) => !isJob && components.includes(component))
    const resources = old.resources.filter(({ id }) => workloads.some(({ resource }) => resource === id))
    // A chart has several workloads in one component.
    const service = old.resources.find(({ id }) => id === objectId('Service', serviceOf(test) ?? ''))
    const isBeside = ({ component, body }: Resource) =>
      component === service?.component && !serviceSelects(service.body, body)
    return resources.filter((one) => !isBeside(one)).map(({ id, digest }) => ({ id, digest }))
  }

  /** Sends the old version's requests that depend on a job. After an unfinished release, some may have no old replica left. */
  async #test(job: AnyOperation, signal: AbortSignal) {
    const context = { ...this.#run, signal }
    const { target, previous, unfinished = [], before: observation } = context
    const reach = reachOf(context)
    const dependsOnJob = (test: TestSubject) => reach.dependenciesOf(test).includes(job.component)
    const history = await readBaseline(target.records, signal)
    const tests = (await listTestRequests(context, observation, previous?.description)).filter(dependsOnJob)
    const asked =
      unfinished.length > 0
        ? await askOldReplicas(context, dependsOnJob, history)
        : await Promise.all(tests.map((test) => askWithRetries(context, test, { observation, history })))
    return { history, asked, isComplete: asked.length === tests.length }
  }
}

/** Sends requests directly to the replicas of the last deployed release, because an unfinished one may serve its routes too. */
async function askOldReplicas(
  run: VerifiedRun,
  isChosen: (test: TestSubject) => boolean,
  history: RouteHistory,
): Promise<readonly AskedRoute[]> {
  const { previous, before } = run
  if (previous === undefined) return []
  const { rendered } = previous
  const tests = await unchangedRequests(run, before, { old: previous, next: previous })
  const asking = tests
    .filter((test) => test.probePort === undefined && isChosen(test))
    .flatMap((test) => {
      const [replica] = rendered.resources
        .filter((one) => isServedBy(test, one, rendered))
        .flatMap((one) => oldReplicaOf(one, before) ?? [])
      if (replica === undefined) return []
      return retryOnErrors(run, async () =>
        withHistory({ ...test, ...(await askReplica(run, test, replica)) }, history),
      )
    })
  return Promise.all(asking)
}

function oldReplicaOf({ id, digest }: Resource, { resources }: Observation): ObservedReplica | undefined {
  return resources.find((one) => one.id === id)?.replicas.find((one) => one.digest === digest && serves(one))
}
