import { detectorSettingsSchema } from '@windlass/detect/schemas/detector-config'
import { CodedError, isCodedError } from '@windlass/errors/coded-error'
import { describeError } from '@windlass/errors/describe-error'
import type { CallRequest } from '@windlass/interfaces/caller'
import { type StreamStatus, streamStatusPath, streamStatusSchema } from '@windlass/interfaces/stream-status'
import type { Release } from '@windlass/rollout/release'
import type { Target } from '@windlass/target/target'
import type { Answers } from '../answers.ts'
import type { DetectorState, ScoringRate, ShownAlert } from '../dashboard-state.ts'
import { joinAlerts, type ReplicaAlerts, readReplicaAlerts } from './replica-alerts.ts'
import { type ReplicaPlace, replicaPlaces, silenceOf } from './replica-places.ts'

const shownRates = 120
const dayMs = 24 * 60 * 60 * 1_000

const { alertsPerDay: usualAlertsPerDay } = detectorSettingsSchema.parse({})

/** Sends a request to a replica of a detector and returns the body of its answer. Throws what it answers with. */
export type AskDetector = (replica: ReplicaPlace, request: CallRequest, signal: AbortSignal) => Promise<unknown>

interface Answer {
  readonly atMs: number
  readonly status: StreamStatus
  readonly rates: readonly ScoringRate[]
  readonly alerts: ReplicaAlerts | undefined
  readonly alertsProblem: string | undefined
}

/** The answer of a replica. If it is silent, this is its last one. */
interface Reading {
  readonly answer: Answer | undefined
  readonly silence?: string
}

interface Detector {
  readonly component: string
  readonly alertsPerDay: number
  readonly replicas: readonly ReplicaPlace[]
}

/** Follows every replica of the detectors of a release. Without a cache, each has alerts and labels of its own. */
export class DetectorReader {
  readonly #target: Pick<Target, 'observe'>
  readonly #ask: AskDetector
  /** The last answer of each replica, by its component and ordinal. */
  readonly #last = new Map<string, Answer>()

  constructor(target: Pick<Target, 'observe'>, ask: AskDetector) {
    this.#target = target
    this.#ask = ask
  }

