import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { restrictToOwner } from '@windlass/data/own-files'
import { mayFail } from '@windlass/errors/may-fail'
import { isLoopback } from '@windlass/service/allowed-callers'
import { createHttpServer, type HttpAddress } from '@windlass/service/http-server'
import type { Logger } from '@windlass/service/logger'
import { createMetrics } from '@windlass/service/metrics'
import { AnnouncementCheck } from './analyse/announcements/announcement-check.ts'
import { BatchScorer } from './analyse/batch-scorer.ts'
import { ChainAnalysis } from './analyse/chain-analysis.ts'
import { Detector } from './analyse/detector.ts'
import { describePayments } from './analyse/habits/describe-payments.ts'
import { assetsByChain } from './analyse/history/assets.ts'
import { ChainReadings } from './analyse/monitors/chain-readings.ts'
import { MonitorSight } from './analyse/monitors/monitor-sight.ts'
import { loadWatches } from './analyse/monitors/watches.ts'
import { OwnAddresses } from './analyse/own-addresses.ts'
import { ProfileExchange } from './analyse/profile-exchange.ts'
import { RecordJudge } from './analyse/record-verdict.ts'
import { rationedSuspects } from './analyse/suspects.ts'
import { createSources } from './create-sources.ts'
import { countLookUps, exportState, reportSources, startCounters } from './exported-metrics.ts'
import { ActiveModel } from './models/active-model.ts'
import { keepUpToDate, Trainer } from './models/trainer.ts'
import { openRegistry, openScoreLog } from './open-logs.ts'
import { openStores } from './open-stores.ts'
import { addRoutes } from './publish/add-routes.ts'
import { AlertsToday } from './publish/alerts-today.ts'
import { findScoredIn } from './publish/find-scored.ts'
import { readyChecks } from './publish/health-checks.ts'
import { PredictionCache } from './publish/prediction-cache.ts'
import { streamStatus } from './publish/stream-status.ts'
import { keepReporting, withConsumers } from './publish/whole-stream.ts'
import { readApiKeys } from './read/files/read-api-keys.ts'
import { readSecret } from './read/files/read-secret.ts'
import { BlockFiles } from './read/sources/block-files.ts'
import { NodeFollower } from './read/sources/node-follower.ts'
import { type Source, type TopicWork, workOf } from './read/sources/source.ts'
import type { DetectorConfig } from './schemas/detector-config.ts'
import { detectorMetrics } from './schemas/detector-metrics.ts'
import { keyNeedingNode, tracesCalls } from './schemas/monitor-config.ts'
import { Webhooks } from './store/webhooks.ts'

/** Large enough for a batch of 1,000 transactions with calldata. */
const bodyLimitBytes = 16 * 1024 * 1024

/** Monitors need little history, because they ask the node for balances. */
const gapAccounts = 4_096

const ownFolders = ['cursors', 'history', 'models', 'scores', 'webhooks']

export interface StartDetectorOptions {
  readonly config: DetectorConfig
  readonly logger: Logger
  readonly signal: AbortSignal
  readonly now?: () => number
}

export interface RunningDetector extends AsyncDisposable {
  readonly address: HttpAddress
  /** Resolves when every source has ended; rejects if the detector cannot continue. */
  readonly finished: Promise<void>
}

