import type { Component, ComponentOf } from '../component.ts'
import { speaksEthereum } from '../components/custom-chain.ts'
import type { NodeRoute } from '../resolved-checks.ts'

type Components = Readonly<Record<string, Component>>

/** Nodes serve these paths beside JSON-RPC, on the same port. */
const restPath = /^\/(health|ready|live|metrics|graphql)/

/** Lists the routes through which clients send JSON-RPC to a chain. */
export function nodeRoutesOf(components: Components, name: string): readonly NodeRoute[] {
  const chain = components[name]
  const method = chain?.kind === 'chain' ? harmlessMethodOf(chain) : undefined
  if (method === undefined) return []
  // CometBFT serves each of its methods at a path of its own too.
  const isRpc = (path: string) => path === '/' || (method === 'eth_chainId' && !restPath.test(path))
  return Object.values(components).flatMap((ingress) =>
    ingress.kind !== 'ingress'
      ? []
      : ingress.routes
          .filter(({ component, port }) => component === name && port === 'rpc')
          .filter(({ path, stripPrefix }) => stripPrefix || isRpc(path))
          .map(({ path, stripPrefix }) => ({ host: ingress.host, path, stripPrefix, method })),
  )
}

/** Lists the routes to the WebSocket port of a chain. */
export function socketRoutesOf(components: Components, name: string): readonly Pick<NodeRoute, 'host' | 'path'>[] {
  if (components[name]?.kind !== 'chain') return []
  return Object.values(components)
    .flatMap((one) => (one.kind === 'ingress' ? one.routes.map((route) => ({ ...route, host: one.host })) : []))
    .filter(({ component, port }) => component === name && port === 'ws')
    .map(({ host, path }) => ({ host, path }))
}

function harmlessMethodOf({ facts }: ComponentOf<'chain'>): string | undefined {
  if (speaksEthereum(facts)) return 'eth_chainId'
  return (typeof facts === 'string' ? facts : facts?.preset) === 'cometbft' ? 'status' : undefined
}

/** Names the routes that pass a prefix on to nodes that expect JSON-RPC at `/`. */
export function unstrippedRouteWarnings(components: Components): readonly string[] {
  return Object.entries(components).flatMap(([name, chain]) =>
    nodeRoutesOf(components, name)
      .filter(({ path, stripPrefix }) => path !== '/' && !stripPrefix)
      // A node that serves the path has it in its settings, as with `--http.rpcprefix`.
      .filter(({ path }) => !JSON.stringify(chain).includes(`${path}"`))
      .map(({ host, path }) => {
        const isCertain = chain.kind === 'chain' && ['windlass', 'geth'].includes(chain.client)
        const reason = isCertain ? `cannot work: ${name} serves` : 'may not work: most nodes serve'
        return `The route ${host}${path} ${reason} JSON-RPC only at /. Add \`stripPrefix: true\` to it.`
      }),
  )
}
