import { isOnLoopback, type PublishedPort } from '@windlass/interfaces/container-settings'
import type { Component } from '../component.ts'
import { publicationOf } from '../components/settings/container.ts'
import { localPort } from '../replicas.ts'
import type { Stack } from '../stack.ts'

/** The ports of a local stack that other machines can reach, as `name 0.0.0.0:8080/tcp`. */
export function openPorts({ components }: Stack): readonly string[] {
  return Object.entries(components).flatMap(([name, component]) => {
    if (component.kind !== 'compose') return inWords(name, publishedBy(component))
    return (component.containers ?? []).flatMap(({ service, published, options }) =>
      options.includes('--network=host') ? [`${service} every port that it listens on`] : inWords(service, published),
    )
  })
}

function publishedBy(component: Component): readonly PublishedPort[] {
  if (component.kind === 'ingress') {
    const { address, http = 80, https = 443 } = component.listen ?? {}
    return (component.tls ? [http, https] : [http]).map((inside) => ({
      address,
      port: String(inside),
      inside,
      protocol: 'tcp',
    }))
  }
  if (component.kind === 'chain' && component.p2pHost !== undefined)
    return Array.from({ length: component.replicas }, (_, ordinal) => {
      const inside = localPort(component.ports.p2p, ordinal)
      return { address: component.p2pHost, port: String(inside), inside, protocol: 'tcp' }
    })
  if (!('publish' in component) || component.run !== undefined) return []
  return Object.entries(component.ports).flatMap(([name, inside]) => {
    const { address = '127.0.0.1', port = inside, udp } = publicationOf(component.publish, name)
    return (udp ? ['tcp', 'udp'] : ['tcp']).map((protocol) => ({ address, port: String(port), inside, protocol }))
  })
}

function inWords(name: string, published: readonly PublishedPort[]): readonly string[] {
  const open = published.filter((port) => !isOnLoopback(port))
  const ports = open.map(({ address = '0.0.0.0', port = 'a free port', protocol }) => `${address}:${port}/${protocol}`)
  return ports.length === 0 ? [] : [`${name} ${ports.join(', ')}`]
}
