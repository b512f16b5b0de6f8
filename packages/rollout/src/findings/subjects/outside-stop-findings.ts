import { serves } from '../../plan/replica-state.ts'
import { outsideStops, replacedReplicas } from '../../plan/resource/outside-stops.ts'
import { commandOf } from '../../store/command.ts'
import { type Finding, findingFor } from '../finding.ts'
import { replacementText } from '../second-instances.ts'
import type { ReleaseSnapshot } from '../snapshot.ts'
import { withReplacedServing } from './replaced-containers.ts'

/**
 * Reports replicas stopped through Docker or replaced by compose. No user has confirmed that, so a component whose ports or requests
 * fail is down. A rollback would not help, so there are no suspects.
 */
export function outsideStopFindings(snapshot: ReleaseSnapshot): readonly Finding[] {
  const { observation, closedPorts = [], routes = [] } = snapshot
  const replaced = replacedReplicas(observation?.resources ?? [])
  const resources = observation ? withReplacedServing(observation).resources : []
  const ofStops = outsideStops(resources).map(({ resource, component, name, addresses }) => {
    const hasOtherReplica = resources.find(({ id }) => id === resource)?.replicas.some(serves)
    const isUsed = Object.keys(addresses).length > 0 || routes.some(({ deadService }) => deadService === component)
    const isDown = isUsed && !hasOtherReplica
    const remedy =
      replaced.length > 0
        ? ''
        : `; \`windlass start ${name}\` starts it, and \`windlass stop ${name}\` confirms the stop`
    return findingFor('stopped-outside', {
      state: isDown ? 'unhealthy' : undefined,
      component,
      replica: name,
      facts: `${name} was stopped through Docker${remedy}`,
      suspects: [],
    })
  })
  if (replaced.length === 0) return ofStops

  const outages = closedPorts.map(({ replica, address }) => `nothing listens on ${address} of ${replica}`)
  const remedy = takeoverRemedy(replaced.flatMap(({ replacement }) => replacement.otherData ?? []))
  const replacement = findingFor('replaced-by-compose', {
    state: outages.length > 0 ? 'unhealthy' : undefined,
    facts: [replacementText(replaced), ...outages].join('; '),
    likely: outages.length > 0 ? 'Someone ran `docker compose up`, and not all of its containers serve.' : undefined,
    suspects: [],
  })
  // `up` also starts what compose has only stopped.
  return [...ofStops.map((finding) => ({ ...finding, remedy })), { ...replacement, remedy }]
}

/** Compose may have run services on `otherData`. Whether the files still mount that decides which command works. */
function takeoverRemedy(otherData: readonly string[]): Finding['remedy'] {
  const undo = ` (if you have undone the mount of ${otherData.join(' and ')}, add \`--force-conflicts\` to return to the earlier data)`
  return [
    {
      what: `Take all containers over again${otherData.length > 0 ? undo : ''}.`,
      command: commandOf('up', '--detach'),
    },
  ]
}
