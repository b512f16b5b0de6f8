import { isDeepStrictEqual } from 'node:util'
import { parseKubernetesYaml } from '@windlass/stack/kubernetes-yaml'
import { generatedAnnotation } from '@windlass/target/resource'
import { z } from 'zod'
import { withFormerRandomParts } from './random-parts.ts'

const objectSchema = z.looseObject({
  apiVersion: z.string(),
  kind: z.string(),
  metadata: z.looseObject({
    name: z.string(),
    annotations: z.looseObject({ 'helm.sh/hook': z.string().optional() }).nullish(),
  }),
})

export type ChartObject = z.infer<typeof objectSchema>

const listSchema = z.looseObject({ kind: z.string().endsWith('List'), items: z.array(z.unknown()) })

export interface RenderedChart {
  readonly objects: readonly ChartObject[]
  /** Programs that Helm runs during an install or upgrade: Jobs and pods. */
  readonly hooks: readonly ChartObject[]
}

/**
 * The objects in the output of `helm template`, with those of lists. Hooks for other events than an install or upgrade,
 * such as tests, are left out. Throws if an object has no kind or no name.
 */
export function chartObjectsIn(output: string): RenderedChart {
  // Helm 4.2.1 to 4.2.4 report the download of an OCI chart before its first object.
  const objects = parseKubernetesYaml(output.replace(/^((Pulled|Digest): .*\n)+/, ''))
    .flatMap((document) => listSchema.safeParse(document).data?.items ?? [document])
    .map((object) => objectSchema.parse(withName(object)))
    .filter((object) => {
      const events = hookEventsOf(object)
      return events.length === 0 || events.some((event) => /^(pre|post)-(install|upgrade)$/.test(event))
    })
  const isHook = (object: ChartObject) => programKinds.has(object.kind) && hookEventsOf(object).length > 0
  return { objects: objects.filter((object) => !isHook(object)), hooks: objects.filter(isHook) }
}

const generatedSchema = z.looseObject({
  metadata: z.looseObject({
    name: z.undefined().optional(),
    generateName: z.string(),
    annotations: z.looseObject({ 'helm.sh/hook': z.string() }),
  }),
})

/** A hook may leave its name to the API server. Here it gets the start of that name, to which its Job adds a hash. */
function withName(object: unknown): unknown {
  const { data } = generatedSchema.safeParse(object)
  if (data === undefined) return object
  const { generateName, ...metadata } = data.metadata
  return { ...data, metadata: { ...metadata, name: generateName.replace(/-$/, '') } }
}

const programKinds: ReadonlySet<string> = new Set(['Job', 'Pod'])

/** The events of Helm for which an object is a hook, such as `pre-install`; none for other objects. */
export function hookEventsOf({ metadata }: ChartObject): readonly string[] {
  const events = metadata.annotations?.['helm.sh/hook'] ?? ''
  return events
    .split(',')
    .map((event) => event.trim())
    .filter(Boolean)
}

/** Marks the Secrets among `random`, so that they stay with the data. */
export function withGeneratedMarked(objects: readonly ChartObject[], random: readonly ChartObject[]): ChartObject[] {
  return objects.map((one) => {
    if (one.kind !== 'Secret' || counterpartIn(random, one) === undefined) return one
    const annotations = { ...one.metadata.annotations, [generatedAnnotation]: 'true' }
    return { ...one, metadata: { ...one.metadata, annotations } }
  })
}

/** An object as its chart has rendered it. */
export function withoutGeneratedMark(object: ChartObject): ChartObject {
  const { annotations: marked, ...metadata } = object.metadata
  const { [generatedAnnotation]: mark, ...annotations } = marked ?? {}
  if (mark === undefined) return object
  return { ...object, metadata: Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations } }
}

export function counterpartIn(all: readonly ChartObject[], { apiVersion, kind, metadata }: ChartObject) {
  return all.find((one) => one.apiVersion === apiVersion && one.kind === kind && one.metadata.name === metadata.name)
}

/**
 * Replaces random values, such as a generated password, by those of the former release: the programs of the chart have
 * stored them. A value is random if it differs between two renderings.
 */
export function withFormerValues(
  objects: readonly ChartObject[],
  again: readonly ChartObject[],
  former: readonly ChartObject[],
): readonly ChartObject[] {
  const whole = withRunningValues(objects, again, former)
  // A checksum of random values is random too, but must change with the rest of what it covers.
  const isCovered = ({ kind }: ChartObject) => kind === 'ConfigMap' || kind === 'Secret'
  if (isDeepStrictEqual(whole.filter(isCovered), former.filter(isCovered))) return whole
  return withValuesOf(former, { objects, again, isKept: (key) => !key.startsWith('checksum/') })
}

/** Replaces all random values, checksums included, by those of the objects that run. */
export function withRunningValues(
  objects: readonly ChartObject[],
  again: readonly ChartObject[],
  running: readonly ChartObject[],
): readonly ChartObject[] {
  return withValuesOf(running, { objects, again, isKept: () => true })
}

function withValuesOf(
  former: readonly ChartObject[],
  rendered: Readonly<Record<'objects' | 'again', readonly ChartObject[]>> & {
    readonly isKept: (key: string) => boolean
  },
): readonly ChartObject[] {
  const { objects, again, isKept } = rendered
  return objects.map(
    (one) =>
      merged({ one, other: counterpartIn(again, one), former: counterpartIn(former, one), isKept }) as ChartObject,
  )
}

function merged(values: {
  readonly one: unknown
  readonly other: unknown
  readonly former: unknown
  readonly isKept: (key: string) => boolean
}): unknown {
  const { one, other, former, isKept } = values
  if (isDeepStrictEqual(one, other) || typeof one !== typeof former) return one
  // The date in a time is the same in both renderings, so it would be taken for a change.
  if (typeof one === 'string' && typeof other === 'string' && !/\d:\d\d/.test(one))
    return withFormerRandomParts(one, other, String(former)) ?? former
  if (typeof one !== 'object' || one === null) return former
  const [others, earlierValues] = [other, former] as Readonly<Record<string, unknown>>[]
  const entries = Object.entries(one).map(([key, value]) => [
    key,
    isKept(key) ? merged({ one: value, other: others?.[key], former: earlierValues?.[key], isKept }) : value,
  ])
  return Array.isArray(one) ? entries.map(([, value]) => value) : Object.fromEntries(entries)
}
