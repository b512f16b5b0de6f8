/** This is the data directory of Caddy, which lies beside those of the other replicas. */
export const caddyData = '{env.XDG_DATA_HOME}'

/** The directory in which Caddy finds the marks of the supervisor. */
export const markDirectory = `${caddyData}/../../status`

/** Returns the port of an upstream, which is an address or a variable whose name ends with the port. */
export function upstreamPort(dial: string): number {
  return Number(/(\d+)\}?$/.exec(dial)?.[1])
}

export function upstreamVariable(address: string): string {
  return `upstream_${upstreamPort(address)}`
}

/**
 * Returns the upstreams of a proxy, and the handlers that put a good address in the place of each other one, because Caddy cannot
 * drop an upstream without a reload. `matcherOf` returns the condition under which an address is good.
 */
export function substitutedUpstreams(
  addresses: readonly string[],
  matcherOf: (address: string, index: number) => object,
): { readonly handlers: readonly object[]; readonly dials: readonly string[] } {
  const forGoodReplicas = (variables: (address: string) => readonly string[]) =>
    addresses.map((address, index) => ({
      match: [matcherOf(address, index)],
      handle: [{ handler: 'vars', ...Object.fromEntries(variables(address).map((name) => [name, address])) }],
    }))
  const routes = [
    { handle: [{ handler: 'vars', ...Object.fromEntries(addresses.map((one) => [upstreamVariable(one), one])) }] },
    ...forGoodReplicas(() => addresses.map(upstreamVariable)),
    ...forGoodReplicas((address) => [upstreamVariable(address)]),
  ]
  return {
    handlers: [{ handler: 'subroute', routes }],
    dials: addresses.map((one) => `{http.vars.${upstreamVariable(one)}}`),
  }
}
