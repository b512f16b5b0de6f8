import { isRecord } from '@windlass/stack/path'
import { canonicalJson } from '@windlass/target/canonical-json'
import type { KubernetesObject, OwnedObject } from '../../object/object.ts'
import { placeInFiles, splitFiles } from '../../object/split.ts'
import { toYaml, toYamlDocuments } from '../../object/yaml.ts'

/**
 * The files of a kustomize tree, relative path to content. `base` contains the objects of the first environment.
 * `overlays/<environment>` builds exactly the objects of that environment, with patches that a reviewer can read as the
 * difference from the base. Needs kustomize 5.0 or kubectl 1.27.
 */
export function kustomizeTree(environments: readonly EnvironmentObjects[]): ReadonlyMap<string, string> {
  const [first] = environments
  if (first === undefined) return new Map()
  const base = { namespace: first.namespace, objects: placeInFiles(first.objects) }
  const baseFiles = [
    ['kustomization.yaml', kustomization({ resources: base.objects.map(({ path }) => path), patches: [] })] as const,
    ...splitFiles(first.objects),
  ]
  return new Map([
    ...below('base', baseFiles),
    ...environments.flatMap((environment) =>
      below(`overlays/${environment.environment}`, overlayFiles(base, environment)),
    ),
  ])
}

function below(directory: string, files: Iterable<readonly [string, string]>): [string, string][] {
  return Array.from(files, ([path, content]) => [`${directory}/${path}`, content])
}

/** The objects that overlays start from, each with its file in the base. */
interface Base {
  readonly namespace: string
  readonly objects: readonly PlacedObject[]
}

interface PlacedObject extends OwnedObject {
  readonly path: string
}

/**
 * The files of the overlay that turns the base into the objects of `environment`, with paths relative to the overlay.
 * Patches are JSON patches: they mean the same for every list of every kind, built-in or custom, while a strategic
 * merge follows a schema that kustomize only has for built-in kinds.
 */
function overlayFiles(base: Base, environment: EnvironmentObjects): ReadonlyMap<string, string> {
  const matching = matchObjects(base, environment)
  const extra = [...splitFiles(matching.extra)].map(([path, content]) => [`resources/${path}`, content] as const)
  const target = targetAmong([...base.objects, ...matching.extra].map(({ object }) => object))
  const changed = matching.kept.flatMap(({ from, to }) => {
    const operations = patchBetween(from.object, inNamespaceOf(from.object, to))
    if (operations.length === 0) return []
    return { path: `patches/${from.path}`, content: toYaml(operations), target: target(from.object) }
  })
  const file = kustomization({
    // Resources that only this environment has come first: its namespace must exist before the objects in it.
    resources: [...extra.map(([path]) => path), '../../base'],
    patches: [
      ...matching.absent.map(({ object }) => deletion(object)),
      ...changed.map(({ path, target }) => ({ path, target })),
      ...moves(matching, [base.namespace, environment.namespace], target),
    ],
  })
  return new Map([
    ['kustomization.yaml', file],
    ...extra,
    ...changed.map(({ path, content }) => [path, content] as const),
  ])
}

function inNamespaceOf(other: KubernetesObject, object: KubernetesObject): KubernetesObject {
  const { namespace, ...metadata } = object.metadata
  if (namespace === undefined) return object
  return { ...object, metadata: { ...metadata, namespace: other.metadata.namespace ?? namespace } }
}

function deletion({ apiVersion, kind, metadata: { name, namespace } }: KubernetesObject): Patch {
  const metadata = namespace === undefined ? { name } : { name, namespace }
  const patch = { apiVersion, kind, metadata, $patch: 'delete' }
  return { patch: toYamlDocuments([patch]) }
}

/**
 * The patches that move objects to the namespace of the environment. They come after all others, whose targets are in
 * the namespace of the base. One patch moves all objects, unless it would also hit objects that must stay.
 */
function moves(matching: Matching, [inBase, own]: readonly string[], target: (object: KubernetesObject) => Target) {
  const namespaceOf = ({ metadata }: KubernetesObject) => metadata.namespace
  const moving = matching.kept.filter(({ from, to }) => namespaceOf(from.object) !== namespaceOf(to))
  if (moving.length === 0) return []
  const patch = toYaml([{ op: 'replace', path: '/metadata/namespace', value: own }])
  const rendered = [...matching.kept.map(({ to }) => to), ...matching.extra.map(({ object }) => object)]
  // Kustomize treats an object without a namespace as one of the namespace `default`.
  const hitsOthers = inBase === 'default' || rendered.some((object) => namespaceOf(object) === inBase)
  if (!hitsOthers) return [{ target: { namespace: inBase }, patch }]
  return moving.map(({ from }) => ({ target: target(from.object), patch }))
}

