import type { PlannedChange } from '@windlass/target/release-queries'
import type { Rendered } from '@windlass/target/resource'
import { z } from 'zod'
import { createObject } from '../api/live/collection.ts'
import { mustBeListed } from '../api/live/essential-kinds.ts'
import type { Kind } from '../api/live/kind-inventory.ts'
import { parseResourceId } from '../api/live/live-object.ts'
import { groupOf, type ServedKind, type ServedKinds } from '../api/live/served-kinds.ts'
import type { NamespaceScope } from '../api/ownership.ts'

/** An operation of the API that a command needs. */
export interface NeededRight {
  readonly group: string
  readonly resource: string
  readonly subresource?: string | undefined
  readonly verb: string
  readonly namespaced: boolean
  /** The only object that the operation is for, if known: the right may be limited to it. */
  readonly name?: string | undefined
  /** Whether everything can run without this right. */
  readonly optional?: boolean | undefined
}

const readVerbs = ['get', 'list', 'watch']

/** Rights for Windlass's own objects, and for objects that controllers create. */
const ownRights: readonly NeededRight[] = [
  ...rightsTo('', 'secrets', ['get', 'list', 'create', 'update', 'patch', 'delete']),
  ...rightsTo('', 'configmaps', ['get', 'list', 'watch', 'create', 'patch', 'delete']),
  ...rightsTo('coordination.k8s.io', 'leases', ['get', 'list', 'watch', 'create', 'update', 'delete']),
  ...rightsTo('', 'pods', ['get', 'list', 'watch', 'delete']),
  ...rightsTo('', 'pods', ['get'], { subresource: 'log' }),
  // API servers from 1.35 on also require `create` for a WebSocket, although it is opened with a GET.
  ...rightsTo('', 'pods', ['get', 'create'], { subresource: 'portforward' }),
  ...rightsTo('', 'events', ['list', 'watch'], { optional: true }),
  ...rightsTo('', 'persistentvolumeclaims', ['list']),
  // To expand volumes, and to delete claims that never got one.
  ...rightsTo('', 'persistentvolumeclaims', ['get', 'watch', 'patch', 'delete'], { optional: true }),
  ...rightsTo('storage.k8s.io', 'storageclasses', ['get'], { namespaced: false, optional: true }),
  ...rightsTo('apps', 'replicasets', ['list', 'watch']),
  ...rightsTo('apps', 'controllerrevisions', ['list', 'watch']),
  ...rightsTo('batch', 'jobs', ['list', 'watch']),
  ...rightsTo('discovery.k8s.io', 'endpointslices', ['list', 'watch']),
  ...rightsTo('metrics.k8s.io', 'pods', ['list'], { optional: true }),
  ...rightsTo('', 'nodes', ['get', 'list', 'watch'], { namespaced: false, optional: true }),
]

/**
 * All rights that a release of these resources needs, each one once. `present` are the kinds of the running release:
 * their objects are observed, and deleted if the new release no longer contains them.
 */
export async function neededRights(options: {
  readonly rendered: Pick<Rendered, 'resources'>
  readonly present: readonly Kind[]
  /** The resources of the running release. A deploy needs no right to write those that stay the same. */
  readonly running?: Rendered['resources'] | undefined
  /** Ids of the resources that administrators manage. A release keeps them only if it may read them. */
  readonly readOnly?: ReadonlySet<string>
  readonly kinds: Pick<ServedKinds, 'find'>
  readonly hasNamespace: boolean
  readonly signal: AbortSignal
}): Promise<readonly NeededRight[]> {
  const { rendered, present, running = [], kinds, hasNamespace, signal } = options
  const needed = new Map<string, NeededRight>()
  const add = (rights: readonly NeededRight[]) => {
    for (const right of rights)
      if (!right.optional || !needed.has(rightInWords(right))) needed.set(rightInWords(right), right)
  }
  for (const { id, digest } of rendered.resources) {
    const { apiVersion, kind, name } = parseResourceId(id)
    const served = await kinds.find({ apiVersion, kind, signal })
    if (served === undefined) continue
    const isReadOnly = options.readOnly?.has(id) === true
    const isUnchanged = isReadOnly || running.some((one) => one.id === id && one.digest === digest)
    const rights = appliedRights(served, name, hasNamespace).filter(
      ({ verb }) => !isReadOnly || readVerbs.includes(verb),
    )
    add(isUnchanged ? rights.map((right) => ({ ...right, optional: true })) : rights)
  }
  add(ownRights)
  // Without a test pod, the rollout of a Deployment is held at its first pod.
  if (rendered.resources.some(({ id }) => id.startsWith('apps/v1/Deployment/')))
    add(rightsTo('', 'pods', ['create'], { optional: true }))
  // A disruption budget keeps evictions away from a migration.
  if (rendered.resources.some(({ id }) => id.startsWith('batch/v1/Job/')))
    add(rightsTo('policy', 'poddisruptionbudgets', ['create', 'delete'], { optional: true }))
  const readOnlyKinds = [...(options.readOnly ?? [])].map((id) => parseResourceId(id).kind)
  for (const kind of present.filter((one) => !readOnlyKinds.includes(one.kind))) {
    const served = await kinds.find({ ...kind, signal })
    if (served !== undefined) add(removalRights(served))
  }
  return [...needed.values()]
}

