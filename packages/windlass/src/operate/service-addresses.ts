import type { Plan } from '@windlass/rollout/plan'
import type { Component } from '@windlass/stack/component'
import { ingressUrls, routedAddresses } from '@windlass/stack/routed-addresses'
import type { Stack } from '@windlass/stack/stack'
import type { ObservedResource } from '@windlass/target/observation'

interface ServiceAddresses {
  /** The component, or the replica if there are several. */
  readonly name: string
  /** Maps the name of a port to an address such as `127.0.0.1:8090`. */
  readonly addresses: Readonly<Record<string, string>>
  /** An ingress answers only under the names of its hosts, at these addresses. */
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
        urls: components[component]?.kind === 'ingress' ? ingressUrls(components) : undefined,
      })),
    )
    .filter(({ addresses }) => Object.keys(addresses).length > 0)
}

/** Selects the resources whose addresses a deploy repeats: the ingress and what is new, or without an ingress all that has changed. */
export function worthNaming(
  { components }: Stack,
  { operations }: Plan,
  resources: readonly ObservedResource[],
): readonly ObservedResource[] {
  const isIngress = ({ component }: ObservedResource) => components[component]?.kind === 'ingress'
  const changes = operations.filter((one) =>
    resources.some(isIngress) ? one.kind === 'apply' && one.effect === 'create' : one.kind !== 'gate',
  )
  return resources.filter((one) => isIngress(one) || changes.some(({ resource }) => resource === one.id))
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

/** `api: https://shop.example.com/api`. Clients reach the services of a cluster only through its ingresses. */
export function routeLines(stack: Stack): readonly string[] {
  return Object.keys(stack.components).flatMap((name) => {
    const addresses = routedAddresses(name, stack)
    return addresses.length > 0 ? `${name}: ${addresses.join(', ')}` : []
  })
}
