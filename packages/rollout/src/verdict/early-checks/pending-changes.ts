import { isJobObject } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { lateMigrationsOf } from '../../plan/data/may-migrate.ts'
import { descriptionOf, reachOf, type VerifiedRun } from '../verified-run.ts'

const runsPods = /^(apps\/v1|batch\/v1\/Job)\//

/** Knows what a running plan has yet to do, and so what a new replica may still be waiting for. */
export class PendingChanges {
  readonly #run: VerifiedRun
  readonly #unfinished: Set<AnyOperation>
  /** The ids of the workloads whose update waits for their first new replica. */
  readonly #held = new Set<string>()

  constructor(run: VerifiedRun) {
    this.#run = run
    this.#unfinished = new Set(run.plan.operations)
  }

  /** Notes that an operation has finished, and returns it unless that was known already. */
  finish(id: string): AnyOperation | undefined {
    const operation = [...this.#unfinished].find((one) => one.id === id)
    if (operation) this.#unfinished.delete(operation)
    return operation
  }

  /** Runs a task during which the update of a workload does not advance. */
  async whileHeld<Result>({ id }: Resource, task: () => Promise<Result>): Promise<Result> {
    this.#held.add(id)
    const result = await task()
    this.#held.delete(id)
    return result
  }

  hasFinished(resource: string): boolean {
    return !this.#changes().some((one) => one.resource === resource)
  }

  hasReadinessGate(resource: string): boolean {
    return [...this.#unfinished].some((one) => one.resource === resource && isReadinessGate(one))
  }

  /** Whether a workload calls a component that the plan has yet to change, and whose new version it may need. */
  awaitsCallee(workload: Resource): boolean {
    const { component } = workload
    const migrations = lateMigrationsOf({ rendered: this.#run.plan.rendered, description: descriptionOf(this.#run) })
    if (this.laterParts(workload).some((part) => !isJobObject(part) || migrations.includes(part))) return true
    const reach = reachOf(this.#run)
    const callees = reach.dependenciesOf({ component, backends: [component] }).filter((name) => name !== component)
    return this.#changes().some((one) => callees.includes(one.component) && reach.changes(one.component))
  }

  /** Lists the programs of the same chart that have not started by now, and so wait for this workload, as post-upgrade hooks do. */
  laterParts(workload: Resource): readonly Resource[] {
    if (!this.#isAdopted(workload)) return []
    const ids = [...this.#unfinished].flatMap(({ kind, resource }) => (kind === 'apply' ? resource : []))
    return this.#run.plan.rendered.resources.filter(
      ({ id, component }) => component === workload.component && runsPods.test(id) && ids.includes(id),
    )
  }

  /** Whether an adopted workload may need other pods, for which a gate is waiting and which no comparison holds back. */
  mayAwaitOtherUpdate(workload: Resource): boolean {
    if (!this.#isAdopted(workload)) return false
    const unfinished = [...this.#unfinished]
    return unfinished
      .filter((one) => isReadinessGate(one) && runsPods.test(one.resource) && !this.#held.has(one.resource))
      .some(({ after }) => !unfinished.some(({ id }) => after.includes(id)))
  }

  /** Lists the unfinished operations, except for gates that only confirm what an interrupted release has completed. Those run last. */
  #changes(): readonly AnyOperation[] {
    const { plan, before } = this.#run
    const isComplete = (id: string) =>
      before.resources.some((one) => one.id === id && one.readiness.state === 'ready') &&
      plan.operations.every(({ kind, resource }) => resource !== id || kind === 'gate')
    return [...this.#unfinished].filter(({ resource }) => !isComplete(resource))
  }

  /** Whether a workload comes from a chart or manifests, which do not say what it calls. */
  #isAdopted({ id }: Resource): boolean {
    return !this.#run.plan.rendered.workloads.some(({ resource }) => resource === id)
  }
}

export function isReadinessGate(operation: AnyOperation): boolean {
  return operation.kind === 'gate' && operation.gate.kind === 'replicas-ready'
}
