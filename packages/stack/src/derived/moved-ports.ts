import type { Component } from '../component.ts'
import { publicationOf, publishedPorts } from '../components/settings/container.ts'
import { localPort, portSetCount } from '../replicas.ts'
import type { Stack } from '../stack.ts'

/** An address of this machine, as programs and containers name it. */
export const addressHere = /(?<=(?<![\w.-])(?:localhost|127\.0\.0\.1|host\.docker\.internal):)\d+\b/g

/**
 * Adds `offset` to all ports of a stack. Addresses of these ports in its settings move too: otherwise they would lead to the
 * stack that has the ports of the file.
 */
export function withMovedPorts(stack: Stack, offset: number): Stack {
  const own = new Set(portsOf(stack))
  const moved = JSON.parse(JSON.stringify(stack.components), (_key, value: unknown) =>
    typeof value === 'string'
      ? value.replace(addressHere, (port) => (own.has(Number(port)) ? String(Number(port) + offset) : port))
      : value,
  ) as Stack['components']
  for (const ports of Object.values(moved).flatMap(portMapsOf))
    for (const [port, number] of Object.entries(ports)) ports[port] = number + offset
  for (const publish of Object.values(moved).map((component) => ('publish' in component && component.publish) || {}))
    for (const name of Object.keys(publish)) {
      const publication = publicationOf(publish, name)
      publish[name] = { ...publication, port: publication.port && publication.port + offset }
    }
  return { ...stack, portOffset: offset, components: moved }
}

/** The ports of all replicas. */
export function portsOf({ components }: Stack): number[] {
  return Object.values(components).flatMap((component) => {
    const ordinals = Array.from(
      { length: 'replicas' in component ? portSetCount(component) : 1 },
      (_, ordinal) => ordinal,
    )
    const publish = 'publish' in component ? component.publish : undefined
    const ports = portMapsOf(component).flatMap((map) => Object.values(publishedPorts(map, publish)))
    return ports.flatMap((port) => ordinals.map((ordinal) => localPort(port, ordinal)))
  })
}

/** The ports of a component by name, and those of its consensus client. */
function portMapsOf(component: Component): Record<string, number>[] {
  const beacon = component.kind === 'chain' ? component.beacon : undefined
  return [component, beacon ?? {}].flatMap((part) => ('ports' in part ? [part.ports as Record<string, number>] : []))
}
