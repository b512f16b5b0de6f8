import type {
  IGateway,
  IHTTPBackendRef,
  IHTTPRoute,
  IHTTPRouteFilter,
  IHTTPRouteRule,
} from '@kubernetes-models/gateway-api/gateway.networking.k8s.io/v1'
import type { ITraefikService } from '@kubernetes-models/traefik/traefik.io/v1alpha1'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { ComponentOf } from '@windlass/stack/component'
import type { ComponentContext } from '../../object/context.ts'
import type { KubernetesObject, Manifest } from '../../object/object.ts'
import type { ServicePort } from '../../object/service-names.ts'
import {
  certificateObjects,
  certificateOf,
  crossOriginRules,
  ingressClassOf,
  type Route,
  routesOf,
} from './ingress-settings.ts'
import { stickyCookie } from './sticky-cookie.ts'
import { trafficMiddlewares } from './traefik-middlewares.ts'

/** Ports of the listeners. For Traefik, these are the ports that its process listens on behind its Service. */
export const listenerPorts = { nginx: { http: 80, https: 443 }, traefik: { http: 8000, https: 8443 } }

/** Maximum number of rules in one HTTPRoute. */
const maxRules = 16

/**
 * An ingress as objects of the Gateway API: its own Gateway, its certificate, and routes. With a certificate, HTTP
 * redirects to HTTPS. All objects are in one namespace, so no grants between namespaces are required.
 */
export function gatewayObjects(
  context: ComponentContext<'ingress'>,
  secret: string | undefined,
): readonly KubernetesObject[] {
  const { objectName, component: ingress } = context
  const middlewares = trafficMiddlewares(context, secret)
  const filters = filtersOf(ingress, middlewares)
  const routes = routesOf(context)
  const { namespace, labels } = context
  const isBalanced = ingress.balancing !== 'round-robin'
  const balancerName = ({ name, port }: ServicePort) => `${objectName}-${name}-${port}`
  const services = new Map(isBalanced ? routes.map(({ service }) => [balancerName(service), service]) : [])
  const rules = routes.map((route) =>
    ruleOf(route, filters, isBalanced ? balancerRef(balancerName(route.service)) : route.service),
  )
  const isSecure = ingress.tls !== undefined
  const route = (name: string, sectionName: string, own: readonly IHTTPRouteRule[]): Manifest<IHTTPRoute> => ({
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'HTTPRoute',
    metadata: { name, namespace, labels },
    spec: { parentRefs: [{ name: objectName, sectionName }], hostnames: [ingress.host], rules: [...own] },
  })
  const chunks = Map.groupBy(rules, (_, index) => Math.floor(index / maxRules) + 1)
  return [
    ...certificateObjects(context),
    gateway(context),
    ...middlewares,
    ...[...services].map(([name, service]) => balancer(ingress, { name, namespace, labels }, { services: [service] })),
    ...[...chunks].map(([nth, own]) =>
      route(nth === 1 ? objectName : `${objectName}-${nth}`, isSecure ? 'https' : 'http', own),
    ),
    ...(isSecure ? [route(`${objectName}-redirect`, 'http', [redirectRule])] : []),
  ]
}

const balancings = {
  'round-robin': {},
  ewma: { strategy: 'leasttime' },
  'client-address': { strategy: 'hrw' },
  sticky: { sticky: { cookie: { name: stickyCookie.name, maxAge: stickyCookie.maxAgeSeconds, httpOnly: true } } },
} as const

/** Traefik's object that chooses one of the Services and one of its replicas: an HTTPRoute has no cookies for that. */
export function balancer(
  { balancing }: ComponentOf<'ingress'>,
  metadata: KubernetesObject['metadata'],
  { services = [], ...rest }: NonNullable<ITraefikService['spec']['weighted']>,
): Manifest<ITraefikService> {
  const weighted = { ...rest, services: services.map((service) => ({ ...service, ...balancings[balancing] })) }
  return { apiVersion: 'traefik.io/v1alpha1', kind: 'TraefikService', metadata, spec: { weighted } }
}

export function balancerRef(name: string): IHTTPBackendRef {
  return { group: 'traefik.io', kind: 'TraefikService', name }
}

function gateway(context: ComponentContext<'ingress'>): Manifest<IGateway> {
  const { component: ingress, objectName, namespace, labels } = context
  const { secret } = certificateOf(context)
  const ports = listenerPorts[ingress.controller.kind]
  const shared = { hostname: ingress.host, allowedRoutes: { namespaces: { from: 'Same' as const } } }
  const tls = { mode: 'Terminate' as const, certificateRefs: [{ kind: 'Secret', name: secret ?? '' }] }
  const http = { name: 'http', protocol: 'HTTP', port: ports.http, ...shared }
  const https = { name: 'https', protocol: 'HTTPS', port: ports.https, ...shared, tls }
  return {
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'Gateway',
    metadata: { name: objectName, namespace, labels },
    spec: { gatewayClassName: ingressClassOf(ingress), listeners: secret === undefined ? [http] : [http, https] },
  }
}

const redirectRule: IHTTPRouteRule = {
  filters: [{ type: 'RequestRedirect', requestRedirect: { scheme: 'https', statusCode: 301 } }],
}

const stripFilter: IHTTPRouteFilter = {
  type: 'URLRewrite',
  urlRewrite: { path: { type: 'ReplacePrefixMatch', replacePrefixMatch: '/' } },
}

function ruleOf(route: Route, filters: readonly IHTTPRouteFilter[], backend: IHTTPBackendRef): IHTTPRouteRule {
  return omitEmpty({
    matches: [{ path: { type: 'PathPrefix', value: route.path } }],
    filters: route.stripsPrefix ? [...filters, stripFilter] : [...filters],
    backendRefs: [{ ...backend }],
    // Zero disables the timeout: a WebSocket is one request for as long as it is open.
    timeouts: route.isWebSocket ? { request: '0s' } : undefined,
  })
}

/**
 * The limits, if there are Middleware objects for them; otherwise only the cross-origin rules, which the Gateway API
 * supports itself.
 */
function filtersOf(
  ingress: ComponentOf<'ingress'>,
  middlewares: ReturnType<typeof trafficMiddlewares>,
): readonly IHTTPRouteFilter[] {
  const origins = crossOriginRules(ingress)
  if (middlewares.length > 0)
    return middlewares.map(({ metadata }) => ({
      type: 'ExtensionRef',
      extensionRef: { group: 'traefik.io', kind: 'Middleware', name: metadata.name },
    }))
  if (origins === undefined) return []
  return [
    {
      type: 'CORS',
      cors: {
        allowOrigins: [...origins.origins],
        allowMethods: [...origins.methods],
        allowHeaders: [...origins.headers],
        allowCredentials: origins.credentials,
        maxAge: origins.maxAgeSeconds,
      },
    },
  ]
}
