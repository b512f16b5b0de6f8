import { callReplica } from '@windlass/facts/replica-call'
import { isAtLeast, isChosen } from '@windlass/interfaces/alert-choice'
import { maxAskedBlocks, undoneBlocksPath, undoneBlocksSchema } from '@windlass/interfaces/alert-text'
import { jsonIn } from '@windlass/interfaces/json-text'
import { severitySchema } from '@windlass/interfaces/severity'
import type { WatchEvent } from '@windlass/interfaces/watcher-report'
import { serves } from '@windlass/rollout/replica-state'
import type { Trouble } from '@windlass/rollout/troubles'
import type { WatcherTask, Watching } from '@windlass/rollout/watcher-task'
import { z } from 'zod'
import { type ListedAlert, listedAlertSchema, MessageBudget, messageOf } from './alert-messages.ts'
import { defaultRules } from './alert-sources.ts'
import { FollowedAlerts } from './followed-alerts.ts'

const pageSchema = z.object({ total: z.number().optional(), anomalies: z.array(listedAlertSchema) })

export interface AlertSource {
  readonly component: string
  /** The user's key for this detector, which replaces the generated one. */
  readonly key: string | undefined
}

const refusedKey = 'it refuses the key'
const pollMs = 1_000
/** After reading all alerts, the watcher rests for this many times as long, so that a flood does not keep both sides busy. */
const restFactor = 3
const pageSize = 100
/** Of each severity, at least this many of the latest alerts about strangers are read. */
const strangersAlerts = 50
const rememberedAlerts = 2_000
/** Alerts about strangers in older blocks come from training or from catching up. */
const oldestMs = 24 * 3_600_000
/** Alerts about the user's addresses are sent however late, if their block is at most this much older than the watcher's first start. */
const beforeStartMs = 3_600_000

/**
 * Sends the new alerts of a detector that some receiver wants. It polls the newest alert, and reads the list when that has
 * changed, and at the start of each interval.
 */
export function detectorAlerts(watching: Watching, source: AlertSource): WatcherTask {
  const { watch, clock, config } = watching
  const { component } = source
  const name = `alerts of ${component}`
  const chosen = config.receivers.flatMap(({ only = [] }) => only)
  const rules = [...defaultRules(config, component), ...chosen]
  const listing = config.alerts.find((one) => one.component === component)
  const listedRules = listing ? [{ minSeverity: listing.minSeverity }, ...chosen] : []
  /** Of a detector that is not listed under `alerts`, no rule gets what concerns strangers. */
  const isWanted = (alert: ListedAlert) =>
    isChosen(listedRules, alert) ||
    (isChosen([{ own: true }], alert) && isChosen(rules, alert) && !isBefore(alert, watch.state.ownAlertsSinceMs))
  const severities = severitySchema.options.filter((one) => rules.some((rule) => isAtLeast(one, rule.minSeverity)))
  const followed = new FollowedAlerts(watch, component)
  let budget = new MessageBudget()
  let intervalStartMs = Number.NEGATIVE_INFINITY
  let restsUntilMs = 0
  let lastNewest: string | undefined
  return {
    name,
    everyMs: pollMs,
    async run(signal) {
      const { state } = watch
      const isNewInterval = Math.abs(clock.nowMs() - intervalStartMs) >= 2 * watch.everyMs
      if (isNewInterval) {
        intervalStartMs = clock.nowMs()
        budget = new MessageBudget()
      } else if (clock.nowMs() < restsUntilMs) return
      const newest = JSON.stringify(await readPage(watching, { ...source, query: 'order=newest&limit=1' }, signal))
      if (newest === lastNewest && !isNewInterval) return
      const startedMs = clock.nowMs()
      const read = await readAlerts(watching, { ...source, severities }, signal)
      restsUntilMs = clock.nowMs() + restFactor * (clock.nowMs() - startedMs)
      lastNewest = typeof read === 'string' ? undefined : newest
      const troubles = read === refusedKey ? [keyTrouble(watching, component)] : []
      watch.setFound(name, troubles, typeof read === 'string' ? [`not seen: the ${name}: ${read}`] : [])
      if (typeof read === 'string') return
      // A recovery is listed as `low`, whatever the severity of its alert.
      const needsLow =
        !severities.includes('low') && (followed.awaitsRecovery || read.some(({ conditions }) => conditions))
      const low = needsLow ? await readAlerts(watching, { ...source, severities: ['low'] }, signal) : []
      const listed = typeof low === 'string' ? read : [...read, ...low]
      const hashes = followed.doubtfulBlocks(listed, clock.nowMs())
      const undoneBlocks = await readUndoneBlocks(watching, { ...source, hashes }, signal)
      const { lastId } = state
      const withdrawn = followed.withdraw(new Set([...undoneBlocks, ...followed.replacedBlocks(listed)]))
      const isValid = (mark: string) => !withdrawn.some((hash) => mark.startsWith(hash))
      state.alerts = state.alerts.filter(isValid)
      followed.recover(listed, clock.nowMs())
      // A monitor's match that is not live comes from a file.
      const fromMs = ({ own, monitors }: ListedAlert) =>
        own && !monitors ? state.sinceMs - beforeStartMs : Math.max(state.sinceMs, clock.nowMs() - oldestMs)
      const isNews = (alert: ListedAlert) =>
        !alert.isTest && alert.replay !== 'repeated' && (alert.isLive || alert.timestamp * 1_000 >= fromMs(alert))
      const wanted = read.filter((alert) => alert.recovery === undefined && isNews(alert) && isWanted(alert))
      const sent = new Set([...state.alerts, ...(state.listedAlerts[component] ?? []).filter(isValid)])
      const unsent = wanted.filter((alert) => ![alert.hash, keyOf(alert), markOf(alert)].some((key) => sent.has(key)))
      const deferred = new Set(unsent.filter((alert) => budget.defers(alert)))
      const fresh = unsent.filter((alert) => !deferred.has(alert))
      for (const [first, ...others] of budget.spend(fresh))
        followed.add(watch.announce(messageOf(component, first, others)), [first, ...others])
      followed.recover(listed, clock.nowMs())
      state.alerts = [...state.alerts, ...fresh.map(markOf)].slice(-rememberedAlerts)
      state.listedAlerts[component] = wanted.filter((alert) => !deferred.has(alert)).map(markOf)
      // The messages and these marks are stored together, so that a crash neither loses one nor gives it a new ID.
      if (state.lastId !== lastId) await watching.save()
    },
  }
}

