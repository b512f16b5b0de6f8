import { addAbortListener } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { WebSocket } from 'ws'
import { readBody } from '../../api/connection/exchange.ts'
import { refusal } from '../../api/connection/refusal.ts'
import type { Connection } from '../../api/connection.ts'

/** The protocol that API servers pass on to the kubelets. Each message starts with the number of its channel. */
const protocol = 'v4.channel.k8s.io'

/**
 * Opens a WebSocket to a pod, and gives it to `read` before its first message. Throws the refusal of the API server,
 * what `failure` makes of a failed connection, and the reason of `signal`.
 */
export async function openChannels<Result>(
  connection: Connection,
  { path, query, signal }: { readonly path: string; readonly query: string; readonly signal: AbortSignal },
  read: (socket: WebSocket) => Result | Promise<Result>,
  failure: (cause: unknown) => Error,
): Promise<Result> {
  const { server, headers, tls, agent } = await connection.endpoint()
  const url = new URL(server)
  url.protocol = server.protocol === 'http:' ? 'ws:' : 'wss:'
  url.pathname = server.pathname.replace(/\/$/, '') + path
  url.search = query
  signal.throwIfAborted()
  const socket = new WebSocket(url, [protocol], { ...tls, headers, perMessageDeflate: false, agent })
  const { promise, resolve, reject } = Promise.withResolvers<Result>()
  using _ = addAbortListener(signal, () => {
    reject(signal.reason)
    socket.terminate()
  })
  socket.once('open', () => Promise.resolve(read(socket)).then(resolve, reject))
  socket.once('error', (cause) => reject(failure(cause)))
  socket.once('unexpected-response', (_request, reply: IncomingMessage) => {
    readBody(reply)
      .then((body) => reject(refusal({ status: reply.statusCode ?? 0, body, what: `GET ${path}` })))
      .catch((cause) => reject(failure(cause)))
      .finally(() => socket.terminate())
  })
  return await promise
}