/** The rendered objects of one environment. */
export interface EnvironmentObjects {
  readonly environment: string
  /** The namespace of the environment, which its objects carry in their metadata. */
  readonly namespace: string
  readonly objects: readonly OwnedObject[]
}

/** How the objects of an environment correspond to those of the base. */
interface Matching {
  readonly kept: readonly { readonly from: PlacedObject; readonly to: KubernetesObject }[]
  /** Objects of the base without a counterpart in the environment. */
  readonly absent: readonly PlacedObject[]
  /** Objects of the environment without a counterpart in the base. */
  readonly extra: readonly OwnedObject[]
}

/**
 * Objects are counterparts if their version, kind, name and namespace are equal. Their namespaces may differ if each
 * object is in the namespace of its own environment.
 */
function matchObjects(base: Base, environment: EnvironmentObjects): Matching {
  const left = new Map(environment.objects.map((owned) => [identity(owned.object), owned]))
  const take = (id: string) => {
    const owned = left.get(id)
    left.delete(id)
    return owned?.object
  }
  const same = new Map(base.objects.map((from) => [from, take(identity(from.object))]))
  const matched = base.objects.map((from) => {
    const isOwn = from.object.metadata.namespace === base.namespace
    return { from, to: same.get(from) ?? (isOwn ? take(identity(from.object, environment.namespace)) : undefined) }
  })
  return {
    kept: matched.flatMap(({ from, to }) => (to === undefined ? [] : [{ from, to }])),
    absent: matched.flatMap(({ from, to }) => (to === undefined ? [from] : [])),
    extra: [...left.values()],
  }
}

function identity({ apiVersion, kind, metadata }: KubernetesObject, namespace = metadata.namespace): string {
  return [apiVersion, kind, namespace ?? '', metadata.name].join(' ')
}

/** The objects that a patch applies to. Names and namespaces are regular expressions, anchored on both sides. */
interface Target {
  readonly group?: string | undefined
  readonly version?: string
  readonly kind?: string
  readonly name?: string
  readonly namespace?: string | undefined
}

/** A patch in a file, or inline in `patch`. Without a target, its content names the object it applies to. */
type Patch = { readonly target?: Target; readonly path: string } | { readonly target?: Target; readonly patch: string }

/** A `kustomization.yaml` that builds the objects in the order in which they are listed. */
function kustomization(options: { readonly resources: readonly string[]; readonly patches: readonly Patch[] }) {
  const { resources, patches } = options
  return `# Written by windlass render --kustomize: change the stack file and render it again.
${toYaml({
  apiVersion: 'kustomize.config.k8s.io/v1beta1',
  kind: 'Kustomization',
  sortOptions: { order: 'fifo' },
  resources,
  patches: patches.length === 0 ? undefined : patches,
})}`
}

/** The target that matches a single object among `objects`. */
function targetAmong(objects: readonly KubernetesObject[]): (object: KubernetesObject) => Target {
  const namesakes = Map.groupBy(objects, ({ kind, metadata }) => `${kind} ${metadata.name}`)
  return ({ apiVersion, kind, metadata: { name, namespace } }) => {
    const [version = '', group] = apiVersion.split('/').toReversed()
    // A target without a group matches every group. If another object has the same kind and name, the group must be
    // empty.
    const isAlone = namesakes.get(`${kind} ${name}`)?.length === 1
    return {
      group: group ?? (isAlone ? undefined : '^$'),
      version,
      kind,
      name: name.replace(/[.+*?()|[\]{}^$\\]/g, '\\$&'),
      namespace,
    }
  }
}

/** An operation of a JSON Patch (RFC 6902), limited to the ones that are needed to turn one value into another. */
type Operation =
  | { readonly op: 'add' | 'replace'; readonly path: string; readonly value: unknown }
  | { readonly op: 'remove'; readonly path: string }

