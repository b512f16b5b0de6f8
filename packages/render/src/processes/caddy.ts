import { configFileVariable, variableOfKey } from '@windlass/interfaces/process-environment'
import type { Component, ComponentOf } from '@windlass/stack/component'
import { originalNameOf } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import type { ProcessSet } from '@windlass/target/process-set'
import { ingressAdminSocket } from '@windlass/target/process-set'
import { judgedUpstreams, oneVersionHandler, upstreamsOf } from './caddy-upstreams.ts'
import { loopback, processSet } from './process-set.ts'

type Ingress = ComponentOf<'ingress'>

function ingressesOf(components: Stack['components']): readonly (readonly [string, Ingress])[] {
  return Object.entries(components).flatMap(([name, one]) => (one.kind === 'ingress' ? [[name, one] as const] : []))
}

/** One Caddy serves every ingress. It runs as the first of them, and waits for what all of them need. */
export function withOneIngress(stack: Stack): Stack {
  const all = ingressesOf(stack.components)
  const [first] = all
  if (first === undefined) return stack
  const needs = [...new Set(all.flatMap(([, { needs }]) => needs))].filter((name) => name !== first[0])
  const behind = Object.entries(stack.components).map(([name, component]) => {
    const ingresses = all.map(([, one]) => one).filter(({ routes }) => routes.some((route) => route.component === name))
    return [name, name === first[0] ? { ...first[1], needs } : behindProxy(component, ingresses)]
  })
  return { ...stack, components: Object.fromEntries(behind) }
}

/** Windlass's own programs trust callers on loopback, and Caddy is one. */
function behindProxy(component: Component, ingresses: readonly Ingress[]): Component {
  if (ingresses.length === 0) return component
  const hostsWith = (others: readonly string[] = []) => [...new Set([...others, ...ingresses.map(({ host }) => host)])]
  if (component.kind === 'detector')
    return { ...component, config: { ...component.config, allowedHosts: hostsWith(component.config.allowedHosts) } }
  if (component.kind !== 'chain' || component.client !== 'windlass') return component
  const { config } = component
  const limits = [config, ...ingresses].flatMap(({ rateLimitPerSecond }) => rateLimitPerSecond ?? [])
  const settings = {
    isBehindProxy: true,
    allowedHosts: hostsWith(config.allowedHosts),
    allowedOrigins: [...new Set([...(config.allowedOrigins ?? []), ...ingresses.flatMap(({ origins }) => origins)])],
    trustedProxies: [...new Set([...(config.trustedProxies ?? []), loopback])],
    rateLimitPerSecond: Math.min(...limits),
  }
  return { ...component, config: { ...config, ...settings } }
}

/** The Caddy of a stack, if `name` is the ingress that it runs as. Its configuration file is Caddy's own JSON. */
export function caddyProcesses(name: string, components: Stack['components']): ProcessSet | undefined {
  const all = ingressesOf(components).map(([, one]) => one)
  if (ingressesOf(components)[0]?.[0] !== name) return undefined
  const { address = '', http = 80, https = 443 } = all[0]?.listen ?? {}
  const [secure, plain] = [all.filter(({ tls }) => tls), all.filter(({ tls }) => !tls)]
  const serverOf = (port: number, ingresses: readonly Ingress[]) =>
    ingresses.length === 0
      ? undefined
      : {
          listen: [`${address.includes(':') ? `[${address}]` : address}:${port}`],
          // Caddy answers a request that no route takes with 200.
          routes: [
            ...ingresses.flatMap((one) => routesOf(one, components)),
            { handle: [{ handler: 'static_response', status_code: 404 }] },
          ],
          read_header_timeout: '10s',
        }
  const reloads = all.some(({ graceful }) => graceful)
  const admin = reloads ? { listen: `unix/${ingressAdminSocket}`, origins: ['localhost'] } : { disabled: true }
  const config = {
    admin: { ...admin, config: { persist: false } },
    apps: {
      http: {
        http_port: http,
        https_port: https,
        grace_period: '5s',
        servers: { secure: serverOf(https, secure), plain: serverOf(http, plain) },
      },
      tls: { automation: { policies: secure.map(policyOf) } },
    },
  }
  const dataDirectory = `$(${variableOfKey('dataDir')})`
  const isReachable = ['', '0.0.0.0', loopback].includes(address)
  return processSet({
    name: originalNameOf({ components }, name),
    component: { image: 'caddy', env: { XDG_DATA_HOME: dataDirectory, XDG_CONFIG_HOME: dataDirectory }, secrets: {} },
    args: ['run', '--config', `$(${configFileVariable})`],
    config: JSON.parse(JSON.stringify(config)),
    replicas: 1,
    ports: !isReachable ? {} : secure.length > 0 ? { https, http } : { http },
  })
}

