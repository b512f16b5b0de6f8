import { CodedError } from '@windlass/errors/coded-error'
import { omitEmpty } from '@windlass/interfaces/omit-empty'
import { clientLabel } from '@windlass/interfaces/watcher-config'
import type { Component, ComponentKind } from '@windlass/stack/component'
import { nameLimit } from '@windlass/stack/name-limit'
import { namespaceComponent } from '@windlass/stack/namespace-rules'
import type { Stack } from '@windlass/stack/stack'
import { digestOf } from '@windlass/target/canonical-json'
import { type Phase, phases, type Rendered, type Resource, type Workload } from '@windlass/target/resource'
import type { ICustomResourceDefinition } from 'kubernetes-models/apiextensions.k8s.io/v1'
import type { IHorizontalPodAutoscaler } from 'kubernetes-models/autoscaling/v2'
import type { IService } from 'kubernetes-models/v1'
import { withSavingDatabases } from '../drain-seconds.ts'
import { type ComponentContext, type ComponentObjects, contextOf, namespaceOf } from '../object/context.ts'
import { podTemplateOf } from '../object/demand.ts'
import { type KubernetesObject, type OwnedObject, resourceId } from '../object/object.ts'
import { customChainWorkload, withCustomChains } from '../object/with-custom-chains.ts'
import { withDuties, withValidators } from '../object/with-validators.ts'
import { judgedChains, withWatcher } from '../object/with-watcher.ts'
import { withJobs } from '../with-jobs.ts'
import { adjustObjects } from './adjust-objects.ts'
import { adoptedBackups } from './adopted-backups.ts'
import { withAdoptedChains } from './adopted-chains.ts'
import { backupMethodOf } from './backup-methods.ts'
import { brokerObjects } from './components/broker/broker.ts'
import { cacheObjects } from './components/cache/cache.ts'
import { triedDeployments, withCanaries } from './components/canary.ts'
import { chainObjects } from './components/chain.ts'
import { detectorObjects } from './components/detector.ts'
import { chartObjects, isGuest, manifestObjects } from './components/manifests.ts'
import { monitoringObjects } from './components/monitoring.ts'
import { databaseObjects, jobObjects, serviceObjects } from './components/program.ts'
import { asStandby, monitoredStack, withFailover } from './failover.ts'
import { hookOrder } from './hook-order.ts'
import { ingressObjects } from './ingress/ingress-objects.ts'
import { withLastVote } from './last-vote.ts'
import { namespaceBounds, namespaceObject } from './namespace-objects.ts'
import { networkPolicies } from './network/network-policies.ts'
import { readerKeyObjects } from './objects/reader-key.ts'
import { priorityClasses } from './pods/priority-classes.ts'
import { type RunningRelease, withRunningPods } from './running-pods.ts'
import { withWatcherRights } from './watcher-rights.ts'

/**
 * Renders a stack to the objects of a Kubernetes namespace, including the namespace itself, its quota and its limits.
 * They are sorted by phase, then by component, then in an order that suits readers.
 *
 * `needs` of a resource lists what must be in place before it: for every resource the namespace, and the definition of its
 * kind if the stack has it; for pods the other objects of their component, and the components it needs; for an autoscaler
 * the workload it scales; for the objects of a Helm chart its hooks. Components without pods of their own wait as a whole
 * for those they need. Throws `RENDER_NO_CLUSTER_FORM` for a stack of a local environment, `RENDER_OBJECT_TWICE` if two
 * components have an object of the same kind and name, and `RENDER_NAME_TOO_LONG` if a name is too long for its kind.
 */
export function renderKubernetes(options: {
  readonly stack: Stack
  /** Its pods stay as they are wherever the description has not changed them. */
  readonly running?: RunningRelease | undefined
}): Rendered {
  const { stack, running } = options
  const rendered = running ? withRunningPods(stack, running, renderedComponents) : renderedComponents(stack)
  // A component without a workload is ready once all of its objects are.
  const awaited = new Map(
    rendered.map(({ name, workload, switched = [], objects }) => [
      name,
      workload ? [workload.resource, ...switched] : objects.map(resourceId),
    ]),
  )
  const definitions = definitionsIn(rendered)
  const all = withCanaries(stack, {
    resources: rendered.flatMap((component) => resourcesOf(component, { stack, awaited, definitions })),
    workloads: rendered.flatMap(({ name, workload }): Workload[] =>
      workload === undefined ? [] : [{ component: name, ...workload }],
    ),
  })
  return withAdoptedChains(stack, all)
}

/** Only the objects of {@link renderKubernetes}, in the same order, each with its component. */
export function renderObjects(options: { readonly stack: Stack }): readonly OwnedObject[] {
  return renderedComponents(options.stack).flatMap(({ name, objects }) =>
    objects.map((object) => ({ component: name, object })),
  )
}

