import type { Unverified } from '@windlass/facts/gate-state'
import type { Stack } from '@windlass/stack/stack'
import type { Observation } from '@windlass/target/observation'
import type { Rendered, Resource } from '@windlass/target/resource'
import type { StoredRecords } from '@windlass/target/stored-record'
import type { BackedUpComponent } from '@windlass/target/volumes'
import { commandNameOf } from '@windlass/target/workload-names'
import type { AnyOperation, AnyOperationOf, RunnablePlan } from '../plan/action-operation.ts'
import { clientsOf, type DataClient } from '../plan/data/data-clients.ts'
import { inStages } from '../plan/operation-graph.ts'
import { operationOn, planContext } from '../plan/plan-context.ts'
import { orderResources } from '../plan/release/resource-order.ts'
import { isAllStopped } from '../plan/replica-state.ts'
import { gateOperations } from '../plan/resource/gate-operations.ts'
import { scheduleOf } from '../plan/scheduled-jobs.ts'
import { type HeldClient, readHeldClients, releaseClient, withClient } from '../store/held-clients.ts'
import { type ComponentRestore, changeOf, readRestore, replicasOf } from '../store/restore-record.ts'
import { applyOperations, inSequence } from './plan-restore.ts'
import { planStop } from './plan-stop.ts'

/** What happens to the clients of data that is exchanged. */
export type ClientHandling = 'restart' | 'running' | 'stopped'

interface ClientRequest extends StoredRecords {
  /** The release as the target has it. */
  readonly rendered: Rendered
  readonly description?: Stack | undefined
  readonly observation: Observation
  /** All components with backups, and the names of those that the command is about. */
  readonly backedUp: readonly BackedUpComponent[]
  readonly chosen: readonly string[]
  readonly restores: readonly ComponentRestore[]
  readonly isUndo: boolean
  /** By default, clients restart unless some replicas keep their data. */
  readonly handling: ClientHandling | undefined
  /** The release that a rollback deploys next. */
  readonly destination: Rendered | undefined
}

interface Client extends DataClient {
  /** The components whose data it uses. */
  readonly stores: string[]
}

/**
 * Adds the clients to the plan of a restore. They stop after all volumes are filled and before any is exchanged, and start once
 * their stores are ready. So do the clients that an interrupted command has left stopped.
 */
export async function withClients(plan: RunnablePlan, request: ClientRequest): Promise<RunnablePlan> {
  const { handling, restores } = request
  const exchanges = plan.operations.filter(({ kind }) => kind === 'exchange-volumes')
  const isExchanged = ({ component }: BackedUpComponent) => exchanges.some((one) => one.component === component)
  const { whole = [], partial = [] } = Object.groupBy(
    restores.filter(({ restore }) => !request.isUndo || restore.state !== 'filling'),
    (one) => (handling || replicasOf(one).length === one.backedUp.replicas.length ? 'whole' : 'partial'),
  )
  const stores = whole.map(({ backedUp }) => backedUp)
  const stops = findClients(request, stores.filter(isExchanged))
    .toReversed()
    .flatMap((client) => stopOf(client, request))
  let held = await readHeldClients(request)
  for (const stop of stops)
    if (stop.kind === 'stop-replicas') held = withClient(held, { ...stop, stores: stop.stores ?? [] })
  held = held.filter((client) => client.stores.some((store) => request.chosen.includes(store)))

  const starts = handling === 'stopped' ? [] : await startsOf(held, request)
  const first = plan.operations.findIndex(({ kind }) => kind === 'exchange-volumes')
  const fills = plan.operations.slice(0, Math.max(0, first))
  const rest = plan.operations.slice(fills.length)
  const unverified = findClients(request, stores).flatMap((client) => keptRunning(client, request))
  return {
    ...plan,
    operations: inStages([fills, inSequence(stops), rest, inSequence(starts)]),
    warnings: [
      ...plan.warnings,
      ...unverified.map(({ what }) => `${what}.`),
      ...partial.flatMap((one) => siblingWarning(one, request)),
    ],
    unverified: [
      ...unverified,
      ...stores.flatMap((one) => stoppedStore(one, request)),
      ...(handling === 'stopped' ? held.map((one) => keptStopped(one, request)) : []),
    ],
  }
}

