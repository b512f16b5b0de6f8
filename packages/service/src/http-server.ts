import { executionAsyncResource } from 'node:async_hooks'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { CodedError } from '@windlass/errors/coded-error'
import { systemCode } from '@windlass/errors/describe-error'
import {
  type FastifyBaseLogger,
  type FastifyInstance,
  type FastifyReply,
  type FastifyRequest,
  fastify,
  LogController,
} from 'fastify'
import { type AllowedCallers, createAllowedCallers } from './allowed-callers.ts'
import type { ApiRole } from './api-keys.ts'
import { clientOf, createAddressReader, createRateLimiter, type RateLimiter } from './clients.ts'
import { Connections } from './connections.ts'
import type { HttpErrorBody, RouteDescription } from './openapi.ts'

declare module 'fastify' {
  interface FastifyContextConfig {
    /** Exempt from the rate limit and from API keys: probes and scrapes. */
    unlimited?: boolean
    /** Role that is required if API keys are configured; `admin` if omitted. */
    role?: ApiRole
    /** A further role that is sufficient. */
    otherRole?: ApiRole | undefined
    /** For the OpenAPI document. */
    description?: RouteDescription
  }
}

export interface HttpServerOptions {
  readonly logger: FastifyBaseLogger
  /** Loopback if omitted: access from other hosts must be an explicit decision. */
  readonly host?: string
  /** 0 for any free port. */
  readonly port: number
  /** Origins that browsers may call from, with `*` as a wildcard; none if omitted. */
  readonly allowedOrigins?: readonly string[]
  /** Further names that a server on loopback may be called by. */
  readonly allowedHosts?: readonly string[] | undefined
  /** Requests per second from one client; unlimited if omitted. */
  readonly rateLimitPerSecond?: number
  readonly bodyLimitBytes?: number
  readonly maxConnections?: number
  /** Addresses and subnets of proxies whose X-Forwarded-For is trusted to name the client; none if omitted. */
  readonly trustedProxies?: readonly string[] | undefined
  /** Time limit for requests in flight when the server closes. */
  readonly drainTimeoutMs?: number
  /** Time after which a closing server closes connections without further requests. */
  readonly lingerMs?: number
}

export interface HttpServer extends AsyncDisposable {
  /** Add routes here before {@link HttpServer.listen}. */
  readonly app: FastifyInstance
  /** For requests that cost more than one, such as a batch of calls; undefined if there is no rate limit. */
  readonly rateLimiter: RateLimiter | undefined
  readonly callers: AllowedCallers
  readonly connections: Connections
  /** Returns the address of the client of a request, which may be behind a trusted proxy. */
  readonly addressOf: (request: IncomingMessage) => string
  /**
   * Opens the port.
   *
   * @throws CodedError `SERVICE_PORT_TAKEN`, `SERVICE_PORT_FORBIDDEN` or `SERVICE_ADDRESS_UNAVAILABLE`.
   */
  listen(options: { readonly signal: AbortSignal }): Promise<HttpAddress>
  /**
   * Ends every connection with its next response, then accepts no new ones and lets requests in flight finish. Can be
   * called again.
   *
   * A client may send a request on a kept connection just as the server closes it, and that request would fail.
   * Responses therefore tell the client to reconnect, and a connection is closed without a response only after a moment
   * without requests.
   */
  close(): Promise<void>
}

export interface HttpAddress {
  readonly host: string
  readonly port: number
  readonly url: string
}

/** Time for a client to send a complete request. */
const requestTimeoutMs = 60_000

/**
 * Node.js creates an object for each `process.nextTick`, several for each request. If garbage collections find none of
 * them alive, V8 drops their shape and creates all later ones four times as slowly. So one is kept.
 */
const keptTicks: object[] = []
process.nextTick(() => keptTicks.push(executionAsyncResource()))