/** Refuses two objects of the same kind and name: the one applied last would silently replace the other. */
function refuseTwice(components: readonly RenderedComponent[]): void {
  const owners = new Map<string, string>()
  for (const { name, objects } of components)
    for (const id of objects.map(resourceId)) {
      const owner = owners.get(id)
      if (owner !== undefined)
        throw new CodedError('RENDER_OBJECT_TWICE', `\`${owner}\` and \`${name}\` both have an object ${id}.`, {
          hint: 'Rename one of the components, or the object if it comes from `manifests`.',
          details: { id, components: [owner, name] },
        })
      owners.set(id, name)
    }
}

/**
 * Refuses names that are too long for their kind: the API server would reject the object in the middle of a deploy, or
 * its controller could not name the objects it creates.
 */
function refuseLongNames(components: readonly RenderedComponent[]): void {
  for (const { name: component, objects } of components)
    for (const { kind, metadata } of objects) {
      const { length } = metadata.name
      const most = nameLimit(kind)
      if (length <= most) continue
      const message = `\`${component}\` has a ${kind} named ${metadata.name}, which has ${length} characters; the maximum is ${most}.`
      throw new CodedError('RENDER_NAME_TOO_LONG', message, {
        hint: 'Shorten the name of the component or of the stack.',
        details: { component, kind, name: metadata.name, most },
      })
    }
}

interface RenderedComponent extends ComponentObjects {
  readonly name: string
  readonly phase: Phase
  /** Components that must be ready before its pods start. */
  readonly needs: readonly string[]
}

function renderedComponents(described: Stack): readonly RenderedComponent[] {
  const stack = withSavingDatabases(withJobs(withCustomChains(withValidators(withWatcher(described)))), described)
  const namespace = namespaceOf(stack)
  const policies = Map.groupBy(networkPolicies(stack, namespace), ({ component }) => component)
  const policiesOf = (component: string) => (policies.get(component) ?? []).map(({ object }) => object)
  const components = Object.entries(stack.components)
    .toSorted(([a, one], [b, other]) => phases.indexOf(one.phase) - phases.indexOf(other.phase) || (a < b ? -1 : 1))
    .map(([name, component]): RenderedComponent => {
      const seen = component.kind === 'monitoring' ? monitoredStack(stack, described) : stack
      const { objects, switched, workload } = renderComponent(contextOf({ stack: seen, namespace, name, component }))
      return {
        name,
        phase: component.phase,
        needs: component.needs,
        objects: adjustObjects(name, component, [
          ...policiesOf(name),
          ...withFailover(described, name, withLastVote(described, name, withJudgedServices(described, name, objects))),
        ]),
        switched,
        workload: workload && {
          ...withDuties(workload, described, name),
          ...turnoverOf(component),
          ...customChainWorkload(described, name),
        },
      }
    })
    .flatMap((owner): RenderedComponent[] => [
      owner,
      ...adoptedBackups(stack, owner).map(({ name, objects }) => ({
        name,
        phase: owner.phase,
        needs: [],
        objects: [...policiesOf(name), ...objects],
      })),
    ])
  const objects = components.flatMap((component) => component.objects)
  const shared: RenderedComponent = {
    name: namespaceComponent,
    phase: 'infrastructure',
    needs: [],
    objects: [
      namespaceObject(stack, namespace),
      ...namespaceBounds(stack, namespace, [...objects, ...triedDeployments(stack, objects)]),
      ...priorityClasses(stack, namespace),
      ...readerKeyObjects(stack, namespace),
      ...policiesOf(namespaceComponent),
    ],
  }
  refuseTwice([shared, ...components])
  refuseLongNames([shared, ...components])
  // A standby has the quota of all components, so that a failover finds room.
  return withWatcherRights(described, [shared, ...components.map((component) => asStandby(described, component))])
}

function turnoverOf(component: Component): Pick<Workload, 'turnoverMs'> {
  if (!('pod' in component)) return {}
  const { drainSeconds, startupSeconds } = component.pod
  return { turnoverMs: (drainSeconds + startupSeconds) * 1_000 }
}

function renderComponent<K extends ComponentKind>(context: ComponentContext<K>): ComponentObjects {
  return componentObjects[context.component.kind as K](context)
}

