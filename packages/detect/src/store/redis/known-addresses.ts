import { lookup } from 'node:dns/promises'
import { mayFail } from '@windlass/errors/may-fail'
import type { Redis } from 'ioredis'

const refreshMs = 5_000

interface Endpoint {
  readonly host: string
  readonly port: number
}

/**
 * Remembers the addresses of the hosts that Sentinels announce, so that a failover needs no DNS query. The machine of a lost
 * master may also have run a DNS server, and queries go unanswered until the cluster notices that.
 */
export class KnownAddresses {
  /** A host maps to itself until it has been resolved. */
  readonly #addresses = new Map<string, string>()
  #refreshedAtMs = Number.NEGATIVE_INFINITY
  #isRefreshing = false

  /** Translates `HOST:PORT`. The client keeps the result for a Sentinel, so it always has the newest address. */
  endpointOf(hostAndPort: string): Endpoint {
    const separator = hostAndPort.lastIndexOf(':')
    const host = hostAndPort.slice(0, separator)
    const addresses = this.#addresses
    this.#add(host)
    return {
      get host() {
        return addresses.get(host) ?? host
      },
      port: Number(hostAndPort.slice(separator + 1)),
    }
  }

  /** Resolves the announced hosts and the master's replicas, if that is due. A host keeps its address if the query fails. */
  async refresh(master: Pick<Redis, 'info'>): Promise<void> {
    if (this.#addresses.size === 0 || this.#isRefreshing || performance.now() - this.#refreshedAtMs < refreshMs) return
    this.#isRefreshing = true
    // The response never comes if the connection closes, so nothing waits for it.
    master.info('replication').then(
      (info) => this.#addReplicas(info),
      () => {},
    )
    for (const host of this.#addresses.keys()) {
      const found = await lookup(host, { order: 'ipv4first' }).catch(mayFail())
      if (found) this.#addresses.set(host, found.address)
    }
    this.#refreshedAtMs = performance.now()
    this.#isRefreshing = false
  }

  #addReplicas(info: string): void {
    for (const [, host = ''] of info.matchAll(/^slave\d+:ip=([^,]+)/gm)) this.#add(host)
  }

  #add(host: string): void {
    if (!this.#addresses.has(host)) this.#addresses.set(host, host)
  }
}