/** Cluster-scoped objects are listed by their label, and otherwise requested by name. */
function appliedRights(served: ServedKind, name: string, hasNamespace: boolean): readonly NeededRight[] {
  const { plural, namespaced, kind } = served
  const group = groupOf(served.apiVersion)
  if (namespaced)
    return [
      ...rightsTo(group, plural, ['get', 'list', 'watch', 'create', 'patch']),
      ...rightsTo(group, plural, ['delete'], { optional: true }),
    ]
  const one = { namespaced, name }
  // The namespace is created if it does not exist, and never deleted.
  if (kind === 'Namespace' && group === '')
    return [
      // A request for an existing namespace is authorized as one within it, so that a Role can grant it.
      ...rightsTo(group, plural, ['get', 'patch'], { name }),
      ...rightsTo(group, plural, hasNamespace ? [] : ['create'], { namespaced }),
    ]
  return [
    ...rightsTo(group, plural, ['list', 'watch'], { namespaced }),
    ...rightsTo(group, plural, ['get', 'create', 'patch', 'delete'], one),
  ]
}

/** Returns the rights to observe and delete existing objects. Whether any of them must be deleted, and their names, are not known here. */
function removalRights(served: ServedKind): readonly NeededRight[] {
  const { plural, namespaced, kind } = served
  if (kind === 'Namespace') return []
  const group = groupOf(served.apiVersion)
  return [
    ...rightsTo(group, plural, ['list', 'watch'], { namespaced, optional: !mustBeListed(served) }),
    ...(namespaced ? rightsTo(group, plural, ['delete'], { optional: true }) : []),
  ]
}

function rightsTo(
  group: string,
  resource: string,
  verbs: readonly string[],
  rest: Partial<Pick<NeededRight, 'subresource' | 'namespaced' | 'name' | 'optional'>> = {},
): readonly NeededRight[] {
  return verbs.map((verb) => ({ group, resource, verb, namespaced: true, ...rest }))
}

/** `patch statefulsets.apps`, `create pods/portforward`, `patch namespaces xai` */
export function rightInWords({ verb, name, ...right }: Omit<NeededRight, 'namespaced'>): string {
  return [verb, resourceInWords(right), ...(name === undefined ? [] : [name])].join(' ')
}

function resourceInWords({ group, resource, subresource }: Omit<NeededRight, 'verb' | 'namespaced'>): string {
  const whole = subresource === undefined ? resource : `${resource}/${subresource}`
  return group === '' ? whole : `${whole}.${group}`
}

const textsSchema = z.array(z.string()).readonly()
const ruleSchema = z.looseObject({
  verbs: textsSchema,
  apiGroups: textsSchema.nullish(),
  resources: textsSchema.nullish(),
  resourceNames: textsSchema.nullish(),
})
const rulesSchema = z.looseObject({ status: z.looseObject({ resourceRules: z.array(ruleSchema).nullish() }) })
const reviewSchema = z.looseObject({ status: z.looseObject({ allowed: z.boolean() }) })

/** A rule of a Role. */
type Rule = Pick<z.infer<typeof ruleSchema>, 'verbs' | 'apiGroups' | 'resources' | 'resourceNames'>

/**
 * The rights that the user of a connection lacks. The rules of the namespace are read in one request. Only the rights
 * that they do not grant are then checked one by one, since not every authorizer has rules.
 */
export async function missingRights(
  { scope, signal }: { readonly scope: NamespaceScope; readonly signal: AbortSignal },
  needed: readonly NeededRight[],
): Promise<readonly NeededRight[]> {
  const isAllowed = async ({ namespaced, optional: _, ...right }: NeededRight) => {
    const resourceAttributes = { ...right, namespace: namespaced ? scope.namespace : undefined }
    const reviewed = await review(scope, 'SelfSubjectAccessReview', { resourceAttributes }, signal)
    return reviewSchema.parse(reviewed).status.allowed
  }
  const [granted, all] = await Promise.all([
    review(scope, 'SelfSubjectRulesReview', { namespace: scope.namespace }, signal),
    isAllowed({ group: '*', resource: '*', verb: '*', namespaced: false }),
  ])
  if (all) return []
  const rules = rulesSchema.parse(granted).status.resourceRules ?? []
  // Rules from a Role may name cluster-scoped kinds, but grant nothing for them.
  const asked = needed.filter((right) => !right.namespaced || !rules.some((rule) => grants(rule, right)))
  const answers = await Promise.all(asked.map(async (right) => ((await isAllowed(right)) ? [] : [right])))
  return answers.flat()
}

