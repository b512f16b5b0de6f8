import { evictionOf } from '@windlass/stack/cache-eviction'
import { nameIn } from '@windlass/stack/former-name'
import type { Stack } from '@windlass/stack/stack'
import { canonicalJson, digestOf } from '@windlass/target/canonical-json'
import type { Rendered } from '@windlass/target/resource'
import type { IStatefulSet } from 'kubernetes-models/apps/v1'
import type { IService } from 'kubernetes-models/v1'
import { withoutStoredDefaults } from '../conversions/stored-defaults.ts'
import { changesDrainSeconds } from '../drain-seconds.ts'
import { type KubernetesObject, resourceId } from '../object/object.ts'

/** A release of the history: its stored description, and what was rendered from it. */
export interface RunningRelease {
  readonly description?: Stack | undefined
  readonly rendered: Rendered
  /** These components get the pods of this version, even if their description is unchanged. */
  readonly updated?: readonly string[] | undefined
}

interface RenderedComponent {
  readonly name: string
  readonly objects: readonly KubernetesObject[]
  readonly workload?: { readonly resource: string } | undefined
}

/** An object whose pods restart, or run again, if it changes. */
type PodController = KubernetesObject & { readonly spec: Pick<Required<IStatefulSet>['spec'], 'template'> }

const podControllers: ReadonlySet<string> = new Set(['DaemonSet', 'Deployment', 'Job', 'StatefulSet'])

/**
 * The components of `stack`, with the pods of the running release wherever the description has not changed them: an
 * update of Windlass, which may render the same description in another way, restarts no pod and runs no job again.
 *
 * To see what the description changes, `render` renders that of the running release, too.
 */
export function withRunningPods<C extends RenderedComponent>(
  stack: Stack,
  running: RunningRelease,
  render: (stack: Stack) => readonly C[],
): readonly C[] {
  const components = render(stack)
  const stored = running.description
  if (stored === undefined || stored.target === 'local') return components
  const [storedStack, comparedStack] = withoutStoredDefaults(withPeerBalancersOf(stack, stored), stack)
  const before = new Map(render(storedStack).map((component) => [component.name, podsOf(component)]))
  const caches = cachesWithLivePolicy(storedStack, stack)
  if (Object.keys(caches).length > 0)
    for (const component of render({ ...storedStack, components: { ...storedStack.components, ...caches } }))
      if (component.name in caches) before.set(component.name, podsOf(component))
  const compared = comparedStack === stack ? components : render(comparedStack)
  const runningName = (name: string) => nameIn(stored, stack, name) ?? name
  const unchanged = new Set(
    compared.filter((one) => before.get(runningName(one.name)) === podsOf(one)).map(({ name }) => name),
  )
  for (const name of running.updated ?? []) unchanged.delete(name)
  const resources = Map.groupBy(running.rendered.resources, ({ component }) => component)
  return components.map((component) =>
    unchanged.has(component.name) && !changesDrainSeconds(stored, stack, component.name)
      ? keepPods(component, asRendered(resources.get(runningName(component.name)) ?? [], running.rendered))
      : component,
  )
}

/** The load balancer for the peers of Windlass's node comes and goes without new pods, and is no reason to run a job again. */
function withPeerBalancersOf(stack: Stack, stored: Stack): Stack {
  const components = Object.entries(stored.components).map(([name, before]) => {
    const chain = stack.components[nameIn(stack, stored, name) ?? name]
    if (before.kind !== 'chain' || before.client !== 'windlass' || chain?.kind !== 'chain') return [name, before]
    return [name, { ...before, loadBalancers: { ...before.loadBalancers, p2p: chain.loadBalancers.p2p } }]
  })
  return { ...stored, components: Object.fromEntries(components) }
}

