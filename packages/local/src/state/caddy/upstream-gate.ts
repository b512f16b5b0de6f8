import { portStride } from '@windlass/interfaces/quantities'
import { markDirectory, upstreamPort } from '@windlass/target/caddy-upstreams'
import type { CaddyRoute } from './caddy-route.ts'
import { movedMark, startingMark } from './port-marks.ts'

const gateGroup = 'windlass-gate'
const portVariable = /\{http\.vars\.port_(\d+)\}/

/** A request waits as long for a replica to become ready as Caddy retries a refused connection: 20 times 250 ms. */
const pauses = 20

/** Caddy has no handler that waits. This one retries a socket that does not exist, without the body, and ignores the error. */
const pause = {
  handler: 'subroute',
  routes: [
    {
      handle: [
        {
          handler: 'reverse_proxy',
          rewrite: { method: 'GET' },
          upstreams: [{ dial: 'unix/none.sock' }],
          load_balancing: { try_duration: '250ms', try_interval: '250ms' },
        },
      ],
    },
  ],
  errors: {},
}

const marked = (mark: string) => ({ file: { root: markDirectory, try_files: [mark] } })

export function upstreamPortsOf({ handle }: CaddyRoute): readonly number[] {
  return (handle.at(-1)?.upstreams ?? []).map(({ dial }) => upstreamPort(dial))
}

/** Lets a route follow the marks of its ports: it moves to the spare slot of a single replica, and waits while none has been ready. */
export function withUpstreamGate(route: CaddyRoute): CaddyRoute {
  const ports = upstreamPortsOf(route)
  const [port] = ports
  if (port === undefined) return route
  if (ports.length > 1) return withGate(route, [waitWhileStarting(ports)])
  const variable = `port_${port}`
  const chosenPort = `{http.vars.${variable}}`
  const choose = (number: number) => [{ handler: 'vars', [variable]: String(number) }]
  const steps = [
    { handle: choose(port) },
    { match: [marked(movedMark(port))], handle: choose(port + portStride) },
    waitWhileStarting([chosenPort]),
  ]
  return mapDials(withGate(route, steps), (dial) => dial.replace(/\d+$/, chosenPort))
}

function waitWhileStarting(ports: readonly (number | string)[]): object {
  const match = [{ not: ports.map((port) => ({ not: [marked(startingMark(port))] })) }]
  const routes = [
    ...Array.from({ length: pauses }, () => ({ match, handle: [pause] })),
    { match, handle: [{ handler: 'static_response', status_code: 502 }] },
  ]
  return { group: gateGroup, match, handle: [{ handler: 'subroute', routes }] }
}

function withGate(route: CaddyRoute, routes: readonly object[]): CaddyRoute {
  return { ...route, handle: [{ handler: 'subroute', routes }, ...route.handle] }
}

export function withoutUpstreamGate(route: CaddyRoute): CaddyRoute {
  const handle = route.handle.filter((handler) => !JSON.stringify(handler).includes(`"group":"${gateGroup}"`))
  return mapDials({ ...route, handle }, (dial) => dial.replace(portVariable, '$1'))
}

function mapDials(route: CaddyRoute, change: (dial: string) => string): CaddyRoute {
  const handle = route.handle.map((handler) =>
    handler.upstreams
      ? { ...handler, upstreams: handler.upstreams.map(({ dial }) => ({ dial: change(dial) })) }
      : handler,
  )
  return { ...route, handle }
}
