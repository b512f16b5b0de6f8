import { type IngressRoute, strippedPathsAnnotation } from '@windlass/target/ingress-route'
import type { IIngress } from 'kubernetes-models/networking.k8s.io/v1'
import type { Live, LiveObject } from '../api/live/live-object.ts'
import type { Backend } from './route-backends.ts'

export interface Gateway extends LiveObject {
  readonly spec: {
    readonly listeners: readonly {
      readonly name: string
      readonly protocol: string
      readonly hostname?: string
      readonly tls?: { readonly certificateRefs?: readonly { readonly name: string }[] }
    }[]
  }
  readonly status?: { readonly addresses?: readonly { readonly value: string }[] }
}

export interface HttpRoute extends LiveObject {
  readonly spec: {
    readonly parentRefs?: readonly {
      readonly kind?: string
      readonly name: string
      readonly namespace?: string
      readonly sectionName?: string
    }[]
    readonly hostnames?: readonly string[]
    readonly rules: readonly {
      readonly matches?: readonly {
        readonly path?: { readonly value: string }
        readonly headers?: unknown
        readonly queryParams?: unknown
        readonly method?: string
      }[]
      readonly filters?: readonly {
        readonly urlRewrite?: { readonly path?: { readonly replacePrefixMatch?: string } }
      }[]
      readonly backendRefs?: readonly Backend[]
    }[]
  }
}

/** Both forms of an ingress say this about a route. */
export interface DeclaredRoute extends Pick<IngressRoute, 'host' | 'path' | 'isSecure' | 'address'> {
  readonly backend: Backend
  readonly stripsPrefix?: true | undefined
  readonly tlsSecret: string | undefined
  /** Whether an annotation has cert-manager issue the certificate. */
  readonly namesIssuer: boolean
}

/** Lists the routes of an Ingress. A rule without a host is requested at the address of the ingress. */
export function routesOfIngress(ingress: Live<IIngress>): readonly DeclaredRoute[] {
  const { rules, tls = [], defaultBackend = {} } = ingress.spec ?? {}
  const [reported] = ingress.status?.loadBalancer?.ingress ?? []
  const ingressHost = reported?.ip ?? reported?.hostname
  const stripped = ingress.metadata.annotations?.[strippedPathsAnnotation]?.split(',') ?? []
  const defaultRule = { host: '', http: { paths: [{ path: '/', pathType: 'Prefix', backend: defaultBackend }] } }
  return (rules ?? [defaultRule]).flatMap((rule) => {
    const host = rule.host || ingressHost
    if (host === undefined) return []
    const secured = tls.find(({ hosts = [host] }) => hosts.some((name) => coversHost(name, host)))
    const endpoint = {
      ...endpointAt(ingressHost, secured !== undefined),
      tlsSecret: secured?.secretName,
      namesIssuer: namesIssuer(ingress),
    }
    return (rule.http?.paths ?? []).flatMap(({ path = '/', backend: { service } }) => {
      if (service === undefined) return []
      const backend = { name: service.name, port: service.port?.number ?? service.port?.name }
      return {
        ...endpoint,
        host,
        path: literalPrefix(path),
        backend,
        stripsPrefix: stripped.includes(path) || undefined,
      }
    })
  })
}

/** Lists the routes of an HTTPRoute through its first parent, which is `gateway`. */
export function routesOfHttpRoute({ spec }: HttpRoute, gateway: Gateway | undefined): readonly DeclaredRoute[] {
  const [parent] = spec.parentRefs ?? []
  const ingressHost = gateway?.status?.addresses?.[0]?.value
  const listeners = (gateway?.spec.listeners ?? []).filter(({ name }) => name === (parent?.sectionName ?? name))
  const hosts = spec.hostnames?.length ? spec.hostnames : [listeners[0]?.hostname ?? ingressHost ?? []].flat()
  return hosts.flatMap((host) => {
    const secured = listeners.find(
      ({ protocol, hostname = host }) => protocol === 'HTTPS' && coversHost(hostname, host),
    )
    const endpoint = {
      ...endpointAt(ingressHost, gateway ? secured !== undefined : parent?.sectionName === 'https'),
      tlsSecret: secured?.tls?.certificateRefs?.[0]?.name,
      namesIssuer: gateway !== undefined && namesIssuer(gateway),
    }
    // A rule with headers serves only the testers of a new version, and one with a method only the probe of its canary.
    return spec.rules.flatMap(({ matches: [match] = [], backendRefs: [backend] = [], filters = [] }) =>
      backend && !match?.headers && !match?.method && !match?.queryParams
        ? {
            ...endpoint,
            host,
            path: literalPrefix(match?.path?.value ?? '/'),
            backend: serviceOf(backend, parent?.name),
            stripsPrefix: filters.some(({ urlRewrite }) => urlRewrite?.path?.replacePrefixMatch === '/') || undefined,
          }
        : [],
    )
  })
}

function endpointAt(host: string | undefined, isSecure: boolean): Pick<DeclaredRoute, 'address' | 'isSecure'> {
  return { isSecure, address: host === undefined ? undefined : { host, port: isSecure ? 443 : 80 } }
}

/** An address is requested without TLS, because a handshake can only ask for a name. */
function coversHost(name: string, host: string): boolean {
  if (/^[\d.]+$|:/.test(host)) return false
  return name === host || (name.startsWith('*.') && host.endsWith(name.slice(1)))
}

function namesIssuer({ metadata }: LiveObject): boolean {
  return Object.keys(metadata.annotations ?? {}).some((key) =>
    /^(cert-manager\.io\/|kubernetes\.io\/tls-acme$)/.test(key),
  )
}

/** Returns the part of a path before any pattern: `/api` for `/api(/|$)(.*)`. */
function literalPrefix(path: string): string {
  return path.replace(/^\^/, '').replace(/(\.[*+]|[*?$([{|\\]).*/, '') || '/'
}

/**
 * The balancer of Traefik in front of a Service is named after its Gateway, that Service and its port. During a canary, it is named
 * after the Service, the share of the new version and the port.
 */
function serviceOf(backend: Backend, gateway = ''): Backend {
  const [, name, port] =
    /^(.+)-next-\d+-(\d+)$/.exec(backend.name) ?? /^-(.+)-(\d+)$/.exec(backend.name.slice(gateway.length)) ?? []
  return backend.kind === 'TraefikService' && name ? { name, port: Number(port) } : backend
}
