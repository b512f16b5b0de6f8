import type { IIngressRoute } from '@kubernetes-models/traefik/traefik.io/v1alpha1'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { ComponentOf } from '@windlass/stack/component'
import { strippedPathsAnnotation } from '@windlass/target/ingress-route'
import type { IIngress } from 'kubernetes-models/networking.k8s.io/v1'
import type { ComponentContext } from '../../object/context.ts'
import type { KubernetesObject, Manifest } from '../../object/object.ts'
import {
  certificateOf,
  crossOriginRules,
  ingressClassOf,
  issuerAnnotation,
  type Route,
  routesOf,
  webSocketSilenceSeconds,
} from './ingress-settings.ts'
import { stickyCookie } from './sticky-cookie.ts'
import { middlewareNames, redirectMiddleware, stripMiddlewares, trafficMiddlewares } from './traefik-middlewares.ts'

type Annotations = Readonly<Record<string, string>>

/** An ingress as Ingress objects of `networking.k8s.io`, with the other objects that its controller reads. */
export function ingressFormObjects(
  context: ComponentContext<'ingress'>,
  secret: string | undefined,
): readonly KubernetesObject[] {
  return context.component.controller.kind === 'nginx' ? nginxObjects(context, secret) : traefikObjects(context, secret)
}

/** One Ingress for requests and one for WebSockets: their timeouts differ, and annotations apply to a whole Ingress. */
function nginxObjects(context: ComponentContext<'ingress'>, secret: string | undefined): readonly KubernetesObject[] {
  const { component: ingress, objectName } = context
  const { issuer } = certificateOf(context)
  const groups = [...Map.groupBy(routesOf(context), ({ isWebSocket }) => isWebSocket)]
  return groups.map(([isWebSocket, routes], index) =>
    ingressObject(context, {
      name: isWebSocket && groups.length > 1 ? `${objectName}-ws` : objectName,
      routes,
      annotations: omitEmpty({
        // Only one Ingress may request the certificate for a Secret.
        [issuerAnnotation]: index === 0 ? issuer : undefined,
        ...nginxAnnotations(ingress, secret, isWebSocket),
      }),
    }),
  )
}

/** One Ingress that serves the routes, and one that redirects to HTTPS. Traefik does not close idle WebSockets. */
function traefikObjects(context: ComponentContext<'ingress'>, secret: string | undefined): readonly KubernetesObject[] {
  const { objectName, component } = context
  const { issuer, secret: certificate } = certificateOf(context)
  const routes = routesOf(context)
  const stripped = routes.filter(({ stripsPrefix }) => stripsPrefix).map(({ path }) => path)
  const middlewares = [...trafficMiddlewares(context, secret), ...stripMiddlewares(context, stripped)]
  const isSecure = certificate !== undefined
  const entry = isSecure ? { entrypoints: 'websecure', tls: 'true' } : { entrypoints: 'web' }
  const names = middlewareNames(middlewares) || undefined
  const served = ingressObject(context, {
    name: objectName,
    routes,
    annotations: omitEmpty({
      [issuerAnnotation]: issuer,
      [strippedPathsAnnotation]: stripped.join() || undefined,
      ...prefixed(routerPrefix, { ...entry, middlewares: names }),
    }),
  })
  const { balancing } = component
  const balanced =
    balancing === 'ewma' || balancing === 'client-address' ? [strategyRoute(context, middlewares, balancing)] : []
  if (!isSecure || !component.controller.middlewares) return [...middlewares, served, ...balanced]
  const redirect = redirectMiddleware(context)
  const redirected = ingressObject(context, {
    name: redirect.metadata.name,
    routes,
    annotations: prefixed(routerPrefix, { entrypoints: 'web', middlewares: middlewareNames([redirect]) }),
    isSecure: false,
  })
  return [...middlewares, redirect, served, redirected, ...balanced]
}

const strategies = {
  ewma: { suffix: 'least-time', strategy: 'leasttime' },
  'client-address': { suffix: 'client-address', strategy: 'hrw' },
} as const

/**
 * Serves the same requests as the Ingress, with a balancing strategy for which Traefik has no annotation. The Ingress still
 * requests the certificate.
 */
