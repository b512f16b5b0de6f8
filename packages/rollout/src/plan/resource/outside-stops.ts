import type { Unverified } from '@windlass/facts/gate-state'
import { hasCondition } from '@windlass/target/condition'
import {
  type Observation,
  type ObservedReplica,
  type ObservedResource,
  type Replacement,
  withCondition,
} from '@windlass/target/observation'

const stillStopped = 'was stopped through Docker, and does not run'

type StoppedReplica = ObservedReplica & { readonly resource: string; readonly component: string }

function stoppedReplicas(resources: readonly ObservedResource[]): readonly StoppedReplica[] {
  return resources.flatMap(({ id: resource, component, stopped = [] }) =>
    stopped.map((replica) => ({ ...replica, resource, component })),
  )
}

/** Lists the replicas that were stopped through Docker, and whose stop is not confirmed. */
export function outsideStops(resources: readonly ObservedResource[]): readonly StoppedReplica[] {
  return stoppedReplicas(resources).filter(({ isStoppedOutside }) => isStoppedOutside)
}

/** Lists the stopped replicas in whose place compose has started a container, as `docker compose up` does after an edit. */
export function replacedReplicas(
  resources: readonly ObservedResource[],
): readonly (StoppedReplica & { readonly replacement: Replacement })[] {
  return stoppedReplicas(resources).flatMap(({ replacement, ...replica }) =>
    replacement ? { ...replica, replacement } : [],
  )
}

/** Lists the replaced replicas whose replacements run. */
export function runByCompose(resources: readonly ObservedResource[]): readonly StoppedReplica[] {
  return replacedReplicas(resources).filter(({ replacement }) => replacement.isRunning)
}

/** No release is verified while a part of it is stopped, unless a user has stopped it through Windlass. */
export function unverifiedOutsideStops(resources: readonly ObservedResource[]): readonly Unverified[] {
  return outsideStops(resources).map(({ name }) => ({
    what: `${name} ${stillStopped}`,
    command: `windlass start ${name}`,
    kind: 'outside-change',
  }))
}

/** Shows the named stopped replicas as failed ones, so that a plan repairs them with all of its rules and gates. */
export function withResumed(observation: Observation, names: ReadonlySet<string>): Observation {
  const resources = observation.resources.map((resource): ObservedResource => {
    const { resumed, left } = Object.groupBy(resource.stopped ?? [], ({ name }) =>
      names.has(name) ? 'resumed' : 'left',
    )
    if (resumed === undefined) return resource
    const readiness = withCondition({
      state: 'failed',
      reason: 'StoppedThroughDocker',
      detail: stillStopped,
      sinceMs: observation.atMs,
    })
    const replicas = [...resource.replicas, ...resumed.map((replica) => ({ ...replica, readiness }))]
    return { ...resource, readiness, replicas: replicas.toSorted((a, b) => a.ordinal - b.ordinal), stopped: left }
  })
  return { ...observation, resources }
}

export function resumedOrdinals(observed: ObservedResource | undefined): readonly number[] {
  return observed?.replicas.filter((one) => hasCondition(one, 'resuming')).map(({ ordinal }) => ordinal) ?? []
}
