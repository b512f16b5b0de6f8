import { isRecord } from '@windlass/stack/path'
import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { canonicalJson, digestOf } from '@windlass/target/canonical-json'
import { secretNamesOf } from '@windlass/target/object-traits'
import type { Rendered, Resource, Workload } from '@windlass/target/resource'
import { identityOf, nameInId, objectId, withoutContentHash } from '@windlass/target/resource-id'
import { withPossibleNeeds } from '../plan/release/resource-order.ts'
import { partsOf } from '../records/component-state.ts'
import type { DescribedRelease } from '../store/described-release.ts'

/*
 * A release holds more than its description says: code, the names of secret values, and the pods of an earlier Windlass. So it
 * cannot be rendered again. To change it, both descriptions are rendered, and only their difference is carried over.
 */

/** Renders a description, without code and secret values. What has not changed since `like` keeps the form that it has there. */
export type Render = (description: Stack | undefined, like: DescribedRelease) => Promise<Rendered>

/** Returns the resources that a release would have with another description. Give the result to {@link relinked}. */
export async function redescribed(
  release: DescribedRelease,
  description: Stack | undefined,
  render: Render,
): Promise<Rendered> {
  if (isSame(release.description, description)) return release.rendered
  const [before, after] = await Promise.all([render(release.description, release), render(description, release)])
  const named = (rendered: Rendered) => withSecretNames(rendered, release.rendered)
  return carriedOver({ before: named(before), after: named(after), stored: release.rendered }, mergedResource)
}

interface Deployed {
  readonly present: DescribedRelease
  /** The whole stack as a deploy has prepared it. */
  readonly prepared: DescribedRelease
  readonly names: readonly string[]
}

/**
 * Returns the resources for a deploy of single components. The others stay as they are, except for what follows from the named
 * ones: a quota, a route, a network policy, the users of a Secret, and the jobs that run `before` or `after` them.
 */
export async function withOnlyDeployed({ present, prepared, names }: Deployed, render: Render): Promise<Rendered> {
  const [before, after] = await Promise.all([
    render(present.description, present),
    render(prepared.description, present),
  ])
  const jobs = Object.entries(componentsIn(prepared.description)).flatMap(([name, { before = [], after = [] }]) =>
    [...before, ...after].some((served) => names.includes(served)) ? name : [],
  )
  const own = [...partsOf(present, names), ...partsOf(prepared, [...names, ...jobs])]
  const isOwn = ({ component }: Resource | Workload) => own.includes(component)
  const { resources, workloads } = prepared.rendered
  const secrets = resources.filter((one) => isOwn(one) && secretNamesOf(one.body)).map(({ id }) => nameInId(id))
  const preparedAs = (resource: Resource) => resources.find(({ id }) => identityOf(id) === identityOf(resource.id))
  const followed = carriedOver({ before, after, stored: present.rendered }, (_, next) => preparedAs(next) ?? next)
  const others = followed.resources
    .filter((resource) => !isOwn(resource))
    .map((resource) => {
      const fresh = preparedAs(resource)
      const text = JSON.stringify(fresh?.body ?? '')
      const readsNewSecret = secrets.some(
        (name) => text.includes(name) && !JSON.stringify(resource.body).includes(name),
      )
      return fresh && readsNewSecret ? fresh : resource
    })
  // The order of a release is that of its description.
  const position = ({ id }: Resource) => resources.findIndex((one) => identityOf(one.id) === identityOf(id))
  return relinked({
    resources: [...resources.filter(isOwn), ...others].toSorted((one, other) => position(one) - position(other)),
    workloads: [...followed.workloads.filter((one) => !isOwn(one)), ...workloads.filter(isOwn)],
  })
}

/**
 * Connects resources that come from several releases: each refers to the Secrets, ConfigMaps and Jobs that are among them. One
 * that is `known` gets the digest that it has there, so that it does not count as changed.
 */