function strategyRoute(
  context: ComponentContext<'ingress'>,
  middlewares: readonly KubernetesObject[],
  balancing: keyof typeof strategies,
): Manifest<IIngressRoute> {
  const { suffix, strategy } = strategies[balancing]
  const { component, objectName, namespace, labels } = context
  const { secret } = certificateOf(context)
  return {
    apiVersion: 'traefik.io/v1alpha1',
    kind: 'IngressRoute',
    metadata: { name: `${objectName}-${suffix}`, namespace, labels },
    spec: omitEmpty({
      entryPoints: [secret === undefined ? 'web' : 'websecure'],
      tls: omitEmpty({ secretName: secret }),
      routes: routesOf(context).map(({ path, service }) => ({
        kind: 'Rule',
        match: `Host(\`${component.host}\`) && PathPrefix(\`${path}\`)`,
        // The priority of an Ingress is the length of its rule.
        priority: 10_000 + path.length,
        middlewares: middlewares.map(({ metadata: { name } }) => ({ name })),
        services: [{ name: service.name, port: service.port, strategy }],
      })),
    }),
  }
}

const routerPrefix = 'traefik.ingress.kubernetes.io/router.'

function prefixed(prefix: string, annotations: Readonly<Record<string, string | undefined>>): Annotations {
  return omitEmpty(Object.fromEntries(Object.entries(annotations).map(([name, value]) => [prefix + name, value])))
}

function ingressObject(
  context: ComponentContext<'ingress'>,
  options: {
    readonly name: string
    readonly routes: readonly Route[]
    readonly annotations: Annotations
    readonly isSecure?: boolean
  },
): Manifest<IIngress> {
  const { component: ingress, namespace, labels } = context
  const { secret } = certificateOf(context)
  const { name, routes, annotations, isSecure = true } = options
  const paths = routes.map(({ path, service }) => ({
    path,
    pathType: 'Prefix' as const,
    backend: { service: { name: service.name, port: { number: service.port } } },
  }))
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'Ingress',
    metadata: { name, namespace, labels, annotations },
    spec: omitEmpty({
      ingressClassName: ingressClassOf(ingress),
      tls: secret !== undefined && isSecure ? [{ hosts: [ingress.host], secretName: secret }] : [],
      rules: [{ host: ingress.host, http: { paths } }],
    }),
  }
}

/**
 * Annotations of an ingress for ingress-nginx: limits per client address, origins, passwords, balancing.
 *
 * https://kubernetes.github.io/ingress-nginx/user-guide/nginx-configuration/annotations/
 */
function nginxAnnotations(
  ingress: ComponentOf<'ingress'>,
  users: string | undefined,
  isWebSocket: boolean,
): Annotations {
  const login = users === undefined ? {} : { 'auth-type': 'basic', 'auth-secret': users, 'auth-realm': ingress.host }
  const timeout = isWebSocket ? String(webSocketSilenceSeconds) : undefined
  return prefixed('nginx.ingress.kubernetes.io/', {
    'limit-rps': String(ingress.rateLimitPerSecond),
    'limit-connections': String(ingress.connectionsPerClient),
    ...originAnnotations(ingress),
    ...login,
    ...balancingAnnotations[ingress.balancing],
    'proxy-read-timeout': timeout,
    'proxy-send-timeout': timeout,
  })
}

const balancingAnnotations: Readonly<Record<ComponentOf<'ingress'>['balancing'], Annotations>> = {
  'round-robin': { 'load-balance': 'round_robin' },
  ewma: { 'load-balance': 'ewma' },
  'client-address': { 'upstream-hash-by': '$binary_remote_addr' },
  sticky: {
    affinity: 'cookie',
    'affinity-mode': 'persistent',
    'session-cookie-name': stickyCookie.name,
    'session-cookie-max-age': String(stickyCookie.maxAgeSeconds),
    // A client moves to another replica if its own no longer answers.
    'session-cookie-change-on-failure': 'true',
  },
}

function originAnnotations(ingress: ComponentOf<'ingress'>): Annotations {
  const rules = crossOriginRules(ingress)
  if (rules === undefined) return {}
  return {
    'enable-cors': 'true',
    'cors-allow-origin': rules.origins.join(', '),
    'cors-allow-methods': rules.methods.join(', '),
    'cors-allow-headers': rules.headers.join(', '),
    'cors-allow-credentials': String(rules.credentials),
    'cors-max-age': String(rules.maxAgeSeconds),
  }
}
