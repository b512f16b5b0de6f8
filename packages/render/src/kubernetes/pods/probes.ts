import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { Probes } from '@windlass/stack/workload'
import type { IContainer, IProbe } from 'kubernetes-models/v1'

type ContainerProbes = Pick<IContainer, 'startupProbe' | 'readinessProbe' | 'livenessProbe'>
type Action = Pick<IProbe, 'httpGet' | 'tcpSocket' | 'exec'>

/** The check that each probe makes. */
export interface ProbeActions {
  readonly startup: Action
  readonly ready: Action
  readonly live: Action | undefined
}

/** Components start one level of `needs` after the other, so a late detection of a start costs time at every level. */
const startupPeriodSeconds = 1

/** A chain or a database may migrate its data for hours before it answers, and a kill could ruin the data. */
export const migrationSeconds = 7 * 86_400

/**
 * Probes of a container. The startup probe delays the others, so that a slow start does not count as a failure.
 * Readiness removes a pod from its Service after 15 s. Liveness restarts the container only after a minute, since a
 * restart costs more than it helps.
 */
export function containerProbes(actions: ProbeActions | undefined, startupSeconds: number): ContainerProbes {
  if (actions === undefined) return {}
  return omitEmpty({
    startupProbe: {
      ...actions.startup,
      periodSeconds: startupPeriodSeconds,
      timeoutSeconds: 3,
      failureThreshold: Math.ceil(startupSeconds / startupPeriodSeconds),
    },
    readinessProbe: { ...actions.ready, ...readinessPace(actions.ready), timeoutSeconds: 3 },
    livenessProbe: actions.live && { ...actions.live, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 },
  })
}

/** Requests are cheap, and frequent ones notice early that a node has caught up. Running a command costs more. */
function readinessPace({ exec }: Action): Pick<IProbe, 'periodSeconds' | 'failureThreshold'> {
  return exec === undefined ? { periodSeconds: 2, failureThreshold: 8 } : { periodSeconds: 5, failureThreshold: 3 }
}

/**
 * The checks that a description defines. A probe that it omits connects to the first port. Undefined if there is no port.
 *
 * By default a process is alive while it accepts connections: one that reports itself unhealthy because a dependency is
 * down must not be killed for it.
 */
export function probeActions(options: {
  readonly probes: Probes
  readonly ports: Readonly<Record<string, number>>
}): ProbeActions | undefined {
  const { probes } = options
  const [firstPort] = Object.keys(options.ports)
  if (firstPort === undefined) return undefined
  const connects: Action = { tcpSocket: { port: firstPort } }
  const action = (probe: Probes['live']): Action =>
    probe === undefined ? connects : { httpGet: { path: probe.path, port: probe.port } }
  return { startup: action(probes.startup), ready: action(probes.ready), live: action(probes.live) }
}
