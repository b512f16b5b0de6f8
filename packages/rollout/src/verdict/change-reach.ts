import type { Stack } from '@windlass/stack/stack'
import { componentsIn } from '@windlass/stack/stored-stack'
import { composeProjectOf } from '@windlass/target/object-traits'
import { isJobWorkload, type Rendered } from '@windlass/target/resource'
import { objectBody } from '@windlass/target/resource-body'
import { hasKindName, isInGroup, isProcessSet } from '@windlass/target/resource-id'
import type { AnyOperation, RunnablePlan } from '../plan/action-operation.ts'
import { migratorsOf } from '../plan/data/may-migrate.ts'
import { hasEffect } from '../plan/operation-effect.ts'
import { showsReadiness } from '../plan/shows-readiness.ts'
import type { TestSubject } from '../routes/test-request.ts'
import { componentChanges } from '../run/component-changes.ts'

type Route = Pick<TestSubject, 'component' | 'backends'>

const stoppingKinds: readonly AnyOperation['kind'][] = ['stop-replicas', 'exchange-volumes', 'reset-directory']
const changingKinds: readonly AnyOperation['kind'][] = [
  ...stoppingKinds,
  'apply',
  'remove',
  'replace-replica',
  'restart-replica',
  'start-replicas',
]

/** Says which routes a plan can affect. Pure. */
export class ChangeReach {
  /** Whether the change is the deletion at the end of a release. Any route may have needed what was deleted. */
  readonly isDeletion: boolean
  readonly #plan: RunnablePlan
  readonly #description: Stack | undefined
  readonly #components: ReturnType<typeof componentsIn>
  /** Maps a component to those that it uses directly. */
  readonly #uses = new Map<string, readonly string[]>()
  /** The operations that change what runs. */
  readonly operations: readonly AnyOperation[]

  constructor(plan: RunnablePlan, description: Stack | undefined, { isDeletion = false } = {}) {
    this.isDeletion = isDeletion
    this.#plan = plan
    this.#description = description
    this.#components = componentsIn(description)
    this.operations = plan.operations.filter(
      (one) => changingKinds.includes(one.kind) && !('hasRun' in one && one.hasRun),
    )
  }

