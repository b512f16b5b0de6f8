import { isCodedError } from '@windlass/errors/coded-error'
import { digestOf } from '@windlass/target/canonical-json'
import type { Rendered, Resource } from '@windlass/target/resource'
import { appliedFields } from '../api/live/applied-fields.ts'
import { createObject, readIfAllowed } from '../api/live/collection.ts'
import { parseResourceId } from '../api/live/live-object.ts'
import { groupOf, objectPath } from '../api/live/served-kinds.ts'
import { digestAnnotation, fieldManager, isIn, type NamespaceScope, stackLabel } from '../api/ownership.ts'
import { podsPath } from '../pods/component-pods.ts'
import { missingRights } from './rights.ts'

/** A release in which objects of its namespace with another manager are described as they are in the cluster. */
export interface ReleaseInBounds {
  readonly rendered: Rendered
  /** Warnings about the objects of the release that should change, but stay as they are. */
  readonly warnings: readonly string[]
  /** Warnings about the objects that are left out of every release of this user. */
  readonly standingWarnings?: readonly string[]
}

export type BoundResource = Pick<Resource, 'id' | 'component'>

export interface ForeignBounds {
  readonly ids: ReadonlySet<string>
  /** Warnings for the plan that name these objects. */
  readonly warnings: readonly string[]
}

interface Context {
  readonly scope: NamespaceScope
  readonly signal: AbortSignal
}

const priorityClass = 'scheduling.k8s.io/v1/PriorityClass'

/** Objects that limit a namespace, by kind with its plural. The administrators of the cluster may manage them. */
const boundKinds: Readonly<Record<string, string>> = {
  'v1/Namespace': 'namespaces',
  'v1/ResourceQuota': 'resourcequotas',
  'v1/LimitRange': 'limitranges',
  [priorityClass]: 'priorityclasses',
}

/**
 * Leaves the namespace, its quota, its limits and its priority classes as they are if the user may not change them. One
 * that an administrator has applied as part of the release stays part of it, and one that is not there is left out; pods
 * then have the default priority. A namespace that does not exist stays part of the release, so that the missing right is
 * reported. Changes nothing in the cluster.
 */
export async function leaveForeignBounds(
  context: Context,
  rendered: Rendered,
  readRunning?: () => Promise<Rendered | undefined>,
): Promise<ReleaseInBounds> {
  const { ids } = await foreignBounds(context, rendered.resources)
  if (ids.size === 0) return { rendered, warnings: [] }
  const missing = await missingClasses(context, ids)
  // The role `edit` may not read priority classes, so only the running release tells which of them belong to it.
  const runningClasses = ((await readRunning?.())?.resources ?? []).filter(
    ({ id }) => kindOf(id) === priorityClass && !missing.includes(parseResourceId(id).name),
  )
  const kept = async (resource: Resource) =>
    (await asItIs(context, resource)) ?? runningClasses.find(({ id }) => id === resource.id)
  const found = await Promise.all(
    rendered.resources.map((resource) => (ids.has(resource.id) ? kept(resource) : resource)),
  )
  const resources = found
    .filter((resource) => resource !== undefined)
    .map((resource) => withoutPriority(resource, missing))
  const present = new Set(resources.map(({ id }) => id))
  const differing = rendered.resources
    .filter(({ digest }, index) => found[index]?.digest !== digest)
    .map(({ id }) => id)
  const needsOf = ({ needs }: Resource) => needs.filter((id) => present.has(id) || !ids.has(id))
  return {
    rendered: { ...rendered, resources: resources.map((resource) => ({ ...resource, needs: needsOf(resource) })) },
    warnings: keptWarnings(differing.filter((id) => present.has(id))),
    standingWarnings: [
      ...keptWarnings(differing.filter((id) => !present.has(id) && !missing.includes(parseResourceId(id).name))),
      ...missing.map(
        (name) => `There is no PriorityClass ${name}, and you may not create it: its pods have the default priority.`,
      ),
    ],
  }
}

