import { canonicalJson, digestOf } from '@windlass/target/canonical-json'
import { reloadsConfig } from '@windlass/target/process-set'
import type { Resource } from '@windlass/target/resource'
import { networkPolicySpec, objectBody, type ServicePort } from '@windlass/target/resource-body'
import { hasKindName, isKind } from '@windlass/target/resource-id'
import { inStages, withoutOperations, withPredecessors } from '../operation-graph.ts'
import type { Operation, OperationOf } from '../plan.ts'
import { appliedVersion, operationOn, type PlanContext, subjectOf } from '../plan-context.ts'
import { planRemovals, removalPhase } from '../release/plan-removal.ts'
import { formerPolicy, isFormerPolicy, isOwnPolicy, type Outgoing } from './former-policies.ts'
import { haveSameSettings, withGainedRoutes } from './gained-routes.ts'
import { wideIngress } from './wide-ingress.ts'

/** The phase in which the network opens for both releases. It precedes all phases of components. */
const openingPhase = 'opening'
/** The phase of the step that adds routes, as soon as the components behind them are ready. */
export const routingPhase = 'routing'
/** The phase in which Services drop the ports of the earlier release. It follows all phases of components. */
export const narrowingPhase = 'narrowing'

/** Whether a resource tells an ingress controller how to handle requests. */
export function isRouting(id: string): boolean {
  return hasKindName(id, 'Ingress', 'IngressRoute', 'HTTPRoute', 'Middleware', 'TraefikService')
}

/**
 * Rearranges a plan so that the network serves both releases while it runs. Policies, Services and Caddy's routes open before any
 * replica changes, and narrow after the last one. The result depends only on what is observed, so it also completes a killed run.
 */
export function withOpenNetwork(context: PlanContext, planned: readonly Operation[]): readonly Operation[] {
  const { rendered, observation, observed } = context
  if (!observation.resources.some(({ replicas }) => replicas.length > 0)) return planned
  const applies = new Map(planned.flatMap((one) => (one.kind === 'apply' ? [[one.resource, one] as const] : [])))
  const changed = rendered.resources.filter(({ id }) => applies.has(id))
  const outgoing = outgoingIn(context, planned)
  const widening = changed.flatMap((desired): OperationOf<'apply'> | [] => {
    const version = transitionalVersion(context, desired, outgoing)
    if (version === undefined) return []
    return {
      id: `open:${version.id}`,
      kind: 'apply',
      ...operationOn({ ...version, phase: openingPhase }, []),
      reason: `${subjectOf(context, desired)} serves both releases until the old replicas are gone`,
      replicas: 'all',
      takes: version.id === desired.id ? applies.get(desired.id)?.takes : undefined,
      version,
    }
  })
  const widened = widening.map(({ resource }) => resource)
  const policies = changed.filter(isOwnPolicy).map(({ id }) => id)
  const services = widened.filter((id) => isKind(id, 'Service'))
  const former = [...new Set([...observed.keys(), ...widened])].filter(isFormerPolicy)
  const routed = withRoutesEarly(context, planned, widening)
  if (widening.length + policies.length + former.length === 0) return routed

  const moved = [...policies, ...services, ...former]
  const rest = withoutOperations(routed, ({ resource }) => moved.includes(resource))
  const inPhase = (phase: string, ids: readonly string[]) =>
    ids.flatMap((id) => withoutOperations(planned, ({ resource }) => resource !== id)).map((one) => ({ ...one, phase }))
  const changing = inStages([widening, inPhase(openingPhase, policies), rest])
  const kept = withoutOperations(changing, ({ phase }) => phase === removalPhase)
  const narrowing = inStages([kept, inPhase(narrowingPhase, services)]).slice(kept.length)
  const closing = planRemovals({
    ids: former,
    known: widening.flatMap(({ version }) => version ?? []),
    rendered: rendered.resources,
    observation,
    after: [],
    volumes: 'keep',
    reason: 'is removed, which closes the connections of the old pods',
  })
  return inStages([[...changing, ...narrowing], closing])
}

/**
 * Lets new routes serve before the other replicas change, because their new versions may call those routes, or no longer answer a
 * path that has moved. Only the components behind the routes, and what these wait for, come earlier.
 */
