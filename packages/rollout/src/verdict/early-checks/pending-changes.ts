import { givenNameOf, isJobObject } from '@windlass/target/object-traits'
import type { Resource } from '@windlass/target/resource'
import { isKind, isPodController } from '@windlass/target/resource-id'
import type { AnyOperation } from '../../plan/action-operation.ts'
import { lateMigrationsOf } from '../../plan/data/may-migrate.ts'
import { successorsOf } from '../../plan/operation-graph.ts'
import { workloadsOf } from '../../plan/workloads.ts'
import { descriptionOf, reachOf, type VerifiedRun } from '../verified-run.ts'

const lookMs = 500
const runsPods = (id: string) => isPodController(id) || isKind(id, 'Job')

/** Knows what a running plan has yet to do, and so what a new replica may still be waiting for. */
export class PendingChanges {
  readonly #run: VerifiedRun
  readonly #unfinished: Set<AnyOperation>
  /** The ids of the workloads whose update waits for their first new replica. */
  readonly #held = new Set<string>()
  /** The ids of the workloads whose update has begun, and then waits for others without running a new pod. */
  readonly #waiting = new Set<string>()
  /** The ids of the resources on which an operation has started. */
  readonly #begun = new Set<string>()

  constructor(run: VerifiedRun) {
    this.#run = run
    this.#unfinished = new Set(run.plan.operations)
  }

  start(id: string): void {
    const operation = this.#run.plan.operations.find((one) => one.id === id)
    if (operation) this.#begun.add(operation.resource)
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

  /** Runs a task during which the update of a workload waits for others. */
  async whileWaiting({ id }: Pick<Resource, 'id'>, task: () => Promise<void>): Promise<void> {
    this.#waiting.add(id)
    await task()
    this.#waiting.delete(id)
  }

  /** Waits until no other workload is being updated, so that several take turns. Returns whether any other has begun. */
  async awaitOtherUpdates({ id }: Resource, signal: AbortSignal): Promise<boolean> {
    this.#waiting.add(id)
    while (this.#updating().length > 0) await this.#run.clock.sleep({ ms: lookMs, signal })
    this.#waiting.delete(id)
    return [...this.#begun].some((other) => other !== id && runsPods(other))
  }

  hasFinished(resource: string): boolean {
    return !this.#changes().some((one) => one.resource === resource)
  }

  /** Whether the new pods of a workload are starting, or are being tested. */
  isUpdating(id: string): boolean {
    return this.#begun.has(id) && runsPods(id) && this.hasReadinessGate(id) && !this.#waiting.has(id)
  }

  hasReadinessGate(resource: string): boolean {
    return [...this.#unfinished].some((one) => one.resource === resource && isReadinessGate(one))
  }

  /** Whether a workload may need a change that the plan has yet to make. */
  awaitsCallee(workload: Resource): boolean {
    return this.#awaitedPart(workload) !== undefined || this.calleesToReplace(workload).length > 0
  }

  /** Lists the components that a workload calls, directly or not, and that the plan has yet to change. */
  calleesToReplace({ component }: Resource): readonly string[] {
    const reach = reachOf(this.#run)
    const programs = workloadsOf(this.#run.plan.rendered).map((one) => one.component)
    const changes = this.#changes()
    return reach
      .dependenciesOf({ component, backends: [component] })
      .filter((name) => name !== component && programs.includes(name) && reach.changes(name))
      .filter((name) => changes.some((one) => one.component === name))
  }

  /** Says why a failed test would prove nothing about a workload, not even if it were repeated at the end of the plan. */
  whyTestedLast(workload: Resource): string | undefined {
    const part = this.#awaitedPart(workload)
    if (part) return `it may need ${givenNameOf(part)}, which runs after it`
    const reach = reachOf(this.#run)
    const partner = this.calleesToReplace(workload).find((name) =>
      reach.dependenciesOf({ component: name, backends: [name] }).includes(workload.component),
    )
    return partner && `it and ${partner} call each other, and may need each other's new version`
  }

  /** Finds a later part of the same chart that a workload may need: a migration, or a program that is no job. */
  #awaitedPart(workload: Resource): Resource | undefined {
    const migrations = lateMigrationsOf({ rendered: this.#run.plan.rendered, description: descriptionOf(this.#run) })
    return this.laterParts(workload).find((part) => !isJobObject(part) || migrations.includes(part))
  }

  /** Lists the programs of the same chart that wait for this workload, as post-upgrade hooks do. */
  laterParts(workload: Resource): readonly Resource[] {
    if (!this.#isAdopted(workload)) return []
    const later = successorsOf(this.#run.plan.operations, ({ resource }) => resource === workload.id)
    const ids = later.flatMap(({ kind, resource }) => (kind === 'apply' && resource !== workload.id ? resource : []))
    return this.#run.plan.rendered.resources.filter(
      ({ id, component }) => component === workload.component && runsPods(id) && ids.includes(id),
    )
  }

  /** Whether an adopted workload may need other pods that are starting, and that no comparison holds back. */
  mayAwaitOtherUpdate(workload: Resource): boolean {
    return this.#isAdopted(workload) && this.#updating().some((id) => !this.#held.has(id))
  }

  #updating(): readonly string[] {
    return [...this.#begun].filter((id) => this.isUpdating(id))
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
