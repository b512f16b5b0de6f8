import { isLoopback } from '@windlass/service/allowed-callers'
import { clientOf } from '@windlass/service/clients'
import type { HttpServer } from '@windlass/service/http-server'
import { acceptWebSockets, type WebSocketRoutes } from '@windlass/service/websocket-server'
import type { JsonRpc } from './json-rpc.ts'
import { type Caller, rpcErrorCodes } from './rpc-method.ts'

/** The limit of other Ethereum clients. */
export const maxRequestBytes = 5 * 2 ** 20
/** Maximum size of the events and responses that are queued for a slow client. */
const maxUnsentBytes = 16 * 2 ** 20
/** Those that go-ethereum accepts. */
const jsonTypes = ['application/json', 'application/json-rpc', 'application/jsonrequest']

interface RpcRoutesOptions {
  readonly server: HttpServer
  readonly rpc: JsonRpc
  /** Whether calls from this machine count towards the rate limit. */
  readonly limitLoopback: boolean
}

/** Serves JSON-RPC at `POST /`. Each call of a batch counts towards the rate limit. */
export function addRpcRoutes(options: RpcRoutesOptions): void {
  const { server, rpc } = options
  const { app } = server
  // The JSON-RPC layer parses the text, because invalid JSON requires a JSON-RPC error.
  app.addContentTypeParser(jsonTypes, { parseAs: 'string' }, (_request, body, done) => done(null, body))
  app.post<{ Body: string | undefined }>('/', { config: { unlimited: true } }, async (request, reply) => {
    const { cost, answer } = rpc.read(request.body ?? '')
    const retryAfterMs = waitOf(options, request.ip, cost)
    if (retryAfterMs !== undefined) {
      reply.code(429).header('retry-after', Math.ceil(retryAfterMs / 1000))
      return rateLimited
    }
    const text = await answer({ client: clientOf(request.ip) })
    if (text === undefined) return reply.code(204).send()
    return reply.type('application/json').send(text)
  })
}

/** Answers load balancers, which ask `GET /`. */
export function answerLoadBalancers({ app }: HttpServer): void {
  app.get('/', { config: { unlimited: true } }, async () => '')
}

/** Serves JSON-RPC over WebSocket with the limits of {@link addRpcRoutes}. */
export function acceptRpcConnections(options: RpcRoutesOptions): WebSocketRoutes {
  const { server, rpc } = options
  const callers = new WeakMap<object, Caller>()
  // Java and curl offer an upgrade to HTTP/2 with an ordinary request, which must get an ordinary answer.
  Object.assign(server.app.server, {
    shouldUpgradeCallback: ({ headers }: { headers: { upgrade?: string } }) =>
      headers.upgrade?.toLowerCase() === 'websocket',
  })
  return acceptWebSockets({
    server,
    maxUnsentBytes,
    maxMessageBytes: maxRequestBytes,
    async onMessage(text, connection) {
      const { cost, answer } = rpc.read(text)
      if (waitOf(options, connection.client, cost) !== undefined) return JSON.stringify(rateLimited)
      const { client, send, signal } = connection
      const caller = callers.get(connection) ?? { client: clientOf(client), notify: send, signal }
      callers.set(connection, caller)
      return answer(caller)
    },
  })
}

const rateLimited = {
  jsonrpc: '2.0',
  id: null,
  error: { code: rpcErrorCodes.limitExceeded, message: 'rate limit exceeded' },
}

/** Returns how long a client must wait before it may make its calls; `undefined` if it need not wait. */
function waitOf({ server, limitLoopback }: RpcRoutesOptions, address: string, cost: number): number | undefined {
  if (server.rateLimiter === undefined || (!limitLoopback && isLoopback(address))) return undefined
  const taken = server.rateLimiter.take(clientOf(address), cost)
  return taken.allowed ? undefined : taken.retryAfterMs
}
