import { detectorSettingsSchema } from '@windlass/detect/schemas/detector-config'
import { describeError } from '@windlass/errors/describe-error'
import type { CallRequest } from '@windlass/interfaces/caller'
import { streamStatusPath, streamStatusSchema } from '@windlass/interfaces/stream-status'
import type { Release } from '@windlass/rollout/release'
import { z } from 'zod'
import type { DetectorState, ScoringRate } from '../dashboard-state.ts'
import { describedStack } from './release-log.ts'

/** The most alerts that the detector lists at once. */
const shownAlerts = 1_000
const shownRates = 120
const dayMs = 24 * 60 * 60 * 1_000

const { alertsPerDay: usualAlertsPerDay } = detectorSettingsSchema.parse({})

const verdictSchema = z.object({ label: z.enum(['attack', 'benign']) })
const alertsSchema = z.object({
  total: z.number(),
  anomalies: z.array(
    z.object({
      hash: z.string(),
      severity: z.enum(['low', 'medium', 'high', 'critical']),
      explanation: z.string().default('This transaction is unlike the ones that the detector has learnt from.'),
      detector: z.string().default('threshold'),
      score: z.number(),
      from: z.string(),
      to: z.string().nullable(),
      value: z.string(),
      scoredAtMs: z.number(),
      timestamp: z.coerce.number().optional(),
      source: z.string().optional(),
      addresses: z.array(z.object({ address: z.string(), role: z.string() })).optional(),
      nextStep: z.string().optional(),
      isBlock: z.boolean().optional(),
      label: verdictSchema.optional(),
    }),
  ),
})
const labelsSchema = z.object({ labels: z.array(verdictSchema.extend({ hash: z.string() })) })

/** Sends a request to a detector and returns the body of its answer. Throws what it answers with. */
export type AskDetector = (component: string, request: CallRequest, signal: AbortSignal) => Promise<unknown>

/** Follows the detectors of a release, and remembers how quickly they scored. */
export class DetectorReader {
  readonly #ask: AskDetector
  /** The last answer of each detector, and when it came. */
  readonly #last = new Map<string, { readonly answer: DetectorState; readonly atMs: number }>()

  constructor(ask: AskDetector) {
    this.#ask = ask
  }

  read(release: Release | undefined, signal: AbortSignal): Promise<readonly DetectorState[]> {
    const described = Object.entries(describedStack(release)?.components ?? {})
    return Promise.all(
      described.flatMap(([name, one]) =>
        one.kind === 'detector' ? [this.#detectorOf(name, one.config.alertsPerDay ?? usualAlertsPerDay, signal)] : [],
      ),
    )
  }

  async #detectorOf(component: string, alertsPerDay: number, signal: AbortSignal): Promise<DetectorState> {
    const get = (path: string) => this.#ask(component, { method: 'GET', path }, signal)
    const last = this.#last.get(component)
    const nothing = {
      model: null,
      sources: [],
      transactionsScored: 0,
      rates: [],
      alertsToday: 0,
      totalAlerts: 0,
      alerts: [],
    }
    try {
      const { model, sources, transactionsScored, limits } = streamStatusSchema.parse(await get(streamStatusPath))
      const [found, labels] = await Promise.all([
        readAlerts(get).catch(noneRead),
        // Alerts contain their labels. Earlier versions (up to format 2) list all labels instead, whatever the limit.
        get('/api/v1/labels?limit=1').then(labelsSchema.parse, () => ({ labels: [] })),
      ])
      const files = new Set(sources.flatMap(({ kind, name }) => (kind === 'blocks' ? name : [])))
      const verdicts = new Map(labels.labels.map(({ hash, label }) => [hash, label]))
      const alerts = found.anomalies.map(({ value, scoredAtMs, timestamp = 0, ...alert }) => ({
        ...alert,
        valueWei: value,
        atMs: files.has(alert.source ?? '') && timestamp > 0 ? timestamp * 1_000 : scoredAtMs,
        isFromFile: files.has(alert.source ?? '') || undefined,
        label: alert.label?.label ?? verdicts.get(alert.hash),
      }))
      const answer: DetectorState = {
        component,
        model,
        sources,
        transactionsScored,
        limits,
        rates: last ? ratesAfter(last.answer, Date.now() - last.atMs, transactionsScored) : [],
        alertsPerDay,
        alertsToday: alerts.filter(({ atMs }) => atMs > Date.now() - dayMs).length,
        totalAlerts: found.total,
        alerts,
        alertsProblem: found.problem,
      }
      this.#last.set(component, { answer, atMs: Date.now() })
      return answer
    } catch (error) {
      signal.throwIfAborted()
      return { ...(last?.answer ?? { component, alertsPerDay, ...nothing }), silence: describeError(error).message }
    }
  }
}

/** Reads the recent alerts, and then the older serious ones. Up to 0.4.0, a detector returns the recent ones for both. */
async function readAlerts(get: (path: string) => Promise<unknown>) {
  const read = (query: string) => get(`/api/v1/anomalies?limit=${shownAlerts}${query}`).then(alertsSchema.parse)
  const [recent, serious] = await Promise.all([read(''), read('&list=serious')])
  const hashes = new Set(recent.anomalies.map(({ hash }) => hash))
  const anomalies = [...recent.anomalies, ...serious.anomalies.filter(({ hash }) => !hashes.has(hash))]
  return { total: Math.max(recent.total, anomalies.length), anomalies, problem: undefined }
}

function ratesAfter(
  { rates, transactionsScored }: DetectorState,
  tookMs: number,
  scored: number,
): readonly ScoringRate[] {
  // Since a restart the detector counts from 0 again.
  if (scored < transactionsScored) return rates
  const perSecond = ((scored - transactionsScored) * 1_000) / Math.max(1, tookMs)
  return [...rates, { atMs: Date.now(), transactionsPerSecond: Math.round(perSecond * 10) / 10 }].slice(-shownRates)
}

/** A detector that only consumes has no such route, because it lists no alerts. */
function noneRead(error: unknown) {
  const { message, details } = describeError(error)
  const remedy = details?.status === 401 ? ' `windlass dashboard --key-file FILE` sends the key in a file.' : ''
  return { total: 0, anomalies: [], problem: details?.status === 404 ? undefined : `${message}${remedy}` }
}