/** An HTTP server that drains when it is closed. */
export function createHttpServer(options: HttpServerOptions): HttpServer {
  const { logger, host = '127.0.0.1', port, allowedHosts = [], allowedOrigins = [], rateLimitPerSecond } = options
  const { bodyLimitBytes = 2 ** 20, maxConnections = 2_000, drainTimeoutMs = 5_000, lingerMs = 1_000 } = options
  const { isTrusted, addressOf } = createAddressReader(options.trustedProxies ?? [])
  const app = fastify({
    loggerInstance: logger,
    // Requests are not logged, so they need no logger of their own.
    childLoggerFactory: (parent) => parent,
    logController: new LogController({ disableRequestLogging: true }),
    forceCloseConnections: 'idle',
    return503OnClosing: false,
    requestTimeout: requestTimeoutMs,
    bodyLimit: bodyLimitBytes,
    trustProxy: options.trustedProxies === undefined ? false : isTrusted,
    schemaController: { compilersFactory: { buildValidator: refuseJsonSchema, buildSerializer: refuseJsonSchema } },
  })
  answerErrors(app)
  // Browsers send plain text to other origins without asking first, so any page could make calls whose responses it may
  // not read.
  app.removeContentTypeParser('text/plain')
  const callers = createAllowedCallers({ host, allowedHosts, allowedOrigins })
  const connections = new Connections(maxConnections, logger)
  const rateLimiter =
    rateLimitPerSecond === undefined ? undefined : createRateLimiter({ perSecond: rateLimitPerSecond })
  app.addHook('onRequest', (request, reply, done) => {
    const refusal =
      busyRefusal(connections, request, reply) ??
      callerRefusal(callers, request, reply) ??
      rateRefusal(rateLimiter, request, reply)
    if (refusal === undefined && permitOrigin(callers, request, reply)) reply.code(204).send()
    else done(refusal)
  })

  let closed: Promise<void> | undefined
  let accepts = true
  const quiet = Promise.withResolvers<void>()
  const lookWhetherQuiet = () => {
    if (closed !== undefined && !connections.sockets.some(({ bytesRead }) => bytesRead > 0)) quiet.resolve()
  }
  app.server.on('connection', (socket: Socket) => {
    if (!accepts) socket.destroy()
    connections.add(socket)
    socket.once('close', () => {
      connections.delete(socket)
      lookWhetherQuiet()
    })
  })
  // Otherwise a client would keep the connection of its last request, and the server would wait for it.
  app.addHook('onSend', (_request, reply, _payload, done) => {
    if (closed !== undefined) reply.header('connection', 'close')
    done()
  })

  const close = async (): Promise<void> => {
    const overdue = setTimeout(() => {
      const { sockets } = connections
      logger.warn({ connections: sockets.length, drainTimeoutMs }, 'connections did not finish in time and were closed')
      for (const socket of sockets) socket.destroy()
    }, drainTimeoutMs)
    const lingered = setTimeout(quiet.resolve, lingerMs)
    try {
      await quiet.promise
      accepts = false
      const drained = app.close()
      // Node.js counts a connection that never had a request as busy.
      for (const socket of connections.sockets) if (socket.bytesRead === 0) socket.destroy()
      await drained
    } finally {
      connections[Symbol.dispose]()
      clearTimeout(lingered)
      clearTimeout(overdue)
    }
  }
  const server: HttpServer = {
    app,
    rateLimiter,
    callers,
    connections,
    addressOf,
    async listen({ signal }) {
      signal.throwIfAborted()
      try {
        await app.listen({ host, port, listenTextResolver: (address) => `listening on ${address}` })
      } catch (error) {
        throw listenError({ error, host, port })
      }
      if (signal.aborted) {
        await server.close()
        signal.throwIfAborted()
      }
      const address = app.server.address()
      const openPort = typeof address === 'object' ? (address?.port ?? port) : port
      return { host, port: openPort, url: `http://${host.includes(':') ? `[${host}]` : host}:${openPort}` }
    },
    close() {
      closed ??= close()
      lookWhetherQuiet()
      return closed
    },
    [Symbol.asyncDispose]: () => server.close(),
  }
  return server
}

/** Replaces Fastify's compilers of JSON Schema, which are slow to load, and which no route uses. */
function refuseJsonSchema(): never {
  throw new TypeError('A route must validate with zod instead of the option `schema`.')
}

/** Records which request a connection serves. Returns an error if it was opened beyond the limit. */
function busyRefusal(connections: Connections, { raw, ip }: FastifyRequest, reply: FastifyReply) {
  const connection = connections.get(raw.socket)
  if (connection === undefined) return undefined
  connection.client = clientOf(ip)
  connection.latest = { request: raw, response: reply.raw }
  connection.bytesBefore = raw.socket.bytesRead
  if (!connection.isSurplus) return undefined
  reply.code(503).headers({ connection: 'close', 'retry-after': 1 })
  return new CodedError('SERVICE_BUSY', 'All connections of this server are in use', {
    hint: 'Try again later, and send several requests over one connection.',
  })
}