/** Whether a rule grants a right, as the RBAC authorizer judges it. */
export function grants(
  rule: Rule,
  { group, resource, subresource, verb, name }: Omit<NeededRight, 'namespaced'>,
): boolean {
  const whole = subresource === undefined ? resource : `${resource}/${subresource}`
  const { verbs, apiGroups, resources, resourceNames } = rule
  const has = (values: readonly string[] | null | undefined, ...wanted: readonly string[]) =>
    wanted.some((value) => values?.includes(value))
  return (
    has(verbs, '*', verb) &&
    has(apiGroups, '*', group) &&
    has(resources, '*', whole, ...(subresource === undefined ? [] : [`*/${subresource}`])) &&
    (!resourceNames?.length || (name !== undefined && resourceNames.includes(name)))
  )
}

async function review(scope: NamespaceScope, kind: string, spec: object, signal: AbortSignal): Promise<unknown> {
  const apiVersion = 'authorization.k8s.io/v1'
  const path = `/apis/${apiVersion}/${kind.toLowerCase()}s`
  return (await createObject(scope.connection, path, { apiVersion, kind, spec }, { signal })).body
}

/** Missing rights by resource: `patch, delete secrets in shop` */
export function rightsInWords(
  missing: readonly NeededRight[],
  namespace: string,
): readonly { readonly words: string; readonly optional: boolean }[] {
  return [...Map.groupBy(missing, resourceInWords)].map(([resource, rights]) => ({
    words: `${[...new Set(rights.map(({ verb }) => verb))].join(', ')} ${resource} ${rights[0]?.namespaced ? `in ${namespace}` : 'in the cluster'}`,
    optional: rights.every(({ optional }) => optional),
  }))
}

/** Rights for the history and the lock, which every release writes. */
const recording: readonly NeededRight[] = [
  ...rightsTo('', 'secrets', ['get', 'list', 'create', 'update']),
  ...rightsTo('', 'configmaps', ['get', 'create', 'patch']),
  ...rightsTo('coordination.k8s.io', 'leases', ['get', 'create', 'update']),
]
const verbs = { create: ['create', 'patch'], update: ['patch'], delete: ['delete'] } as const

/**
 * The rights that the user of a connection lacks for these changes, as text: `create, patch deployments.apps in shop`.
 * Kinds that the cluster does not serve yet are omitted. Changes nothing.
 */
export async function missingPermissions(options: {
  readonly scope: NamespaceScope
  readonly kinds: Pick<ServedKinds, 'find'>
  readonly changes: readonly PlannedChange[]
  readonly signal: AbortSignal
}): Promise<readonly string[]> {
  const { scope, kinds, changes, signal } = options
  if (changes.length === 0) return []
  const needed = new Map(recording.map((right) => [JSON.stringify(right), right]))
  for (const { id, change } of changes) {
    const { apiVersion, kind, name } = parseResourceId(id)
    const served = await kinds.find({ apiVersion, kind, signal })
    if (served === undefined) continue
    const { plural } = served
    // A request for an existing namespace is authorized as one within it, so that a Role can grant it.
    const isNamespace = id.startsWith('v1/Namespace/')
    const namespaced = served.namespaced || (isNamespace && change !== 'create')
    // A namespace is never deleted: it leaves the release.
    const needs = verbs[isNamespace && change === 'delete' ? 'update' : change]
    const group = groupOf(apiVersion)
    for (const right of rightsTo(group, plural, needs, { namespaced, name: !served.namespaced ? name : undefined }))
      needed.set(JSON.stringify(right), right)
    // A gate would wait in vain for a new object that the user may not list.
    if (change === 'create' && served.namespaced && !mustBeListed(served))
      for (const right of rightsTo(group, plural, ['list'])) needed.set(JSON.stringify(right), right)
  }
  const missing = await missingRights({ scope, signal }, [...needed.values()])
  return rightsInWords(missing, scope.namespace).map(({ words }) => words)
}

/** Whether the user has any of the rights to write that every release needs. */
export async function mayWrite(scope: NamespaceScope, signal: AbortSignal): Promise<boolean> {
  const writes = recording.filter(({ verb }) => verb === 'create')
  return (await missingRights({ scope, signal }, writes)).length < writes.length
}