function resourcesOf(
  component: RenderedComponent,
  context: {
    readonly stack: Stack
    /** Ids of the resources that must be ready before the dependents of a component start, by component. */
    readonly awaited: ReadonlyMap<string, readonly string[]>
    readonly definitions: ReturnType<typeof definitionsIn>
  },
): readonly Resource[] {
  const { stack, awaited, definitions } = context
  const { name, phase, objects, needs, switched = [], workload } = component
  const namespaceId = resourceId(namespaceObject(stack, namespaceOf(stack)))
  const supporting = objects
    .filter(({ kind }) => supportingKinds.has(kind))
    .map(resourceId)
    .filter((id) => !switched.includes(id))
  const needed = needs.flatMap((need) => awaited.get(need) ?? [])
  const withHooks = hookOrder(objects)
  const described = stack.components[name]
  return objects.map((object): Resource => {
    const id = resourceId(object)
    const startsPods = podTemplateOf(object) !== undefined || id === workload?.resource
    const own = startsPods ? supporting : [...scaledBy(object, objects), ...namedByRoute(object, objects)]
    const before = withHooks(object, own)
    const components = startsPods || workload === undefined ? needed : []
    const definition = definitions.get(kindOf(object))
    const defined = definition && phases.indexOf(definition.phase) <= phases.indexOf(phase) ? [definition.id] : []
    const former = switched.includes(id) && workload ? [workload.resource] : []
    const all = id === namespaceId ? [] : [namespaceId, ...defined, ...before, ...components, ...former]
    // With them, Kubernetes would delete objects that others have created.
    const stays = object.kind === 'Namespace' || object.kind === 'CustomResourceDefinition'
    const marks = omitEmpty({
      stays: stays || undefined,
      isSlow: object.kind === 'StatefulSet' || undefined,
      isGuest: (described && isGuest(described)) || undefined,
      backupMethod: object.kind === 'CronJob' && id.endsWith('-backup') ? backupMethodOf(stack, name) : undefined,
    })
    return { id, component: name, phase, needs: [...new Set(all)], digest: digestOf(object), body: object, ...marks }
  })
}

/** The CustomResourceDefinitions of a stack, by the kind that they define. */
function definitionsIn(
  components: readonly RenderedComponent[],
): ReadonlyMap<string, { readonly id: string; readonly phase: Phase }> {
  return new Map(
    components.flatMap(({ phase, objects }) =>
      objects.flatMap((object) => {
        if (object.kind !== 'CustomResourceDefinition') return []
        const { spec } = object as Partial<ICustomResourceDefinition>
        return [[`${spec?.group}/${spec?.names.kind}`, { id: resourceId(object), phase }] as const]
      }),
    ),
  )
}

/** `cert-manager.io/Issuer` */
function kindOf({ apiVersion, kind }: KubernetesObject): string {
  return `${apiVersion.split('/', 1)[0]}/${kind}`
}

/**
 * The workload of the same component that an autoscaler scales. While it does not exist, the autoscaler reports a
 * failure.
 */
function scaledBy(object: KubernetesObject, objects: readonly KubernetesObject[]): readonly string[] {
  if (object.kind !== 'HorizontalPodAutoscaler') return []
  const target = (object as IHorizontalPodAutoscaler).spec?.scaleTargetRef
  return objects.filter(({ kind, metadata }) => kind === target?.kind && metadata.name === target.name).map(resourceId)
}

/** Traefik drops a route for as long as an object that it names is missing, so these come first. */
function namedByRoute({ kind }: KubernetesObject, objects: readonly KubernetesObject[]): readonly string[] {
  const isRoute = ['HTTPRoute', 'Ingress', 'IngressRoute'].includes(kind)
  if (!isRoute && kind !== 'Middleware') return []
  const named = isRoute ? ['Middleware', 'Secret', 'TraefikService'] : ['Secret']
  return objects.filter((object) => named.includes(object.kind)).map(resourceId)
}

/** Kinds without which the pods of the same component cannot start, or must not start. */
const supportingKinds: ReadonlySet<string> = new Set([
  'ConfigMap',
  'ExternalSecret',
  'NetworkPolicy',
  'PersistentVolume',
  'PersistentVolumeClaim',
  'Role',
  'RoleBinding',
  'Secret',
  'Service',
  'ServiceAccount',
  'StorageClass',
])

type Renderers = { readonly [K in ComponentKind]: (context: ComponentContext<K>) => ComponentObjects }

/** The renderer of each kind of component. */
const componentObjects: Renderers = {
  broker: brokerObjects,
  cache: cacheObjects,
  chain: chainObjects,
  chart: chartObjects,
  // Refused by the checks
  compose: () => ({ objects: [] }),
  database: databaseObjects,
  detector: detectorObjects,
  ingress: ingressObjects,
  job: jobObjects,
  manifests: manifestObjects,
  monitoring: monitoringObjects,
  service: serviceObjects,
  // Rendered as a database
  validator: () => ({ objects: [] }),
  // Rendered as a service
  watcher: () => ({ objects: [] }),
}

const clientPorts: ReadonlySet<string | undefined> = new Set(['rpc', 'ws', 'beacon'])

/** Lets the Services for clients select by the label that the watcher changes on a wrong node. Peers use other Services. */
function withJudgedServices(
  stack: Stack,
  name: string,
  objects: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  if (!judgedChains(stack).includes(name)) return objects
  return objects.map((object) => {
    const { spec = {} } = object as IService
    const isForClients =
      object.kind === 'Service' && spec.clusterIP !== 'None' && spec.ports?.some((port) => clientPorts.has(port.name))
    if (!isForClients) return object
    return {
      ...object,
      spec: { ...spec, selector: { ...spec.selector, [clientLabel]: object.metadata.labels?.[clientLabel] } },
    }
  })
}
