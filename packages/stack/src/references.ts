import type { ComponentKind, ComponentOf } from './component.ts'
import type { SecretSource } from './components/settings/secret.ts'
import { secretOfReceiver, type Watcher } from './components/watcher.ts'
import type { Draft } from './draft.ts'
import { isRecord, type Path, valueAt } from './path.ts'

/** A reference from one component to another. */
export interface Reference {
  readonly name: string
  /** The path from the root of the description. */
  readonly path: Path
  /** Whether the component also works in an environment that omits the other. */
  readonly optional: boolean
  /** Kinds that the other component may have; any if omitted. */
  readonly kinds?: readonly ComponentKind[]
  /** The component that waits until the other is ready before it starts. */
  readonly waits: 'it' | 'the other' | 'neither'
}

/**
 * Every component that `draft` refers to: in `needs` and `talksTo`, as a source, a cache or the target of a route, or
 * from a job or the watcher.
 */
export function referencesOf(name: string, draft: Draft): readonly Reference[] {
  const path = ['components', name]
  const needs = (draft.needs ?? []).map((need, index) => ({
    name: need,
    path: [...path, 'needs', index],
    optional: true,
    waits: 'it' as const,
  }))
  const talksTo = ('talksTo' in draft ? (draft.talksTo ?? []) : []).map((other, index) => ({
    name: other,
    path: [...path, 'talksTo', index],
    optional: true,
    waits: 'neither' as const,
  }))
  return [...needs, ...talksTo, ...implied(path, draft)]
}

function implied(path: Path, draft: Draft): readonly Reference[] {
  if (draft.kind === 'job') {
    const named = (field: 'before' | 'after', waits: Reference['waits']) =>
      (draft[field] ?? []).map((name, index) => ({ name, path: [...path, field, index], optional: true, waits }))
    return [...named('before', 'the other'), ...named('after', 'it')]
  }
  if (draft.kind === 'detector')
    return [...sourceReferences(path, draft.sources ?? []), ...cacheReference(path, draft.cache)]
  if (draft.kind === 'watcher') return watcherReferences(path, draft)
  if (draft.kind === 'ingress')
    return (draft.routes ?? []).map((route, index) => ({
      name: route.component,
      path: [...path, 'routes', index, 'component'],
      optional: false,
      waits: 'it',
    }))
  return []
}

function watcherReferences(path: Path, draft: Extract<Draft, { kind: 'watcher' }>): readonly Reference[] {
  const { alerts = [], withdraw, upgrades, repairs } = draft
  const at = (place: Path, name: string): Reference => ({
    name,
    path: [...path, ...place],
    optional: true,
    waits: 'neither',
  })
  const listed = (place: Path, names: readonly string[] = []) => names.map((name, index) => at([...place, index], name))
  return [
    ...alerts.map(({ component }, index) => at(['alerts', index, 'component'], component)),
    ...listed(['withdraw'], withdraw),
    ...listed(['upgrades'], upgrades),
    ...listed(['repairs', 'restart'], repairs?.restart),
    ...listed(['repairs', 'revert'], repairs?.revert),
    ...Object.keys(repairs?.grow ?? {}).map((name) => at(['repairs', 'grow', name], name)),
  ]
}

function sourceReferences(path: Path, sources: ComponentOf<'detector'>['sources']): readonly Reference[] {
  return sources.flatMap((source, index) => {
    if (!('component' in source)) return []
    const kinds = source.kind === 'node' ? (['chain'] as const) : (['broker', ...ownPrograms] as const)
    const place = [...path, 'sources', index, 'component']
    return [{ name: source.component, path: place, optional: false, waits: 'it', kinds }]
  })
}

function cacheReference(path: Path, cache: string | undefined): readonly Reference[] {
  if (cache === undefined) return []
  return [{ name: cache, path: [...path, 'cache'], optional: false, waits: 'it', kinds: ['cache', ...ownPrograms] }]
}

/** Kafka and Redis can also be containers that the description sets up itself, as it must on one machine. */
const ownPrograms = ['service', 'database'] as const