  async read(release: Release | undefined, signal: AbortSignal): Promise<readonly DetectorState[]> {
    const states = (await this.#find(release, signal)).map(async (detector) =>
      stateOf(detector, await Promise.all(detector.replicas.map((replica) => this.#readReplica(replica, signal)))),
    )
    return await Promise.all(states)
  }

  /** Gives a label to every replica that runs, so that all learn from it. Throws if none has stored it. */
  async label(
    release: Release | undefined,
    { component, ...label }: Answers['label']['question'],
    signal: AbortSignal,
  ): Promise<void> {
    const { replicas = [] } = (await this.#find(release, signal)).find((one) => one.component === component) ?? {}
    const request = { method: 'POST', path: '/api/v1/labels', body: JSON.stringify(label) } as const
    const running = replicas.filter(({ absence }) => absence === undefined)
    const results = await Promise.allSettled(running.map((replica) => this.#ask(replica, request, signal)))
    if (results.some(({ status }) => status === 'fulfilled')) return
    const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason] : []))
    // A replica that has never seen the transaction says least about why the others have failed.
    const error = errors.find((one) => !isCodedError(one, 'DETECT_TRANSACTION_UNKNOWN')) ?? errors[0]
    if (error !== undefined) throw error
    throw new CodedError('WINDLASS_DETECTOR_SILENT', `The label was not saved: no replica of ${component} runs.`, {
      hint: 'Start one in the overview, and try again.',
    })
  }

  async #find(release: Release | undefined, signal: AbortSignal): Promise<readonly Detector[]> {
    const described = Object.entries(release?.description?.components ?? {}).flatMap(([component, one]) =>
      one.kind === 'detector' ? { component, alertsPerDay: one.config.alertsPerDay ?? usualAlertsPerDay } : [],
    )
    if (described.length === 0) return []
    const observation = await this.#target.observe({ isQuick: true, signal })
    return described.map((detector) => {
      const workload = release?.rendered.workloads.find(({ component }) => component === detector.component)
      return { ...detector, replicas: workload ? replicaPlaces(workload, observation) : [] }
    })
  }

  async #readReplica(replica: ReplicaPlace, signal: AbortSignal): Promise<Reading> {
    const key = `${replica.component} ${replica.ordinal}`
    const last = this.#last.get(key)
    if (replica.absence) return { answer: last, silence: silenceOf(replica) }
    const get = (path: string) => this.#ask(replica, { method: 'GET', path }, signal)
    try {
      const status = streamStatusSchema.parse(await get(streamStatusPath))
      const found = await readReplicaAlerts(get, last?.alerts).then(
        (alerts) => ({ alerts, alertsProblem: undefined }),
        (error) => ({ alerts: last?.alerts, alertsProblem: whyUnread(error) }),
      )
      const answer = { ...found, atMs: Date.now(), status, rates: last ? ratesAfter(last, status) : [] }
      this.#last.set(key, answer)
      return { answer }
    } catch (error) {
      signal.throwIfAborted()
      return { answer: last, silence: describeError(error).message }
    }
  }
}

/** Joins the alerts of all replicas. The other facts are those of the first one that answers. */
function stateOf({ component, alertsPerDay }: Detector, readings: readonly Reading[]): DetectorState {
  const answers = readings.flatMap(({ answer }) => answer ?? [])
  const current = readings.flatMap(({ answer, silence }) => (silence === undefined && answer) || [])
  const { status, rates = [] } = current[0] ?? answers[0] ?? {}
  const files = new Set(status?.sources.flatMap(({ kind, name }) => (kind === 'blocks' ? name : [])))
  const lists = answers.flatMap(({ alerts }) => alerts ?? [])
  const alerts = joinAlerts(lists).map(({ value, scoredAtMs, timestamp = 0, ...alert }): ShownAlert => {
    const isFromFile = files.has(alert.source ?? '') || undefined
    return { ...alert, valueWei: value, atMs: isFromFile && timestamp > 0 ? timestamp * 1_000 : scoredAtMs, isFromFile }
  })
  const listedToday = alerts.filter(({ atMs }) => atMs > Date.now() - dayMs).length
  return {
    component,
    silence: readings.flatMap(({ silence }) => silence ?? []).join(' ') || undefined,
    model: status?.model ?? null,
    sources: status?.sources ?? [],
    transactionsScored: status?.transactionsScored ?? 0,
    limits: status?.limits,
    rates,
    alertsPerDay,
    alertsToday: Math.max(listedToday, ...current.map((answer) => raisedToday(answer.status))),
    totalAlerts: alerts.length + Math.max(0, ...lists.map(({ more }) => more)),
    alerts,
    alertsProblem: current.find(({ alertsProblem }) => alertsProblem)?.alertsProblem,
  }
}

/** The alerts about a file belong to the past. */
function raisedToday({ sources }: StreamStatus): number {
  return sources.reduce((sum, { kind, alertsToday = 0 }) => sum + (kind === 'blocks' ? 0 : alertsToday), 0)
}

function ratesAfter({ rates, status, atMs }: Answer, { transactionsScored }: StreamStatus): readonly ScoringRate[] {
  const scored = transactionsScored - status.transactionsScored
  // Since a restart the detector counts from 0 again.
  if (scored < 0) return rates
  const perSecond = (scored * 1_000) / Math.max(1, Date.now() - atMs)
  return [...rates, { atMs: Date.now(), transactionsPerSecond: Math.round(perSecond * 10) / 10 }].slice(-shownRates)
}

/** A detector that only consumes has no such route, because it lists no alerts. */
function whyUnread(error: unknown): string | undefined {
  const { message, details } = describeError(error)
  const remedy = details?.status === 401 ? ' `windlass dashboard --key-file FILE` sends the key in a file.' : ''
  return details?.status === 404 ? undefined : `${message}${remedy}`
}
