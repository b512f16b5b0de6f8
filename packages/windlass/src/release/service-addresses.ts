import type { Component } from '@windlass/stack/component'
import { routedAddresses } from '@windlass/stack/routed-addresses'
import type { Stack } from '@windlass/stack/stack'
import type { ObservedResource } from '@windlass/target/observation'

interface ServiceAddresses {
  /** The component, or the replica if there are several. */
  readonly name: string
  /** Maps the name of a port to an address such as `127.0.0.1:8090`. */
  readonly addresses: Readonly<Record<string, string>>
  /** An entry answers only under the names of its hosts, at these addresses. */
  readonly urls?: readonly string[] | undefined
}

/** Lists where the user's own services, databases and nodes listen on this machine. */
export function serviceAddresses(
  { components }: Stack,
  resources: readonly ObservedResource[],
): readonly ServiceAddresses[] {
  return resources
    .filter(({ component }) => !isBuiltIn(components[component]))
    .flatMap(({ component, replicas }) =>
      replicas.map(({ name, addresses }) => ({
        name: replicas.length === 1 ? component : name,
        addresses,
        urls: components[component]?.kind === 'ingress' ? entryUrls(components) : undefined,
      })),
    )
    .filter(({ addresses }) => Object.keys(addresses).length > 0)
}

/** Lists the routes of all entries, except for those below another one. One Caddy serves them all. */
function entryUrls(components: Stack['components']): readonly string[] {
  const urls = Object.keys(components).flatMap((name) => routedAddresses(name, { components, target: 'local' }))
  return urls.filter((url) => !urls.some((other) => other !== url && other.endsWith('/') && url.startsWith(other)))
}

/** The services of a compose project are no components of the stack file. */
function isBuiltIn(component: Component | undefined): boolean {
  if (component === undefined) return false
  if (component.kind === 'chain') return component.facts === undefined
  return component.kind === 'watcher' || ('image' in component && component.image.startsWith('builtin:'))
}

/** `api: http://127.0.0.1:8090, 127.0.0.1:9100 (metrics)`. Only the name of a port tells its protocol. */
export function serviceAddressLines(services: readonly ServiceAddresses[]): readonly string[] {
  return services.map(({ name, addresses, urls = [] }) => {
    if (urls.length > 0) return `${name}: ${urls.join(', ')}`
    const places = Object.entries(addresses).map(([port, address]) => {
      if (port === 'http' || port === 'https') return `${port}://${address}`
      // The ports of a compose service are named after their numbers in the container.
      const [, inside] = /^port-(\d+)$/.exec(port) ?? []
      if (inside === undefined) return `${address} (${port})`
      return address.endsWith(`:${inside}`) ? address : `${address} (port ${inside} inside)`
    })
    return `${name}: ${places.join(', ')}`
  })
}

/** `api: https://shop.example.com/api`. Clients reach the services of a cluster only through its entries. */
export function routeLines(stack: Stack): readonly string[] {
  return Object.keys(stack.components).flatMap((name) => {
    const addresses = routedAddresses(name, stack)
    return addresses.length > 0 ? `${name}: ${addresses.join(', ')}` : []
  })
}
