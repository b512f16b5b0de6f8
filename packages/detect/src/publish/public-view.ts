import type { HealthCheck } from '@windlass/interfaces/health'
import type { DetectorCondition, SourceStatus, StreamStatus } from '@windlass/interfaces/stream-status'
import { BlockFiles } from '../read/sources/block-files.ts'
import type { Source } from '../read/sources/source.ts'
import type { DegradableCheck } from './health-checks.ts'

/*
 * What a detector with keys shows to a request without one. Each field is chosen, and each text is fixed, so that a new field or
 * a message of a node cannot reveal an address, a name, a limit or an amount.
 */

const withKey = 'a request with a key gets the details'

const conditionTexts: Readonly<Record<DetectorCondition['kind'], string>> = {
  'source-blind': 'the monitors are blind on a source',
  'monitor-cannot-match': 'a monitor cannot match',
  'receiver-down': 'a webhook does not take alerts',
  impaired: 'a part of its work fails',
}

/** Returns the states and counts of a status, which suffice for gates and for `health`. */
export function publicStatus(status: StreamStatus): StreamStatus {
  const { model, sources, transactionsScored, anomalies, conditions = [], consumers } = status
  const own = publicConditions(conditions)
  const relayed = publicConditions(consumers?.conditions ?? [])
  return {
    isPublic: true,
    model,
    sources: sources.map(publicSource),
    transactionsScored,
    anomalies,
    problems: [...own, ...relayed].map(({ text }) => text),
    conditions: own,
    consumers: consumers && { running: consumers.running, reportAgeMs: consumers.reportAgeMs, conditions: relayed },
  }
}

function publicSource(source: SourceStatus, index: number): SourceStatus {
  const { kind, name, phase, transactionsScored, height, lagBlocks, lagMessages, rulesLagMessages, blind } = source
  return {
    kind,
    name: kind === 'blocks' ? fileName(index) : name,
    phase,
    transactionsScored,
    height,
    lagBlocks,
    lagMessages,
    rulesLagMessages,
    blind: blind && { sinceMs: blind.sinceMs, isLate: blind.isLate, reason: withKey },
  }
}

/** The subject of a blind source is a node or a topic. Any other subject is the user's name for something. */
function publicConditions(conditions: readonly DetectorCondition[]): DetectorCondition[] {
  const shown = conditions.map(({ kind, subject, consumer }) => ({
    kind,
    subject: kind === 'source-blind' ? subject : undefined,
    consumer,
    text: `${conditionTexts[kind]}; ${withKey}`,
  }))
  return [...new Map(shown.map((one) => [JSON.stringify(one), one])).values()]
}

export function publicCheck({ state, summary }: DegradableCheck): HealthCheck {
  return { ...summary, state }
}

/** Replaces the names of the user's files in the text of the metrics. An explorer names an export after its wallet. */
export function publicMetrics(text: string, sources: readonly Source[]): string {
  const labelOf = (name: string) => `source=${JSON.stringify(name)}`
  const files = sources.flatMap((source, index) =>
    source instanceof BlockFiles && !source.isSample ? [[labelOf(source.name), labelOf(fileName(index))] as const] : [],
  )
  const labels = new Map(files)
  return text.replaceAll(/source="(?:[^"\\]|\\.)*"/g, (label) => labels.get(label) ?? label)
}

function fileName(index: number): string {
  return `file-${index + 1}`
}
