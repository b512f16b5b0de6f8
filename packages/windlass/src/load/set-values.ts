import { CodedError } from '@windlass/errors/coded-error'
import type { ChartObject } from '@windlass/render/chart-objects'
import { recordAt } from '@windlass/stack/path'
import type { Stack } from '@windlass/stack/stack'
import { setValuesSuffix } from '@windlass/target/resource'
import { usageError } from '../command.ts'

/* The values of `--set` are a Secret among the objects of their chart, so releases store, restore and remove them like any other. */

/** The arguments of Helm's `--set` and `--set-string`. */
export type SetValues = Readonly<Record<'set' | 'setString', readonly string[]>>

export interface SetValueFlags {
  readonly set?: readonly string[] | undefined
  readonly setString?: readonly string[] | undefined
  /** Whether to drop the recorded values. */
  readonly resetValues?: boolean | undefined
}

const noValues: SetValues = { set: [], setString: [] }

/** Throws `WINDLASS_USAGE` if a value lacks its key, or if it is unclear which of the deployed charts the flags are for. */
export function checkSetValueFlags({ components }: Stack, { set = [], setString = [], resetValues }: SetValueFlags) {
  const given = [...set, ...setString]
  if (given.some((text) => !/^[^=,]+=/.test(text)))
    throw usageError(
      'An argument of --set or --set-string is not KEY=VALUE.',
      'Write it as for Helm: --set image.tag=2.',
    )
  const charts = Object.entries(components).flatMap(([name, one]) => (one.kind === 'chart' && !one.objects ? name : []))
  if (charts.length === 0 && (given.length > 0 || resetValues))
    throw usageError(
      '--set, --set-string and --reset-values are for a chart, and this deploy has none.',
      'Change other components in the stack file, or with --image.',
    )
  if (charts.length > 1 && given.length > 0)
    throw usageError(
      `It is unclear which chart gets the values of --set: ${charts.join(', ')}.`,
      `Deploy one at a time, as in --component ${charts[0]}.`,
    )
}

export function isSetValuesSecret({ kind, metadata }: ChartObject): boolean {
  return kind === 'Secret' && metadata.name.endsWith(setValuesSuffix)
}

/**
 * Chooses the values of a chart: as in Helm, given ones replace all that the former release has recorded in `secret`. The notes name
 * only keys. Throws `CLUSTER_SECRET_GONE` if the recorded values are needed and lost.
 */
export function chooseSetValues(
  chart: string,
  secret: ChartObject | undefined,
  { set = [], setString = [], resetValues }: SetValueFlags,
): { readonly values: SetValues | undefined; readonly notes: readonly string[] } {
  const recorded = secret ? valuesIn(secret) : noValues
  const isGiven = set.length + setString.length > 0
  if (!isGiven && !resetValues) {
    if (secret === undefined) return { values: undefined, notes: [] }
    if (recorded === undefined) throw lostValues(chart)
    const note = `${chart} keeps the values of an earlier --set: ${keysOf(recorded).join(', ')}. --reset-values drops them.`
    return { values: recorded, notes: [note] }
  }
  const keys = keysOf({ set, setString })
  const dropped = keysOf(recorded ?? noValues).filter((key) => !keys.includes(key))
  return {
    values: isGiven ? { set, setString } : undefined,
    notes: [
      ...(isGiven ? [`${chart} gets these values from --set: ${keys.join(', ')}.`] : []),
      ...(dropped.length > 0 ? [`${chart} drops the values of an earlier --set: ${dropped.join(', ')}.`] : []),
    ],
  }
}

export function setValuesSecret(releaseName: string, values: SetValues): ChartObject {
  const data = { values: Buffer.from(JSON.stringify(values)).toString('base64') }
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name: releaseName + setValuesSuffix }, data }
}

export function helmArguments({ set, setString }: SetValues = noValues): readonly string[] {
  return [...set.map((text) => `--set=${text}`), ...setString.map((text) => `--set-string=${text}`)]
}

function valuesIn(secret: ChartObject): SetValues | undefined {
  const { values } = recordAt(secret, ['data'])
  return typeof values === 'string' ? JSON.parse(Buffer.from(values, 'base64').toString()) : undefined
}

/** One assignment of an argument. A comma ends it, unless it is escaped or inside a list in braces. */
const assignment = /((?:\\.|[^=,\\])+)=(?:\{(?:\\.|[^}\\])*\}|(?:\\.|[^,\\])*)/gs

function keysOf({ set, setString }: SetValues): readonly string[] {
  const keys = [...set, ...setString].flatMap((text) => [...text.matchAll(assignment)].map(([, key = '']) => key))
  return [...new Set(keys)]
}

function lostValues(chart: string): CodedError {
  return new CodedError('CLUSTER_SECRET_GONE', `The Secret with the --set values of \`${chart}\` is missing.`, {
    hint: 'Pass them again, or deploy without them by --reset-values.',
  })
}
