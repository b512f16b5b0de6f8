import type { JoinedNetwork, PublishedPort } from '@windlass/interfaces/container-settings'
import { type ComposeFields, type ComposeProject, entryOptions, optionsOf } from './compose-fields.ts'

/** The networks of a service, that of the highest priority first, each with the names that it has there. */
export function networksOf(name: string, service: ComposeFields, project: ComposeProject): JoinedNetwork[] {
  const joined = service.part('networks')
  const priorityOf = (key: string) => Number(joined.part(key).value('priority') ?? 0)
  const keys = joined.keys.toSorted((a, b) => priorityOf(b) - priorityOf(a))
  return keys.map((key) => {
    const endpoint = joined.part(key)
    const defined = project.fields.part('networks').part(key)
    const creation = creationOf(key, defined, project)
    endpoint.ignore('priority')
    return {
      name: defined.text('name') ?? `${project.name}_${key}`,
      aliases: [...new Set([name, ...endpoint.texts('aliases'), ...linkedNames(name, project)])],
      address: endpoint.text('ipv4_address'),
      address6: endpoint.text('ipv6_address'),
      creation: defined.value('external') ? undefined : creation,
    }
  })
}

/** The other names that services give to this one under `links`. */
function linkedNames(name: string, { fields }: ComposeProject): string[] {
  const services = fields.part('services')
  const links = services.keys.flatMap((other) => services.part(other).texts('links'))
  return links.flatMap((link) => (link.startsWith(`${name}:`) ? [link.slice(name.length + 1)] : []))
}

function creationOf(key: string, network: ComposeFields, project: ComposeProject): string[] {
  const addresses = network.part('ipam')
  const driver = addresses.text('driver')
  return [
    ...optionsOf('driver', [network.text('driver')]),
    ...entryOptions('opt', network.entries('driver_opts')),
    ...optionsOf('internal', [network.text('internal')]),
    ...optionsOf('attachable', [network.text('attachable')]),
    ...optionsOf('ipv4', [network.text('enable_ipv4')]),
    ...optionsOf('ipv6', [network.text('enable_ipv6')]),
    ...optionsOf('ipam-driver', [driver === 'default' ? undefined : driver]),
    ...entryOptions('ipam-opt', addresses.entries('options')),
    ...addresses
      .parts('config')
      .flatMap((pool) => [
        ...optionsOf('subnet', [pool.text('subnet')]),
        ...optionsOf('gateway', [pool.text('gateway')]),
        ...optionsOf('ip-range', [pool.text('ip_range')]),
        ...entryOptions('aux-address', pool.entries('aux_addresses')),
      ]),
    ...entryOptions('label', [
      ...network.entries('labels'),
      ['com.docker.compose.project', project.name],
      ['com.docker.compose.network', key],
    ]),
  ]
}

export function publishedOf(service: ComposeFields): PublishedPort[] {
  return service.parts('ports').map((port) => {
    port.ignore('mode', 'name', 'app_protocol')
    return {
      address: port.text('host_ip'),
      port: port.text('published')?.replace(/^0$/, '') || undefined,
      inside: Number(port.value('target')),
      protocol: port.text('protocol') ?? 'tcp',
    }
  })
}
