import { isRecord, type Path, recordAt, valueAt } from '../path.ts'
import { type EnvironmentChoice, overridePaths } from './place.ts'

/**
 * Discriminator keys, whose value determines the other keys of a map: the source of a secret, the method of a backup.
 */
const forms: Readonly<Record<string, readonly unknown[]>> = {
  from: ['env', 'file', 'existing', 'external', 'literal'],
  method: ['snapshot', 'archive'],
}

/** The raw components of one environment, and where each part of them was written. */
export interface EnvironmentComponents {
  readonly components: Readonly<Record<string, unknown>>
  /** Path in the description of the value at `path` of the merged components. */
  placeOf(path: Path): Path
}

/**
 * Merges the overrides of a place into the components: those of their kinds, of single components, and of their
 * secrets. Those of a cluster come after those of its environment.
 */
export function environmentComponents(description: unknown, place: EnvironmentChoice): EnvironmentComponents {
  const root: Path = ['environments', place.environment]
  const overrides = overridePaths(place)
  const secrets = recordAt(description, [...root, 'secrets'])

  const components = Object.entries(recordAt(description, ['components'])).map(([name, base]) => {
    const patches = overrides.flatMap((path) => [
      valueAt(description, [...path, 'kinds', kindOf(base)]),
      valueAt(description, [...path, 'components', name]),
    ])
    return { name, ...declareInlineSecrets(patches.reduce(patched, base)) }
  })

  return {
    components: Object.fromEntries(components.map(({ name, component }) => [name, withSecrets(component, secrets)])),
    placeOf([_, name = '', ...inside]) {
      const kind = kindOf(valueAt(description, ['components', name]))
      const secret = inside[0] === 'secrets' ? String(inside[1]) : ''
      if (inside[0] === 'secrets' && Object.hasOwn(secrets, secret)) return [...root, ...inside]
      const variable = components.find((one) => one.name === name)?.variables.get(secret)
      const rest = variable === undefined ? inside : ['secretEnv', variable, ...inside.slice(2)]
      const written = overrides.toReversed().flatMap((path): Path[] => [
        [...path, 'components', name, ...rest],
        [...path, 'kinds', kind, ...rest],
      ])
      return written.find((path) => valueAt(description, path) !== undefined) ?? ['components', name, ...rest]
    },
  }
}

/** The kind of a component cannot be overridden. */
function patched(base: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch === undefined ? base : patch
  const { kind: _, ...rest } = patch
  return mergePatch(base, rest)
}

function withSecrets(component: unknown, sources: Readonly<Record<string, unknown>>): unknown {
  if (!isRecord(component) || !isRecord(component['secrets'])) return component
  const secrets = Object.entries(component['secrets']).map(([name, source]) => [
    name,
    Object.hasOwn(sources, name) ? sources[name] : source,
  ])
  return { ...component, secrets: Object.fromEntries(secrets) }
}

function kindOf(component: unknown): string {
  return String(valueAt(component, ['kind']))
}

/**
 * Merges `patch` into `base` as in RFC 7396: maps are merged by key, other values are replaced, null removes a key. One
 * exception: if the patch changes the value of a discriminator, such as the source of a secret, it replaces the whole
 * map.
 */
function mergePatch(base: unknown, patch: unknown): unknown {
  if (!isRecord(patch)) return patch
  const merged: Record<string, unknown> = isRecord(base) && !takesAnotherForm(base, patch) ? { ...base } : {}
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) delete merged[key]
    else merged[key] = mergePatch(merged[key], value)
  }
  return merged
}

function takesAnotherForm(base: Readonly<Record<string, unknown>>, patch: Readonly<Record<string, unknown>>): boolean {
  return Object.entries(forms).some(
    ([key, values]) => values.includes(base[key]) && values.includes(patch[key]) && base[key] !== patch[key],
  )
}

interface DeclaredSecrets {
  readonly component: unknown
  /** The variable under `secretEnv` at which each new secret was written, by the name of the secret. */
  readonly variables: ReadonlyMap<string, string>
}

/** Moves the sources that a raw component has under `secretEnv` to `secrets`, and leaves their names behind. */
function declareInlineSecrets(component: unknown): DeclaredSecrets {
  const variables = new Map<string, string>()
  if (!isRecord(component) || !isRecord(component['secrets'] ?? {})) return { component, variables }
  const secrets = { ...recordAt(component, ['secrets']) }
  const secretEnv = { ...recordAt(component, ['secretEnv']) }
  for (const [variable, source] of Object.entries(secretEnv)) {
    if (!isRecord(source)) continue
    const name = unusedName(variable, secrets)
    secrets[name] = source['from'] === 'env' ? { variable, ...source } : source
    secretEnv[variable] = name
    variables.set(name, variable)
  }
  return { component: variables.size === 0 ? component : { ...component, secrets, secretEnv }, variables }
}

/** The prefix keeps `NAME_FILE` unset. Many programs, such as the image of PostgreSQL, refuse to get it beside `NAME`. */
function unusedName(variable: string, secrets: Readonly<Record<string, unknown>>): string {
  const words = variable.toLowerCase().match(/[a-z0-9]+/g) ?? []
  const plain = ['env', ...words].join('-').slice(0, 58).replace(/-$/, '')
  let name = plain
  for (let number = 2; Object.hasOwn(secrets, name); number++) name = `${plain}-${number}`
  return name
}
