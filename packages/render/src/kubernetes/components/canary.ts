import type { IHTTPRoute, IHTTPRouteRule } from '@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1'
import type { ComponentOf } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import { type Strategy, sharesOf } from '@windlass/stack/strategy'
import { digestOf } from '@windlass/target/canonical-json'
import type { Canary, Rendered, Resource } from '@windlass/target/resource'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import { labelsOf, namespaceOf, objectNameOf } from '../../object/context.ts'
import { type KubernetesObject, type Manifest, resourceId } from '../../object/object.ts'
import { type ServicePort, serviceOf } from '../../object/service-names.ts'
import { balancer, balancerRef, listenerPorts } from '../ingress/gateway-form.ts'

const nameLabel = 'app.kubernetes.io/name'
const suffix = '-next'

/** Port on which the pods of Traefik export their metrics, as its Helm chart sets it. */
const metricsPort = 9100

/** A component with a `rollout`, and the only ingress that leads to it: `check` refuses any other form. */
interface Tried {
  readonly stack: Stack
  readonly name: string
  readonly component: ComponentOf<'service' | 'detector'>
  readonly strategy: Strategy
  /** The number of replicas of the new version. It has no autoscaler, and at last gets all requests. */
  readonly replicas: number
  readonly ingressName: string
  readonly ingress: ComponentOf<'ingress'>
}

function triedIn(stack: Stack): readonly Tried[] {
  const named = Object.entries(stack.components)
  return named.flatMap(([name, component]) => {
    if (!('rollout' in component) || component.rollout === undefined) return []
    const replicas = component.autoscaling?.maxReplicas ?? component.replicas
    const tried = { stack, name, component, strategy: component.rollout, replicas }
    return named.flatMap(([ingressName, ingress]) =>
      ingress.kind === 'ingress' && ingress.routes.some((route) => route.component === name)
        ? [{ ...tried, ingressName, ingress }]
        : [],
    )
  })
}

/**
 * Adds what a new version of a component with a `rollout` needs to run beside the old one: a second Deployment and Service
 * `NAME-next` with the same connections, and the route of its ingress with the weights of each step.
 */
export function withCanaries(stack: Stack, rendered: Rendered): Rendered {
  return triedIn(stack).reduce((all, tried) => withCanary(tried, all), rendered)
}

/** The Deployments among `objects` once more, as they exist while new versions are tried: the quota needs room for them. */
export function triedDeployments(stack: Stack, objects: readonly KubernetesObject[]): readonly KubernetesObject[] {
  return triedIn(stack).flatMap((tried) =>
    objects
      .filter(({ kind, metadata }) => kind === 'Deployment' && metadata.name === objectNameOf(stack, tried.name))
      .map((object) => copyOf(tried, object)),
  )
}

function withCanary(tried: Tried, rendered: Rendered): Rendered {
  const { stack, name, strategy, replicas, ingressName } = tried
  const workload = rendered.workloads.find(({ component }) => component === name)
  const route = rendered.resources.find(({ id }) => id.endsWith(`/HTTPRoute/${objectNameOf(stack, ingressName)}`))
  if (workload === undefined || route === undefined) return rendered
  const component = `${name}${suffix}`
  const copies = rendered.resources
    .filter(
      ({ id, body, trialOf }) =>
        id === workload.resource || (!trialOf && isConnection(tried, body as KubernetesObject)),
    )
    .map(({ body }) => copyOf(tried, body as KubernetesObject))
  const digest = digestOf(copies)
  const probe = {
    port: listenerPorts.traefik.http,
    host: tried.ingress.host.replace('*', 'probe'),
    path: `/.windlass-probe/${digest.slice(0, 8)}`,
  }
  // The probe has no password, and a route without one would open a protected service.
  const probing = tried.ingress.basicAuth === undefined ? [probeRoute(tried, probe.path)] : []
  const added = [...copies, ...dividers(tried, digest), ...probing].map((body): Resource => {
    const owner = { component, phase: tried.component.phase, needs: [], trialOf: workload.resource }
    return { id: resourceId(body), ...owner, digest: digestOf(body), body }
  })
  const { requests, confirm, rpcPort, reverts, detector, queries } = strategy
  const canary: Canary = {
    component,
    resource: `${workload.resource}${suffix}`,
    replicas,
    steps: sharesOf(strategy).map((percent) => ({ percent, route: dividing(tried, route, percent) })),
    counters: countersOf(tried),
    probe,
    stepMs: strategy.minutes * 60_000,
    keepMs: strategy.strategy === 'blue-green' ? strategy.keepMinutes * 60_000 : 0,
    queries: queries && { old: queriesOf(tried, ''), next: queriesOf(tried, suffix) },
    requests,
    confirm,
    rpcPort,
    reverts,
    detector,
  }
  return {
    resources: [...rendered.resources, ...added],
    workloads: rendered.workloads.map((one) => (one === workload ? { ...one, trial: canary } : one)),
  }
}

