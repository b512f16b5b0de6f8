import type { HealthCheck } from '@windlass/interfaces/health'
import { isLoopback, localOrigins } from '@windlass/service/allowed-callers'
import { healthReport } from '@windlass/service/health-routes'
import { createHttpServer, type HttpAddress, type HttpServer } from '@windlass/service/http-server'
import type { Logger } from '@windlass/service/logger'
import type { Metrics } from '@windlass/service/metrics'
import type { RpcContext } from '../rpc/find-block.ts'
import { rpcMethods } from '../rpc/methods/rpc-methods.ts'
import { createJsonRpc } from '../rpc/server/json-rpc.ts'
import { acceptRpcConnections, addRpcRoutes, answerLoadBalancers, maxRequestBytes } from '../rpc/server/rpc-routes.ts'
import type { nodeMetrics } from '../schemas/node-metrics.ts'
import { countCalls } from './feed-metrics.ts'
import type { ProgramSettings } from './program-settings.ts'

const maxWebSocketConnections = 1_000

/** Serves JSON-RPC over HTTP on one port, and over WebSocket on that and another. */
export async function serveJsonRpc(options: {
  readonly config: ProgramSettings
  readonly context: RpcContext
  readonly metrics: Metrics<typeof nodeMetrics>
  /** Returns the checks that `GET /health` summarises. */
  readonly readiness: () => readonly HealthCheck[] | Promise<readonly HealthCheck[]>
  readonly logger: Logger
  readonly signal: AbortSignal
}) {
  const { config, context, metrics, readiness, logger, signal } = options
  const {
    listenHost: host,
    allowedHosts,
    trustedProxies,
    rateLimitPerSecond,
    rateLimitLoopback: limitLoopback,
  } = config
  // Wallets and pages in development connect to a node on this machine without settings.
  const allowedOrigins = [...config.allowedOrigins, ...(isLoopback(host) ? localOrigins : [])]
  await using opened = new AsyncDisposableStack()
  const methods = rpcMethods(context)
  const onFailure = (error: unknown, method: string) => logger.error({ err: error, method }, 'a JSON-RPC call failed')
  const common = { logger, host, allowedHosts, allowedOrigins, trustedProxies, rateLimitPerSecond }

  const http = opened.use(createHttpServer({ ...common, port: config.rpcPort, bodyLimitBytes: maxRequestBytes }))
  addRpcRoutes({
    server: http,
    rpc: createJsonRpc(methods, countCalls(metrics, 'HTTP'), onFailure),
    limitLoopback,
  })
  // This port may be public, so the reasons stay on the metrics port.
  http.app.get('/health', { config: { unlimited: true } }, async (_request, reply) => {
    const { state } = await healthReport(readiness)
    return reply
      .header('cache-control', 'no-store')
      .code(state === 'pass' ? 200 : 503)
      .send({ state })
  })
  const webSocket = opened.use(
    createHttpServer({ ...common, port: config.wsPort, maxConnections: maxWebSocketConnections }),
  )
  const rpc = createJsonRpc(methods, countCalls(metrics, 'WebSocket'), onFailure)
  const accepting = [http, webSocket].map((server) => {
    answerLoadBalancers(server)
    return opened.use(acceptRpcConnections({ server, rpc, limitLoopback }))
  })
  metrics.onScrape(async () =>
    metrics.metric.webSocketConnections.set(accepting.reduce((sum, { connections }) => sum + connections, 0)),
  )

  const addresses = { http: await http.listen({ signal }), webSocket: await webSocket.listen({ signal }) }
  const running = opened.move()
  return {
    ...addresses,
    /** Returns whether both ports are open. */
    checks: (): HealthCheck[] => [
      listenerCheck('json-rpc', http, addresses.http),
      listenerCheck('websocket', webSocket, addresses.webSocket),
    ],
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}

function listenerCheck(name: string, { app, connections }: HttpServer, { host, port }: HttpAddress): HealthCheck {
  const place = `${host}:${port}`
  if (!app.server.listening)
    return { name, state: 'fail', reason: `no longer accepts connections on ${place}: restart the node` }
  return connections.isAvailable
    ? { name, state: 'pass', reason: `accepts connections on ${place}` }
    : { name, state: 'fail', reason: `all connections on ${place} are in use` }
}