export function relinked(mixed: Rendered, known: readonly Resource[] = []): Rendered {
  const ids = new Set(mixed.resources.map(({ id }) => id))
  const successors = new Map(mixed.resources.toReversed().map(({ id }) => [identityOf(id), id]))
  const successorOf = (id: string) => (ids.has(id) ? id : (successors.get(identityOf(id)) ?? id))
  const withSecrets = (body: unknown) =>
    JSON.stringify(body).replaceAll(/(?<=")[a-z0-9.-]+-[0-9a-f]{10}(?=")/g, (name) =>
      nameInId(successorOf(objectId('Secret', name))),
    )
  const resources = mixed.resources.map((resource): Resource => {
    const text = withSecrets(resource.body)
    const body: unknown = text === JSON.stringify(resource.body) ? resource.body : JSON.parse(text)
    const same = known.find((one) => one.id === resource.id && isSame(one.body, body))
    const digest = same?.digest ?? (body === resource.body ? resource.digest : digestOf(body))
    return { ...resource, body, digest, needs: [...new Set(resource.needs.map(successorOf))] }
  })
  return {
    resources: withPossibleNeeds(resources),
    workloads: mixed.workloads.map((workload) => ({ ...workload, resource: successorOf(workload.resource) })),
  }
}

/** A value as it is rendered from two descriptions, and as it is stored for the first. */
interface Versions<Value> {
  readonly before: Value
  readonly after: Value
  readonly stored: Value
}

type ResourceMerger = (before: Resource | undefined, after: Resource, stored: Resource | undefined) => Resource

function carriedOver({ before, after, stored }: Versions<Rendered>, merge: ResourceMerger): Rendered {
  const resources = carriedItems(
    { before: before.resources, after: after.resources, stored: stored.resources },
    ({ id }) => identityOf(id),
    (old, next, kept) =>
      old && kept && isSame(old.body, next.body)
        ? { ...kept, component: next.component, needs: next.needs }
        : merge(old, next, kept),
  )
  const workloads = carriedItems(
    { before: before.workloads, after: after.workloads, stored: stored.workloads },
    ({ resource }) => identityOf(resource),
    (old, next, kept) => mergedValue({ before: old, after: next, stored: kept }) as Workload,
  )
  return { resources, workloads }
}

function carriedItems<Item>(
  { before, after, stored }: Versions<readonly Item[]>,
  keyOf: (item: Item) => string,
  merge: (before: Item | undefined, after: Item, stored: Item | undefined) => Item,
): readonly Item[] {
  const byKey = (items: readonly Item[]) => new Map(items.map((item) => [keyOf(item), item]))
  const [old, next, kept] = [byKey(before), byKey(after), byKey(stored)]
  const carried = stored.flatMap((item) => {
    const [from, to] = [old.get(keyOf(item)), next.get(keyOf(item))]
    if (isSame(from, to)) return item
    return to === undefined ? [] : merge(from, to, item)
  })
  const added = after.filter((item) => !kept.has(keyOf(item)) && !old.has(keyOf(item)))
  return [...distinct(carried), ...added.map((item) => merge(undefined, item, undefined))]
}

/** An unfinished release may have left two versions of an object, which both lead to the same new one. */
function distinct<Item>(items: readonly Item[]): readonly Item[] {
  return [...new Map(items.map((item) => [canonicalJson(item), item])).values()]
}

function mergedResource(before: Resource | undefined, after: Resource, stored: Resource | undefined): Resource {
  if (before === undefined || stored === undefined) return after
  // Its values are not known here.
  if (secretNamesOf(stored.body)) return stored
  const merged = mergedValue({ before, after, stored }) as Resource
  return { ...merged, digest: digestOf(merged.body) }
}

function mergedValue({ before, after, stored }: Versions<unknown>): unknown {
  if (isSame(before, after)) return stored
  if (isRecord(before) && isRecord(after) && isRecord(stored)) {
    const entries = Object.keys({ ...stored, ...after }).map((key) => [
      key,
      mergedValue({ before: before[key], after: after[key], stored: stored[key] }),
    ])
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined))
  }
  if (!Array.isArray(before) || !Array.isArray(after) || !Array.isArray(stored)) return after
  if (before.length !== after.length || stored.length !== after.length) return after
  return after.map((item, index) => mergedValue({ before: before[index], after: item, stored: stored[index] }))
}

/** Gives the Secrets that were just rendered the names that they have in a release. */
function withSecretNames(rendered: Rendered, release: Rendered): Rendered {
  const text = release.resources
    .filter(({ body }) => secretNamesOf(body))
    .reduce(
      (all, { id }) => all.replaceAll(`"${nameInId(withoutContentHash(id))}"`, `"${nameInId(id)}"`),
      JSON.stringify(rendered),
    )
  return JSON.parse(text)
}

function isSame(one: unknown, other: unknown): boolean {
  return one === other || canonicalJson({ value: one }) === canonicalJson({ value: other })
}
