import type { ICertificate } from '@kubernetes-models/cert-manager/cert-manager.io/v1'
import type { ComponentOf } from '@windlass/stack/component'
import { chartServiceOf } from '../../object/chart-services.ts'
import type { ComponentContext } from '../../object/context.ts'
import type { Manifest } from '../../object/object.ts'
import { type ServicePort, serviceOf } from '../../object/service-names.ts'

/** A path, and the Service that answers it. */
export interface Route {
  readonly path: string
  readonly service: ServicePort
  /** Whether connections stay open for as long as both sides want. */
  readonly isWebSocket: boolean
  readonly stripsPrefix: boolean
}

/** The class of an ingress. Descriptions without a class were written for ingress-nginx. */
export function ingressClassOf({ class: name = 'nginx' }: ComponentOf<'ingress'>): string {
  return name
}

/** How long a WebSocket may be idle, in each direction. */
export const webSocketSilenceSeconds = 3600

/** The routes of an ingress. Throws `RENDER_NO_SERVICE` for a route to a port that does not exist. */
export function routesOf({ stack, component }: ComponentContext<'ingress'>): readonly Route[] {
  return component.routes.map((route) => {
    const callee = stack.components[route.component]
    const port = String(route.port)
    return {
      path: route.path,
      service:
        callee?.kind === 'chart' ? chartServiceOf(callee, route).service : serviceOf(stack, route.component, port),
      isWebSocket: /^(ws|websocket)(-|$)/.test(port),
      stripsPrefix: route.stripPrefix === true && route.path !== '/',
    }
  })
}

/** Annotation that makes cert-manager issue the certificate of an Ingress. */
export const issuerAnnotation = 'cert-manager.io/cluster-issuer'

/** The Secret with the certificate of an ingress, and the issuer if cert-manager has to obtain it. */
export function certificateOf({ component, objectName }: ComponentContext<'ingress'>): {
  readonly secret: string | undefined
  readonly issuer: string | undefined
} {
  const { tls } = component
  if (tls === undefined) return { secret: undefined, issuer: undefined }
  if ('secret' in tls) return { secret: tls.secret, issuer: undefined }
  return { secret: `${objectName}-tls`, issuer: 'issuer' in tls ? tls.issuer : undefined }
}

/** The object from which cert-manager issues the certificate of a Gateway. */
export function certificateObjects(context: ComponentContext<'ingress'>): readonly Manifest<ICertificate>[] {
  const { secret, issuer } = certificateOf(context)
  if (secret === undefined || issuer === undefined) return []
  return [
    {
      apiVersion: 'cert-manager.io/v1',
      kind: 'Certificate',
      metadata: { name: secret, namespace: context.namespace, labels: context.labels },
      spec: {
        secretName: secret,
        dnsNames: [context.component.host],
        issuerRef: { group: 'cert-manager.io', kind: 'ClusterIssuer', name: issuer },
      },
    },
  ]
}

/**
 * The cross-origin rules (CORS) of an ingress. Undefined if it names no origins: browsers then block pages of any other
 * origin.
 */
export function crossOriginRules({ origins, basicAuth }: ComponentOf<'ingress'>) {
  if (origins.length === 0) return undefined
  return {
    origins,
    methods: ['GET', 'POST', 'PUT', 'DELETE', 'OPTIONS'] as const,
    headers: ['Authorization', 'Content-Type'],
    /** Whether browsers may send the user's password with a request. */
    credentials: basicAuth !== undefined,
    /** How long a browser caches these rules. */
    maxAgeSeconds: 3600,
  }
}