/** Starts a detector. Returns once the API is available; the sources are read until the detector is disposed. */
export async function startDetector(options: StartDetectorOptions): Promise<RunningDetector> {
  const { config, logger, now = Date.now } = options
  const watches = await loadWatches(config.monitors ?? [])
  await using started = new AsyncDisposableStack()
  // Existing folders may be open to other users of the machine.
  for (const name of await readdir(config.dataDir).catch(mayFail({ fallback: [] })))
    if (ownFolders.includes(name)) restrictToOwner(join(config.dataDir, name))
  const stop = new AbortController()
  const signal = AbortSignal.any([options.signal, stop.signal])
  const metrics = createMetrics(detectorMetrics)
  const onEvicted = (reason: string, count: number) => metrics.metric.anomalyBufferEvictions.inc({ reason }, count)
  const stores = started.use(await openStores({ config, logger, now, onEvicted }))
  const { anomalies, labels, redisState, reports } = stores
  const { registry, followed } = await openRegistry(config, logger, signal)
  const isStackChain = (chainId: number | undefined): boolean | undefined => {
    const identities = sources.flatMap((one) => (one instanceof NodeFollower && one.identity) || [])
    const ofChain = identities.filter((identity) => identity.chainId === chainId)
    return ofChain.length === 0 ? undefined : ofChain.some(({ isOfStack }) => isOfStack)
  }
  const assetsOf = assetsByChain(config.assets, isStackChain)
  const model = new ActiveModel({
    settings: config,
    registry,
    describe: (subjects) => describePayments(subjects, { ...config, isStackChain }),
    logger,
    now,
  })
  const events = reportSources(metrics, logger)
  const isStandby = (): boolean => config.role === 'api' || detector.isStandby
  const trainer = new Trainer({ settings: config, model, labels, logger, now, isStandby })
  const scoreLog = started.use(await openScoreLog(config, stores.scores, logger, now))
  const targets = await Promise.all(
    (config.webhooks ?? []).map(async ({ secretFile, ...webhook }) => ({
      ...webhook,
      secret: await readSecret(secretFile),
    })),
  )
  const { name: clientName } = config
  const callTraces = tracesCalls(config)
  const cursors = join(config.dataDir, 'cursors')
  const readings: ChainReadings[] = []
  const announcements = new AnnouncementCheck({
    ownAddresses: config.ownAddresses,
    store: stores.announcements,
    snapshots: stores.snapshots,
    now,
  })
  const createMonitors = () => {
    const reader = new ChainReadings(watches, assetsOf, config.ownAddresses)
    readings.push(reader)
    // A view is compared with its last result, which the head has already done across a gap.
    const withoutViews = watches.filter((watch) => keyNeedingNode(watch) === undefined)
    // A search of logs would miss a payment of coins that was not announced.
    const readsAllBlocks = withoutViews.length === 0 || announcements.wallets.length > 0
    const gapMonitors = readsAllBlocks ? undefined : new ChainReadings(withoutViews, assetsOf, config.ownAddresses)
    return { monitors: reader, gapMonitors }
  }
  const sources = await createSources({
    createMonitors: watches.length > 0 || config.ownAddresses?.length ? createMonitors : undefined,
    sources: config.sources,
    clientName,
    topicWork: topicWorkOf(config),
    isHistoryShared: config.redis !== undefined,
    callTraces,
    createSuspects: config.traceSuspects ? () => rationedSuspects(assetsOf) : undefined,
    directory: cursors,
    assets: config.assets,
    onFileNote: (source, note) => logger.warn({ source }, note),
    now,
    events,
  })
  const fileSources = new Set(sources.filter(({ kind }) => kind === 'blocks').map(({ name }) => name))
  const directory = join(config.dataDir, 'webhooks')
  const webhooks = config.webhooks && (await Webhooks.open({ webhooks: targets, directory, fileSources, logger, now }))
  const isRead = ({ kind }: Source) => config.role === 'all' || (config.role === 'consumer' && kind !== 'blocks')
  // Alone, the sample shows what alerts look like.
  const isForTraining = (source: Source) => source instanceof BlockFiles && source.isSample && sources.length > 1
  const alerting = sources.filter((source) => isRead(source) && !isForTraining(source) && workOf(source) !== 'scoring')
  // A file of the past must not hide that a monitor cannot see the present.
  const live = alerting.filter(({ kind }) => kind !== 'blocks')
  const judged = (live.length > 0 ? live : alerting).map(({ name }) => name)
  const sight = watches.length === 0 ? undefined : new MonitorSight(watches, judged, config)
  const alertsToday = new AlertsToday()
  const scorer = new BatchScorer({
    anomalyThreshold: config.anomalyThreshold,
    anomalies,
    isForTraining,
    sight,
    explorer: config.explorer,
    addsFeatures: config.role === 'all',
    assetsOf,
    own: new OwnAddresses(config.ownAddresses),
    droppedBlocks: stores.droppedBlocks,
    storeScores: async (scored) => scoreLog?.write?.(scored),
    async publish({ scored, alerts, isUndone }) {
      await webhooks?.withdraw(isUndone)
      const news = alerts.filter(({ replay, source }) => replay !== 'repeated' && !detector.seeder.isHistory(source))
      alertsToday.add(news)
      await webhooks?.add(news)
      await scoreLog?.add(scored)
    },
    metrics,
    now,
    onFailure: (error, { isRepeated }) =>
      logger[isRepeated ? 'debug' : 'warn'](
        { err: error },
        'cannot queue alerts for delivery or store scores; pausing the source',
      ),
  })
  const { alertsPerDay, accounts, ownAddresses, assets: tokens } = config
  const rules = { alertsPerDay, accounts, ownAddresses, tokens, isStackChain, watches, labels: () => labels.list() }
  const createAnalysis = (source: Source) => {
    const { name, kind } = source
    const pipeline = { ...rules, isRulesOnly: workOf(source) === 'rules' }
    const identity = () => (source instanceof NodeFollower ? source.identity : undefined)
    return new ChainAnalysis({ source: name, kind, pipeline, identity, logger, snapshots: stores.snapshots[kind] })
  }
  const createGapAnalysis = ({ name, kind }: Source) => {
    const searched = watches.filter(({ silentSeconds }) => silentSeconds === undefined)
    const pipeline = {
      alertsPerDay: 0,
      accounts: gapAccounts,
      ownAddresses: config.ownAddresses,
      tokens: config.assets,
      isStackChain,
      watches: searched,
      hasOnlyMonitors: true,
    }
    return new ChainAnalysis({ source: `${name}-gaps`, kind, pipeline, logger, snapshots: stores.snapshots[kind] })
  }
  const detector: Detector = new Detector({
    sight,
    announcements,
    createGapAnalysis,
    hasOwnAddresses: Boolean(ownAddresses?.length),
    readings,
    sources,
    isRead,
    isForTraining,
    model,
    trainer,
    scorer,
    createAnalysis,
    async beforeCommit() {
      await webhooks?.save()
      await scoreLog?.flush()
      await stores.saveMatches?.()
    },
    isOutboxFull: () => webhooks?.isFull === true,
    metrics,
    logger,
    now,
  })
  exportState(metrics, detector)
  startCounters(metrics, detector, config)
  const status = async () => {
    const checks = readyChecks({ detector, redis: redisState(), nowMs: now() })
    const undelivered = webhooks?.undelivered ?? []
    const own = await streamStatus(detector, { checks, undelivered, alertsToday, nowMs: now() })
    if (config.role !== 'api' || reports === undefined) return own
    // The check of the cache reports a Redis that does not answer.
    return withConsumers(own, await reports.list().catch(mayFail({ fallback: [] })), now())
  }
  const apiKeys = await readApiKeys(config)
  const { listenHost: host, apiPort: port, allowedHosts } = config
  if (apiKeys.length === 0 && !isLoopback(host))
    logger.warn({ listenHost: host }, 'no apiKeys are configured: anyone who can reach the port can use the API')
  const server = createHttpServer({ logger, host, port, allowedHosts, bodyLimitBytes })
  const profiles =
    stores.profiles &&
    new ProfileExchange({
      shared: stores.profiles,
      histories: () => detector.histories,
      receives: config.role !== 'consumer',
      pipeline: rules,
      logger,
      now,
    })
  const predictions = new PredictionCache({
    anomalyThreshold: config.anomalyThreshold,
    onLookUp: countLookUps(metrics, 'predictions'),
    judge: new RecordJudge({
      pipeline: rules,
      modelOnlyPredictions: config.modelOnlyPredictions,
      histories: () => detector.histories.concat(profiles?.received ?? []),
      models: () => model.all,
    }),
    cache: stores.predictions,
  })
  addRoutes({
    app: server.app,
    detector,
    config,
    metrics,
    predictions,
    labels,
    announcements: stores.announcements,
    find: findScoredIn(scorer, scoreLog, stores.lookUps),
    webhooks,
    redisState,
    status,
    apiKeys,
    now,
    signal,
  })
  const address = await server.listen({ signal })
  const finished = detector.run({ signal }).catch((error: unknown) => {
    if (!signal.aborted) throw error
  })
  const checked = live.map(
    (source) => source instanceof NodeFollower && sight?.keepChecking(source.name, source.access, signal),
  )
  const nodes = live.filter((source) => source instanceof NodeFollower)
  const asked = nodes.map(({ access }) => announcements.findContracts(access, signal))
  const delivered = webhooks?.run({ signal })
  const isReplica = config.role === 'api'
  const warmUp = async () => model.current && (await predictions.warmUp(model.current, anomalies))
  const warmed = isReplica ? finished.then(warmUp).catch(mayFail()) : undefined
  const exchanged = labels.follow(signal)
  const shared = profiles?.run(signal)
  const upToDate = keepUpToDate({ model, trainer, logger, signal })
  const reported = !isReplica && reports && keepReporting({ name: config.name, reports, status, now, signal })
  const running = started.move()
  return {
    address,
    finished,
    async [Symbol.asyncDispose]() {
      await using _ = running
      stop.abort()
      await server.close()
      await Promise.all([delivered, warmed, exchanged, shared, upToDate, followed, reported, ...checked, ...asked])
      await finished
    },
  }
}

function topicWorkOf({ parallelScoring, rules }: DetectorConfig): readonly TopicWork[] {
  if (parallelScoring !== true) return ['both']
  return rules === false ? ['scoring'] : ['scoring', 'rules']
}
