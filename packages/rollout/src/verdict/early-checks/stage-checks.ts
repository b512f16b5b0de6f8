import { phases, type Resource } from '@windlass/target/resource'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { serves } from '../../plan/replica-state.ts'
import type { ReplicaRequest } from '../../routes/replica-requests.ts'
import type { FailedResult } from '../final-checks/final-check.ts'
import { changedServices } from '../requests/changed-services.ts'
import type { VerifiedRun } from '../verified-run.ts'
import { compareReplicas } from './compare-replicas.ts'
import type { CourseContext } from './course-context.ts'
import { newVersion, observeWorkload, oldVersionAmong, type Version, type VersionPair } from './version-pair.ts'

/** A service whose old version was asked before it was replaced. */
interface AskedService {
  readonly workload: Resource
  readonly tests: readonly ReplicaRequest[]
  /** Repeats the responses that the old version gave. */
  readonly old: Version
}

/**
 * Tests the services that are replaced without an old replica beside the new one, before the next phase changes anything. Their new
 * version is compared with the responses that the old one gave just before its end.
 */
export class StageChecks {
  readonly #context: CourseContext
  readonly #isCompared: (id: string) => boolean
  /** By the id of the workload. */
  readonly #asked = new Map<string, Promise<AskedService | undefined>>()
  readonly #checks = new Map<string, Promise<void>>()

  /** `isCompared` says whether the two versions of a workload have been compared side by side. */
  constructor(context: CourseContext, isCompared: (id: string) => boolean) {
    this.#context = context
    this.#isCompared = isCompared
  }

  /** Delays a change until the replaced services of earlier phases have passed. */
  async awaitEarlierPhases(operation: AnyOperation, signal: AbortSignal): Promise<void> {
    const { run, pending } = this.#context
    const replaced = run.plan.rendered.resources.filter(
      ({ id, phase }) => this.#asked.has(id) && precedes(phase, operation.phase) && pending.hasFinished(id),
    )
    for (const { id } of replaced) if (!this.#checks.has(id)) this.#checks.set(id, this.#check(id, signal))
    await Promise.all(replaced.map(({ id }) => this.#checks.get(id)))
  }

  /** Asks the old version of a service before its first change, if a later phase has changes too. */
  async askOldVersion({ resource, phase }: AnyOperation, signal: AbortSignal): Promise<void> {
    const { run } = this.#context
    const isFollowed = run.plan.operations.some((one) => one.kind !== 'gate' && precedes(phase, one.phase))
    if (isFollowed && !this.#isCompared(resource) && !this.#asked.has(resource))
      this.#asked.set(resource, this.#ask({ ...run, signal }, resource))
    await this.#asked.get(resource)
  }

  async #ask(run: VerifiedRun, id: string): Promise<AskedService | undefined> {
    const workload = run.plan.rendered.resources.find((one) => one.id === id)
    const tests = workload ? await this.#context.requestsFor(workload) : []
    if (!workload || tests.length === 0 || !changedServices(run).some(({ resource }) => resource === id))
      return undefined
    const others = (await observeWorkload(run, id))?.replicas.filter(({ digest }) => digest !== workload.digest)
    const replica = oldVersionAmong(run, id, others)
    if (replica === undefined) return undefined
    const responses = new Map(await Promise.all(tests.map(async (test) => [test, await replica.ask(test)] as const)))
    const ask = async (test: ReplicaRequest) => responses.get(test) ?? replica.ask(test)
    return { workload, tests, old: { title: 'the old version passed', ask } }
  }

  async #check(id: string, signal: AbortSignal): Promise<void> {
    const { run, pending, hasOldVersionFailed, fail } = this.#context
    const service = await this.#asked.get(id)
    if (!service || this.#isCompared(id) || hasOldVersionFailed() || pending.awaitsCallee(service.workload)) return
    const failed = await compareWithOldResponses({ ...run, signal }, service)
    if (failed) fail(failed)
  }
}

function precedes(phase: string, other: string): boolean {
  const order: readonly string[] = phases
  return order.includes(phase) && order.indexOf(phase) < order.indexOf(other)
}

async function compareWithOldResponses(
  run: VerifiedRun,
  { workload, tests, old }: AskedService,
): Promise<FailedResult | undefined> {
  const findPair = async (): Promise<VersionPair | undefined> => {
    const replicas = (await observeWorkload(run, workload.id))?.replicas ?? []
    const replica = replicas.find((one) => one.digest === workload.digest && serves(one))
    if (replica === undefined) return undefined
    const next = onlyDefinite(newVersion(run, replica))
    return { old, next, hasStarted: true, hasClients: true, nextStep: 'the next phase starts' }
  }
  const result = await compareReplicas(run, workload, { tests, findPair, awaitsOthers: () => false })
  return result.state === 'failed' ? result : undefined
}

/** Counts a 503 or silence as undecided. Without an old replica that passes at the same time, it may be maintenance or a slow network. */
function onlyDefinite(version: VersionPair['next']): VersionPair['next'] {
  const ask: Version['ask'] = async (test) => {
    const result = await version.ask(test)
    const isDoubtful = result.status === undefined || (result.status === 503 && test.check !== undefined)
    return isDoubtful && test.probePort === undefined ? { ...result, state: 'unseen' } : result
  }
  return { ...version, ask }
}