/** Whether an object leads to the pods of the component, or allows their connections. */
function isConnection(tried: Tried, { kind, metadata, ...rest }: KubernetesObject): boolean {
  if (kind === 'NetworkPolicy')
    return JSON.stringify(rest).includes(`"${nameLabel}":"${originalNameOf(tried.stack, tried.name)}"`)
  return kind === 'Service' && metadata.name === frontsOf(tried)[0]?.name
}

/** The ports of the Service that the ingress leads to, each with its name. */
function frontsOf({ stack, name, ingress }: Tried) {
  const ports = new Set(ingress.routes.flatMap(({ component, port }) => (component === name ? [port] : [])))
  return [...ports].map(String).map((portName) => ({ ...serviceOf(stack, name, portName), portName }))
}

/** Copies an object for the pods of the new version, which have another name. */
function copyOf({ stack, name, replicas }: Tried, original: KubernetesObject): KubernetesObject & { spec: unknown } {
  const text = JSON.stringify(original).replaceAll(
    `"${nameLabel}":"${originalNameOf(stack, name)}"`,
    `"${nameLabel}":"${name}${suffix}"`,
  )
  const { metadata, ...object } = JSON.parse(text) as Manifest<IDeployment>
  // One policy may name several components that have a `rollout`.
  const ending = original.kind === 'NetworkPolicy' ? `-for-${name}${suffix}` : suffix
  const { annotations: _, ...named } = { ...metadata, name: `${metadata.name}${ending}` }
  return {
    ...object,
    metadata: named,
    spec: original.kind === 'Deployment' ? { ...object.spec, replicas } : object.spec,
  }
}

/** Traefik counts requests through its own objects and those through an HTTPRoute under different labels; the last form is that from 3.7.6 on. */
function countersOf(tried: Tried): Canary['counters'] {
  const labelsFor = (version: string) =>
    frontsOf(tried).flatMap(({ name, port }) => {
      const start = `${namespaceOf(tried.stack)}-${name}${version}`
      return [
        `${start}-${port}@kubernetescrd`,
        `${start}-http-${port}@kubernetesgateway`,
        `httproute-*-svc-${start}-#@kubernetesgateway`,
      ]
    })
  const { namespace, labels = { [nameLabel]: 'traefik' } } = tried.ingress.controller
  return { pods: { namespace, labels, port: metricsPort }, old: labelsFor(''), next: labelsFor(suffix) }
}

function queriesOf(tried: Tried, version: string): Readonly<Record<string, string>> {
  const filled = (query = '') =>
    query
      .replaceAll('$service', `${frontsOf(tried)[0]?.name}${version}`)
      .replaceAll('$namespace', namespaceOf(tried.stack))
  return Object.fromEntries(Object.entries(tried.strategy.queries ?? {}).map(([name, query]) => [name, filled(query)]))
}

