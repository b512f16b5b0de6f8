import type { IMiddleware } from '@kubernetes-models/traefik/traefik.io/v1alpha1'
import type { ComponentContext } from '../../object/context.ts'
import type { Manifest } from '../../object/object.ts'
import { crossOriginRules } from './ingress-settings.ts'

/** Requests allowed in a burst, as a multiple of the limit per second: the same as in ingress-nginx. */
const burstFactor = 5

/**
 * The limits of an ingress as Middleware objects of Traefik, in the order in which a request passes them. Empty for
 * other controllers, and if the cluster does not support these objects.
 *
 * https://doc.traefik.io/traefik/reference/routing-configuration/http/middlewares/overview/
 */
export function trafficMiddlewares(
  context: ComponentContext<'ingress'>,
  secret: string | undefined,
): readonly Manifest<IMiddleware>[] {
  const { component: ingress } = context
  if (ingress.controller.kind !== 'traefik' || !ingress.controller.middlewares) return []
  const origins = crossOriginRules(ingress)
  const { rateLimitPerSecond: average, connectionsPerClient: amount } = ingress
  const headers = origins && {
    accessControlAllowOriginList: [...origins.origins],
    accessControlAllowMethods: [...origins.methods],
    accessControlAllowHeaders: [...origins.headers],
    accessControlAllowCredentials: origins.credentials,
    accessControlMaxAge: origins.maxAgeSeconds,
    addVaryHeader: true,
  }
  return [
    middleware(context, 'rate-limit', { rateLimit: { average, period: '1s', burst: average * burstFactor } }),
    // Counts by the address of the client; the default is by host.
    middleware(context, 'connections', { inFlightReq: { amount, sourceCriterion: { ipStrategy: { depth: 0 } } } }),
    ...(headers === undefined ? [] : [middleware(context, 'origins', { headers })]),
    ...(secret === undefined ? [] : [middleware(context, 'passwords', { basicAuth: { secret } })]),
  ]
}

/** Strips these prefixes, if there are any. Traefik takes the first one that matches. */
export function stripMiddlewares(
  context: ComponentContext<'ingress'>,
  paths: readonly string[],
): readonly Manifest<IMiddleware>[] {
  const prefixes = paths.map((path) => path.replace(/\/$/, '')).toSorted((a, b) => b.length - a.length)
  return prefixes.length > 0 ? [middleware(context, 'strip-prefix', { stripPrefix: { prefixes } })] : []
}

/** Redirects HTTP to HTTPS. */
export function redirectMiddleware(context: ComponentContext<'ingress'>): Manifest<IMiddleware> {
  return middleware(context, 'redirect', { redirectScheme: { scheme: 'https', permanent: true } })
}

/** References to Middleware objects, in the form that annotations of Ingress objects use. */
export function middlewareNames(middlewares: readonly Manifest<IMiddleware>[]): string {
  return middlewares.map(({ metadata }) => `${metadata.namespace}-${metadata.name}@kubernetescrd`).join(',')
}

function middleware(
  { objectName, namespace, labels }: ComponentContext<'ingress'>,
  suffix: string,
  spec: IMiddleware['spec'],
): Manifest<IMiddleware> {
  return {
    apiVersion: 'traefik.io/v1alpha1',
    kind: 'Middleware',
    metadata: { name: `${objectName}-${suffix}`, namespace, labels },
    spec,
  }
}
