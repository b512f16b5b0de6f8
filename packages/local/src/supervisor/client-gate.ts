import { setTimeout as delay } from 'node:timers/promises'
import { mayFail } from '@windlass/errors/may-fail'
import { ifReadable } from '../files/file-facts.ts'
import type { Home } from '../files/home.ts'
import { refusesConnections } from '../launch/probe.ts'
import { admitClients, areClientsWithheld, dialledPort, withholdClients } from '../state/caddy/port-marks.ts'
import { upstreamPortsOf } from '../state/caddy/upstream-gate.ts'
import { routesOf } from '../state/caddy/written-config.ts'
import { type Launch, readDesiredSets } from '../state/desired-set.ts'
import { isLocked } from '../state/lease-holder.ts'
import { readStartRules } from '../state/start-rules.ts'
import type { Run } from './run.ts'
import type { HealthFinding } from './watch-health.ts'

/*
 * Keeps Caddy's clients from a process until it has been ready once, but usually only briefly: a service that is not ready is better
 * than none. The containers of compose are exempt, because compose serves them whatever their health check says.
 */

const pollMs = 20
/** Time for a request that has passed the gate to reach the process. */
const inFlightMs = 50
/** A process that still listens this long after its stop signal gets clients again. */
const lingerMs = 500
/** The gate opens just before the first request that waits at it gives up. */
const holdMs = 4_500
const reviewMs = 1_000

/** Closes the gate before a process starts. A mark that cannot be written, as on a full disk, does not prevent the start. */
export function closeGate(home: Home, { ports, container }: Launch): void {
  const mark = container?.compose ? admitClients : withholdClients
  for (const port of Object.values(ports)) ifReadable(() => mark(home, port))
}

export function openGate(home: Home, { ports }: Launch): void {
  for (const port of Object.values(ports)) ifReadable(() => admitClients(home, port))
}

interface HeldReplica {
  readonly setId: string
  /** When the previous process of the replica ended; 0 if there was none. */
  readonly lastExitMs: number
}

/**
 * Opens the gate for a process that stays unready, unless its clients must wait longer; `run.hold` then says why. Caddy still
 * prefers a ready replica. Returns when the gate is open, or the run's watch ends.
 */
export async function limitHold(home: Home, run: Run, { setId, lastExitMs }: HeldReplica): Promise<void> {
  const { launch } = run
  const { signal } = run.watch
  const heldMs = Date.now() - lastExitMs
  const pause = (ms: number) => delay(ms, true, { signal }).catch(mayFail({ fallback: false }))
  // After a crash, clients have waited since the end of the process.
  if (launch === undefined || !(await pause(heldMs < holdMs ? holdMs - heldMs : holdMs)) || run.wasReady) return
  const isRouted = routedPort(home, launch) !== undefined
  do {
    if (!Object.values(launch.ports).some((port) => areClientsWithheld(home, port))) break
    const reason = ifReadable(() => reasonToHold(home, setId))
    if (reason === undefined) openGate(home, launch)
    run.hold = isRouted ? reason : undefined
  } while (await pause(reviewMs))
  run.hold = undefined
}

function reasonToHold(home: Home, setId: string): string | undefined {
  if (!readStartRules(home)[setId]?.isRestartable) return 'it is a node, signs, or may be migrating'
  return isLocked(home) ? 'a command is at work' : undefined
}

/** Adds to the finding of an unready process that its clients are held back, if they are. */
export function withHold(finding: HealthFinding, { hold }: Run): HealthFinding {
  if (hold === undefined || finding.state === 'ready') return finding
  return { ...finding, detail: `${finding.detail}; it gets no clients until it is ready, because ${hold}` }
}

/** Returns a port of a process to which Caddy sends clients. */
function routedPort(home: Home, { ports }: Launch): number | undefined {
  const routed = ifReadable(() => readDesiredSets(home).flatMap(routesOf).flatMap(upstreamPortsOf)) ?? []
  return Object.values(ports).find((own) => routed.some((one) => dialledPort(home, one) === own))
}

/**
 * Drains a process, and closes the gate by the time it stops listening. Otherwise Caddy would retry a refused request until the
 * unready successor listens. Most programs stop listening at their stop signal, so the gate closes before that.
 */
export async function closeGateDuring<Result>(home: Home, run: Run, drain: () => Promise<Result>): Promise<Result> {
  const { launch } = run
  if (launch === undefined || launch.container?.compose) return drain()
  const port = routedPort(home, launch)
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
