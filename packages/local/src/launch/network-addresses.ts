import { isIPv4 } from 'node:net'
import { jsonIn } from '@windlass/interfaces/json-text'
import { z } from 'zod'
import { composeLabels } from '../compose/engine-containers.ts'
import { askRuntimeLater } from '../processes/container-runtime.ts'
import type { Container } from '../processes/containers.ts'

/* Reads and occupies the IPv4 addresses of container networks. An address is a 32-bit number here. */

export interface AddressPool {
  /** Docker assigns the lowest free address from this one on. */
  readonly first: number
  readonly used: ReadonlySet<number>
  readonly hasContainers: boolean
}

const subnetSchema = z.object({
  Subnet: z.string(),
  IPRange: z.string().optional(),
  Gateway: z.string().optional(),
  AuxiliaryAddresses: z.record(z.string(), z.string()).optional(),
})

const bridgeSchema = z.object({
  Driver: z.literal('bridge'),
  IPAM: z.object({ Config: z.array(subnetSchema) }),
  Containers: z.record(z.string(), z.object({ IPv4Address: z.string() })),
})

const endpointsSchema = z.record(z.string(), z.object({ IPAddress: z.string() }))

/** A placeholder ends by itself after this time, in case its supervisor was killed. */
const placeholderSeconds = 120

function parseAddress(text = ''): number | undefined {
  const [address = ''] = text.split('/')
  return isIPv4(address) ? address.split('.').reduce((sum, part) => sum * 256 + Number(part), 0) : undefined
}

/** Reads the addresses of a bridge network of Docker. Returns `undefined` for any other network. */
export async function readAddressPool(network: string): Promise<AddressPool | undefined> {
  const response = await askRuntimeLater('docker', ['network', 'inspect', '--format={{json .}}', network])
  const bridge = bridgeSchema.safeParse(jsonIn(response ?? '')).data
  const subnet = bridge?.IPAM.Config.find(({ Subnet }) => parseAddress(Subnet) !== undefined)
  if (bridge === undefined || subnet === undefined) return undefined
  const first = Math.max((parseAddress(subnet.Subnet) ?? 0) + 1, parseAddress(subnet.IPRange) ?? 0)
  const ofContainers = Object.values(bridge.Containers).map(({ IPv4Address }) => IPv4Address)
  const assigned = [...ofContainers, ...Object.values(subnet.AuxiliaryAddresses ?? {})]
  const used = new Set([parseAddress(subnet.Gateway) ?? first, ...assigned.flatMap((one) => parseAddress(one) ?? [])])
  return { first, used, hasContainers: ofContainers.length > 0 }
}

/** Reads the addresses of a container, by network. It has none unless it runs. */
export async function readAddresses({ runtime, name }: Container): Promise<ReadonlyMap<string, number>> {
  const format = '--format={{json .NetworkSettings.Networks}}'
  const response = await askRuntimeLater(runtime, ['container', 'inspect', format, name])
  const addresses = new Map<string, number>()
  for (const [network, { IPAddress }] of Object.entries(endpointsSchema.safeParse(jsonIn(response ?? '')).data ?? {})) {
    const address = parseAddress(IPAddress)
    if (address !== undefined) addresses.set(network, address)
  }
  return addresses
}

/** Occupies the lowest free address of a network. Returns the ID of the placeholder, or `undefined` if no image has `sleep`. */
export async function startPlaceholder(network: string, images: Iterable<string>): Promise<string | undefined> {
  const options = [
    ...['--detach', '--rm', '--pull=never', '--read-only', '--cap-drop=ALL', '--no-healthcheck'],
    // An image that compose has built would pass its project on to the container.
    `--label=${composeLabels.project}=`,
    `--network=${network}`,
    '--entrypoint=sleep',
  ]
  for (const image of images) {
    const id = await askRuntimeLater('docker', ['run', ...options, image, String(placeholderSeconds)])
    if (id) return id
  }
  return undefined
}

export async function removePlaceholders(ids: readonly string[]): Promise<void> {
  if (ids.length > 0) await askRuntimeLater('docker', ['rm', '--force', '--volumes', ...ids])
}
