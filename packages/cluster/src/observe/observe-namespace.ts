import { mayFail } from '@windlass/errors/may-fail'
import { quantityOf } from '@windlass/interfaces/quantities'
import type { Observation } from '@windlass/target/observation'
import type { AppliedResource } from '@windlass/target/resource'
import type { ObserveOptions } from '@windlass/target/target'
import type { IDeployment } from 'kubernetes-models/apps/v1'
import type { IPodSpec, IResourceQuota } from 'kubernetes-models/v1'
import { appliedFields } from '../api/live/applied-fields.ts'
import { listCollection, listObjects } from '../api/live/collection.ts'
import { podMakers } from '../api/live/essential-kinds.ts'
import type { Kind, KindInventory } from '../api/live/kind-inventory.ts'
import { isTerminating, type Live, resourceIdOf } from '../api/live/live-object.ts'
import type { ServedKind, ServedKinds } from '../api/live/served-kinds.ts'
import type { SilentKinds } from '../api/live/silent-kinds.ts'
import type { CachedScope } from '../api/live/watch-cache.ts'
import { componentAnnotation, digestAnnotation, fieldManager, isIn, type NamespaceScope } from '../api/ownership.ts'
import { usageOf } from '../checks/preflight/quota-usage.ts'
import type { Explainer } from '../readiness/explainer.ts'
import type { ObservedKind, ObservedObjects, PodLimits } from '../readiness/object-index.ts'
import { boundsOf, foreignBounds } from '../rights/namespace-bounds.ts'
import { differencesOf } from './difference/differences-of.ts'
import { keptFieldNotes } from './difference/kept-fields.ts'
import { observationOf, seenThrough } from './observation.ts'
import { watchedCollections } from './watched-collections.ts'

export interface ObserveContext {
  readonly scope: CachedScope
  readonly kinds: ServedKinds
  readonly silentKinds: SilentKinds
  readonly inventory: KindInventory
  readonly explainer: Explainer
  readonly now: () => number
  /** Time limits for waiting pods, if they differ from the defaults. */
  readonly limits?: Partial<PodLimits>
}

/** Observes the current state of a release. */
export async function observeNamespace(context: ObserveContext, options: ObserveOptions): Promise<Observation> {
  const { wanted, previous = [], compare = 'all', signal } = options
  const seen = await readObjects(context, options)
  const observation = observationOf(context.scope, seen)
  if (wanted === undefined) return observation
  const compared = {
    ...observation,
    differences: await differencesOf(context, { seen, wanted, previous, compare, signal }),
  }
  const { connection, namespace } = context.scope
  const keptFields = keptFieldNotes(seen.applied, wanted, { context: connection.context, namespace })
  const bounded = { ...compared, keptFields, tightQuota: await tightQuota(context.scope, compared, { wanted, signal }) }
  return { ...bounded, roomForUpdates: await roomForUpdates(context.scope, bounded, signal) }
}

/** Reads all objects of a release once. */
export async function readObjects(
  { scope, kinds, silentKinds, inventory, explainer, now, limits = {} }: ObserveContext,
  { isQuick = false, isPolled = false, signal }: Pick<ObserveOptions, 'isQuick' | 'isPolled' | 'signal'>,
): Promise<ObservedObjects> {
  signal.throwIfAborted()
  const entered = await inventory.read(signal)
  const observed = await observedKinds({ kinds, silentKinds }, entered, signal)
  const { connection, cache } = scope
  const looked = watchedCollections(scope, observed).map(async (watched) => {
    const request = { connection, collection: watched.collection, signal }
    // Safety rules and verdicts must not judge replicas by a watch that has silently died.
    const mayLag = isPolled || !podMakers.includes(watched.kind.kind)
    const { objects, isHidden } = await (cache && mayLag ? cache.list(request) : listCollection(request))
    return { watched, objects, isHidden }
  })
  const memory = isQuick || isPolled ? new Map<string, number>() : memoryOf(scope, { kinds, signal })
  const [sights, memoryBytes] = await Promise.all([Promise.all(looked), memory])
  const seen = seenThrough(sights, { explanations: explainer.explanations, memoryBytes, nowMs: now(), limits })
  if (!isQuick) await explainer.ask(seen)
  return { ...seen, explanations: explainer.explanations }
}

