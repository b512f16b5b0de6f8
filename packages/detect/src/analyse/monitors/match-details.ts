import type { MonitorMatch } from '@windlass/interfaces/monitor-match'
import type { MatchDetail, Measured } from '../../read/features/feature-subject.ts'
import type { Fields } from '../../schemas/abi-data.ts'
import type { Severity } from '../../store/severity.ts'
import type { Evidence } from '../detectors/detector.ts'

/** What one rule of a monitor saw in a transaction or a block. */
export interface Seen extends Measured, Pick<Evidence, 'roles' | 'movement' | 'otherRecipients'> {
  readonly severity: Severity
  /** Each rule has its own rate of alerts, so that frequent matches delay none of another kind. */
  readonly rule: number
  /** Continues the name of the contract. */
  readonly text: string
  /** The details that distinguish a match from others, besides the addresses in its roles. */
  readonly particulars?: string
  /** Set for a real loss of some value, and the same for all losses of that asset to the same recipients. */
  readonly lossRoute?: number | undefined
  /** Absent for an outflow, which `movement` describes. */
  readonly details?: readonly MatchDetail[]
}

const maxMatches = 100
/** Once the matches of an alert take this many characters of JSON, only short arguments are kept. */
const maxJsonLength = 65_536
const shortJsonLength = 100

/** Converts decoded fields to JSON values by name. */
export function argumentsOf(fields: Fields): Record<string, unknown> {
  return Object.fromEntries(fields.map(({ name, value }) => [name, jsonValueOf(value)]))
}

function jsonValueOf(value: unknown): unknown {
  if (typeof value === 'bigint' || typeof value === 'number') return String(value)
  if (Array.isArray(value)) return value.map(jsonValueOf)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, jsonValueOf(part)]))
}

/** Limits the number and the size of the matches of one alert, and says what is left out. */
export function limitMatches(all: readonly MonitorMatch[]): {
  readonly matches: readonly MonitorMatch[]
  readonly omittedMatches: number | undefined
} {
  let room = maxJsonLength
  const matches = all.slice(0, maxMatches).map((match) => {
    const kept = JSON.stringify(match).length <= room ? match : withShortArguments({ ...match, calls: undefined })
    room -= JSON.stringify(kept).length
    return kept
  })
  return { matches, omittedMatches: all.length - matches.length || undefined }
}

function withShortArguments(match: MonitorMatch): MonitorMatch {
  const { short = [], long } = Object.groupBy(Object.entries(match.arguments ?? {}), ([, value]) =>
    JSON.stringify(value).length <= shortJsonLength ? 'short' : 'long',
  )
  if (long === undefined) return match
  const omission = `too long to include: ${long.map(([name]) => name).join(', ')}`
  const warning = match.warning === undefined ? omission : `${match.warning}; ${omission}`
  return { ...match, arguments: Object.fromEntries(short), warning }
}
