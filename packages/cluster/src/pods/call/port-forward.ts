import { once } from 'node:events'
import { Duplex } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { CodedError } from '@windlass/errors/coded-error'
import type { WebSocket } from 'ws'
import type { Connection } from '../../api/connection.ts'
import { openChannels } from './channels.ts'

/** A port of a pod. */
export interface PodPort {
  readonly namespace: string
  readonly pod: string
  readonly port: number
}

/**
 * The first message of each channel contains the port. For a single port, channel 0 is the connection, and channel 1
 * reports why it failed.
 */
const dataChannel = 0
const errorChannel = 1

/**
 * Opens a connection to a port of a pod. The kubelet connects on the pod's own loopback, where no NetworkPolicy
 * applies.
 *
 * If nothing listens on the port, that is only reported later: the stream then ends with `CLUSTER_NOT_LISTENING`.
 * Throws the refusal of the API server, `CLUSTER_FORWARD_FAILED` if the connection fails, and the reason of `signal`.
 */
export async function openPortForward(
  connection: Connection,
  target: PodPort,
  signal: AbortSignal,
): Promise<PortForward> {
  const { namespace, pod, port } = target
  const request = { path: `/api/v1/namespaces/${namespace}/pods/${pod}/portforward`, query: `ports=${port}`, signal }
  return await openChannels(
    connection,
    request,
    (socket) => new PortForward(socket, target),
    (cause) => noWay(target, cause),
  )
}

/** The shortest wait for the refusal of a connection. */
const refusalMs = 1_000

/**
 * Checks that a port of a pod accepts connections. Throws what `openPortForward` throws, and `CLUSTER_NOT_LISTENING`.
 *
 * The kubelet reports a refused connection, but not an accepted one. On a busy cluster the report takes longer, and so
 * does opening the way to the pod: the wait depends on the time that this took.
 */
export async function checkListening(connection: Connection, target: PodPort, signal: AbortSignal): Promise<void> {
  const startMs = performance.now()
  const stream = await openPortForward(connection, target, signal)
  const stop = new AbortController()
  try {
    // What the server sends first is discarded.
    stream.resume()
    const closed = once(stream, 'close', { signal: stop.signal }).then(() => {
      throw new CodedError('CLUSTER_FORWARD_FAILED', `${target.pod} closed a connection to port ${target.port}.`, {
        hint: 'Check its logs, and whether this is the right port.',
      })
    })
    const waitMs = Math.max(refusalMs, 3 * (performance.now() - startMs))
    await Promise.race([closed, delay(waitMs, undefined, { signal: AbortSignal.any([signal, stop.signal]) })])
  } finally {
    stop.abort()
    stream.destroy()
  }
}

function noWay({ pod, port }: PodPort, cause: unknown): CodedError {
  return new CodedError('CLUSTER_FORWARD_FAILED', `Cannot forward port ${port} of ${pod}.`, {
    hint: 'Check the node of the pod, and whether the API server can reach its kubelet.',
    cause,
  })
}

/** A connection through a WebSocket. The protocol has no half-close: the end of one direction ends both. */
export class PortForward extends Duplex {
  readonly #socket: WebSocket
  readonly #opened = new Set<number>()
  readonly #errors: string[] = []

  constructor(socket: WebSocket, target: PodPort) {
    super({ allowHalfOpen: false })
    this.#socket = socket
    socket.on('message', (message: Buffer) => this.#take(message))
    socket.on('error', (error) => this.destroy(error))
    socket.on('close', () => {
      if (this.#errors.length > 0) this.destroy(notListening(target, this.#errors.join('')))
      else this.push(null)
    })
  }

  #take(message: Buffer): void {
    const channel = message[0] ?? 0
    if (!this.#opened.has(channel)) this.#opened.add(channel)
    else if (channel === errorChannel) this.#errors.push(message.toString('utf8', 1))
    else if (channel === dataChannel && !this.push(message.subarray(1))) this.#socket.pause()
  }

  override _read(): void {
    this.#socket.resume()
  }

  override _write(chunk: Buffer, _encoding: BufferEncoding, done: () => void): void {
    // A failed write also closes the socket, and the reason is reported there.
    this.#socket.send(Buffer.concat([Buffer.of(dataChannel), chunk]), () => done())
  }

  /** Called by HTTP agents, which expect a socket of the operating system. */
  ref(): this {
    return this
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#socket.terminate()
    done(error)
  }
}

function notListening({ pod, port }: PodPort, reported: string): CodedError {
  const refused = reported.includes('connection refused')
  const message = refused
    ? `${pod} does not listen on port ${port}.`
    : `Port ${port} of ${pod} was closed: ${reported.trim()}`
  return new CodedError(refused ? 'CLUSTER_NOT_LISTENING' : 'CLUSTER_FORWARD_FAILED', message, {
    hint: 'See its logs: it has not started, has exited, or listens on an address other than its loopback.',
    details: { said: reported.trim() },
  })
}
