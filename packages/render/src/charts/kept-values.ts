import { recordAt } from '@windlass/stack/path'
import { type ChartObject, counterpartIn, type RenderedChart } from './chart-objects.ts'
import { replacedParts, withFormerRandomParts } from './random-parts.ts'

/** Two renderings of a chart, which differ in their random values. */
export type Renderings = readonly [RenderedChart, RenderedChart]

/** Makes the error for a key of an object whose random part cannot be found again. */
type Refuse = (object: ChartObject, key: string) => Error

const valueKinds = ['Secret', 'ConfigMap']
const valueFields = ['data', 'stringData'] as const

/** The Secrets and ConfigMaps with values that differ between the renderings. */
export function randomObjects([rendered, again]: Renderings): readonly ChartObject[] {
  return rendered.objects.filter((one) => randomValuesOf(one, counterpartIn(again.objects, one)).length > 0)
}

/** Lists the keys of a Secret or ConfigMap whose values differ in another rendering. */
export function randomValuesOf(one: ChartObject, other: ChartObject | undefined) {
  if (other === undefined || !valueKinds.includes(one.kind)) return []
  return valueFields.flatMap((field) =>
    Object.entries(recordAt(one, [field]))
      .filter(([key, value]) => typeof value === 'string' && value !== recordAt(other, [field])[key])
      .map(([key]) => ({ field, key })),
  )
}

/**
 * Gives the Secrets and ConfigMaps of both renderings the random parts that they have in `sources`, of which the first that fits
 * counts: programs have stored them. Wherever else the chart uses such a part, as in a new key, it gets the same one.
 * Throws what `refuse` returns if a value exists, but none fits.
 */
export function withKeptValues(
  [rendered, again]: Renderings,
  sources: readonly (readonly ChartObject[])[],
  refuse: Refuse,
): Renderings {
  const [ones, others] = [structuredClone(rendered), structuredClone(again)]
  const replaced: Replacement[] = []
  for (const one of ones.objects) {
    const other = counterpartIn(others.objects, one)
    for (const { field, key } of randomValuesOf(one, other)) {
      const earlierValues = sources.flatMap((objects) => bytesOf(counterpartIn(objects, one), key) ?? [])
      if (earlierValues.length === 0) continue
      const [first = '', second = ''] = [one, other].map((object) => bytesOf(object, key))
      const kept = earlierValues
        .map((former) => withFormerRandomParts(first, second, former))
        .find((text) => text !== undefined)
      if (kept === undefined) throw refuse(one, key)
      replaced.push(...replacedParts(first, second, kept), ...replacedParts(second, first, kept))
      for (const object of [one, other]) setBytes(object, { field, key }, kept)
    }
  }
  for (const object of [...ones.objects, ...others.objects]) replaceInValues(object, replaced)
  return [ones, others]
}

type Replacement = readonly [random: string, kept: string]

function replaceInValues(object: ChartObject, replaced: readonly Replacement[]): void {
  if (!valueKinds.includes(object.kind)) return
  for (const field of valueFields)
    for (const [key, value] of Object.entries(recordAt(object, [field]))) {
      const bytes = Buffer.from(String(value), encodingOf(object, field)).toString('latin1')
      const text = replaced.reduce((before, [random, kept]) => before.replaceAll(random, () => kept), bytes)
      if (text !== bytes) setBytes(object, { field, key }, text)
    }
}

function encodingOf({ kind }: ChartObject, field: string): BufferEncoding {
  return kind === 'Secret' && field === 'data' ? 'base64' : 'utf8'
}

/** The value of a key with one character for each byte, since it need not be text. */
export function bytesOf(object: ChartObject | undefined, key: string): string | undefined {
  const field = valueFields.findLast((one) => typeof recordAt(object, [one])[key] === 'string')
  if (object === undefined || field === undefined) return undefined
  return Buffer.from(String(recordAt(object, [field])[key]), encodingOf(object, field)).toString('latin1')
}

/** The inverse of {@link bytesOf}. */
export function setBytes(
  object: ChartObject | undefined,
  { field, key }: { readonly field: string; readonly key: string },
  bytes: string,
): void {
  if (object === undefined) return
  Object.assign(recordAt(object, [field]), { [key]: Buffer.from(bytes, 'latin1').toString(encodingOf(object, field)) })
}
