import { isDeepStrictEqual } from 'node:util'
import { CodedError } from '@windlass/errors/coded-error'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import type { ChartObject } from '@windlass/render/chart-objects'
import { recordAt, valueAt } from '@windlass/stack/path'
import type { Stack } from '@windlass/stack/stack'
import { canonicalJson } from '@windlass/target/canonical-json'
import { setValuesSuffix } from '@windlass/target/resource'
import { usageError } from '../command.ts'
import {
  type Assignment,
  argumentsOf,
  assignmentsOf,
  checkSetArguments,
  overlaps,
  pathOfKey,
  type SetValues,
} from './set-assignments.ts'

/* The values of `--set` are a Secret among the objects of their chart, so releases store, restore and remove them like any other. */

export interface SetValueFlags {
  readonly set?: readonly string[] | undefined
  readonly setString?: readonly string[] | undefined
  /** Whether the given values are merged into the recorded ones, instead of replacing them. */
  readonly reuseValues?: boolean | undefined
  /** Whether to drop the recorded values. */
  readonly resetValues?: boolean | undefined
}

/** The content of the Secret. */
export interface SetRecord {
  readonly values: SetValues
  /** What the user's files said about each key when it was recorded; see {@link statementOf}. */
  readonly files: Readonly<Record<string, string>>
}

/** Throws `WINDLASS_USAGE` if the flags are malformed, or if it is unclear which of the deployed charts they are for. */
export function checkSetValueFlags({ components }: Stack, flags: SetValueFlags): void {
  const { reuseValues, resetValues } = flags
  checkSetArguments(flags)
  if (reuseValues && resetValues)
    throw usageError('--reuse-values keeps the recorded values, and --reset-values drops them.', 'Pass one of them.')
  const isGiven = assignmentsOf(flags).length > 0
  const charts = Object.entries(components).flatMap(([name, one]) => (one.kind === 'chart' && !one.objects ? name : []))
  if (charts.length === 0 && (isGiven || reuseValues || resetValues))
    throw usageError(
      '--set, --set-string, --reuse-values and --reset-values are for a chart, and this deploy has none.',
      'Change other components in the stack file, or with --image.',
    )
  if (charts.length > 1 && isGiven)
    throw usageError(
      `It is unclear which chart gets the values of --set: ${charts.join(', ')}.`,
      `Deploy one at a time, as in --component ${charts[0]}.`,
    )
}

export function isSetValuesSecret({ kind, metadata }: ChartObject): boolean {
  return kind === 'Secret' && metadata.name.endsWith(setValuesSuffix)
}

/** The statements about the values of a chart. */
interface ValueSources {
  readonly chart: string
  /** The Secret and the `values` of the release whose record counts. */
  readonly earlier: { readonly secret: ChartObject | undefined; readonly values: unknown }
  /** The present `values`, and the result of merging them into the `valuesFiles`. */
  readonly present: { readonly values: unknown; readonly merged: unknown }
  readonly flags: SetValueFlags
  /** Whether the user must say what becomes of the recorded values. Windlass cannot tell an image tag from a value for one incident. */
  readonly demandsChoice?: boolean | undefined
}

/** The chosen values. The notes and warnings name only keys. */
interface ChosenValues {
  readonly record: SetRecord | undefined
  readonly notes: readonly string[]
  readonly warnings: readonly string[]
}

const emptyRecord: SetRecord = { values: { set: [], setString: [] }, files: {} }

/**
 * Chooses the values of `--set` for a chart, so that the latest statement of each one wins. Given values replace all recorded ones,
 * unless `reuseValues` is set. A recorded key gives way to files that have changed it. Throws `CLUSTER_SECRET_GONE` if the recorded
 * values are needed and lost, and `WINDLASS_USAGE` if a demanded choice is missing.
 */
