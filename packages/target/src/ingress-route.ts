import type { CallReply, CallRequest } from '@windlass/interfaces/caller'
import type { Observation } from './observation.ts'

/** A route of an ingress as the target runs it now. */
export interface IngressRoute {
  /** The id of the resource that serves the route. */
  readonly resource: string
  readonly host: string
  readonly path: string
  readonly isSecure: boolean
  /** Whether the route has no TLS while another one of its host has. Many controllers then serve both over HTTPS. */
  readonly mayShareTls?: boolean | undefined
  /** The components that the route leads to. */
  readonly backends: readonly string[]
  /** In a cluster, the Service that the route leads to. One chart may have several. */
  readonly service?: string | undefined
  readonly servicePort?: string | number | undefined
  /** The adopted route to another Service that gets these requests if the controller drops this route. */
  readonly broaderRoute?: Pick<IngressRoute, 'path' | 'askReplicas'> | undefined
  /** The ingress listens here. There is no address until a controller has reported one. */
  readonly address: { readonly host: string; readonly port: number } | undefined
  /** Whether the ingress runs on this machine, so that neither a network nor a slow controller can be to blame. */
  readonly isLocal: boolean
  /** The name of its ingress class, if the cluster provably lacks that. */
  readonly absentClass?: string | undefined
  /** Whether a chart or manifests define the route. It may then be unused, or restricted in ways that Windlass does not know. */
  readonly isAdopted?: boolean | undefined
  /** Says why the address of the ingress could not be read. */
  readonly whyUnseen?: string | undefined
  /** The Secret with the certificate, if no issuer is known to fill it. */
  readonly certificateSecret?: string | undefined
  /** Reads the state of an adopted route's backend, which that of its whole component does not show. */
  readonly backendState?: ((signal: AbortSignal) => Promise<BackendState>) | undefined
  /** Whether the ingress words its own errors like this answer. The application may do so too. */
  resemblesOwnError(answer: RouteAnswer): boolean
  /** Sends a request directly to replicas, and returns the responses of those that answer. `onSent` reports that one has got it. */
  askReplicas(request: CallRequest, signal: AbortSignal, onSent?: () => void): Promise<readonly CallReply[]>
  /** Returns the last complaint of the issuer of the certificate. */
  issuerError(signal: AbortSignal): Promise<IssuerError | undefined>
}

/** The part of a route that a client needs to connect. */
export type RouteEndpoint = Pick<IngressRoute, 'host' | 'address' | 'isSecure' | 'isLocal'>

export type BackendState =
  | { readonly kind: 'present' | 'scaled-to-zero' }
  /** The Service or its port is `missing`. An `empty` one should have pods, but none is ready. */
  | { readonly kind: 'missing' | 'empty'; readonly reason: string }

export interface IssuerError {
  readonly text: string
  /** Whether the order is still open, so that the complaint may pass. */
  readonly isPending: boolean
}

export interface RouteRequest extends CallRequest {
  /** Such a request goes to another machine over TLS only if this one trusts the certificate. */
  readonly holdsSecret?: boolean | undefined
  /** Whether the body of a good response is read too. */
  readonly needsBody?: boolean | undefined
}

export interface RouteAnswer extends CallReply {
  /** The beginning of the body, if the status is that of an error, the response is HTML, or the request needs it. */
  readonly body: string
  /** The header `Via`, in which proxies name themselves when they pass an answer on. */
  readonly via?: string | undefined
  /** Says why a response with a good status is of no use to a client. */
  readonly defect?: 'a truncated body' | 'a redirect to itself' | 'a body that is not JSON-RPC' | undefined
}

/** A client gets one of these replies. An ingress is `silent` if it takes the connection and does not answer in time. */
export type RouteReply =
  | ({ readonly kind: 'answer' } & RouteAnswer)
  | {
      readonly kind: 'unreachable' | 'silent' | 'no-certificate' | 'expired-certificate' | 'untrusted'
      readonly detail: string
    }

/** A response that an ingress has given to a client other than Windlass. */
export interface ClientResponse {
  readonly atMs: number
  /** The host and the path of its route. */
  readonly route?: string | undefined
  readonly backend: string
  readonly status: number
}

/** Returns a host name that a route serves. A wildcard stands for any name. */
export function servedName(host: string): string {
  return host.replace(/^\*/, 'www')
}

/** Whether a route with this prefix gets the requests for a path. */
export function coversPath(prefix: string, path: string): boolean {
  const asDirectory = (one: string) => one.replace(/\/?$/, '/')
  return asDirectory(path).startsWith(asDirectory(prefix))
}

/** Finds the route that serves a URL. A cloud's load balancer may serve HTTPS for a route that has no TLS settings. */
export function routeOfUrl(routes: readonly IngressRoute[], url: URL): IngressRoute | undefined {
  const [route] = routes
    .filter(({ host, path }) => servedName(host) === url.hostname && coversPath(path, url.pathname))
    .filter(({ address }) => url.port === '' || Number(url.port) === address?.port)
    .toSorted((one, other) => other.path.length - one.path.length)
  if (route === undefined || !['http:', 'https:'].includes(url.protocol)) return undefined
  if (url.protocol === 'http:' || route.isSecure) return route
  return route.isLocal
    ? undefined
    : { ...route, isSecure: true, address: route.address && { ...route.address, port: 443 } }
}

/** Returns the path that a backend gets if the route strips its prefix. */
export function withoutPrefix(prefix: string, path: string): string {
  if (!coversPath(prefix, path.split('?')[0] ?? '')) return path
  return path.slice(prefix.replace(/\/$/, '').length).replace(/^\/?/, '/')
}

/** Lists the paths of an Ingress whose prefix Traefik strips, separated by commas. */
export const strippedPathsAnnotation = 'windlass.dev/stripped-paths'

/** Whether an admission webhook, such as that of ingress-nginx, has refused an Ingress because another one has its path. */
export function refusesDuplicateRoute(message: string): boolean {
  return /denied.*(already (defined|exists|used|in use)|duplicate)/is.test(message)
}

/** Whether a route for `pattern` gets the requests to a host. An empty pattern stands for all hosts, and `*` for one label. */
export function coversHost(pattern: string, host: string): boolean {
  return ['', host, host.replace(/^[^.]+/, '*')].includes(pattern)
}

type RouteAddress = Pick<IngressRoute, 'host' | 'path'>

/** Whether a route has the address of an old one, or includes that address and sends its requests to the same backend. */
export function replacesRoute(route: RouteAddress, old: RouteAddress, keepsBackend: boolean): boolean {
  if (!coversPath(route.path, old.path)) return false
  const isSameAddress = route.host === old.host && coversPath(old.path, route.path)
  return isSameAddress || (keepsBackend && coversHost(route.host, old.host))
}

/** The routes of the ingresses, as clients reach them. */
export interface Routes {
  /** Lists the routes of the observed ingresses, including those of manifests and charts. */
  ingressRoutes(observation: Observation, signal: AbortSignal): Promise<readonly IngressRoute[]>
  /** Sends a request through a route, as a client does. Throws only the reason of `signal`. */
  callRoute(
    route: RouteEndpoint,
    request: RouteRequest,
    limits: { readonly timeoutMs: number; readonly signal: AbortSignal },
  ): Promise<RouteReply>
  /**
   * Reads the latest responses to real clients, and with `sinceMs` at least those that are logged since then. Only a target that
   * runs the ingress itself has them.
   */
  clientResponses?(signal: AbortSignal, sinceMs?: number): Promise<readonly ClientResponse[]>
}