/** Names of the priority classes that the API server does not know. The user may not be allowed to read them. */
async function missingClasses({ scope, signal }: Context, ids: ReadonlySet<string>): Promise<readonly string[]> {
  const names = [...ids].filter((id) => kindOf(id) === priorityClass).map((id) => parseResourceId(id).name)
  const { connection, namespace } = scope
  const tried = names.map(async (name) => {
    const spec = { priorityClassName: name, containers: [{ name: 'main', image: 'none' }] }
    const content = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'windlass-priority' }, spec }
    try {
      await createObject(connection, podsPath({ namespace }), content, { query: { dryRun: 'All' }, signal })
      return []
    } catch (error) {
      if (!isCodedError(error)) throw error
      return error.message.includes('no PriorityClass with name') ? [name] : []
    }
  })
  return (await Promise.all(tried)).flat()
}

/** A resource whose pods have none of these priority classes. */
function withoutPriority(resource: Resource, classes: readonly string[]): Resource {
  if (classes.length === 0) return resource
  const text = JSON.stringify(resource.body, (key, value) =>
    key === 'priorityClassName' && classes.includes(value) ? undefined : value,
  )
  const body: unknown = JSON.parse(text)
  return text === JSON.stringify(resource.body) ? resource : { ...resource, body, digest: digestOf(body) }
}

/** The namespace, quota, limits and classes that the user may not change; none if the namespace does not exist. */
export async function foreignBounds(
  { scope, signal }: Context,
  resources: readonly BoundResource[],
): Promise<ForeignBounds> {
  const bounds = boundsOf(resources)
  const path = `/api/v1/namespaces/${scope.namespace}`
  const namespace = await readIfAllowed({ connection: scope.connection, path, signal })
  if (bounds.length === 0 || namespace === 'missing') return { ids: new Set(), warnings: [] }
  const rights = bounds.map(({ id }) => {
    const { apiVersion, name } = parseResourceId(id)
    // A request for an existing namespace is authorized as one within it, so that a Role can grant it.
    const namespaced = kindOf(id) !== priorityClass
    return { group: groupOf(apiVersion), resource: boundKinds[kindOf(id)] ?? '', verb: 'patch', namespaced, name }
  })
  const missing = new Set((await missingRights({ scope, signal }, rights)).map(({ resource }) => resource))
  const left = bounds.filter(({ id }) => missing.has(boundKinds[kindOf(id)] ?? ''))
  const ids = new Set(left.map(({ id }) => id))
  return { ids, warnings: keptWarnings([...ids]) }
}

function keptWarnings(ids: readonly string[]): readonly string[] {
  if (ids.length === 0) return []
  const names = ids.map(parseResourceId).map(({ kind, name }) => `${kind} ${name}`)
  return [`You do not have permission to change ${names.join(', ')}, so they keep their current settings.`]
}

/**
 * An object of this release with the revision and the fields that it has in the cluster, so that a plan neither changes
 * nor removes it; `undefined` if the release does not have it.
 */
async function asItIs({ scope, signal }: Context, resource: Resource): Promise<Resource | undefined> {
  const { apiVersion, kind, name } = parseResourceId(resource.id)
  const namespaced = kind === 'ResourceQuota' || kind === 'LimitRange'
  const plural = boundKinds[kindOf(resource.id)] ?? ''
  const served = { apiVersion, kind, plural, namespaced, hasStatus: false }
  const path = objectPath(served, scope.namespace, name)
  const live = await readIfAllowed({ connection: scope.connection, path, signal })
  if (typeof live === 'string') return undefined
  const { labels, annotations } = live.metadata
  const digest = annotations?.[digestAnnotation]
  if (digest === undefined || labels?.[stackLabel] !== scope.stack || !isIn(scope, live)) return undefined
  const isOurs = ({ manager }: { readonly manager?: string }) => manager === fieldManager
  return { ...resource, digest, body: appliedFields({ apiVersion, kind }, live, isOurs) }
}

/** The objects of the namespace itself. A quota that a component describes belongs to that component. */
export function boundsOf(resources: readonly BoundResource[]): readonly BoundResource[] {
  const namespace = resources.find(({ id }) => id.startsWith('v1/Namespace/'))
  return resources.filter(({ id, component }) => component === namespace?.component && kindOf(id) in boundKinds)
}

function kindOf(id: string): string {
  const { apiVersion, kind } = parseResourceId(id)
  return `${apiVersion}/${kind}`
}
