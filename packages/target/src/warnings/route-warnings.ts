import { isDeepStrictEqual } from 'node:util'
import { replacesRoute } from '../ingress-route.ts'
import { isMadeByWindlass } from '../object-traits.ts'
import type { Resource } from '../resource.ts'
import { objectBody } from '../resource-body.ts'
import { isRouteObject, objectName } from '../resource-id.ts'

/* Warnings of what clients may lose when the routes of a chart or of manifests change. */

interface IngressBackend {
  readonly service?: { readonly name: string; readonly port?: { readonly name?: string; readonly number?: number } }
}

interface IngressPath {
  readonly path?: string | null
  readonly pathType?: string
  readonly backend?: IngressBackend
}

interface IngressSpec {
  readonly tls?: readonly { readonly secretName?: string }[] | null
  readonly rules?:
    | readonly { readonly host?: string | null; readonly http?: { readonly paths?: readonly IngressPath[] } }[]
    | null
  readonly defaultBackend?: IngressBackend
}

interface Route {
  /** It is empty if the route serves every host. */
  readonly host: string
  readonly path: string
  readonly isExact: boolean
  readonly service: IngressBackend['service']
}

const isIngress = ({ id }: Resource) => id.includes('/Ingress/')
const isAdopted = ({ body }: Resource) => !isMadeByWindlass(body)
const specOf = ({ body }: Resource): IngressSpec => (body as { readonly spec?: IngressSpec }).spec ?? {}

/** Warns of each Ingress or HTTPRoute that a chart or manifests no longer have, as when a value that enabled it is lost. */
export function droppedRoutes(running: readonly Resource[], wanted: readonly Resource[]): readonly string[] {
  const stays = (old: Resource) =>
    wanted.some((one) => one.id === old.id || (isRouteObject(one.id) && isDeepStrictEqual(specOf(one), specOf(old))))
  return running
    .filter((one) => isRouteObject(one.id) && isAdopted(one) && !stays(one))
    .map(({ id }) => `${objectName(id)} is no longer part of the release, so clients may lose its routes.`)
}

/** Warns of each address that the Ingresses stop sending to its Service, or whose backend may be missing for a moment. */
export function changedRoutes(running: readonly Resource[], wanted: readonly Resource[]): readonly string[] {
  const next = wanted.filter(isIngress).flatMap(routesOf)
  const warnings = running
    .filter(isIngress)
    .filter(isAdopted)
    .flatMap(routesOf)
    .flatMap((old) => {
      const { host, path, service } = old
      if (service === undefined) return []
      const successors = next.filter((route) => replaces(route, old))
      if (successors.length === 0)
        return `No Ingress of the release sends ${host}${path} to the Service ${service.name} any more.`
      if (!old.isExact && successors.every(({ isExact }) => isExact))
        return `The paths below ${host}${path} no longer reach the Service ${service.name}, because its pathType becomes Exact.`
      const port = portNameOf(running, old)
      // A whole Service is deleted only at the end of a release, but a port at once. Endpoints belong to a port by its name.
      const losesPort = wanted.some(({ id }) => id === `v1/Service/${service.name}`) && portNameOf(wanted, old) !== port
      return port !== undefined && (losesPort || successors.every((route) => portNameOf(running, route) === undefined))
        ? `Requests to ${host}${path} may fail while its Service or port changes. To avoid that, add the new one, move the route and remove the old one in separate releases.`
        : []
    })
  return [...new Set(warnings)]
}

/** Warns of each Service and Secret that a release deletes although one of its Ingresses still names it. */
export function danglingIngresses(removed: readonly Resource[], wanted: readonly Resource[]): readonly string[] {
  return wanted.filter(isIngress).flatMap((ingress) => {
    const services = routesOf(ingress).flatMap(({ service }) => (service ? `v1/Service/${service.name}` : []))
    const secrets = (specOf(ingress).tls ?? []).flatMap(({ secretName }) =>
      secretName ? `v1/Secret/${secretName}` : [],
    )
    return removed
      .filter(({ id }) => services.includes(id) || secrets.includes(id))
      .map(
        ({ id }) =>
          `${objectName(id)} will be deleted although ${objectName(ingress.id)} still uses it, so its clients may fail.`,
      )
  })
}

function routesOf(ingress: Resource): readonly Route[] {
  const { rules, defaultBackend } = specOf(ingress)
  const routes = (rules ?? []).flatMap(({ host, http }) =>
    (http?.paths ?? []).map(({ path, pathType, backend }) => ({
      host: host ?? '',
      path: path ?? '/',
      isExact: pathType === 'Exact',
      service: backend?.service,
    })),
  )
  return defaultBackend ? [...routes, { host: '', path: '/', isExact: false, service: defaultBackend.service }] : routes
}

/** Whether a route has the address of an old one, or includes that address and leads to the same Service. */
function replaces(route: Route, old: Route): boolean {
  return replacesRoute(route, old, !route.isExact && route.service?.name === old.service?.name)
}

/** Returns the name of the Service's port that a route uses. It is empty for an unnamed port, and `undefined` for a missing one. */
function portNameOf(resources: readonly Resource[], { service }: Route): string | undefined {
  const { body } = resources.find(({ id }) => id === `v1/Service/${service?.name}`) ?? {}
  const ports: readonly { readonly name?: string; readonly port: number }[] = objectBody(body).spec?.ports ?? []
  const used = ports.find(({ name, port }) => [name, port].includes(service?.port?.number ?? service?.port?.name))
  return used && (used.name ?? '')
}
