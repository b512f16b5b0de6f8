import { isPrivateIp } from '@libp2p/utils'

/** Returns the public IP address in a multiaddress; `undefined` for private addresses and names. */
export function publicIp(address: string): string | undefined {
  const [, protocol, ip = ''] = address.split('/')
  return (protocol === 'ip4' || protocol === 'ip6') && isPrivateIp(ip) === false ? ip : undefined
}

/** Returns the public subnet of a multiaddress: /24 of IPv4, /48 of IPv6. */
export function publicSubnet(address: string): string | undefined {
  const ip = publicIp(address)
  if (ip === undefined) return undefined
  if (ip.includes('.')) return ip.split('.').slice(0, 3).join('.')
  const [start = ''] = ip.split('::')
  const groups = start.split(':')
  return [0, 1, 2].map((index) => Number.parseInt(groups[index] || '0', 16).toString(16)).join(':')
}

/** Returns the maximum number of peers from one public subnet, so that its owner cannot occupy all connections. */
export function maxPeersOfSubnet(maxPeers: number): number {
  return Math.max(2, Math.ceil(maxPeers / 4))
}