/** The kinds of a release that the cluster serves. */
export async function observedKinds(
  { kinds, silentKinds }: Pick<ObserveContext, 'kinds' | 'silentKinds'>,
  entered: readonly Kind[],
  signal: AbortSignal,
): Promise<readonly (ServedKind & ObservedKind)[]> {
  const served = await Promise.all(entered.map((kind) => kinds.find({ ...kind, signal })))
  const there = served.filter((kind) => kind !== undefined)
  return Promise.all(
    there.map(async (kind) => ({
      ...kind,
      silent: await silentKinds.has(kind, signal),
      storedAs: await silentKinds.storedAs(kind, signal),
    })),
  )
}

export interface PodMetrics {
  readonly metadata: { readonly name: string }
  readonly containers?: readonly { readonly name: string; readonly usage?: Readonly<Record<string, string>> }[]
}

/** Time limit for the metrics server. It may run on a lost node, and nothing else depends on it. */
const measuredWithinMs = 2_000

/** Statuses of a metrics server that cannot measure now. They are not retried, since the answer would be the same. */
const cannotMeasure = [500, 502, 503, 504]

/** Memory usage in bytes by pod name; empty if the cluster does not measure it, or not in time. */
export async function memoryOf(
  { connection, namespace }: CachedScope,
  options: { readonly kinds: Pick<ServedKinds, 'find'>; readonly signal: AbortSignal; readonly withinMs?: number },
): Promise<ReadonlyMap<string, number>> {
  const { kinds, signal, withinMs = measuredWithinMs } = options
  const apiVersion = 'metrics.k8s.io/v1beta1'
  if ((await kinds.find({ apiVersion, kind: 'PodMetrics', signal })) === undefined) return new Map()
  const path = `/apis/${apiVersion}/namespaces/${namespace}/pods`
  const limited = AbortSignal.any([signal, AbortSignal.timeout(withinMs)])
  const reply = await connection
    .request({ method: 'GET', path, answers: cannotMeasure, signal: limited })
    .catch(mayFail({ signal }))
  const { items = [] } = (reply?.body ?? {}) as { readonly items?: readonly PodMetrics[] }
  return new Map(
    items.map(({ metadata, containers = [] }) => [
      metadata.name,
      containers.reduce((sum, { usage }) => sum + quantityOf(usage?.memory ?? '0'), 0),
    ]),
  )
}

/**
 * The objects of a release as resources that can be applied again, reduced to the fields that were applied or set by
 * hand since. This omits those set by controllers and autoscalers, and the data of a Secret named after its content.
 */
export async function appliedObjects(
  context: ObserveContext,
  { signal }: { readonly signal: AbortSignal },
): Promise<readonly AppliedResource[]> {
  const { scope, inventory } = context
  const kinds = await observedKinds(context, await inventory.read(signal), signal)
  // An object can only be applied again in the version that it was applied in.
  const converted = kinds.map((kind) => ({ ...kind, storedAs: undefined }))
  const applied = watchedCollections(scope, converted).filter(({ role }) => role === 'applied')
  const found = applied.map(async ({ kind, collection }) => {
    const objects = await listObjects({ ...collection, detail: 'whole', connection: scope.connection, signal })
    const own = objects.filter((object) => isIn(scope, object) && !isTerminating(object))
    return own.map((object): AppliedResource => {
      const { name, annotations = {} } = object.metadata
      return {
        id: resourceIdOf({ ...kind, name }),
        component: annotations[componentAnnotation] ?? '',
        digest: annotations[digestAnnotation] ?? '',
        body: appliedFields(kind, object, isDescribed(kind)),
      }
    })
  })
  return (await Promise.all(found)).flat()
}

function isDescribed({ kind }: ObservedKind) {
  return ({ manager = '' }: { readonly manager?: string }) =>
    manager === fieldManager || (kind !== 'Secret' && manager.startsWith('kubectl'))
}