/** Returns the clients of these components, in the order of a deploy. */
function findClients(request: ClientRequest, stores: readonly BackedUpComponent[]): readonly Client[] {
  const clients = new Map<string, Client>()
  for (const { component, resource } of stores)
    for (const client of clientsOf(request, resource))
      clients.set(client.resource.id, {
        ...client,
        stores: [...(clients.get(client.resource.id)?.stores ?? []), component],
      })
  return orderResources(request.rendered.resources).flatMap(({ id }) => clients.get(id) ?? [])
}

function observedOf({ id }: Resource, { observation }: ClientRequest) {
  return observation.resources.find((one) => one.id === id)
}

/** Plans to stop the replicas of a client that run. Returns `undefined` if there are none. */
function stopOfRunning({ resource }: Client, request: ClientRequest): AnyOperationOf<'stop-replicas'> | undefined {
  const { rendered, observation } = request
  const observed = observedOf(resource, request)
  if (observed === undefined || (observed.replicas.length === 0 && !scheduleOf(rendered, resource.id))) return undefined
  const { operations } = planStop({ rendered, observation, component: resource.component, resource: resource.id })
  const stop = operations.find((one) => one.kind === 'stop-replicas')
  const replicas = stop?.replicas.filter(({ ordinal }) => !observed.stopped?.some((one) => one.ordinal === ordinal))
  return stop && replicas?.length ? { ...stop, replicas } : undefined
}

function stopOf(client: Client, request: ClientRequest): readonly AnyOperation[] {
  const { resource, name, stores, exemption } = client
  const stop = exemption ? undefined : stopOfRunning(client, request)
  if (stop === undefined) return []
  if (isRecreated(resource, request)) {
    const reason = `${name} stops until its earlier version is back`
    return [{ id: `remove:${resource.id}`, kind: 'remove', ...operationOn(resource, []), reason, volumes: 'keep' }]
  }
  return request.handling === 'running'
    ? []
    : [{ ...stop, stores, reason: `stopping ${name}, which uses ${stores.join(', ')}` }]
}

/** Whether a rollback is about to replace this version, which must therefore never see the restored data. */
function isLater(resource: Resource, request: ClientRequest): boolean {
  const digest = observedOf(resource, request)?.digest
  return request.destination?.resources.every((one) => one.id !== resource.id || one.digest !== digest) ?? false
}

/** Whether a rollback removes a service, so that its release starts it in order. Adopted objects and stops would not survive that. */
function isRecreated(resource: Resource, request: ClientRequest): boolean {
  const { stopped, isAdopted } = observedOf(resource, request) ?? {}
  const isRestored = request.restores.some(({ backedUp }) => backedUp.resource === resource.id)
  if (stopped || isAdopted || resource.isGuest || isRestored || scheduleOf(request.rendered, resource.id)) return false
  return request.handling !== 'stopped' && isLater(resource, request)
}

/** Plans to wait for the stores, and to bring back the clients that wait for nothing else. */
async function startsOf(held: readonly HeldClient[], request: ClientRequest): Promise<readonly AnyOperation[]> {
  const { rendered, observation, backedUp, chosen, isUndo } = request
  const removed = isUndo ? findClients(request, backedUp).filter(({ resource }) => !observedOf(resource, request)) : []
  if (held.length + removed.length === 0) return []
  const unfinished = await unfinishedStores(request)
  const isFree = ({ stores }: Pick<Client, 'stores'>) =>
    stores.some((store) => chosen.includes(store)) && !stores.some((store) => unfinished.includes(store))
  const later = findClients(request, backedUp).flatMap(({ resource }) =>
    isLater(resource, request) ? resource.id : [],
  )
  const awaitsRelease = ({ resource }: HeldClient) =>
    [resource, ...(rendered.resources.find(({ id }) => id === resource)?.needs ?? [])].some((id) => later.includes(id))
  const starts = [
    ...applyOperations(
      'return',
      removed.filter((one) => isFree(one) && !one.exemption).map(({ resource }) => resource),
    ),
    ...startOperations(
      held.filter((one) => isFree(one) && !awaitsRelease(one)),
      request,
    ),
  ]
  if (starts.length === 0) return []

  const context = planContext({ rendered, observation, intent: { kind: 'deploy' } })
  const gates = backedUp.flatMap(({ component, resource: id }) => {
    const resource = rendered.resources.find((one) => one.id === id)
    const isUsed = chosen.includes(component) && [...held, ...removed].some(({ stores }) => stores.includes(component))
    if (resource === undefined || !isUsed || held.some((one) => one.resource === id)) return []
    const workload = rendered.workloads.find((one) => one.resource === id)
    return gateOperations({ context, resource, workload, after: [] }, { kind: 'component' })
  })
  return [...gates, ...starts]
}

