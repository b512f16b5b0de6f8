import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { hostname, uptime } from 'node:os'
import { dirname, join } from 'node:path'
import { deleteOwn } from '@windlass/data/own-files'
import { systemClock as clock } from '@windlass/facts/clock'
import { type Choice, isChosen } from '@windlass/interfaces/alert-choice'
import type { CommandSecret } from '@windlass/interfaces/gate-spec'
import type { WatcherConfig } from '@windlass/interfaces/watcher-config'
import { loginSource, withdrawalFile } from '@windlass/interfaces/watcher-config'
import { acknowledgementSchema, keptHours, type WatchEvent, watcherPaths } from '@windlass/interfaces/watcher-report'
import type { CommandWords } from '@windlass/rollout/advice'
import { releaseFormat } from '@windlass/rollout/release'
import { summarizedRecords, watcherRecords } from '@windlass/rollout/release-summary'
import { releaseTasks } from '@windlass/rollout/release-tasks'
import { Watch } from '@windlass/rollout/watch'
import type { WatchState } from '@windlass/rollout/watch-state'
import {
  lockHolderOf,
  repeat,
  type WatchedPlace,
  type WatcherTask,
  type Watching,
} from '@windlass/rollout/watcher-task'
import { requireApiKeys } from '@windlass/service/api-keys'
import { addHealthRoutes } from '@windlass/service/health-routes'
import { createHttpServer, type HttpServer } from '@windlass/service/http-server'
import type { Logger } from '@windlass/service/logger'
import { createMetrics, type Metrics } from '@windlass/service/metrics'
import { z } from 'zod'
import { keyCatalogue, setKeyMetrics } from '../external/key-metrics.ts'
import { referenceCaller } from '../target/call-reference.ts'
import { callRoute } from '../target/call-route.ts'
import { secretReader } from '../target/read-secret.ts'
import { withReaderKey } from '../target/with-reader-key.ts'
import { type AlertSettings, defaultRules, readDetectors } from './alert-sources.ts'
import { callOutside } from './call-outside.ts'
import { type AlertSource, detectorAlerts, testMessage } from './detector-alerts.ts'
import { backupAges, certificateAges } from './expiry-tasks.ts'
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
  if (config.ownAlerts !== undefined) state.ownAlertsSinceMs ??= clock.nowMs()
  const save = () => saveState().catch((error: unknown) => logger.warn({ err: error }, 'cannot store the state'))
  const receivers = await receiversOf(config)
  const isChosen = ({ only }: Pick<Receiver, 'only'>, message: WatchEvent) =>
    isForReceiver(only, message, { ...config, events: state.events })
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
  // The file is empty if another tool has applied the objects of the stack.
  const readerKey = (config.readerKeyFile && (await secretIn(config.readerKeyFile))) || undefined
  const watching: Watching = { ...(await openPlace(config, readerKey)), config, watch, words, clock, logger, save }
  const { target } = watching
  let lookedAtMs = performance.now()
  const isLooking = () => performance.now() - lookedAtMs < hangingMs
  const sources = await Promise.all(
    readDetectors(config).map(async (component) => {
      const file = config.alerts.find((one) => one.component === component)?.secretFile
      return { component, key: file && (await secretIn(file)) }
    }),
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
  const server = serverOf(watching, { outbox, sources, readerKey, isLooking, logger, signal })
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
    readonly readerKey: string | undefined
    readonly isLooking: () => boolean
    readonly logger: Logger
    readonly signal: AbortSignal
  },
): HttpServer {
  const { config, watch } = watching
  const { outbox, sources, readerKey, isLooking, logger, signal } = parts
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
  // The events quote alerts that their detector shows only with a key.
  if (readerKey !== undefined)
    requireApiKeys(server.app, { keys: [{ name: 'windlass', role: 'admin', key: readerKey }] })
  server.app.get(watcherPaths.report, ({ query }) => {
    const report = watch.report(spanSchema.parse(query).hours)
    return { ...report, format: releaseFormat, notes: [...outbox.notes, ...report.notes] }
  })
  // The metrics of the process keep a timer, so they begin with the first scrape.
  let metrics: Metrics<typeof keyCatalogue> | undefined
  server.app.get('/metrics', { config: { unlimited: true } }, async (_, reply) => {
    metrics ??= createMetrics(keyCatalogue)
    setKeyMetrics(metrics.metric, watch.latest?.validators?.keys ?? [])
    return reply.type(metrics.contentType).send(await metrics.text())
  })
  server.app.get(watcherPaths.undelivered, () => outbox.undelivered)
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

/** The severities of the watcher, on the scale of alerts. */
const severities = { info: 'low', warning: 'high', critical: 'critical' } as const

interface Surroundings extends AlertSettings {
  /** The events so far, among which are the earlier messages of an incident. */
  readonly events: readonly WatchEvent[]
}

/** Returns whether a receiver gets a message. One that has heard of an incident also hears how it goes on. */
export function isForReceiver(
  only: Choice | undefined,
  message: WatchEvent,
  { events, ...settings }: Surroundings,
): boolean {
  const { type, severity, alert, incident } = message
  if (alert !== undefined) return isChosen(only ?? defaultRules(settings, alert.component), alert)
  if (only === undefined || type === 'test') return true
  if (!['problem', 'worse', 'over'].includes(type)) return isChosen(only, { type, severity: severities[severity] })
  const course = [...events.filter((event) => incident !== undefined && event.incident === incident), message]
  // If its beginning is forgotten, the incident may have been critical, and must not stay open at a pager.
  const reached = course.some((event) => event.type === 'problem') ? course : [{ severity: 'critical' } as const]
  return reached.some((event) => isChosen(only, { type: 'problem', severity: severities[event.severity] }))
}

/**
 * Gives each waiting queue to its receiver, whose name depends on its place in the list. A receiver with a new address keeps the
 * queue of its name, because the user may just have corrected that address. It also gets the messages that it chooses among
 * those of removed receivers.
 */
export function followReceivers(
  state: Pick<WatchState, 'undelivered' | 'fingerprints'>,
  receivers: readonly Pick<Receiver, 'name' | 'fingerprint' | 'only'>[],
  isChosen: (receiver: Pick<Receiver, 'only'>, message: WatchEvent) => boolean,
): void {
  const { undelivered, fingerprints } = state
  const formerNames = receivers.map(({ name, fingerprint }) => {
    const formerName = [name, ...Object.keys(fingerprints)].find((one) => fingerprints[one] === fingerprint)
    const hasMovedAway = receivers.some((other) => other.fingerprint === fingerprints[name])
    return formerName ?? (hasMovedAway ? undefined : name)
  })
  const leftOver = Object.entries(undelivered).flatMap(([name, queue]) => (formerNames.includes(name) ? [] : queue))
  const queues = receivers.map((receiver, index) => {
    const own = undelivered[formerNames[index] ?? ''] ?? []
    const isNew = !Object.values(fingerprints).includes(receiver.fingerprint)
    const inherited = isNew ? leftOver.filter((message) => isChosen(receiver, message)) : []
    const byId = new Map([...own, ...inherited].map((message) => [message.id, message]))
    return [receiver.name, [...byId.values()]]
  })
  state.undelivered = Object.fromEntries(queues)
  state.fingerprints = Object.fromEntries(receivers.map(({ name, fingerprint }) => [name, fingerprint]))
}

/** Opens the target from inside. Loads only the code for that kind of target. */
async function openPlace(config: WatcherConfig, readerKey: string | undefined): Promise<WatchedPlace> {
  const place = await (config.cluster ? openNamespace(config.stack, config.cluster) : openHome(config))
  /** Commands find these secrets on their own machine; the watcher has a copy of each. */
  const own = <Source extends CommandSecret>(source: Source) => {
    const login =
      source.from === 'literal' ? undefined : config.logins.find((one) => one.source === loginSource(source))
    return login ? ({ from: 'file', path: login.secretFile } as const) : source
  }
  const [call, read] = [referenceCaller({}), secretReader({})]
  const target: WatchedPlace['target'] = {
    ...place.target,
    call: withReaderKey(place.target.call, () => readerKey),
    callReference: (address, ...rest) => call(typeof address === 'string' ? address : own(address), ...rest),
    readSecret: (source) => read(own(source)),
  }
  return { ...place, target }
}

async function openNamespace(stack: string, cluster: NonNullable<WatcherConfig['cluster']>): Promise<WatchedPlace> {
  const { openAsWatcher } = await import('@windlass/cluster/watcher-access')
  const { clusterDeadlines } = await import('../target/open-kubernetes.ts')
  const opened = await openAsWatcher({ ...cluster, stack, environment: process.env })
  const { target, backedUpAtMs, withVolumeSize } = opened
  const records = cluster.makesReleases
    ? summarizedRecords(target.records, target.shared)
    : watcherRecords(target.shared)
  const close = async () => opened[Symbol.dispose]()
  return {
    target: {
      ...target,
      records,
      routes: { ingressRoutes: target.ingressRoutes, callRoute },
      [Symbol.asyncDispose]: close,
    },
    deadlines: clusterDeadlines,
    backedUpAtMs,
    withVolumeSize,
    withdraw: (_, { name }, isWithdrawn, signal) => opened.withdrawPod(name, isWithdrawn, signal),
  }
}

/** The data directory of a replica is two levels below the home. */
async function openHome({ dataDir }: WatcherConfig): Promise<WatchedPlace> {
  const { openLocal } = await import('../target/open-local.ts')
  const home = dirname(dirname(dataDir))
  const target = openLocal({ home, directory: dirname(home), environment: process.env })
  return {
    target,
    deadlines: target.deadlines,
    backedUpAtMs: async (component) => target.backedUpAtMs(component),
    async withdraw(chain, { ordinal }, isWithdrawn) {
      const path = join(dataDir, withdrawalFile(chain, ordinal))
      if (isWithdrawn) await writeFile(path, '')
      else deleteOwn(path)
    },
  }
}
