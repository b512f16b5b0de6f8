import type { ForwardEvent, ForwardOptions } from '@windlass/cluster/forward-port'
import { mayFail } from '@windlass/errors/may-fail'
import { findWorkload } from '@windlass/target/workload-names'
import { type CommandContext, type CommandResult, done, usageError } from '../command.ts'
import { openRunningTarget, type RunningFlags } from '../load/running-release.ts'
import type { OpenedTarget } from '../target/opened-target.ts'

/** Forwards a port of this host to a replica until Ctrl-C; with `--json` each event is a document. */
export async function portForward(
  options: RunningFlags & { readonly replica: string; readonly port: string },
  context: CommandContext,
): Promise<CommandResult> {
  const wanted = parseForwarded(options)
  await using target = await openRunningTarget(options, context, 'port-forward', options.replica, options.port)
  const unwanted = AbortSignal.any([context.interruption.drain, context.terminal.stdout.abandoned])
  if (target.forward === undefined) return await ownAddress(wanted, target, unwanted)
  try {
    const chosen = await withWorkload(wanted, target, unwanted)
    for await (const event of target.forward({ ...chosen, signal: unwanted })) printEvent(event, chosen, context)
  } catch (error) {
    // Ctrl-C is the normal way to stop.
    if (!unwanted.aborted) throw error
  }
  return done(undefined)
}

/** Resolves `api`, `api/POD` and `deployment/api`, if `api` is a workload. */
async function withWorkload(wanted: ForwardedPort, target: OpenedTarget, signal: AbortSignal): Promise<ForwardedPort> {
  // A user who may forward ports need not have the right to read the whole release.
  const { resources } = await target.observe({ isQuick: true, signal }).catch(mayFail({ fallback: { resources: [] } }))
  const withKind = findWorkload(`${wanted.component}/${wanted.replica}`, resources)
  const workload = withKind ?? findWorkload(wanted.component, resources)
  if (workload === undefined) return wanted
  return { ...wanted, component: workload.component, workload, replica: withKind ? undefined : wanted.replica }
}

function printEvent(event: ForwardEvent, { component, port }: ForwardedPort, context: CommandContext): void {
  const { stdout } = context.terminal
  if (context.format === 'json') stdout.write(`${JSON.stringify({ component, ...event })}\n`)
  else if (event.kind === 'ready') {
    const { probe } = event
    const proof = probe.kind === 'http' ? `${probe.path} answers ${probe.status}` : 'it accepts connections'
    const named = port === String(event.port) ? port : `${event.port} (${port})`
    stdout.write(`${event.address} → ${event.replica} port ${named}: ${proof}; press Ctrl-C to stop\n`)
  } else context.terminal.stderr.write(`${event.reason}\n`)
}

/** Address of a replica on this host, which needs no forwarding. Throws `WINDLASS_USAGE`. */
async function ownAddress(wanted: ForwardedPort, target: OpenedTarget, signal: AbortSignal): Promise<CommandResult> {
  const { component, replica, port, localPort } = wanted
  const { resources } = await target.observe({ signal })
  const replicas = resources.filter((resource) => resource.component === component).flatMap(({ replicas }) => replicas)
  const found = replicas.find(
    ({ name, ordinal, readiness }) =>
      replica === name || replica === String(ordinal) || (replica === undefined && readiness.state === 'ready'),
  )
  if (found === undefined)
    throw usageError(
      `${component} has no ${replica === undefined ? 'ready replica' : `replica ${replica}`}.`,
      replicas.length === 0
        ? 'It is not running; `windlass status` lists all replicas.'
        : `Use one of: ${replicas.map(({ name }) => name).join(', ')}.`,
    )
  const address = Object.entries(found.addresses).find(([name, at]) => name === port || at.endsWith(`:${port}`))?.[1]
  if (address === undefined)
    throw usageError(
      `${found.name} has no port ${port}.`,
      `Its ports are ${Object.keys(found.addresses).join(', ') || 'none'}.`,
    )
  if (localPort !== undefined && localPort !== 0 && !address.endsWith(`:${localPort}`))
    throw usageError(
      `${found.name} listens on ${address}; ports on this machine are not forwarded.`,
      `Use ${address}, or omit ${localPort}:.`,
    )
  return done({ component, kind: 'own', replica: found.name, address, readiness: found.readiness }, [
    `${found.name} already listens on ${address} of this machine and is ${found.readiness.state}; nothing is forwarded`,
  ])
}

/** The parsed arguments of `port-forward`. */
type ForwardedPort = Omit<ForwardOptions, 'signal'>

const highestPort = 65_535

/** Parses `node`, `node/1` or `node/NAME`, and `rpc`, `8080:rpc` or `0:8546`. Throws `WINDLASS_USAGE`. */
export function parseForwarded(words: { readonly replica: string; readonly port: string }): ForwardedPort {
  const [component = '', replica, ...rest] = words.replica.split('/')
  if (component === '' || replica === '' || rest.length > 0)
    throw usageError(
      `\`${words.replica}\` is not a component or replica.`,
      'Use a component or one of its replicas: node, node/1.',
    )
  const at = words.port.lastIndexOf(':')
  const port = words.port.slice(at + 1)
  const local = words.port.slice(0, Math.max(at, 0))
  if (port === '' || (/^\d+$/.test(port) && !isPort(port)) || (at >= 0 && !isPort(local) && local !== '0'))
    throw usageError(
      `\`${words.port}\` is not a port.`,
      'Use a name or number, with a local port before it if that differs: rpc, 8080:rpc, 0:8546.',
    )
  return { component, port, replica, localPort: at >= 0 ? Number(local) : undefined }
}

function isPort(text: string): boolean {
  return /^\d{1,5}$/.test(text) && Number(text) > 0 && Number(text) <= highestPort
}
