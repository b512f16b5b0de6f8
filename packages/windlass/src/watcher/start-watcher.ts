import { mkdir, readFile } from 'node:fs/promises'
import { hostname, uptime } from 'node:os'
import { systemClock as clock } from '@windlass/facts/clock'
import type { WatcherConfig } from '@windlass/interfaces/watcher-config'
import { acknowledgementSchema, keptHours, type WatchEvent, watcherPaths } from '@windlass/interfaces/watcher-report'
import type { CommandWords } from '@windlass/rollout/advice'
import { releaseTasks } from '@windlass/rollout/release-tasks'
import { Watch } from '@windlass/rollout/watch'
import { lockHolderOf, repeat, type WatcherTask, type Watching } from '@windlass/rollout/watcher-task'
import { addHealthRoutes } from '@windlass/service/health-routes'
import { createHttpServer, type HttpServer } from '@windlass/service/http-server'
import type { Logger } from '@windlass/service/logger'
import { createMetrics, type Metrics } from '@windlass/service/metrics'
import { z } from 'zod'
import { keyCatalogue, setKeyMetrics } from '../external/key-metrics.ts'
import { callOutside } from './call-outside.ts'
import { isForReceiver } from './chosen-messages.ts'
import { type AlertSource, detectorAlerts, testMessage } from './detector-alerts.ts'
import { backupAges, certificateAges } from './expiry-tasks.ts'
import { followReceivers } from './follow-receivers.ts'
import { openPlace } from './open-place.ts'
import { Outbox } from './outbox.ts'
import { type Receiver, receiverOf } from './receivers.ts'
import { readStoredWatch } from './stored-watch.ts'

const minuteMs = 60_000
/** A watcher that has not finished a look for this long hangs. */
const hangingMs = 2 * minuteMs

/** Starts all tasks of the watcher, and its port. They end when `signal` aborts. */
export async function startWatcher(options: {
  readonly config: WatcherConfig
  readonly logger: Logger
  readonly signal: AbortSignal
}): Promise<AsyncDisposable> {
  const { config, logger, signal } = options
  await mkdir(config.dataDir, { recursive: true })
  const { state, figures, saveState, saveFigures } = await readStoredWatch(config.dataDir, clock.nowMs())
  const save = () => saveState().catch((error: unknown) => logger.warn({ err: error }, 'cannot store the state'))
  const receivers = await receiversOf(config)
  const isChosen = ({ only }: Pick<Receiver, 'only'>, message: WatchEvent) =>
    isForReceiver(only, message, { alerts: config.alerts, events: state.events })
  followReceivers(state, receivers, isChosen)
  const outbox = new Outbox({
    receivers,
    undelivered: state.undelivered,
    clock,
    save,
    isChosen,
    onRecovery: (title) => watch.record({ type: 'watcher', severity: 'info', title, text: '' }),
    onProblem(title) {
      logger.warn(title)
      watch.record({ type: 'watcher', severity: 'warning', title, text: '' })
    },
  })
  const words = wordsOf(config)
  const watch: Watch = new Watch({
    state,
    figures,
    words,
    uses: config.uses,
    afterMs: config.afterSeconds * 1_000,
    nowMs: clock.nowMs,
    machineBootedAtMs: config.cluster ? undefined : clock.nowMs() - uptime() * 1_000,
    send(message) {
      logger.info({ type: message.type, severity: message.severity }, message.title)
      outbox.add(message)
      // The task that reads alerts stores all of an interval at once.
      if (message.type !== 'alert') void save()
    },
  })
  const watching: Watching = { ...(await openPlace(config)), config, watch, words, clock, logger, save }
  const { target } = watching
  let lookedAtMs = performance.now()
  const isLooking = () => performance.now() - lookedAtMs < hangingMs
  const sources = await Promise.all(
    config.alerts.map(async (one) => ({ ...one, key: one.secretFile && (await secretIn(one.secretFile)) })),
  )
  const tasks: readonly WatcherTask[] = [
    ...releaseTasks(watching, () => {
      lookedAtMs = performance.now()
    }),
    { name: 'figures', everyMs: 5 * minuteMs, run: saveFigures },
    ...outbox.tasks,
    ...(await heartbeat(watching, () => isLooking() && !outbox.isStuck)),
    backupAges(watching),
    certificateAges(watching),
    ...sources.map((source) => detectorAlerts(watching, source)),
  ]
  const server = serverOf(watching, { outbox, sources, isLooking, logger, signal })
  await server.listen({ signal })
  const running = Promise.all(tasks.map((task) => repeat(task, watching, signal)))
  return {
    async [Symbol.asyncDispose]() {
      const closed = server.close()
      const stoppedBy = whoStops(watching)
      // A repair that does not finish in time is abandoned, as if its command had been killed.
      await Promise.race([running, clock.sleep({ ms: 4_000, signal: new AbortController().signal })])
      watch.noteStop(await stoppedBy)
      await Promise.allSettled([saveState(), saveFigures(), closed])
      await target[Symbol.asyncDispose]()
    },
  }
}

/** Finds out who stops the watcher. A command holds the lock meanwhile, and `down` may have revoked the right to read it. */
async function whoStops({ target, config }: Watching): Promise<'command' | 'system'> {
  try {
    const lease = await target.lock.inspect({ signal: AbortSignal.timeout(2_000) })
    return lease === undefined || lease.holder.startsWith(lockHolderOf(config)) ? 'system' : 'command'
  } catch {
    return 'command'
  }
}

