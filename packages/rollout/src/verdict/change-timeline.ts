import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { workloadsOf } from '../plan/workloads.ts'
import type { RolloutEvent } from '../run/rollout-event.ts'

/** Records when the components of a plan got their clients, and when they were replaced and ready. */
export class ChangeTimeline {
  readonly #operations: readonly AnyOperation[]
  /** The ids of the resources that run programs. */
  readonly #programs: ReadonlySet<string>
  readonly #startedAtMs: number
  readonly #finishedAtMs = new Map<string, number>()
  readonly #begunAtMs = new Map<string, number>()
  readonly #takeoverAtMs = new Map<string, number>()
  readonly #admittedAtMs = new Map<string, number>()

  constructor({ operations, rendered, bystanders }: RunnablePlan, startedAtMs: number) {
    this.#operations = operations.filter(({ resource }) => !bystanders?.has(resource))
    this.#programs = new Set(workloadsOf(rendered).map(({ resource }) => resource))
    this.#startedAtMs = startedAtMs
  }

  follow(event: RolloutEvent): void {
    // The end of an observation is reported as a second end of its gate.
    if (event.type === 'operation-finished' && !this.#finishedAtMs.has(event.operation))
      this.#finishedAtMs.set(event.operation, event.atMs)
    if (event.type === 'operation-started') this.#begunAtMs.set(event.operation, event.atMs)
    if (event.type !== 'operation-progress' || event.facts?.kind !== 'replicas' || !event.facts.isTakingOver) return
    if (!this.#takeoverAtMs.has(event.component)) this.#takeoverAtMs.set(event.component, event.atMs)
  }

  /** The number of operations that have finished. */
  get finished(): number {
    return this.#finishedAtMs.size
  }

  /** Returns when the first change of a component's programs was made. Its new replicas may still have been starting. */
  changedAtMs(component: string): number | undefined {
    const times = this.#changesOf(component).flatMap(({ id }) => this.#finishedAtMs.get(id) ?? [])
    return times.length === 0 ? undefined : Math.min(...times)
  }

  /** Whether the plan has yet to change a component's programs, and had not even reached them at `atMs`. */
  isStillAhead(component: string, atMs: number): boolean {
    const changes = this.#changesOf(component)
    const isAhead = ({ id }: AnyOperation) =>
      !this.#finishedAtMs.has(id) && (this.#begunAtMs.get(id) ?? Number.POSITIVE_INFINITY) > atMs
    return changes.length > 0 && changes.every(isAhead)
  }

  /** Returns when the first new pod of a Deployment was seen to serve beside the old ones. */
  takeoverAtMs(component: string): number | undefined {
    return this.#takeoverAtMs.get(component)
  }

  #changesOf(component: string): readonly AnyOperation[] {
    return this.#operations.filter(
      (one) => one.component === component && one.kind !== 'gate' && this.#programs.has(one.resource),
    )
  }

  /** Records that the first new replica of a service has got clients, while old ones still run. */
  admit(component: string, atMs: number): void {
    this.#admittedAtMs.set(component, atMs)
  }

  admittedAtMs(component: string): number | undefined {
    return this.#admittedAtMs.get(component)
  }

  /** Returns since when these components, or else all, have been replaced and ready. It is `undefined` until they are. */
  readyAtMs(components?: readonly string[]): number | undefined {
    const times = this.#operations
      .filter(({ component }) => components?.includes(component) ?? true)
      .map(({ id }) => this.#finishedAtMs.get(id))
    return times.every((atMs) => atMs !== undefined) ? Math.max(this.#startedAtMs, ...times) : undefined
  }
}