function callerRefusal(callers: AllowedCallers, { raw }: FastifyRequest, reply: FastifyReply) {
  const refusal = callers.refusal(raw)
  if (refusal !== undefined) reply.code(refusal.code === 'SERVICE_HOST_FORBIDDEN' ? 421 : 403)
  return refusal
}

function rateRefusal(limiter: RateLimiter | undefined, request: FastifyRequest, reply: FastifyReply) {
  if (limiter === undefined || request.routeOptions.config.unlimited === true) return undefined
  const taken = limiter.take(clientOf(request.ip))
  if (taken.allowed) return undefined
  reply.code(429).header('retry-after', Math.ceil(taken.retryAfterMs / 1000))
  return new CodedError('SERVICE_RATE_LIMITED', `${request.ip} exceeded the rate limit`, {
    hint: `Wait ${taken.retryAfterMs} ms, or raise rateLimitPerSecond.`,
  })
}

/** Lets a page of an allowed origin read the response. Returns true if its browser only asked for permission (CORS). */
function permitOrigin(callers: AllowedCallers, { method, headers }: FastifyRequest, reply: FastifyReply): boolean {
  const { origin } = headers
  if (origin === undefined || !callers.allowsOrigin(origin)) return false
  reply.headers({ 'access-control-allow-origin': origin, vary: 'Origin' })
  if (method !== 'OPTIONS' || headers['access-control-request-method'] === undefined) return false
  reply.headers({
    'access-control-allow-methods': 'GET, HEAD, POST, DELETE',
    'access-control-allow-headers': headers['access-control-request-headers'] ?? '*',
    'access-control-max-age': 600,
  })
  return true
}

const listenErrors: Readonly<Record<string, { code: string; what: string; hint: string }>> = {
  EADDRINUSE: {
    code: 'SERVICE_PORT_TAKEN',
    what: 'another process already uses this port',
    hint: 'Stop that process (`ss -ltnp` shows it), or configure another port.',
  },
  EACCES: {
    code: 'SERVICE_PORT_FORBIDDEN',
    what: 'this user may not open the port',
    hint: 'Configure a port of 1024 or above.',
  },
  EADDRNOTAVAIL: {
    code: 'SERVICE_ADDRESS_UNAVAILABLE',
    what: 'this machine does not have that address',
    hint: 'Set listenHost to 127.0.0.1, 0.0.0.0 or an address of this machine.',
  },
}

function listenError({ error, host, port }: { error: unknown; host: string; port: number }): unknown {
  const known = listenErrors[systemCode(error) ?? '']
  if (known === undefined) return error
  const { code, what, hint } = known
  return new CodedError(code, `Cannot listen on ${host}:${port}: ${what}`, {
    hint,
    cause: error,
    details: { host, port },
  })
}

/**
 * Makes `app` answer errors with an {@link HttpErrorBody}.
 *
 * The status is the one set on the reply, else the one of the error, else 500. Internal errors are logged but not
 * revealed to the client.
 */
function answerErrors(app: FastifyInstance): void {
  app.setErrorHandler((error, request, reply) => {
    const status = reply.statusCode >= 400 ? reply.statusCode : statusOf(error)
    if (status >= 500) request.log.error({ err: error, method: request.method, url: request.url }, 'request failed')
    return reply.code(status).send(bodyOf(error, status))
  })
  app.setNotFoundHandler((request, reply) =>
    reply.code(404).send({
      code: 'SERVICE_NO_SUCH_ROUTE',
      message: `There is no route ${request.method} ${request.url.split('?', 1)[0]}`,
    } satisfies HttpErrorBody),
  )
}

function statusOf(error: unknown): number {
  const status = error instanceof Error && 'statusCode' in error ? error.statusCode : undefined
  return typeof status === 'number' && status >= 400 ? status : 500
}

function bodyOf(error: unknown, status: number): HttpErrorBody {
  if (error instanceof CodedError) return { code: error.code, message: error.message, hint: error.hint }
  if (status >= 500 || !(error instanceof Error))
    return { code: 'SERVICE_INTERNAL', message: 'The server failed to answer; its log contains the reason' }
  return { code: systemCode(error) ?? 'SERVICE_BAD_REQUEST', message: error.message }
}