/** Returns the stored caches whose default policy becomes volatile-lru, as if they had it. Detectors set it while they run. */
function cachesWithLivePolicy(stored: Stack, stack: Stack): Stack['components'] {
  const caches = Object.entries(stack.components).flatMap(([name, cache]) => {
    const storedName = nameIn(stored, stack, name) ?? name
    const before = stored.components[storedName]
    if (cache.kind !== 'cache' || cache.config.eviction !== undefined || before?.kind !== 'cache') return []
    const eviction = evictionOf(stack, name, cache)
    if (eviction !== 'volatile-lru' || evictionOf(stored, storedName, before) === eviction) return []
    return [[storedName, { ...before, config: { ...before.config, eviction } }] as const]
  })
  return Object.fromEntries(caches)
}

/**
 * What the pods of a component are made from, and the ports at which Services expect them. The names of Jobs count too: the hooks
 * of a chart are named after all of its objects, because they run again when any of these changes.
 */
function podsOf({ objects }: RenderedComponent): string {
  return canonicalJson(
    objects.flatMap((object): unknown[] => {
      if (isPodController(object)) return [object.kind === 'Job' && object.metadata.name, object.spec.template]
      return object.kind === 'Service' ? [(object as IService).spec] : []
    }),
  )
}

function keepPods<C extends RenderedComponent>(component: C, former: readonly KubernetesObject[]): C {
  const { objects, workload } = component
  const kept = objects.map((object) => {
    const same = former.find((other) => other.kind === object.kind && baseName(other) === baseName(object))
    if (same === undefined) return object
    if (object.kind === 'Service') return { ...object, spec: (same as IService).spec }
    if (!isPodController(object) || !isPodController(same)) return object
    return object.kind === 'Job' ? same : { ...object, spec: { ...object.spec, template: same.spec.template } }
  })
  // These pods read the configuration that they were created with.
  const names = new Set(configMapsOf(kept))
  const unused = new Set(configMapsOf(objects).filter((name) => !names.has(name)))
  const known = new Set(objects.map(({ metadata }) => metadata.name))
  const main = kept[objects.findIndex((object) => resourceId(object) === workload?.resource)]
  return {
    ...component,
    objects: [
      ...former.filter(({ kind, metadata: { name } }) => kind === 'ConfigMap' && names.has(name) && !known.has(name)),
      ...kept.filter(({ kind, metadata }) => kind !== 'ConfigMap' || !unused.has(metadata.name)),
    ],
    workload: workload && main ? { ...workload, resource: resourceId(main) } : workload,
  }
}

function configMapsOf(objects: readonly KubernetesObject[]): readonly string[] {
  return objects
    .filter(isPodController)
    .flatMap(({ spec }) => spec.template.spec?.volumes ?? [])
    .flatMap(({ configMap }) => configMap?.name ?? [])
}

/** A Job has a digest of its template in its name. */
function baseName({ kind, metadata }: KubernetesObject): string {
  return kind === 'Job' ? metadata.name.replace(/-[0-9a-f]{8}$/, '') : metadata.name
}

function isPodController(object: KubernetesObject): object is PodController {
  return podControllers.has(object.kind)
}

/**
 * Stored objects as they were rendered: a deploy names each Secret, and the Jobs that read it, after its values. A Secret may belong
 * to another component of the `release`.
 */
function asRendered(resources: Rendered['resources'], release: Rendered): readonly KubernetesObject[] {
  const objects = resources.map(({ body }) => body as KubernetesObject)
  const secrets = release.resources.flatMap(({ body }) => {
    const { name, annotations } = (body as KubernetesObject).metadata
    const base = annotations?.['windlass.dev/secret-name']
    return base === undefined ? [] : [[JSON.stringify(name), JSON.stringify(base)] as const]
  })
  return objects.map((object) => {
    const stored = JSON.stringify(object)
    const text = secrets.reduce((all, [name, base]) => all.replaceAll(name, base), stored)
    if (text === stored) return object
    const rendered = JSON.parse(text) as KubernetesObject
    if (rendered.kind !== 'Job' || !isPodController(rendered)) return rendered
    const name = `${baseName(rendered)}-${digestOf(rendered.spec.template).slice(0, 8)}`
    return { ...rendered, metadata: { ...rendered.metadata, name } }
  })
}
