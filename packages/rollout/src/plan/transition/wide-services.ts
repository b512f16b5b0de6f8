import { canonicalJson, digestOf } from '@windlass/target/canonical-json'
import type { Resource } from '@windlass/target/resource'
import { objectBody, type ServicePort } from '@windlass/target/resource-body'
import type { PlanContext } from '../plan-context.ts'

const highestPort = 65_535

/**
 * Returns a version of a Service that serves the callers and the pods of both releases, or `undefined` if the desired one does.
 *
 * Proxies find the endpoints of a port by its name, and learn of both separately. So every port keeps its name until the end, and
 * every desired name has endpoints before then.
 */
export function wideService(context: PlanContext, desired: Resource): Resource | undefined {
  const { kind, spec } = objectBody(desired.body)
  const { from, holder, way } = context.differences.get(desired.id) ?? {}
  if (kind !== 'Service' || desired.isGuest || spec?.type !== 'ClusterIP' || spec.clusterIP === 'None') return undefined
  const isApplied = context.observed.get(desired.id)?.digest === desired.digest
  if (isApplied || holder?.kind !== 'this-release' || way?.kind !== 'in-place') return undefined
  const live: readonly ServicePort[] = objectBody(from).spec?.ports ?? []
  const next: readonly ServicePort[] = spec.ports ?? []
  if (live.every(({ name, port }) => next.some((one) => one.name === name && one.port === port))) return undefined

  const ports = [...live]
  for (const port of next) {
    const sameName = live.find(({ name }) => name === port.name)
    const sameNumber = live.find((one) => one.port === port.port)
    if (!sameNumber) ports.push(sameName ? { ...port, name: `next-${port.port}` } : port)
    else if (!sameName) {
      // Old and new pods have different names for this port, so only its number reaches both.
      const targetPort = containerPort(context, desired, port) ?? port.targetPort
      ports[live.indexOf(sameNumber)] = { ...sameNumber, targetPort }
      ports.push({ ...port, port: highestPort - ports.length, targetPort })
    }
  }
  if (canonicalJson(ports) === canonicalJson(next)) return undefined
  const body = { ...objectBody(desired.body), spec: { ...spec, ports } }
  return { ...desired, body, digest: digestOf(body) }
}

function containerPort({ rendered }: PlanContext, service: Resource, { targetPort }: ServicePort): number | undefined {
  return rendered.resources
    .filter(({ component }) => component === service.component)
    .flatMap(({ body }) => objectBody(body).spec?.template?.spec?.containers ?? [])
    .flatMap(({ ports = [] }) => ports)
    .find(({ name }) => name === targetPort)?.containerPort
}
