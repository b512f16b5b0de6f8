import type { GateSpec } from '@windlass/interfaces/gate-spec'
import type { ComponentOf } from '@windlass/stack/component'
import type { Probes } from '@windlass/stack/workload'

type Service = Pick<ComponentOf<'service'>, 'healthPath' | 'ports' | 'probes'>

/** The probes of a service: those that it omits request `healthPath` on its first port, except for liveness. */
export function serviceProbes({ healthPath, ports, probes }: Service): Probes {
  const [port] = Object.keys(ports)
  if (healthPath === undefined || port === undefined) return probes
  return { startup: { port, path: healthPath }, ready: { port, path: healthPath }, ...probes }
}

/** Passes once the readiness probe of a service answers, if it has one. */
export function endpointGates(service: Service): readonly GateSpec[] {
  const { ready } = serviceProbes(service)
  return ready === undefined ? [] : [{ kind: 'endpoint-answers', ...ready }]
}
