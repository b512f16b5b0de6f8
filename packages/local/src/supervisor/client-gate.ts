import { setTimeout as delay } from 'node:timers/promises'
import { ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { refusesConnections } from '../launch/probe.ts'
import { admitClients, dialledPort, withholdClients } from '../state/caddy/port-marks.ts'
import { upstreamPortsOf } from '../state/caddy/upstream-gate.ts'
import { routesOf } from '../state/caddy/written-config.ts'
import { type Launch, readDesiredSets } from '../state/desired-set.ts'
import type { Run } from './run-process.ts'

/*
 * Keeps Caddy's clients from a process until it has been ready once. The containers of compose are exempt, because compose serves them
 * whatever their health check says.
 */

const pollMs = 20
/** Time for a request that has passed the gate to reach the process. */
const inFlightMs = 50
/** A process that still listens this long after its stop signal gets clients again. */
const lingerMs = 500

/** Closes the gate before a process starts. A mark that cannot be written, as on a full disk, does not prevent the start. */
export function closeGate(home: Home, { ports, container }: Launch): void {
  const mark = container?.compose ? admitClients : withholdClients
  for (const port of Object.values(ports)) ifReadable(() => mark(home, port))
}

export function openGate(home: Home, { ports }: Launch): void {
  for (const port of Object.values(ports)) ifReadable(() => admitClients(home, port))
}

/**
 * Drains a process, and closes the gate by the time it stops listening. Otherwise Caddy would retry a refused request until the
 * unready successor listens. Most programs stop listening at their stop signal, so the gate closes before that.
 */
export async function closeGateDuring<Result>(home: Home, run: Run, drain: () => Promise<Result>): Promise<Result> {
  const { launch } = run
  if (launch === undefined || launch.container?.compose) return drain()
  const routed = ifReadable(() => readDesiredSets(home).flatMap(routesOf).flatMap(upstreamPortsOf)) ?? []
  const port = Object.values(launch.ports).find((own) => routed.some((one) => dialledPort(home, one) === own))
  if (port === undefined) return drain()
  closeGate(home, launch)
  await delay(inFlightMs)
  const draining = drain()
  const drained = draining.then(
    () => true,
    () => true,
  )
  const isClosedAfter = (ms: number) => Promise.race([drained, delay(ms).then(() => refusesConnections(port))])
  let isClosed = await isClosedAfter(lingerMs)
  if (!isClosed && run.wasReady) openGate(home, launch)
  while (!isClosed) isClosed = await isClosedAfter(pollMs)
  closeGate(home, launch)
  return draining
}