/** Names the other components whose data is half exchanged, or belongs to a rollback that has not ended. */
async function unfinishedStores(request: ClientRequest): Promise<readonly string[]> {
  const unfinished: string[] = []
  for (const { component } of request.backedUp.filter((one) => !request.chosen.includes(one.component))) {
    const restore = await readRestore({ ...request, purpose: 'restore', component })
    if (restore === undefined || restore.state === 'filling') continue
    if (restore.state !== 'restored' || (await changeOf(restore, request))) unfinished.push(component)
  }
  return unfinished
}

/** Plans to start held clients, in the order of a deploy. Pure. */
export function startOperations(
  clients: readonly HeldClient[],
  { rendered, observation }: Pick<ClientRequest, 'rendered' | 'observation'>,
): readonly AnyOperation[] {
  return orderResources(rendered.resources).flatMap((resource): AnyOperation | [] => {
    const replicas = clients.find((one) => one.resource === resource.id)?.replicas
    if (replicas === undefined || !observation.resources.some(({ id }) => id === resource.id)) return []
    const reason = `starting ${commandNameOf(resource, rendered.resources)} again`
    return { id: `start:${resource.id}`, kind: 'start-replicas', ...operationOn(resource, []), reason, replicas }
  })
}

/** Leaves the stopped clients of these components to the user, so that no later restore starts them. */
export async function leaveClientsStopped(stored: StoredRecords, components: readonly string[]): Promise<void> {
  for (const client of await readHeldClients(stored))
    if (client.stores.some((store) => components.includes(store))) await releaseClient(stored, client)
}

function keptRunning({ resource, name, stores, exemption }: Client, request: ClientRequest): readonly Unverified[] {
  const isKept = exemption !== undefined || (request.handling === 'running' && !isRecreated(resource, request))
  if (!isKept || !observedOf(resource, request)?.replicas.length) return []
  const what = `${name} keeps running${exemption ? ` because ${exemption}` : ''}, and may remember the replaced data of ${stores.join(', ')}`
  const command = `windlass restart ${commandNameOf(resource, request.rendered.resources)}`
  return [{ what, command, kind: 'restored-data', subject: resource.component }]
}

function keptStopped({ resource: id }: HeldClient, { rendered: { resources } }: ClientRequest): Unverified {
  const component = resources.find((one) => one.id === id)?.component ?? id
  const name = commandNameOf({ id, component }, resources)
  const what = `${name} stays stopped, and has not run with this data`
  return { what, command: `windlass start ${name}`, kind: 'restored-data', subject: component }
}

/** Reports a store that the user has stopped. Its clients may not become ready before it is started. */
function stoppedStore(store: BackedUpComponent, request: ClientRequest): readonly Unverified[] {
  const { resources } = request.observation
  const observed = resources.find(({ id }) => id === store.resource)
  if (!observed?.stopped || !isAllStopped(observed) || findClients(request, [store]).length === 0) return []
  return observed.stopped.map(({ name }) => ({
    what: `${name} is stopped, so its clients cannot read this data yet`,
    topic: `stop of ${name}`,
    command: `windlass start ${commandNameOf(observed, resources)}`,
    kind: 'stopped-replica',
    subject: store.component,
    replica: name,
  }))
}

function siblingWarning({ backedUp }: ComponentRestore, request: ClientRequest): readonly string[] {
  const names = findClients(request, [backedUp]).map(({ name }) => name)
  if (names.length === 0) return []
  return [
    `Other replicas of ${backedUp.component} keep their data, so its clients keep running: ${names.join(', ')}. If this replica does not catch up from them, pass --clients restart.`,
  ]
}
