import { type StreamStatus, streamStatusPath } from '@windlass/interfaces/stream-status'
import { type ApiKey, readerCheck, requireApiKeys } from '@windlass/service/api-keys'
import { addHealthRoutes, addMetricsRoute, healthReport } from '@windlass/service/health-routes'
import { addOpenApiRoute } from '@windlass/service/openapi'
import type { DetectorMetrics } from '../analyse/batch-scorer.ts'
import type { Detector } from '../analyse/detector.ts'
import type { DetectorConfig } from '../schemas/detector-config.ts'
import type { AnnouncementStore } from '../store/announcements.ts'
import type { LabelStore } from '../store/label-store.ts'
import type { RedisState } from '../store/redis/redis-connection.ts'
import type { Webhooks } from '../store/webhooks.ts'
import { addAlertStreamRoute, addWebhookRoutes } from './alert-routes.ts'
import { addAnnouncementRoute } from './announcement-route.ts'
import { addAnomalyRoutes, addUndoneBlocksRoute, type ScoredStores } from './anomaly-routes.ts'
import { type DegradableCheck, readyChecks, startupChecks } from './health-checks.ts'
import { addLabelRoutes } from './label-routes.ts'
import { addModelRoutes } from './model-routes.ts'
import { addPredictRoutes } from './predict-routes.ts'
import type { PredictionCache } from './prediction-cache.ts'
import { publicCheck, publicMetrics, publicStatus } from './public-view.ts'
import { addErrorStatus, type ServerApp } from './requests.ts'
import { addTestAlertRoute } from './test-alert-route.ts'

type ServerRequest = Parameters<ReturnType<typeof readerCheck>>[0]

/** The statuses whose counters start at zero, so that the error rate of the API includes its first failure. */
const initialStatuses = [200, 500, 503]

export interface AddRoutesOptions {
  readonly app: ServerApp
  readonly detector: Detector
  readonly config: DetectorConfig
  readonly metrics: DetectorMetrics
  readonly predictions: PredictionCache
  readonly labels: LabelStore
  readonly announcements: AnnouncementStore
  readonly find: ScoredStores['find']
  /** `undefined` if none are configured. */
  readonly webhooks: Webhooks | undefined
  /** Returns `undefined` if anomalies are stored in memory. */
  readonly redisState: () => RedisState | undefined
  readonly status: () => Promise<StreamStatus>
  /** If empty, the API is open to everyone. */
  readonly apiKeys: readonly ApiKey[]
  readonly now: () => number
  /** Ends open streams when the server closes. */
  readonly signal: AbortSignal
}

/** Adds the routes that a detector serves in its role. A consumer serves only health, metrics and status. */
export function addRoutes(options: AddRoutesOptions): void {
  const { app, detector, config, metrics, predictions, redisState, apiKeys, webhooks, labels, find, now } = options
  const answersRequests = config.role !== 'consumer'
  addHttpMetrics(app, metrics)
  addErrorStatus(app)
  const mayRead = readerCheck(apiKeys)
  const shown = (request: ServerRequest, checks: readonly DegradableCheck[]) =>
    mayRead(request) ? checks.map(({ name, state, reason }) => ({ name, state, reason })) : checks.map(publicCheck)
  const ready = (request: ServerRequest) => shown(request, readyChecks({ detector, redis: redisState(), nowMs: now() }))
  addHealthRoutes(app, { live: () => [], ready, startup: (request) => shown(request, startupChecks(detector)) })
  app.get('/health', { config: { unlimited: true } }, async (request, reply) => {
    const report = await healthReport(() => ready(request))
    reply.code(report.state === 'pass' ? 200 : 503)
    return report
  })
  const text = async () => publicMetrics(await metrics.text(), apiKeys.length > 0 ? detector.sources : [])
  for (const path of ['/api/metrics', '/metrics'])
    addMetricsRoute(app, { path, metrics: { contentType: metrics.contentType, text } })
  if (apiKeys.length > 0) requireApiKeys(app, { keys: apiKeys })
  addOpenApiRoute(app, { path: '/api/v1/openapi.json', title: 'Windlass detector', version: '1' })
  app.get(streamStatusPath, { config: { unlimited: true } }, async (request) => {
    const status = await options.status()
    return mayRead(request) ? status : publicStatus(status)
  })
  if (webhooks !== undefined) addWebhookRoutes(app, webhooks)
  if (!answersRequests) return
  const { model, scorer } = detector
  const { anomalies } = scorer
  addPredictRoutes(app, model, { predictions, now })
  // Without keys, anyone could announce the thefts of a later day.
  addAnnouncementRoute(app, apiKeys.length > 0 ? options.announcements : undefined, config.ownAddresses)
  addAnomalyRoutes(app, { anomalies, labels, find }, config.monitors?.map(({ name }) => name) ?? [])
  addUndoneBlocksRoute(app, scorer.droppedBlocks)
  addModelRoutes(app, model, { settings: config, now })
  addLabelRoutes(app, { anomalies, labels, find }, { apiKeys, ownAddresses: config.ownAddresses, now })
  addTestAlertRoute(app, { monitors: config.monitors ?? [], anomalies, webhooks, now })
  addAlertStreamRoute(app, anomalies, options.signal)
}

/** Records count and duration of the requests to all routes added later. */
function addHttpMetrics(app: ServerApp, { metric }: DetectorMetrics): void {
  app.addHook('onRoute', ({ method: methods, url: route }) => {
    if (!route.startsWith('/api/v1/') || methods === 'HEAD') return
    for (const method of [methods].flat())
      for (const status of initialStatuses) metric.httpRequests.inc({ method, route, status }, 0)
  })
  app.addHook('onResponse', ({ method, routeOptions }, reply, done) => {
    // Use the route pattern, not the path: each hash would create its own time series.
    const route = routeOptions.url ?? 'unknown'
    metric.httpRequests.inc({ method, route, status: reply.statusCode })
    metric.httpRequestDuration.observe({ method, route }, reply.elapsedTime / 1000)
    done()
  })
}