function policyOf({ host, tls }: Ingress): object {
  const { directory: ca, email, roots } = tls && 'acme' in tls ? tls.acme : {}
  return { subjects: [host], issuers: [{ module: 'acme', ca, email, trusted_roots_pem_files: roots && [roots] }] }
}

const policies = {
  'round-robin': 'round_robin',
  ewma: 'least_conn',
  sticky: 'ip_hash',
  'client-address': 'ip_hash',
} as const

/** An orderly server ends only once its idle connections are closed. The number of those is Caddy's default. */
const shortKeepAlive = { protocol: 'http', keep_alive: { idle_timeout: '1s', max_idle_conns_per_host: 32 } }

/** The longest path first. A replica that refuses a connection is passed over, so that a rolling update loses no request. */
function routesOf(
  { host, routes, balancing, origins, healthChecks, graceful }: Ingress,
  components: Stack['components'],
): readonly object[] {
  return routes
    .toSorted((a, b) => b.path.length - a.path.length)
    .flatMap((route) => {
      const component = components[route.component]
      if (component === undefined) return []
      const upstreams = upstreamsOf(route, components)
      const { addresses, isClient } = upstreams
      const isChecked = healthChecks && addresses.length > 1
      const { handlers, dials } = isChecked ? judgedUpstreams(upstreams) : { handlers: [], dials: addresses }
      // Caddy remembers a failure by variable, which may name a good replica by then. Round robin tries the next one anyway.
      const remembersFailures = isChecked && !(graceful && balancing === 'round-robin')
      const proxy = {
        handler: 'reverse_proxy',
        upstreams: dials.map((dial) => ({ dial })),
        health_checks: remembersFailures ? { passive: { fail_duration: '1s' } } : undefined,
        load_balancing: { selection_policy: { policy: policies[balancing] }, try_duration: '5s' },
        headers: isClient ? { request: { set: { Host: ['localhost'] } } } : undefined,
        transport: graceful ? shortKeepAlive : undefined,
      }
      const pinned = graceful && isChecked && component.kind === 'service' ? [oneVersionHandler(upstreams, proxy)] : []
      const prefix = route.path.replace(/\/$/, '')
      const match = { host: [host], path: [...(prefix === '' ? [] : [prefix]), `${prefix}/*`] }
      const stripped = route.stripPrefix && prefix !== '' ? [{ handler: 'rewrite', strip_path_prefix: prefix }] : []
      const answersItself = component.kind === 'chain' && !isClient
      return [
        ...(answersItself ? [] : corsRoutes(match, origins)),
        { match: [match], handle: [...handlers, ...stripped, ...pinned, proxy], terminal: true },
      ]
    })
}

function corsRoutes(match: object, origins: readonly string[]): readonly object[] {
  if (origins.length === 0) return []
  const patterns = origins.map((origin) =>
    origin.replaceAll(/[.+[\]]/g, '\\$&').replaceAll('*', origin === '*' ? '.*' : '[^/]*'),
  )
  const fromOrigin = { ...match, header_regexp: { Origin: { pattern: `^(${patterns.join('|')})$` } } }
  const set = {
    'Access-Control-Allow-Origin': ['{http.request.header.Origin}'],
    'Access-Control-Allow-Methods': ['GET, POST, PUT, PATCH, DELETE'],
    'Access-Control-Allow-Headers': ['Authorization, Content-Type, X-API-Key'],
    Vary: ['Origin'],
  }
  return [
    { match: [fromOrigin], handle: [{ handler: 'headers', response: { set, deferred: true } }] },
    {
      match: [{ ...fromOrigin, method: ['OPTIONS'] }],
      handle: [{ handler: 'static_response', status_code: 204 }],
      terminal: true,
    },
  ]
}