/**
 * The objects that divide the requests to each port, with a cookie that keeps a client on its version. Its name has the
 * digest of the new version: at the end of the last release, every client had the cookie for the new one.
 *
 * Traefik drops the whole object if one of its Services has no endpoint, and then answers all clients with 404. So it reaches the
 * new version through the address of its Service (`nativeLB`). Sticky balancing gets the addresses of several pods only
 * once the old version has no share.
 */
function dividers(tried: Tried, digest: string): readonly KubernetesObject[] {
  const { stack, name, component, strategy, ingress } = tried
  const shared = { namespace: namespaceOf(stack), labels: labelsOf(stack, `${name}${suffix}`, component.kind) }
  return sharesOf(strategy).flatMap((percent) =>
    frontsOf(tried).map(({ name: service, port }) => {
      // A version without a share is left out, so that no cookie keeps a client on it.
      const services = [
        { name: service, port, weight: 100 - percent },
        {
          name: `${service}${suffix}`,
          port,
          weight: percent,
          nativeLB: percent < 100 || ingress.balancing !== 'sticky' || tried.replicas === 1,
        },
      ].filter(({ weight }) => weight > 0)
      const sticky = {
        cookie: { name: `${service}-release-${digest.slice(0, 8)}`, httpOnly: true, sameSite: 'lax' as const },
      }
      return balancer(ingress, { name: dividerName({ name: service, port }, percent), ...shared }, { sticky, services })
    }),
  )
}

/** The most backends that a rule of an HTTPRoute may have. */
const mostBackends = 16

/**
 * A route for one path that no client uses. It leads to the new version, and names the other dividers without a weight, because
 * Traefik serves a route only once it has all of its backends.
 */
function probeRoute(tried: Tried, path: string): Manifest<IHTTPRoute> {
  const { stack, name, component, strategy, ingressName, ingress } = tried
  const gateway = objectNameOf(stack, ingressName)
  const backendRefs = [...new Set([100, ...sharesOf(strategy)])]
    .flatMap((percent) => frontsOf(tried).map((front) => balancerRef(dividerName(front, percent))))
    .map((backend, index) => ({ ...backend, weight: index === 0 ? 1 : 0 }))
    .slice(0, mostBackends)
  return {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'HTTPRoute',
    metadata: {
      name: `${gateway}-${name}${suffix}`,
      namespace: namespaceOf(stack),
      labels: labelsOf(stack, `${name}${suffix}`, component.kind),
    },
    spec: {
      parentRefs: [{ name: gateway, sectionName: 'http' }],
      hostnames: [ingress.host],
      rules: [{ matches: [{ path: { type: 'Exact', value: path }, method: 'GET' }], backendRefs }],
    },
  }
}

function dividerName({ name, port }: ServicePort, percent: number): string {
  return `${name}${suffix}-${percent}-${port}`
}

/** The route with this share of the requests for the new version, and with one rule for testers of each version. */
function dividing({ stack, name, strategy, ingress }: Tried, route: Resource, percent: number): Resource {
  const { spec, ...object } = route.body as Manifest<IHTTPRoute>
  const rules = (spec?.rules ?? []).flatMap((rule, index): readonly IHTTPRouteRule[] => {
    const described = ingress.routes[index]
    if (described?.component !== name) return [rule]
    const divider = (share: number) => [balancerRef(dividerName(serviceOf(stack, name, String(described.port)), share))]
    const matching = (value: string) =>
      (rule.matches ?? []).map((match) => ({ ...match, headers: [{ name: strategy.header, value }] }))
    return [
      { ...rule, backendRefs: divider(percent) },
      { ...rule, matches: matching('new'), backendRefs: divider(100) },
      { ...rule, matches: matching('old') },
    ]
  })
  const body = { ...object, spec: { ...spec, rules } }
  return { ...route, digest: digestOf(body), body }
}
