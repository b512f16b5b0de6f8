import { maySign } from '@windlass/interfaces/signing'
import { componentsIn, type StoredComponent } from '@windlass/stack/stored-stack'
import { holdersOf } from '@windlass/target/holders-of'
import { isJobObject } from '@windlass/target/object-traits'
import { processSetSchema } from '@windlass/target/process-set'
import { isJobWorkload, type Resource } from '@windlass/target/resource'
import { hasKindName, isProcessSet, nameInId } from '@windlass/target/resource-id'
import type { DescribedRelease } from '../../store/described-release.ts'
import { chainGateOf } from '../chain-gate.ts'
import { scheduleOf } from '../scheduled-jobs.ts'
import { workloadsOf } from '../workloads.ts'

/** A workload that uses a database or a cache, and may remember what that held. */
export interface DataClient {
  readonly resource: Resource
  readonly name: string
  /** Why it must keep running, if it must. */
  readonly exemption: string | undefined
}

/** Every released format of a component has these fields in this form, or lacks them. */
const adoptedKinds = ['compose', 'chart', 'manifests']
/** On one machine, Redis often runs as a service. */
const storeKinds = ['database', 'cache', 'service', ...adoptedKinds]
const clientKinds = ['service', 'detector', 'job', ...adoptedKinds]

/** Finds the services, detectors, scheduled jobs and signers that use a resource, directly or through a job. Pure. */
export function clientsOf(release: DescribedRelease, storeId: string): readonly DataClient[] {
  const { rendered } = release
  const users = usersOf(release, storeId)
  const signers = holdersOf(release).flatMap(({ resource, signs }) => (maySign(signs) ? resource : []))
  const described = users.map((one) => componentOf(release, one))
  return workloadsOf(rendered).flatMap(({ resource: id, name, kind }): DataClient | [] => {
    const resource = users.find((one) => one.id === id)
    if (resource === undefined || runsOnce(release, resource)) return []
    if (signers.includes(id)) return { resource, name, exemption: 'it may sign' }
    if (!hasKind(release, resource, clientKinds) || scheduleOf(rendered, id)?.suspend) return []
    if (kind === 'DaemonSet') return { resource, name, exemption: 'a DaemonSet cannot be stopped' }
    const component = componentOf(release, resource)
    const losesLabels = component.kind === 'detector' && !component.storage && !isProcessSet(id)
    // An API has no position in the data. It keeps running, and gives its labels back to Redis.
    if (losesLabels && component.role === 'api') return []
    const isLastCopy = losesLabels && !described.some((one) => one.kind === 'detector' && one.role === 'api')
    return { resource, name, exemption: isLastCopy ? 'without `storage` it would lose its newer labels' : undefined }
  })
}

/** Finds all resources that use a database or a cache, directly or through a job. Pure. */
export function usersOf(release: DescribedRelease, storeId: string): readonly Resource[] {
  const { resources } = release.rendered
  const store = resources.find(({ id }) => id === storeId)
  if (store === undefined || !hasKind(release, store, storeKinds)) return []
  const others = resources.filter((one) => one !== store)
  const users = new Set(others.filter((one) => uses(release, one, store)))
  for (const user of users)
    if (runsOnce(release, user)) for (const one of others) if (one.needs.includes(user.id)) users.add(one)
  return [...users]
}

function runsOnce({ rendered }: DescribedRelease, resource: Resource): boolean {
  return (isJobWorkload(rendered, resource.id) || isJobObject(resource)) && !scheduleOf(rendered, resource.id)
}

function componentsOf({ description }: DescribedRelease): Readonly<Record<string, Partial<StoredComponent>>> {
  return componentsIn(description)
}

/** Compose services have component names of their own, which the description lacks. */
function componentOf(release: DescribedRelease, { component }: Resource): Partial<StoredComponent> {
  return componentsOf(release)[component] ?? { kind: 'compose' }
}

function hasKind(release: DescribedRelease, resource: Resource, kinds: readonly string[]): boolean {
  const isNode = chainGateOf(release.rendered.workloads.find((one) => one.resource === resource.id)) !== undefined
  return !isNode && kinds.includes(componentOf(release, resource).kind ?? '')
}

function uses(release: DescribedRelease, user: Resource, store: Resource): boolean {
  const { needs = [], talksTo = [], cache = '' } = componentOf(release, user)
  const meansStore = (name: string) =>
    name === store.component ||
    componentsOf(release)[name]?.containers?.some(({ service }) => service === store.component)
  if (user.needs.includes(store.id) || [...needs, ...talksTo, cache].some(meansStore)) return true
  // Manifests and charts declare no dependencies. Only their other StatefulSets count as independent, unless they name the store.
  if (user.isGuest && user.component === store.component)
    return !hasKindName(user.id, 'StatefulSet') || namesHost(user.body, nameInId(store.id))
  const [client, server] = [user, store].map(({ body }) => processSetSchema.safeParse(body).data?.replicas[0]?.compose)
  if (client === undefined || client.project !== server?.project) return false
  const addresses = Object.entries(client.variables).filter(([name]) => /host|addr|ur[il]|dsn|server/i.test(name))
  return namesHost(
    addresses.map(([, value]) => value),
    server.service,
  )
}

function namesHost(settings: unknown, host: string): boolean {
  return JSON.stringify(settings)
    .replaceAll(/\w+:\/\/([^@/"]*@)?/g, ' ')
    .split(/[^\w-]+/)
    .includes(host)
}