/**
 * The operations, in order, that turn one object into another; empty if they are equal. List elements are matched by
 * their names, so that an additional container is one operation. A value is replaced as a whole if its changes would
 * take more than twice the text of the replacement, except for the object itself and its metadata, in which kustomize
 * keeps notes of its own.
 */
export function patchBetween(from: unknown, to: unknown): readonly Operation[] {
  const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value))
  return changes('', plain(from), plain(to))
}

type JsonMap = Readonly<Record<string, unknown>>

function changes(path: string, from: unknown, to: unknown): readonly Operation[] {
  if (canonicalJson(from) === canonicalJson(to)) return []
  const replacement = [{ op: 'replace', path, value: to } as const]
  const steps = stepsBetween(path, from, to)
  if (steps === undefined) return replacement
  const mustStep = path === '' || path === '/metadata'
  return mustStep || textLength(steps) <= 2 * textLength(replacement) ? steps : replacement
}

function stepsBetween(path: string, from: unknown, to: unknown): readonly Operation[] | undefined {
  if (Array.isArray(from) && Array.isArray(to)) return listChanges(path, from, to)
  if (isRecord(from) && isRecord(to)) return mapChanges(path, from, to)
  return undefined
}

function textLength(operations: readonly Operation[]): number {
  return JSON.stringify(operations).length
}

function mapChanges(path: string, from: JsonMap, to: JsonMap): readonly Operation[] {
  const place = (key: string) => `${path}/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`
  const kept = Object.entries(from).flatMap(([key, value]) => {
    const next = Object.hasOwn(to, key) ? to[key] : undefined
    return next === undefined ? [{ op: 'remove', path: place(key) } as const] : changes(place(key), value, next)
  })
  const added = Object.entries(to)
    .filter(([key]) => !Object.hasOwn(from, key))
    .map(([key, value]) => ({ op: 'add', path: place(key), value }) as const)
  return [...kept, ...added]
}

function listChanges(path: string, from: readonly unknown[], to: readonly unknown[]): readonly Operation[] {
  const inPlace: Operation[] = []
  const shifting: Operation[] = []
  let place = 0
  for (const [before, after] of align(from, to)) {
    const at = `${path}/${place}`
    if (before === undefined) shifting.push({ op: 'add', path: at, value: after })
    else if (after === undefined) shifting.push({ op: 'remove', path: at })
    else inPlace.push(...changes(at, before, after))
    if (before !== undefined) place++
  }
  // Operations that shift other elements come last and start from the end, so that each index refers to the original
  // list.
  return [...inPlace, ...shifting.toReversed()]
}

function nameOf(element: unknown): string {
  return isRecord(element) && typeof element['name'] === 'string' ? `name ${element['name']}` : canonicalJson(element)
}

/**
 * Pairs the elements of two lists: those of a longest common subsequence by name, and the others between them in order.
 * An added or a removed element is paired with `undefined`.
 */
function align(before: readonly unknown[], after: readonly unknown[]): (readonly [unknown, unknown])[] {
  const pairs: (readonly [unknown, unknown])[] = []
  let [i, j] = [0, 0]
  for (const [nextI, nextJ] of [
    ...commonPlaces(before.map(nameOf), after.map(nameOf)),
    [before.length, after.length] as const,
  ]) {
    while (i < nextI || j < nextJ) pairs.push([i < nextI ? before[i++] : undefined, j < nextJ ? after[j++] : undefined])
    if (i < before.length) pairs.push([before[i++], after[j++]])
  }
  return pairs
}

/** Positions of a longest common subsequence in both lists: Wagner and Fischer, 1974. */
function commonPlaces(a: readonly string[], b: readonly string[]): (readonly [number, number])[] {
  // lengths[i][j]: length of the longest common subsequence of the rest of `a` from i on and the rest of `b` from j on.
  const lengths = Array.from({ length: a.length + 1 }, () => new Uint32Array(b.length + 1))
  const length = (i: number, j: number) => lengths[i]?.[j] ?? 0
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--) {
      const row = lengths[i] as Uint32Array
      row[j] = a[i] === b[j] ? 1 + length(i + 1, j + 1) : Math.max(length(i + 1, j), length(i, j + 1))
    }
  const places: (readonly [number, number])[] = []
  for (let i = 0, j = 0; i < a.length && j < b.length; ) {
    if (a[i] === b[j]) places.push([i++, j++])
    else if (length(i + 1, j) >= length(i, j + 1)) i++
    else j++
  }
  return places
}