async function secretIn(file: string): Promise<string> {
  return (await readFile(file, 'utf8')).trim()
}

function receiversOf({ receivers, stack, environment, cluster }: WatcherConfig): Promise<readonly Receiver[]> {
  const sender = { stack, environment, machine: cluster ? undefined : hostname() }
  return Promise.all(
    receivers.map(async (config, index) => {
      const before = receivers.slice(0, index).filter(({ kind }) => kind === config.kind).length
      const name = before === 0 ? config.kind : `${config.kind} ${before + 1}`
      return receiverOf({ config, name, secret: await secretIn(config.secretFile), sender })
    }),
  )
}

/** Commands as they are typed in the directory of the stack file. */
function wordsOf({ cluster, environment }: WatcherConfig): CommandWords {
  const needsEnvironment = (command: string) => cluster !== undefined || /^(deploy|go-live|plan|up)\b/.test(command)
  return { windlass: (command) => `windlass ${command}${needsEnvironment(command) ? ` --env ${environment}` : ''}` }
}

async function heartbeat({ config, watch }: Watching, isWell: () => boolean): Promise<readonly WatcherTask[]> {
  if (config.heartbeatFile === undefined) return []
  const url = await secretIn(config.heartbeatFile)
  const run = async (signal: AbortSignal) => {
    const refusal = isWell() ? await callOutside({ url }, signal) : { problem: 'it is held back on purpose' }
    watch.setFound('heartbeat', [], refusal ? [`the heartbeat does not arrive: ${refusal.problem}`] : [])
  }
  return [{ name: 'heartbeat', everyMs: minuteMs, run }]
}

const testedAlertSchema = z.object({ component: z.string(), hash: z.string() })
const spanSchema = z.object({ hours: z.coerce.number().positive().catch(keptHours) })

function serverOf(
  watching: Watching,
  parts: {
    readonly outbox: Outbox
    readonly sources: readonly AlertSource[]
    readonly isLooking: () => boolean
    readonly logger: Logger
    readonly signal: AbortSignal
  },
): HttpServer {
  const { config, watch } = watching
  const { outbox, sources, isLooking, logger, signal } = parts
  const server = createHttpServer({ logger, host: config.listenHost, port: config.apiPort, drainTimeoutMs: 2_000 })
  const check = (passes: boolean, reason: string) => [
    { name: 'looks', state: passes ? 'pass' : 'fail', reason } as const,
  ]
  addHealthRoutes(server.app, {
    startup: () => [],
    ready: () => check(watch.latest !== undefined, 'it is ready once it has looked at the release'),
    live: () => check(isLooking(), `a look must end within ${hangingMs / 1_000} s`),
  })
  // Commands come through a forwarded port. Other pods need neither the events nor a way to send messages.
  server.app.addHook('onRequest', ({ socket, routeOptions }, reply, done) => {
    const isOpen = routeOptions.config.unlimited === true
    if (isOpen || /^(::ffff:)?127\.0\.0\.1$|^::1$/.test(socket.remoteAddress ?? '')) done()
    else reply.code(403).send()
  })
  server.app.get(watcherPaths.report, ({ query }) => {
    const report = watch.report(spanSchema.parse(query).hours)
    return { ...report, notes: [...outbox.notes, ...report.notes] }
  })
  // The metrics of the process keep a timer, so they begin with the first scrape.
  let metrics: Metrics<typeof keyCatalogue> | undefined
  server.app.get('/metrics', { config: { unlimited: true } }, async (_, reply) => {
    metrics ??= createMetrics(keyCatalogue)
    setKeyMetrics(metrics.metric, watch.latest?.validators?.keys ?? [])
    return reply.type(metrics.contentType).send(await metrics.text())
  })
  server.app.get(watcherPaths.undelivered, () => outbox.undelivered)
  server.app.get(watcherPaths.upgrades, () => ({ notices: watch.latest?.upgrades?.notices ?? [] }))
  server.app.post(watcherPaths.acknowledge, async ({ body }, reply) => {
    const wanted = acknowledgementSchema.safeParse(body).data
    if (wanted === undefined) return reply.code(400).send()
    const alarm = watch.acknowledge(wanted)
    await watching.save()
    return alarm ? [alarm] : []
  })
  server.app.post(watcherPaths.test, async () => {
    const text = 'Messages about problems will arrive here.'
    const message = watch.record({ type: 'test', severity: 'info', title: 'This is a test of the watcher.', text })
    const outcomes = await outbox.test(message, signal)
    if (config.heartbeatFile === undefined) return outcomes
    const refusal = await callOutside({ url: await secretIn(config.heartbeatFile) }, signal)
    return [...outcomes, { receiver: 'heartbeat', problem: refusal?.problem }]
  })
  server.app.post(watcherPaths.testAlert, async ({ body }) => {
    const { component, hash } = testedAlertSchema.parse(body)
    const source = sources.find((one) => one.component === component)
    if (source === undefined) return []
    const message = await testMessage(watching, { ...source, hash }, signal)
    return typeof message === 'string' ? [{ receiver: 'watcher', problem: message }] : outbox.test(message, signal)
  })
  return server
}
