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

/** Closes the gate before a process starts. A mark that cannot be written, as on a full disk, does not prevent the start. */
export function closeGate(home: Home, { ports, container }: Launch): void {
  const mark = container?.compose ? admitClients : withholdClients
  for (const port of Object.values(ports)) ifReadable(() => mark(home, port))
}

export function openGate(home: Home, { ports }: Launch): void {
  for (const port of Object.values(ports)) ifReadable(() => admitClients(home, port))
}

/** Closes the gate as soon as a draining process stops listening. Otherwise Caddy would retry requests until its successor listens. */
export async function closeGateDuring<Result>(home: Home, run: Run, drain: Promise<Result>): Promise<Result> {
  const { launch } = run
  if (launch === undefined || launch.container?.compose) return drain
  const routed = ifReadable(() => readDesiredSets(home).flatMap(routesOf).flatMap(upstreamPortsOf)) ?? []
  const port = Object.values(launch.ports).find((own) => routed.some((one) => dialledPort(home, one) === own))
  if (port === undefined) return drain
  const drained = drain.then(
    () => true,
    () => true,
  )
  let isClosed = false
  while (!isClosed) isClosed = await Promise.race([drained, delay(pollMs).then(() => refusesConnections(port))])
  closeGate(home, launch)
  return drain
}
