import { componentsIn } from '@windlass/stack/stored-stack'
import type { Rendered } from '@windlass/target/resource'
import type { AnyOperation } from '../../plan/action-operation.ts'
import type { Obstacle } from '../../plan/plan.ts'
import { lastDeployed } from '../../records/history.ts'
import { type Consents, flagOf } from '../../store/consent.ts'
import type { PlanEffects } from '../plan-effects.ts'
import type { Situation } from '../situation.ts'

interface NewDataReview {
  readonly refusals: readonly Obstacle[]
  readonly warnings: readonly string[]
  /** The ids of the resources that may start empty. */
  readonly startsEmpty: readonly string[]
  /** Whether an operation must not run because of the refusals. */
  isWithheld(operation: AnyOperation): boolean
}

/** Refuses to start a workload without the data that it had, unless the user accepts that. Pure. */
export function reviewNewData(effects: PlanEffects, situation: Situation, consents: Consents): NewDataReview {
  const starts = situation.emptyStarts?.filter(({ holder }) => effects.starts(holder)) ?? []
  const isAccepted = consents.has('new-data')
  const { refused = [], allowed = [] } = Object.groupBy(starts, ({ isHarmless }) =>
    isHarmless || isAccepted ? 'allowed' : 'refused',
  )
  const refusals = refused.map(
    ({ holder, why, remedy }): Obstacle => ({
      resource: holder.resource,
      code: 'ROLLOUT_DATA_MISSING',
      why,
      hint: `${remedy} To start it without that data, pass ${flagOf('new-data')}.`,
      consent: 'new-data',
    }),
  )
  const withheld = withDependants(refusals, effects.rendered, situation)
  return {
    refusals,
    warnings: allowed.map(({ why, isHarmless }) =>
      isHarmless ? `${why.replace(/^the/, 'The')}.` : `You have accepted that ${why}.`,
    ),
    // A rollback does not lift the guard of a replica with backups.
    startsEmpty: effects.revivesRelease ? [] : allowed.map(({ holder }) => holder.resource),
    isWithheld: ({ kind, resource }) => withheld.has(resource) || (kind === 'remove' && refusals.length > 0),
  }
}

/** Returns the ids of the refused resources, and of those that need them. An ingress and a watcher serve the others too. */
function withDependants(refusals: readonly Obstacle[], { resources }: Rendered, { releases = [] }: Situation) {
  const components = componentsIn(lastDeployed(releases)?.description)
  const ids = new Set(refusals.map(({ resource }) => resource))
  for (const id of ids)
    for (const { id: dependant, component, needs } of resources) {
      const { kind } = components[component] ?? {}
      if (needs.includes(id) && kind !== 'ingress' && kind !== 'watcher') ids.add(dependant)
    }
  return ids
}
