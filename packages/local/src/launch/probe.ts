import { once } from 'node:events'
import { connect } from 'node:net'
import { describeError, systemCode } from '@windlass/errors/describe-error'
import { failureReasons } from '@windlass/interfaces/health'
import { type LoopbackReply, loopbackRequest, onLoopback } from '../processes/loopback-request.ts'
import type { ProcessProbe } from '../state/desired-set.ts'

/** The result of one probe; `silent` if there was no answer to judge. */
export type ProbeResult = { readonly state: 'pass' } | { readonly state: 'fail' | 'silent'; readonly detail: string }

/** Django, Rails and Vite respond like this to a host that they do not know. */
const refusedHostStatuses = [400, 403, 421]

/** Probes a process once; rejects only when `signal` aborts. */
export async function probe(options: {
  readonly probe: ProcessProbe
  readonly ports: Readonly<Record<string, number>>
  readonly timeoutMs: number
  /** Hides the secrets in an answer that is quoted. */
  readonly mask?: ((text: string) => string) | undefined
  readonly signal: AbortSignal
}): Promise<ProbeResult> {
  const { path, protocol, port: portName } = options.probe
  const port = options.ports[portName]
  if (port === undefined)
    return { state: 'fail', detail: `The probe ${path} uses the port ${portName}, which does not exist.` }
  const timeout = AbortSignal.timeout(options.timeoutMs)
  try {
    const signal = AbortSignal.any([options.signal, timeout])
    if (protocol === 'postgres') return await probePostgres(port, signal)
    if (path === '') return await onLoopback((host) => probeConnection(host, port, signal))
    return judge({ path, port }, await loopbackRequest({ port, method: 'GET', path, signal }), options.mask)
  } catch (error) {
    options.signal.throwIfAborted()
    const failure = systemCode(error) === 'ECONNREFUSED' ? 'connection refused' : describeError(error).message
    const why = timeout.aborted ? `no response within ${options.timeoutMs} ms` : failure
    return { state: 'silent', detail: `${path || 'a connection'} on port ${port} (${portName}): ${why}` }
  }
}

/** A connection that stays open for a moment: the ports of a container accept some before its program listens. */
const openMs = 100

function probeConnection(host: string, port: number, signal: AbortSignal): Promise<ProbeResult> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port, host, signal })
    const end = (result: ProbeResult) => {
      resolve(result)
      socket.destroy()
    }
    socket.on('error', reject)
    socket.on('end', () => end({ state: 'fail', detail: `port ${port} accepts no connections yet` })).resume()
    socket.on('connect', () => setTimeout(end, openMs, { state: 'pass' }))
  })
}

/** Sends a startup message. Like `pg_isready`, it accepts every answer except the error `cannot_connect_now`. */
async function probePostgres(port: number, signal: AbortSignal): Promise<ProbeResult> {
  const parameters = Buffer.from('user\0postgres\0\0')
  const header = Buffer.alloc(8)
  header.writeInt32BE(header.length + parameters.length)
  const protocolVersion = 3
  header.writeInt16BE(protocolVersion, 4)
  const socket = connect({ port, host: '127.0.0.1', signal })
  socket.write(Buffer.concat([header, parameters]))
  for await (const chunk of socket) {
    const answer = String(chunk)
    if (!/^[RE]\0/.test(answer)) break
    const fields = answer.split('\0')
    if (!fields.includes('C57P03')) return { state: 'pass' }
    const reason = fields.findLast((field) => field.startsWith('M'))?.slice(1)
    return { state: 'fail', detail: `PostgreSQL accepts no connections: ${reason}` }
  }
  return { state: 'fail', detail: `port ${port} does not answer like PostgreSQL` }
}

/** Whether nothing listens on a port of the address that Caddy dials. */
export async function refusesConnections(port: number): Promise<boolean> {
  const socket = connect({ port, host: '127.0.0.1' })
  return once(socket, 'connect')
    .then(
      () => false,
      () => true,
    )
    .finally(() => socket.destroy())
}

function judge(
  { path, port }: { readonly path: string; readonly port: number },
  reply: LoopbackReply,
  mask = (text: string) => text,
): ProbeResult {
  // As on Kubernetes, a redirect passes.
  if (reply.status >= 200 && reply.status < 400) return { state: 'pass' }
  const reasons = failureReasons(reply.body)
  if (reasons !== undefined) return { state: 'fail', detail: mask(reasons) }
  // The answer is masked first, because the rest of a secret that was cut would not be recognised.
  const quoted = reply.body && `: ${mask(reply.body).slice(0, 200)}`
  const host = refusedHostStatuses.includes(reply.status) ? ` to the host 127.0.0.1:${port}, which it must accept` : ''
  return { state: 'fail', detail: `${path} answers ${reply.status}${host}${quoted}` }
}