/**
 * Counts how many of the Deployments that would restart can start their extra pods at once, if the quotas of the namespace have no
 * room for all. A ReplicaSet whose pod is refused tries again ever more slowly, so such rollouts had better take turns.
 */
async function roomForUpdates(
  { connection, namespace }: NamespaceScope,
  { resources, differences = [], tightQuota }: Observation,
  signal: AbortSignal,
): Promise<number | undefined> {
  const extras = differences
    .filter(({ id, replicas }) => id.startsWith('apps/v1/Deployment/') && replicas === 'restart')
    .map(({ id, to }) => extraPodsOf(to as IDeployment, resources.find((one) => one.id === id)?.desiredReplicas))
  if (extras.length < 2) return undefined
  const path = `/api/v1/namespaces/${namespace}/resourcequotas`
  const quotas = await listObjects<Live<IResourceQuota>>({ connection, path, ifAllowed: true, signal })
  // A plan lifts its own quota if that is too tight.
  const lasting = quotas.filter(({ metadata }) => `v1/ResourceQuota/${metadata.name}` !== tightQuota)
  const room = Math.min(...lasting.map((quota) => fittingCount(quota, extras)))
  return room < extras.length ? room : undefined
}

function extraPodsOf({ spec }: IDeployment, replicas = 1): readonly IPodSpec[] {
  const { maxSurge = '25%' } = spec?.strategy?.rollingUpdate ?? {}
  const count = typeof maxSurge === 'number' ? maxSurge : Math.ceil((Number.parseInt(maxSurge, 10) * replicas) / 100)
  const pod = spec?.strategy?.type === 'Recreate' ? undefined : spec?.template.spec
  return pod ? Array.from({ length: count }, () => pod) : []
}

/** Returns how many of these groups of pods fit into what is left of a quota, whichever of them run together. */
export function fittingCount(
  { spec = {}, status }: Pick<IResourceQuota, 'spec' | 'status'>,
  groups: readonly (readonly IPodSpec[])[],
): number {
  const usages = groups.map((pods) => usageOf(spec, { pods, claims: [], services: [] }))
  const counts = Object.entries(status?.hard ?? {}).map(([name, hard]) => {
    let left = Math.max(0, quantityOf(hard) - quantityOf(status?.used?.[name] ?? 0))
    const largestFirst = usages.map((usage) => usage[name] ?? 0).toSorted((one, other) => other - one)
    const firstTooMuch = largestFirst.findIndex((amount) => {
      left -= amount
      // Sums of fractions of a CPU are not exact.
      return left < -1e-6
    })
    return firstTooMuch < 0 ? groups.length : firstTooMuch
  })
  return Math.min(groups.length, ...counts)
}

/**
 * The id of the wanted quota, if the pods that run now may use it up: it is lower than the present one, or they belong to
 * workloads that are only removed at the end.
 */
async function tightQuota(
  scope: NamespaceScope,
  { resources, differences }: Observation,
  { wanted, signal }: { readonly wanted: readonly AppliedResource[]; readonly signal: AbortSignal },
): Promise<string | undefined> {
  const quota = boundsOf(wanted).find(({ id }) => id.startsWith('v1/ResourceQuota/'))
  const running = resources.filter(({ id, replicas }) => replicas.length > 0 && !id.startsWith('batch/'))
  if (quota === undefined || running.length === 0) return undefined
  const { from, to } = differences?.find(({ id }) => id === quota.id) ?? {}
  const [present, next] = [from, to].map((object) => (object as IResourceQuota | undefined)?.spec?.hard ?? {})
  const isLower = Object.entries(next ?? {}).some(([name, limit]) => {
    const before = present?.[name]
    // Without a quota, as after a release that was interrupted, pods may use anything.
    return before === undefined || quantityOf(limit) < quantityOf(before)
  })
  if (isLower) return quota.id
  if (running.every(({ id }) => wanted.some((resource) => resource.id === id))) return undefined
  return (await foreignBounds({ scope, signal }, wanted)).ids.has(quota.id) ? undefined : quota.id
}
