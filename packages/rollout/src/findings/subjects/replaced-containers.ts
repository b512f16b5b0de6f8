import { isCodedError } from '@windlass/errors/coded-error'
import { withDeadline } from '@windlass/facts/clock'
import { callTimeoutMs } from '@windlass/facts/replica-call'
import { type Observation, withCondition } from '@windlass/target/observation'
import { processSetSchema } from '@windlass/target/process-set'
import { runByCompose } from '../../plan/resource/outside-stops.ts'
import type { AskedRelease } from './network-findings.ts'

/** A published port of a container that compose runs in the place of a replica. */
export interface ClosedPort {
  readonly replica: string
  readonly address: string
}

/** Shows the replicas that compose has replaced as serving ones, so that their test requests are sent. */
export function withReplacedServing(observation: Observation): Observation {
  const ready = withCondition({ state: 'ready', reason: 'Ready', detail: 'runs under compose', sinceMs: 0 })
  const resources = observation.resources.map((resource) => {
    const { running, left } = Object.groupBy(resource.stopped ?? [], ({ replacement }) =>
      replacement?.isRunning ? 'running' : 'left',
    )
    if (running === undefined) return resource
    const replicas = [...resource.replicas, ...running.map((replica) => ({ ...replica, readiness: ready }))]
    return { ...resource, replicas, stopped: left }
  })
  return { ...observation, resources }
}

/** Finds the ports of replaced replicas on which nothing listens. */
export async function askClosedPorts(context: AskedRelease): Promise<readonly ClosedPort[]> {
  const { target, clock, signal, rendered, observation, callMs: ms = callTimeoutMs } = context
  const replicas = runByCompose(observation.resources)
  const queries = replicas.flatMap(({ resource, component, ordinal, name, addresses }) => {
    const set = processSetSchema.safeParse(rendered.resources.find(({ id }) => id === resource)?.body).data
    // Compose does not publish the ports that Windlass adds for its gates and routes.
    const published = Object.entries(addresses).filter(([port]) => !(port in (set?.container?.ports ?? {})))
    return published.map(async ([port, address]): Promise<readonly ClosedPort[]> => {
      const request = { method: 'GET', path: '/' } as const
      const task = (limited: AbortSignal) =>
        target.call({ component, replica: ordinal, port, request, signal: limited })
      // Any other failure may only mean that the port does not speak HTTP.
      const isClosed = await withDeadline({ clock, ms, signal, task }).then(
        () => false,
        (error: unknown) => isCodedError(error) && error.code === 'LOCAL_NOT_LISTENING',
      )
      return isClosed ? [{ replica: name, address }] : []
    })
  })
  return (await Promise.all(queries)).flat()
}
