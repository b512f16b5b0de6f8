import type { IncomingMessage } from 'node:http'
import { BlockList, isIPv6 } from 'node:net'

/** Returns what limits count by: the address of a client, or the network of an IPv6 client, which has 2^64 addresses. */
export function clientOf(address: string): string {
  if (address.startsWith('::ffff:')) return address.slice('::ffff:'.length)
  if (!address.includes(':')) return address
  const groups = address.split('::', 1)[0]?.split(':') ?? []
  return [...groups, '0', '0', '0', '0'].slice(0, 4).join(':')
}

/** Returns what each client has of something that all share, the client with the most first. */
export function sharesOf<Item extends { readonly client: string }>(items: Iterable<Item>): readonly Item[][] {
  return [...Map.groupBy(items, (item) => item.client).values()].toSorted((a, b) => b.length - a.length)
}

/** Returns a function that finds the address of a client behind proxies. Only those listed, as addresses or subnets, are believed. */
export function createAddressReader(trustedProxies: readonly string[]) {
  const trusted = new BlockList()
  for (const proxy of trustedProxies) {
    const [address = '', bits] = proxy.split('/')
    const family = isIPv6(address) ? 'ipv6' : 'ipv4'
    if (bits === undefined) trusted.addAddress(address, family)
    else trusted.addSubnet(address, Number(bits), family)
  }
  const isTrusted = (address: string) => trusted.check(address, isIPv6(address) ? 'ipv6' : 'ipv4')
  const addressOf = ({ socket, headers }: IncomingMessage): string => {
    const { remoteAddress = '' } = socket
    const forwarded = headers['x-forwarded-for']
    if (trustedProxies.length === 0 || forwarded === undefined || !isTrusted(remoteAddress)) return remoteAddress
    // Each proxy appends the address that it was called from, so the first one from the right that is no proxy is the client.
    const addresses = String(forwarded)
      .split(',')
      .map((address) => address.trim())
    return addresses.findLast((address) => !isTrusted(address)) ?? addresses[0] ?? remoteAddress
  }
  return { isTrusted, addressOf }
}

export type RateLimiter = ReturnType<typeof createRateLimiter>

/**
 * Limits the request rate of each client by a token bucket, with a burst of one second's worth.
 *
 * A cost above the burst is taken from a full bucket, which is then in debt, so that a large batch is delayed and not
 * refused for ever.
 */
export function createRateLimiter(options: {
  readonly perSecond: number
  /** Milliseconds of a monotonic clock. */
  readonly now?: () => number
  /** Maximum number of clients that are tracked. */
  readonly maxClients?: number
}) {
  const { perSecond, now = () => performance.now(), maxClients = 10_000 } = options
  const buckets = new Map<string, { tokens: number; atMs: number }>()
  return {
    /** Takes `cost` from the budget of `client`, or returns the milliseconds until that much is available. */
    take(client: string, cost = 1): { allowed: true } | { allowed: false; retryAfterMs: number } {
      const atMs = now()
      const last = buckets.get(client) ?? { tokens: perSecond, atMs }
      const tokens = Math.min(perSecond, last.tokens + ((atMs - last.atMs) * perSecond) / 1000)
      const needed = Math.min(cost, perSecond)
      const allowed = tokens >= needed
      // Reinserted, so that the map stays in order of last use.
      buckets.delete(client)
      buckets.set(client, { tokens: allowed ? tokens - cost : tokens, atMs })
      if (buckets.size > maxClients) {
        const [idlest] = buckets.keys()
        if (idlest !== undefined) buckets.delete(idlest)
      }
      return allowed ? { allowed } : { allowed, retryAfterMs: Math.ceil(((needed - tokens) * 1000) / perSecond) }
    },
  }
}
