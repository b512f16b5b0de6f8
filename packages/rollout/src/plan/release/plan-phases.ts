import type { Resource } from '@windlass/target/resource'
import type { Operation } from '../plan.ts'
import type { PlanContext } from '../plan-context.ts'
import { planResource } from '../resource/plan-resource.ts'
import { autoscalerPrerequisites } from './autoscalers.ts'
import { withChainsInTurn } from './chains-in-turn.ts'
import { makeRoom, roomFirst, shrinks } from './make-room.ts'
import { phaseIndex } from './resource-order.ts'

/** A part of a plan, with the ids of the operations for which the next part waits. */
export interface PlanPart {
  readonly operations: readonly Operation[]
  readonly last: readonly string[]
}

interface PhaseExceptions {
  /** The ids of the resources that are planned elsewhere, or not at all. */
  readonly skipped: ReadonlySet<string | undefined>
  /** The ids of the resources that wait neither for an earlier phase nor for what they need. */
  readonly immediate: ReadonlySet<string | undefined>
}

/** Plans the desired resources phase by phase. `stopped` has the ids of the resources that are removed to make room for them. */
export function planPhases(
  context: PlanContext,
  { skipped, immediate }: PhaseExceptions,
): PlanPart & { readonly stopped: ReadonlySet<string> } {
  const workloads = new Map(context.rendered.workloads.map((workload) => [workload.resource, workload]))
  const order = new PhaseOrder()
  const operations: Operation[] = []
  /** Maps the id of a resource that is stopped to make room for another one to its removal. */
  const stops = new Map<string, readonly string[]>()

  for (const resource of withChainsInTurn(context)) {
    order.enter(phaseIndex(resource))
    if (skipped.has(resource.id)) continue
    const usual = immediate.has(resource.id) ? [] : order.prerequisitesOf(resource)
    const prerequisites = autoscalerPrerequisites(context, resource, operations) ?? usual
    const begun = [...prerequisites, ...(stops.get(resource.id) ?? [])]
    const { removals, after } = makeRoom({ context, resource, after: begun, exits: order.exits })
    for (const removal of removals) {
      stops.set(removal.resource, [removal.id])
      context.observed.delete(removal.resource)
    }
    const workload = workloads.get(resource.id)
    const planned = planResource({ context, resource, workload, after })
    const givesRoom =
      context.restoresServiceFirst && workload && shrinks(workload, context.observed.get(resource.id), context.previous)
    operations.push(...removals, ...(givesRoom ? roomFirst(planned.operations, after) : planned.operations))
    if (planned.operations.length > 0) order.addChanged(resource, planned.exits)
    else order.addUnchanged(resource)
  }
  return { operations, last: order.last, stopped: new Set(stops.keys()) }
}

/** Tracks which operations a resource waits for: those of what it needs in its own phase, or else all of the phase before. */
class PhaseOrder {
  /** Maps the id of a resource to the operations that must finish before its dependents start. */
  readonly exits = new Map<string, readonly string[]>()
  #phase = -1
  #phaseExits = new Set<string>()
  #barrier: readonly string[] = []

  /** The operations that end the latest phase that has any. */
  get last(): readonly string[] {
    return this.#phaseExits.size > 0 ? [...this.#phaseExits] : this.#barrier
  }

  enter(phase: number): void {
    if (phase === this.#phase) return
    this.#barrier = this.last
    this.#phase = phase
    this.#phaseExits = new Set()
  }

  prerequisitesOf(resource: Resource): readonly string[] {
    const needed = this.#neededInPhase(resource)
    return needed.length > 0 ? [...new Set(needed)].toSorted() : this.#barrier
  }

  addChanged({ id }: Resource, exits: readonly string[]): void {
    this.exits.set(id, exits)
    for (const exit of exits) this.#phaseExits.add(exit)
  }

  /** Lets the dependents of an unchanged resource wait for the operations that it would have waited for. */
  addUnchanged(resource: Resource): void {
    this.exits.set(resource.id, this.#neededInPhase(resource))
  }

  #neededInPhase({ needs }: Resource): readonly string[] {
    return needs.flatMap((id) => this.exits.get(id) ?? []).filter((id) => this.#phaseExits.has(id))
  }
}