export function chooseSetValues(sources: ValueSources): ChosenValues {
  const { chart, earlier, present, flags } = sources
  const given = assignmentsOf(flags)
  const keeps = !flags.resetValues && (given.length === 0 || flags.reuseValues === true)
  const stored = earlier.secret ? recordIn(earlier.secret) : emptyRecord
  if (stored === undefined && keeps) throw lostValues(chart)
  const recorded = stored ?? emptyRecord
  const former = assignmentsOf(recorded.values)
  const fateOf = (one: Assignment) => {
    if (given.some(({ key }) => key === one.key)) return 'restated'
    if (!keeps || given.some((other) => overlaps(one, other))) return 'dropped'
    return isEditedSince(one, recorded, sources) ? 'edited' : 'kept'
  }
  const { kept = [], dropped = [], edited = [] } = Object.groupBy(former, fateOf)
  if (sources.demandsChoice && kept.length > 0 && !flags.reuseValues) throw missingChoice(chart, kept)
  const doubtful = kept.filter((one) => !(one.key in recorded.files) && statementOf(one, present.merged) !== unset)
  const files = Object.fromEntries([
    ...Object.entries(recorded.files).filter(([key]) => kept.some((one) => one.key === key)),
    ...given.map((one) => [one.key, statementOf(one, present.merged)]),
  ])
  const chosen = [...kept, ...given]
  // The stored form stays, because another order of the same values must not cause a release.
  const values = isDeepStrictEqual(byKey(chosen), byKey(former)) ? recorded.values : argumentsOf(chosen)
  const sentence = (assignments: readonly Assignment[], text: (keys: string) => string) =>
    assignments.length === 0 ? [] : [text([...new Set(assignments.map(({ key }) => key))].join(', '))]
  const howToKeep = keeps || flags.resetValues ? '' : ' --reuse-values keeps them.'
  return {
    record: chosen.length === 0 ? undefined : { values, files },
    notes: [
      ...sentence(given, (keys) => `${chart} gets these values from --set: ${keys}.`),
      ...sentence(kept, (keys) => `${chart} keeps the values of an earlier --set: ${keys}. --reset-values drops them.`),
      ...sentence(edited, (keys) => `${chart} gets these values from your files, which are newer than --set: ${keys}.`),
      ...sentence(dropped, (keys) => `${chart} drops the values of an earlier --set: ${keys}.${howToKeep}`),
    ],
    warnings: sentence(
      doubtful,
      (keys) =>
        `An earlier --set overrides what your files set for ${chart}: ${keys}. Its record does not say which is newer. To use the files, deploy with --reset-values; otherwise pass the values again.`,
    ),
  }
}

/** Returns the assignment that wins for each key. */
function byKey(assignments: readonly Assignment[]): ReadonlyMap<string, Assignment> {
  return new Map(assignments.map((one) => [one.key, one]))
}

const unset = ''

/** Returns what values say about a key, as JSON; {@link unset} if they lack it. */
function statementOf({ key }: Assignment, values: unknown): string {
  const value = valueAt(values, pathOfKey(key))
  return value === undefined ? unset : canonicalJson(value)
}

/** Whether the user's files set a key differently than when it was recorded. Without a record of them, only `values` can show that. */
function isEditedSince(assignment: Assignment, { files }: SetRecord, { earlier, present }: ValueSources): boolean {
  const then = files[assignment.key]
  const now = statementOf(assignment, then === undefined ? present.values : present.merged)
  return now !== unset && now !== (then ?? statementOf(assignment, earlier.values))
}

export function setValuesSecret(releaseName: string, { values, files }: SetRecord): ChartObject {
  const encoded = (text: string) => Buffer.from(text).toString('base64')
  const data = omitEmpty({
    values: encoded(JSON.stringify(values)),
    files: Object.keys(files).length === 0 ? undefined : encoded(canonicalJson(files)),
  })
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name: releaseName + setValuesSuffix }, data }
}

function recordIn(secret: ChartObject): SetRecord | undefined {
  const { values, files } = recordAt(secret, ['data'])
  const decoded = (text: string) => JSON.parse(Buffer.from(text, 'base64').toString())
  if (typeof values !== 'string') return undefined
  return { values: decoded(values), files: typeof files === 'string' ? decoded(files) : {} }
}

function missingChoice(chart: string, recorded: readonly Assignment[]): CodedError {
  const keys = [...new Set(recorded.map(({ key }) => key))].join(', ')
  return usageError(
    `${chart} has values from an earlier --set, which this command does not mention: ${keys}.`,
    'Nothing was changed. Pass --reuse-values to keep them, or --reset-values to use only your files.',
  )
}

function lostValues(chart: string): CodedError {
  return new CodedError('CLUSTER_SECRET_GONE', `The Secret with the --set values of \`${chart}\` is missing.`, {
    hint: 'Pass all of them again without --reuse-values, or deploy without them by --reset-values.',
  })
}
