import { componentAnnotation, digestAnnotation, namespaceAnnotation, stackLabel } from '../ownership.ts'
import type { LiveObject } from './live-object.ts'

type Fields = Readonly<Record<string, unknown>>

/** Annotations and labels that are set again whenever an object is applied. */
const marks: ReadonlySet<string> = new Set([componentAnnotation, digestAnnotation, namespaceAnnotation, stackLabel])

/** Reduces an object to the fields that the managers chosen by `isOurs` own, according to its `managedFields`. */
export function appliedFields(
  { apiVersion, kind }: { readonly apiVersion: string; readonly kind: string },
  object: LiveObject,
  isOurs: (entry: { readonly manager?: string }) => boolean,
): Fields {
  const owned = (object.metadata.managedFields ?? []).filter(
    (entry) => entry.subresource === undefined && isOurs(entry),
  )
  const fields = owned.reduce<Fields>((all, { fieldsV1 = {} }) => unionOf(all, fieldsV1), { '.': {} })
  const { metadata, spec, ...content } = pick(object, fields) as { readonly metadata?: Fields; readonly spec?: Fields }
  const { labels, annotations } = (metadata ?? {}) as Readonly<Record<'labels' | 'annotations', Fields | undefined>>
  return {
    apiVersion,
    kind,
    metadata: {
      name: object.metadata.name,
      labels: labels && withoutMarks(labels),
      annotations: annotations && withoutMarks(annotations),
    },
    ...content,
    spec: spec && kind === 'StatefulSet' ? withoutPartition(spec) : spec,
  }
}

/** The partition is the progress of a rolling update, not part of the description. */
function withoutPartition({ updateStrategy, ...spec }: Fields): Fields {
  const isHeld = (updateStrategy as Fields | undefined)?.['type'] === 'RollingUpdate'
  return updateStrategy === undefined || isHeld ? spec : { ...spec, updateStrategy }
}

/** The union of two field sets. */
export function unionOf(one: Fields, other: Fields): Fields {
  const isLeaf = (fields: Fields) => Object.keys(fields).length === 0
  if (isLeaf(one) || isLeaf(other)) return {}
  const below = Object.entries(other).map(([key, fields]) => {
    const known = one[key]
    return [key, known === undefined ? fields : unionOf(known as Fields, fields as Fields)]
  })
  return { ...one, ...Object.fromEntries(below) }
}

function withoutMarks(entries: Fields): Fields {
  return Object.fromEntries(Object.entries(entries).filter(([name]) => !marks.has(name)))
}

/** The parts of a value that are in a field set. A leaf owns everything below it. */
function pick(value: unknown, fields: Fields): unknown {
  const keys = Object.keys(fields).filter((key) => key !== '.')
  if (keys.length === 0) return emptied(value, fields)
  if (Array.isArray(value))
    return value.flatMap((item) => {
      const key = keys.find((candidate) => isItem(candidate, item))
      return key === undefined ? [] : [pick(item, fields[key] as Fields)]
    })
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, inner]) => {
      const below = fields[`f:${name}`]
      return below === undefined ? [] : [[name, pick(inner, below as Fields)]]
    }),
  )
}

/** `{".": {}}` owns the existence of a map or list, but not its content. */
function emptied(value: unknown, fields: Fields): unknown {
  if (!('.' in fields) || typeof value !== 'object' || value === null) return value
  return Array.isArray(value) ? [] : {}
}

/** Whether a key identifies an item of a list: `v:"value"` by value, or `k:{"name":"main"}` by its key fields. */
export function isItem(key: string, item: unknown): boolean {
  if (key.startsWith('v:')) return key.slice(2) === JSON.stringify(item)
  if (!key.startsWith('k:') || typeof item !== 'object' || item === null) return false
  const keyFields = JSON.parse(key.slice(2)) as Fields
  const fields = item as Fields
  // The API server fills in omitted key fields, such as the protocol of a port.
  return Object.entries(keyFields).every(([field, value]) => fields[field] === undefined || fields[field] === value)
}
