import { type ComponentKind, componentSchemas } from '@windlass/stack/component'
import { isRecord } from '@windlass/stack/path'
import { digestOf } from '@windlass/target/canonical-json'

export type Fields = Readonly<Record<string, unknown>>

/** What differs from `defaults`, at any depth. */
export function withoutDefaults(value: Fields, defaults: Fields): Fields {
  const entries = Object.entries(value).flatMap(([key, field]): [string, unknown][] => {
    const usual = defaults[key]
    if (usual !== undefined && field !== undefined && digestOf(usual) === digestOf(field)) return []
    return [[key, isRecord(field) && isRecord(usual) ? withoutDefaults(field, usual) : field]]
  })
  return Object.fromEntries(entries)
}

/** The default of each field that a component of this kind may omit. */
export function defaultsOf(kind: ComponentKind): Fields {
  const fields = Object.entries(componentSchemas[kind].shape)
  return Object.fromEntries(fields.map(([key, schema]) => [key, schema.safeParse(undefined).data]))
}
