import type { Collision } from '@windlass/target/observation'
import type { Resource } from '@windlass/target/resource'
import { findRenamed } from './compose/renamed-services.ts'
import type { Home } from './files/home.ts'
import { type DesiredSet, readDesiredSets } from './state/desired-set.ts'
import { processSetOf } from './state/render-desired.ts'

/** Running process sets with a port, a replica or data that another one is to get. */
export function findCollisions(home: Home, wanted: readonly Resource[]): readonly Collision[] {
  const usedBy = (name: string, ports: Readonly<Record<string, number>>) => [
    ...Object.values(ports).map((port) => `port ${port}`),
    `container ${name}`,
  ]
  const users = new Map(
    wanted.flatMap((resource) =>
      processSetOf(resource).replicas.flatMap(({ name, ports }) =>
        usedBy(name, ports).map((over) => [over, resource.id]),
      ),
    ),
  )
  const sets = readDesiredSets(home)
  const collisions = sets.flatMap(({ id: present, replicas }) =>
    [...new Set(replicas.flatMap(({ name, launch }) => usedBy(name, launch.ports)))].flatMap((over) => {
      const user = users.get(over)
      return user === undefined || user === present ? [] : [{ wanted: user, present, over }]
    }),
  )
  return [...collisions, ...renamedServices(sets, wanted)]
}

/** A rollback may return to the former name of a compose service. */
function renamedServices(sets: readonly DesiredSet[], resources: readonly Resource[]): readonly Collision[] {
  const running = new Map(
    sets.flatMap(({ id, replicas }) =>
      replicas.flatMap(({ launch: { container } }) => (container?.compose ? [[container.compose, id] as const] : [])),
    ),
  )
  const next = new Map(
    resources.flatMap((resource) =>
      processSetOf(resource).replicas.flatMap(({ compose }) => (compose ? [[compose, resource.id] as const] : [])),
    ),
  )
  return findRenamed([...running.keys()], [...next.keys()]).flatMap(({ former, added }) => {
    const [present, wanted] = [running.get(former), next.get(added)]
    return present && wanted && present !== wanted ? { present, wanted, over: 'data or name' } : []
  })
}
