import { isKind } from '@windlass/target/resource-id'
import type { AnyOperation } from '../../plan/action-operation.ts'
import type { OperationTurn } from '../../run/run-plan.ts'
import type { CourseContext } from './course-context.ts'

const lookMs = 100
/** A service that answers with errors may only pass on those of another one, which must not wait for long. */
const headStartMs = 10_000

/**
 * Gives the services that answer with errors behind a failing route a head start in a rollback. The controller of Deployments works at a
 * limited rate, so beside many other rollouts, their broken pods would keep their clients for longer.
 */
export class FaultsFirst {
  readonly #context: Pick<CourseContext, 'run' | 'pending'>
  readonly #faultyServices: () => readonly string[]
  #untilMs: number | undefined

  constructor(context: Pick<CourseContext, 'run' | 'pending'>, faultyServices: () => readonly string[]) {
    this.#context = context
    this.#faultyServices = faultyServices
  }

  /** Delays the change of any other stateless service. */
  async before({ kind, resource, component }: AnyOperation, { signal, reportWait }: OperationTurn): Promise<void> {
    const { run, pending } = this.#context
    const { plan, clock } = run
    if (kind !== 'apply' || !isKind(resource, 'Deployment') || !plan.followsCallers?.includes(resource)) return
    const faulty = this.#faultyServices()
    const ahead = plan.rendered.resources.filter(
      (one) => faulty.includes(one.component) && isKind(one.id, 'Deployment') && pending.isUpdating(one.id),
    )
    if (ahead.length === 0 || faulty.includes(component)) return
    this.#untilMs ??= clock.nowMs() + headStartMs
    const untilMs = this.#untilMs
    reportWait(`the services with errors go back first: ${ahead.map((one) => one.component).join(', ')}`)
    await pending.whileWaiting({ id: resource }, async () => {
      while (clock.nowMs() < untilMs && ahead.some(({ id }) => pending.isUpdating(id)))
        await clock.sleep({ ms: lookMs, signal })
    })
  }
}