function withRoutesEarly(
  context: PlanContext,
  planned: readonly Operation[],
  widening: readonly OperationOf<'apply'>[],
): readonly Operation[] {
  const { rendered, observed, gates } = context
  const applies = planned.filter((one) => one.kind === 'apply')
  if (gates === 'none') return planned
  const ingresses = applies.flatMap((apply) => {
    const desired = rendered.resources.find(({ id }) => id === apply.resource)
    if (!desired || desired.isGuest || !(isRouting(desired.id) || reloadsConfig(desired.body))) return []
    const running =
      widening.find(({ resource }) => resource === desired.id)?.version ?? appliedVersion(context, desired.id)
    const gained = running && withGainedRoutes(running, desired, rendered)
    return gained ? { ...gained, apply, keepsSettings: haveSameSettings(running, desired) } : []
  })
  const backends = ingresses.flatMap((ingress) => ingress.backends)
  const earlier = withPredecessors(
    planned,
    ({ component, phase }) => backends.includes(component) && phase !== removalPhase,
  )
  const later = withoutOperations(planned, (one) => earlier.includes(one))
  const isIngress = ({ id }: Operation) => ingresses.some(({ apply }) => apply.id === id)
  const replaced = later.filter(
    (one) => one.kind === 'apply' && !isIngress(one) && observed.get(one.resource)?.replicas.length,
  )
  if (ingresses.length === 0 || replaced.length === 0 || earlier.some(isIngress)) return planned
  // A new route must not open with an old password. A canary has steps of its own for its route, and a rule of an HTTPRoute may
  // name a Middleware that is still to come.
  if (
    ingresses.some(({ keepsSettings }) => !keepsSettings) ||
    applies.some(({ version, resource }) => version || hasKindName(resource, 'Middleware'))
  ) {
    const names = new Set(replaced.map(({ component }) => component))
    context.warnings.push(
      `The new routes open only after the change of ${[...names].join(', ')}. Requests that depend on them fail until then. ` +
        'To avoid that, add the routes in a release of their own.',
    )
    return planned
  }
  const routing = ingresses.map(({ apply, version }) => ({
    ...apply,
    ...operationOn({ ...version, phase: routingPhase }, []),
    id: `route:${version.id}`,
    reason: `${subjectOf(context, version)} serves the routes of both releases`,
    version,
  }))
  return inStages([earlier, routing, later])
}

function transitionalVersion(context: PlanContext, desired: Resource, outgoing: Outgoing): Resource | undefined {
  const applied = appliedVersion(context, desired.id)
  if (applied && isOwnPolicy(desired)) return formerPolicy(applied, desired, outgoing)
  if (applied && reloadsConfig(desired.body)) return wideIngress(context, applied, desired)
  const service = wideService(context, desired)
  if (service === undefined || context.gates !== 'none') return service
  context.warnings.push(
    `${subjectOf(context, desired)} changes its ports at once, because no gate is awaited. Its old callers may fail.`,
  )
  return undefined
}

function outgoingIn(context: PlanContext, planned: readonly Operation[]): Outgoing {
  const { rendered, observation, differences, versions } = context
  const replaced = observation.resources.filter(({ id, digest, replicas }) => {
    const desired = rendered.resources.find((one) => one.id === id)
    if (desired === undefined) return replicas.length > 0 || hasKindName(id, 'CronJob')
    if (hasKindName(id, 'CronJob')) return desired.digest !== digest
    const restarts = desired.digest !== digest && differences.get(id)?.replicas !== 'stay'
    return replicas.some((replica) => restarts || replica.digest !== digest)
  })
  const selectors = [...versions.values()]
    .flat()
    .filter((one) => isOwnPolicy(one) && replaced.some(({ component }) => component === one.component))
    .map(({ body }) => canonicalJson(networkPolicySpec(body).podSelector))
  return {
    hasOldPods: (selector) => selector !== undefined && selectors.includes(canonicalJson(selector)),
    hasOldRoutes: planned.some(({ kind, resource }) => kind !== 'gate' && isRouting(resource)),
  }
}

const highestPort = 65_535

/**
 * Returns a version of a Service that serves the callers and the pods of both releases, or `undefined` if the desired one does.
 *
 * Proxies find the endpoints of a port by its name, and learn of both separately. So every port keeps its name until the end, and
 * every desired name has endpoints before then.
 */
function wideService(context: PlanContext, desired: Resource): Resource | undefined {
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