/** A detector that catches up raises alerts about earlier blocks. The time of a monitor's match may be that of a test chain. */
function isBefore({ scoredAtMs, timestamp, isLive }: ListedAlert, atMs = 0): boolean {
  return (scoredAtMs ?? atMs) < atMs || (!isLive && timestamp < Math.floor(atMs / 1_000))
}

/** A detector that is down is reported by itself, but one that refuses the key looks healthy while no alert is sent. */
function keyTrouble({ words }: Watching, component: string): Trouble {
  return {
    key: `${component} alerts`,
    component,
    isCritical: false,
    facts: `${component} refuses the key of the watcher, so its alerts reach no receiver.`,
    likely: 'The `apiKey` under `alerts` is wrong, or the detector runs an earlier image that knows no generated key.',
    next: words.windlass('deploy --update-images'),
  }
}

/** Fetches a test alert as any other, and returns its message, or why it cannot be read. */
export async function testMessage(
  watching: Watching,
  source: AlertSource & { readonly hash: string },
  signal: AbortSignal,
): Promise<WatchEvent | string> {
  const read = await readAlerts(watching, { ...source, severities: severitySchema.options }, signal)
  if (typeof read === 'string') return `it cannot read the alerts of ${source.component}: ${read}`
  const alert = read.find(({ hash }) => hash === source.hash)
  if (alert === undefined) return `the replica of ${source.component} that it asks does not list the alert`
  return watching.watch.record(messageOf(source.component, alert, []))
}

/** A reorganisation can change the severity of an alert, which is then sent again. A bare hash stands for every severity. */
function keyOf({ hash, severity }: ListedAlert): string {
  return severity === 'critical' ? hash : `${hash} ${severity}`
}

/** A transaction that was sent for its score alone is sent again if the rules then raise an alert. */
function markOf(alert: ListedAlert): string {
  return alert.detector === undefined ? `${keyOf(alert)} score` : keyOf(alert)
}

/** Returns all alerts about the user's own addresses and the latest others, the most severe first, or why they cannot be read. */
async function readAlerts(
  watching: Watching,
  { severities, ...source }: AlertSource & { readonly severities: readonly ListedAlert['severity'][] },
  signal: AbortSignal,
): Promise<readonly ListedAlert[] | string> {
  // An alert that arrives between two pages moves another onto both.
  const alerts = new Map<string, ListedAlert>()
  for (const severity of severities)
    for (let skip = 0; ; skip += pageSize) {
      const query = `severity=${severity}&limit=${pageSize}&skip=${skip}`
      const read = await readPage(watching, { ...source, query }, signal)
      if (typeof read === 'string') return read
      const page = read.anomalies
      for (const alert of page) alerts.set(alert.hash, alert)
      if (page.length < pageSize || page.filter(({ own }) => own === undefined).length >= strangersAlerts) break
    }
  return [...alerts.values()].reverse()
}

/** Returns those of some blocks that have left the chain. A detector that does not answer is asked again at the next read. */
async function readUndoneBlocks(
  watching: Watching,
  { hashes, ...source }: AlertSource & { readonly hashes: readonly string[] },
  signal: AbortSignal,
): Promise<string[]> {
  const undone: string[] = []
  for (let start = 0; start < hashes.length; start += maxAskedBlocks) {
    const path = `${undoneBlocksPath}?hashes=${hashes.slice(start, start + maxAskedBlocks).join()}`
    const response = await readJson(watching, { ...source, path, schema: undoneBlocksSchema }, signal)
    if (typeof response === 'string') break
    undone.push(...response.undone)
  }
  return undone
}

/** Returns one page of a detector's alerts, or why it cannot be read. */
function readPage(
  watching: Watching,
  { query, ...source }: AlertSource & { readonly query: string },
  signal: AbortSignal,
): Promise<z.infer<typeof pageSchema> | string> {
  return readJson(watching, { ...source, path: `/api/v1/anomalies?${query}`, schema: pageSchema }, signal)
}

async function readJson<Body>(
  watching: Watching,
  { component, key, path, schema }: AlertSource & { readonly path: string; readonly schema: z.ZodType<Body> },
  signal: AbortSignal,
): Promise<Body | string> {
  const resources = watching.watch.latest?.observation?.resources ?? []
  const replica = resources.flatMap((one) => (one.component === component ? one.replicas : [])).find(serves)
  if (replica === undefined) return 'no replica serves'
  const headers = key === undefined ? {} : { authorization: `Bearer ${key}` }
  const request = { method: 'GET', path, headers, needsReaderKey: true } as const
  const answer = await callReplica({ ...watching, signal, component, ordinal: replica.ordinal, port: 'api', request })
  if (answer.state === 'silent') return answer.reason
  if ([401, 403].includes(answer.reply.status)) return refusedKey
  return schema.safeParse(jsonIn(answer.reply.body)).data ?? `it answers with status ${answer.reply.status}`
}