export const adoptedImageHint =
  'Charts and manifests take their images from their own files: write the new tag into the values or the manifest, and run `windlass deploy`. A chart also takes `--set`.'

/** An image that a component names. */
export interface NamedImage {
  /** The path relative to the component: `image`, `exporter.image`, `pod.sidecars.proxy.image`. */
  readonly path: Path
  readonly image: string
}

/** Every image reference of a component: its own, and those of its sidecars. */
export function imagesOf(component: object): readonly NamedImage[] {
  return Object.entries(component).flatMap(([key, value]): readonly NamedImage[] => {
    if (key === 'image' && typeof value === 'string') return [{ path: [key], image: value }]
    // Values below `config` and in lists of objects belong to the program.
    if (!isRecord(value) || key === 'config') return []
    return imagesOf(value).map(({ path, image }) => ({ path: [key, ...path], image }))
  })
}

/** A stack with other images, each at a path of a component. */
export function withImagesAt<Holder extends { readonly components: object }>(
  stack: Holder,
  images: readonly (NamedImage & { readonly component: string })[],
): Holder {
  const components = structuredClone(stack.components)
  for (const { component, path, image } of images)
    Object.assign(Object(valueAt(components, [component, ...path.slice(0, -1)])), { image })
  return { ...stack, components }
}

/** The repository of an image reference: the part before its tag and digest. */
export function imageRepository(reference: string): string {
  const [named = ''] = reference.split('@', 1)
  return named.replace(/:[^:/]+$/, '')
}

/** A secret used by a component. */
interface NamedSecret {
  /** The path relative to the component: `secrets.api-key`, `password`. */
  readonly path: Path
  readonly source: SecretSource
}

/** Keys that hold a single secret, in addition to the map `secrets`. */
const singleSecrets = ['heartbeat', 'password', 'ca', 'keys', 'signers', 'basicAuth', 'slashingHistory'] as const

interface Holder extends Partial<Readonly<Record<(typeof singleSecrets)[number], SecretSource | string | undefined>>> {
  readonly reference?: ComponentOf<'chain'>['reference']
  readonly notify?: Watcher['notify'] | undefined
  readonly alerts?: Watcher['alerts'] | ComponentOf<'monitoring'>['alerts'] | undefined
  readonly kind: string
  readonly facts?: string | { readonly auth?: SecretSource | undefined } | undefined
  readonly secrets?: Readonly<Record<string, SecretSource>> | undefined
  readonly chains?: Readonly<Record<string, Omit<Holder, 'kind'>>> | undefined
}

/** Every secret of a component. */
export function secretsOf(holder: Partial<Holder>): readonly NamedSecret[] {
  const single = singleSecrets.flatMap((key) => {
    const source = holder[key]
    return typeof source === 'object' ? [{ path: [key], source }] : []
  })
  const references = [holder.reference].flat().flatMap((source, index) => {
    const path = Array.isArray(holder.reference) ? ['reference', index] : ['reference']
    return typeof source === 'object' ? [{ path, source }] : []
  })
  const named = Object.entries(holder.secrets ?? {}).map(([name, source]) => ({ path: ['secrets', name], source }))
  const auth = typeof holder.facts === 'object' ? holder.facts.auth : undefined
  const ofChains = Object.entries(holder.chains ?? {}).flatMap(([name, chain]) =>
    secretsOf(chain).map(({ path, source }) => ({ path: ['chains', name, ...path], source })),
  )
  const receivers = (holder.notify ?? [])
    .map(secretOfReceiver)
    .map(({ key, source }, index) => ({ path: ['notify', index, key], source }))
  const apiKeys = (Array.isArray(holder.alerts) ? holder.alerts : []).flatMap(({ apiKey }, index) =>
    apiKey ? [{ path: ['alerts', index, 'apiKey'], source: apiKey }] : [],
  )
  return [
    ...named,
    ...single,
    ...references,
    ...receivers,
    ...apiKeys,
    ...ofChains,
    ...(auth ? [{ path: ['facts', 'auth'], source: auth }] : []),
  ]
}
