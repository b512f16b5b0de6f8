import { describeError } from '@windlass/errors/describe-error'
import {
  blindText,
  cannotMatchText,
  type DetectorCondition,
  type SourceStatus,
  type StreamStatus,
} from '@windlass/interfaces/stream-status'
import type { Detector } from '../analyse/detector.ts'
import { type Source, workOf } from '../read/sources/source.ts'
import { sizeOf } from '../store/anomaly-store.ts'
import type { AlertsToday } from './alerts-today.ts'
import type { DegradableCheck } from './health-checks.ts'
import { joinSources } from './whole-stream.ts'

interface StatusFacts {
  readonly checks: readonly DegradableCheck[]
  readonly undelivered: readonly string[]
  readonly alertsToday: AlertsToday
  readonly nowMs: number
}

/** Returns the state of the sources and of the active model, and what is wrong although the detector is ready. */
export async function streamStatus(
  detector: Detector,
  { checks, undelivered, alertsToday, nowMs }: StatusFacts,
): Promise<StreamStatus> {
  const { model, scorer, priceNotes } = detector
  const { current } = model
  const monitors = detector.sight?.statuses
  const sources = joinSources(detector.sources.map((source) => sourceStatus(detector, source))).map((source) => ({
    ...source,
    alertsToday: alertsToday.of(source.name, nowMs) || undefined,
  }))
  const { histories } = detector
  // A file is the past, so its limits matter only if nothing else is read.
  const judging = histories.filter(
    ({ kind }) => kind === 'live' || detector.sources.every((one) => one.kind === 'blocks'),
  )
  const limits = judging.flatMap(({ source, pipeline, chainId }) =>
    pipeline.limitsAt(nowMs / 1_000, chainId).map((ofAddress) => ({ ...ofAddress, source })),
  )
  const unjudged = judging.flatMap(({ pipeline }) => pipeline.wallets.unjudged.note ?? [])
  const notes = [
    ...priceNotes,
    ...unjudged,
    ...detector.seeder.notes,
    ...detector.sources.flatMap(({ state }) => state.notes ?? []),
  ]
  const failedChecks = checks.filter(({ isDegraded }) => isDegraded)
  const found = [
    ...condition('impaired', detector.diskProblem),
    ...failedChecks.flatMap(({ name, reason }) => condition('impaired', `${name}: ${reason}`)),
    ...sources.flatMap((source) => condition('source-blind', blindText(source), source.name)),
    ...detector.announcements.problems.flatMap((text) => condition('impaired', text)),
    ...detector.monitorProblems.flatMap((text) => condition('impaired', text)),
    ...(monitors ?? []).flatMap((monitor) => condition('monitor-cannot-match', cannotMatchText(monitor), monitor.name)),
    ...(detector.sight?.impairments ?? []).flatMap((text) => condition('impaired', text)),
    ...undelivered.flatMap((text) => condition('receiver-down', text)),
  ]
  // A monitor has one status for each source.
  const conditions = [...new Map(found.map((one) => [one.text, one])).values()]
  return {
    model:
      current === undefined
        ? null
        : { id: current.id, trainedAtMs: current.trainedAtMs, transactions: current.transactions },
    sources,
    monitors,
    limits: limits.length > 0 ? limits : undefined,
    transactionsScored: sources.reduce((sum, { transactionsScored }) => sum + transactionsScored, 0),
    anomalies: await sizeOf(scorer.anomalies),
    problems: conditions.map(({ text }) => text),
    conditions,
    undelivered: undelivered.length > 0 ? undelivered : undefined,
    notes: notes.length > 0 ? notes : undefined,
  }
}

function condition(kind: DetectorCondition['kind'], text: string | undefined, subject?: string): DetectorCondition[] {
  return text === undefined ? [] : [{ kind, subject, text }]
}

function sourceStatus(detector: Detector, source: Source): SourceStatus {
  const { height, lagBlocks, lagMessages, lastError, unreadBlocks, blockAgeSeconds, gaps } = source.state
  const work = workOf(source)
  const failure = detector.failureOf(source)
  const shown = failure ?? lastError
  const forecasts = detector.forecastsOf(source)
  const described = shown === undefined ? undefined : describeError(shown.error)
  return {
    kind: source.kind,
    name: source.name,
    phase: failure === undefined ? detector.phaseOf(source) : 'failed',
    transactionsScored: work === 'rules' ? 0 : detector.scorer.transactionsScored(source.name),
    withheld: work === 'scoring' ? undefined : detector.scorer.withheld(source.name),
    height,
    lagBlocks,
    lagMessages: work === 'rules' ? undefined : lagMessages,
    rulesLagMessages: work === 'rules' ? lagMessages : undefined,
    areRulesOff: (work === 'scoring' && detector.areRulesOff) || undefined,
    lateMessages: source.state.lateMessages,
    blind: detector.blindnessOf(source),
    unreadBlocks,
    blockAgeSeconds,
    gaps,
    damage: source.state.damage,
    forecasts: forecasts.length > 0 ? [...forecasts] : undefined,
    lastError: shown && described && { code: described.code, message: described.message, atMs: shown.atMs },
  }
}
