import type { Unverified } from '@windlass/facts/gate-state'
import { maySign } from '@windlass/interfaces/signing'
import { holdersOf } from '@windlass/target/holders-of'
import type { Observation } from '@windlass/target/observation'
import type { Target } from '@windlass/target/target'
import { replacedReplicas, unverifiedOutsideStops } from '../plan/resource/outside-stops.ts'
import type { DescribedRelease } from '../store/described-release.ts'
import { type Finding, findingFor } from './finding.ts'

/**
 * Finds the containers that compose runs beside a signer, as `docker compose run` does, or in the place of a stopped node. A stopped
 * node is not asked for its key, so `signs: false` proves nothing there.
 */
export function secondInstanceFindings(
  { keys }: Pick<Target, 'keys'>,
  release: DescribedRelease,
  observation: Observation | undefined,
): readonly Finding[] {
  if (keys === undefined) return []
  const stopped = new Set(observation?.resources.flatMap(({ id, stopped }) => (stopped?.length ? id : [])))
  const nodes = holdersOf(release)
    .filter(({ id }) => id.startsWith('compose/'))
    .filter(({ signs, mayHavePower, resource }) => maySign(signs) || (mayHavePower && stopped.has(resource)))
  const instances = nodes.length > 0 ? keys.secondInstances() : []
  if (instances === undefined) {
    const facts = 'a second instance of a node would not be seen, because the engine does not list its containers'
    return [findingFor('not-seen', { facts })]
  }
  // These are the only instances of their replicas, and have a finding of their own. A user's stop may mean that the key has moved.
  const inPlace = replacedReplicas(observation?.resources ?? [])
    .filter(({ isStoppedOutside }) => isStoppedOutside)
    .map(({ replacement }) => replacement.container)
  return instances.flatMap(({ service, container }): readonly Finding[] => {
    const node = nodes.find(({ name }) => name === service)
    if (node === undefined || (maySign(node.signs) && inPlace.includes(container))) return []
    return [
      {
        cause: 'key-shared',
        state: node.signs === 'yes' ? 'unhealthy' : 'degraded',
        component: node.component,
        facts: maySign(node.signs)
          ? `the container ${container} runs outside Windlass with the keys of ${service}, so they may sign twice`
          : `the container ${container} runs the stopped ${service} outside Windlass, so its key is not checked`,
        likely: 'It was started with compose. Stop it, and use `windlass exec --new` for one-off commands.',
        suspects: maySign(node.signs) ? undefined : [],
      },
    ]
  })
}

export function replacementText(replaced: readonly { readonly component: string }[]): string {
  return `compose has replaced the containers of ${[...new Set(replaced.map(({ component }) => component))].toSorted().join(', ')}`
}

/** Returns open checks for replicas that were stopped, replaced or duplicated through Docker's own commands. */
export function unverifiedOutsideChanges(
  target: Pick<Target, 'keys'>,
  release: DescribedRelease | undefined,
  observation: Observation,
): readonly Unverified[] {
  const findings = release ? secondInstanceFindings(target, release, observation) : []
  const instances = findings.filter(({ cause }) => cause === 'key-shared')
  const replaced = replacedReplicas(observation.resources)
  const takeover = { what: replacementText(replaced), command: 'windlass up', kind: 'outside-change' } as const
  return [
    // `up` also starts what compose has only stopped.
    ...(replaced.length > 0 ? [takeover] : unverifiedOutsideStops(observation.resources)),
    ...instances.map(({ facts }) => ({ what: facts, command: 'windlass diagnose', kind: 'outside-change' }) as const),
  ]
}