  /** Returns the reach of the plan without the operations on some components. */
  without(isLeftOut: (component: string) => boolean): ChangeReach {
    const operations = this.#plan.operations.filter(({ component }) => !isLeftOut(component))
    return new ChangeReach({ ...this.#plan, operations }, this.#description, { isDeletion: this.isDeletion })
  }

  /** Whether the plan does anything other than stop replicas. */
  get changesService(): boolean {
    return this.operations.some(({ kind }) => kind !== 'stop-replicas')
  }

  changes(component: string): boolean {
    return this.operations.some((one) => one.component === component)
  }

  /** Whether the plan changes the ingress or a backend of a route. */
  touches({ component, backends }: Route): boolean {
    return [component, ...backends].some((name) => this.changes(name))
  }

  /** Whether the plan changes anything that a route depends on. */
  affects(route: Route): boolean {
    return (
      this.isDeletion ||
      this.operations.some(({ resource }) => hasKindName(resource, 'NetworkPolicy')) ||
      this.dependenciesOf(route).some((name) => this.changes(name))
    )
  }

  /** Whether the plan changes the object of a route or a middleware, where users restrict access. New labels do not count. */
  mayRestrict(routeResource: string | undefined): boolean {
    return this.operations.some(
      ({ resource, difference }) =>
        (resource === routeResource || hasKindName(resource, 'Middleware')) &&
        (difference.length === 0 || difference.some(({ path }) => !path.startsWith('metadata.labels'))),
    )
  }

  /** Lists the changed dependencies of a route that count as ready as soon as their process exists. */
  unprobed(route: Route): readonly string[] {
    const programs = this.dependenciesOf(route).filter((name) => this.#components[name]?.kind !== 'ingress')
    return programs.filter((name) => this.#startsUnprobed(name))
  }

  /** Whether a route depends on a program with `migrates: true` that has no probe to show the end of its migration. */
  mayStillMigrate(route: Route): boolean {
    const unprobed = this.unprobed(route)
    if (unprobed.length === 0) return false
    const migrators = migratorsOf({ rendered: this.#plan.rendered, description: this.#description })
    return [...migrators.values()].some(
      ({ kind, resource }) => kind === 'declared' && unprobed.includes(resource.component),
    )
  }

  #startsUnprobed(name: string): boolean {
    const { rendered } = this.#plan
    const kind = this.#components[name]?.kind
    if (kind !== 'chart' && kind !== 'manifests') return this.changes(name) && !showsReadiness(rendered, name)
    const isChanged = (id: string) => this.operations.some(({ resource }) => resource === id)
    return rendered.resources.some(({ id, component, body }) => component === name && isChanged(id) && lacksProbe(body))
  }

  /** Lists the dependencies of a route that the plan leaves without a replica for a while. */
  interrupted(route: Route): readonly string[] {
    const down = [
      ...componentChanges(this.#plan).filter(({ hasOutage }) => hasOutage),
      ...this.operations.filter((one) => stoppingKinds.includes(one.kind) || stopsAllPods(one, this.#plan.rendered)),
    ]
    // A program on one machine calls only the first replica of another one.
    const called = this.operations.filter((one) => replacesFirstProcess(one) && !route.backends.includes(one.component))
    const names = [
      ...down,
      ...called,
      ...this.#successors(),
      ...this.operations.filter((one) => exchangesPort(one, this.#plan.rendered)),
    ].map(({ component }) => component)
    return this.dependenciesOf(route).filter((name) => names.includes(name))
  }

  /** Whether a release has announced that a route may be down. An action, such as a restart, is its own announcement. */
  excusesOutage(route: Route): boolean {
    const { announcedOutages } = this.#plan
    if (announcedOutages === undefined) return this.interrupted(route).length > 0
    return this.interrupted(route).some((name) => announcedOutages.includes(name))
  }

  /** Lists the operations that start a workload only after another one has given up its port, its key or its data. */
  #successors(): readonly AnyOperation[] {
    const ended = this.operations.filter(
      ({ kind, resource }) => kind === 'remove' && (isProcessSet(resource) || isInGroup(resource, 'apps')),
    )
    return this.operations.filter(
      (one) =>
        hasEffect(one, 'create') &&
        !isJobWorkload(this.#plan.rendered, one.resource) &&
        ended.some(({ id }) => one.after.includes(id)),
    )
  }

  /** Lists the components that a route depends on. The ingress needs the backends of all its routes, so its own needs are not followed. */
  dependenciesOf({ component, backends }: Route): readonly string[] {
    const reached = new Set(backends)
    for (const name of reached) {
      const uses = this.#uses.get(name) ?? this.#usedBy(name)
      this.#uses.set(name, uses)
      for (const used of uses) reached.add(used)
    }
    return [...reached.add(component)]
  }

  #usedBy(name: string): readonly string[] {
    const { resources } = this.#plan.rendered
    const own = resources.filter(({ component }) => component === name)
    const needed = new Set(own.flatMap(({ needs }) => needs))
    // The services of a compose project call each other without declaring it.
    const projects = own.flatMap(({ body }) => composeProjectOf(body) ?? [])
    const { needs = [], talksTo = [] } = this.#components[name] ?? {}
    const used = resources.filter(({ id, body }) => needed.has(id) || projects.includes(composeProjectOf(body) ?? ''))
    return [...needs, ...talksTo, ...used.map(({ component }) => component)]
  }
}

/** Whether a Service gives up its first port for one with another name and number, which its old callers cannot reach. */
function exchangesPort(operation: AnyOperation, { resources }: Rendered): boolean {
  const portsOf = (body: unknown): readonly { name: string; port: number }[] => objectBody(body).spec?.ports ?? []
  const [first] = operation.kind === 'apply' ? portsOf(operation.version?.body) : []
  const desired = portsOf(resources.find(({ id }) => id === operation.resource)?.body)
  return (
    first !== undefined &&
    desired.length > 0 &&
    !desired.some(({ name, port }) => name === first.name || port === first.port)
  )
}

function replacesFirstProcess(operation: AnyOperation): boolean {
  const isReplacement = operation.kind === 'replace-replica' || operation.kind === 'restart-replica'
  return isReplacement && operation.ordinal === 0 && isProcessSet(operation.resource)
}

/** Whether an operation ends all pods of a workload before it starts new ones. */
function stopsAllPods(operation: AnyOperation, { resources, workloads }: Rendered): boolean {
  const { kind, spec } = objectBody(resources.find(({ id }) => id === operation.resource)?.body)
  if (kind !== 'StatefulSet' && kind !== 'Deployment') return false
  if (operation.kind === 'remove') return operation.replicas !== 'keep'
  const replacesPod = operation.kind === 'replace-replica' || operation.kind === 'restart-replica'
  const changesPods =
    hasEffect(operation, 'restart') || operation.difference.some(({ path }) => path.startsWith('spec.template'))
  if (!replacesPod && !changesPods) return false
  const replicas = workloads.find(({ resource }) => resource === operation.resource)?.replicas ?? spec?.replicas ?? 1
  const overlaps = kind === 'Deployment' && spec?.strategy?.rollingUpdate?.maxSurge !== 0
  return spec?.strategy?.type === 'Recreate' || (replicas === 1 && !overlaps)
}

/** Whether an object has long-running pods, none of whose containers has a readiness probe. */
function lacksProbe(body: unknown): boolean {
  const { kind, spec } = objectBody(body)
  const containers: readonly object[] | undefined = spec?.template?.spec?.containers
  return kind !== 'Job' && containers !== undefined && !containers.some((one) => 'readinessProbe' in one)
}
