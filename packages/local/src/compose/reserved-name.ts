import { setTimeout } from 'node:timers/promises'
import type { ComposeContainer } from '@windlass/interfaces/container-settings'
import type { Home } from '../files/home.ts'
import { askRuntimeLater } from '../processes/container-runtime.ts'
import { type Container, ownerLabel } from '../processes/containers.ts'
import { type DesiredReplica, readDesiredSets } from '../state/desired-set.ts'
import { holdsNoKey } from '../state/start-rules.ts'
import { isStopped, isStoppedOutside } from '../state/stops.ts'
import { allowStart, blockStart } from './blocked-start.ts'
import { readVolumeRecord } from './compose-volumes.ts'
import { composeLabels } from './engine-containers.ts'
import { revokePermit } from './start-permit.ts'

/*
 * Docker and compose start containers without asking Windlass. So each name under which they could start a guarded node
 * belongs to a reservation: a container that cannot start, and that compose does not see.
 *
 * - Before compose replaces a container, it creates the new one as `ID_NAME`. A reservation has that name.
 * - While the service does not run, the reservation of its own container has `NAME` itself.
 *
 * A reservation also has the volumes, so `docker compose down --volumes` cannot delete the vote.
 */

/** Its value is the name of the service's container, or the ID of a kept container of compose. */
const reservationLabel = 'windlass.reserves-name'
/** The engine names this missing program in its error. */
const entryPoint = '/use-windlass-start-which-checks-the-last-vote'
const renameRetryMs = 25

interface GuardedNode extends Container {
  readonly compose: ComposeContainer
  readonly dataDirectory: string
}

/** Keeps compose from replacing the container of a node, or one that was kept after the takeover. */
export async function reserveReplacements(home: Home, replica: DesiredReplica): Promise<void> {
  const node = guardedNodeOf(home, replica)
  if (node?.runtime !== 'docker') return
  const { project, service, number } = node.compose
  const reserved = (await listOwn(node)).map(({ reserves }) => reserves)
  const seenByCompose = await list(node, [
    `${composeLabels.project}=${project}`,
    `${composeLabels.service}=${service}`,
    `${composeLabels.number}=${number}`,
    `${composeLabels.isOneOff}=False`,
  ])
  for (const { id, name } of seenByCompose) {
    const reserves = name === node.name ? name : id
    if (!reserved.includes(reserves)) await createReservation(node, reserves, id)
  }
}

/** Replaces the ended container of a node by its reservation. The next start removes that. */
export async function reserveName(home: Home, replica: DesiredReplica): Promise<void> {
  const node = guardedNodeOf(home, replica)
  if (node === undefined) return
  revokePermit(replica.launch)
  const own = await listOwn(node)
  const reservation = own.find(({ reserves }) => reserves === node.name)
  if (reservation?.name === node.name) return
  const ended = own.find(({ reserves }) => reserves === '')
  const id = reservation?.id ?? (await createReservation(node, node.name, ended?.id))
  const keepsContainer = replica.care.lastVote === undefined
  if (ended)
    await (keepsContainer ? setAside(node, ended.id) : askRuntimeLater(node.runtime, ['rm', '--force', ended.id]))
  if (id && !(await takeName(node, id))) return removeReservations(node)
  await reserveReplacements(home, replica)
}

/** Without `lastVote`, a container may have files outside its mounts. So it stays, under another name and unable to start. */
async function setAside({ runtime, name }: Container, id: string): Promise<void> {
  await blockStart(runtime, id)
  await askRuntimeLater(runtime, ['rename', id, `${name}-stopped-by-windlass`])
}

/** Lets a container that was set aside start again, under its own name. */
export async function bringBack(container: Container, id: string): Promise<void> {
  allowStart(container.runtime, id)
  if ((await listOwn(container)).some((one) => one.id === id && one.name === container.name)) return
  await removeReservations(container)
  await takeName(container, id)
}

async function removeReservations(container: Container): Promise<void> {
  for (const { id, reserves } of await listOwn(container))
    if (reserves !== '') await askRuntimeLater(container.runtime, ['rm', '--force', id])
}

/** Takes the name of a node as soon as `docker compose down` has freed it, because `up` may follow at once. */
export async function reserveNameOnceFree(container: Container, signal: AbortSignal): Promise<void> {
  const reservation = (await listOwn(container)).find(({ reserves }) => reserves === container.name)
  while (reservation && !signal.aborted && !(await takeName(container, reservation.id))) await setTimeout(renameRetryMs)
}

/** A node is guarded if it has `lastVote`, and while Windlass has stopped it and it may sign: its key may run elsewhere by now. */
function guardedNodeOf(home: Home, replica: DesiredReplica): GuardedNode | undefined {
  const { container, dataDirectory } = replica.launch
  if (container?.compose === undefined) return undefined
  if (replica.care.lastVote === undefined && !isStoppedSigner(home, replica)) return undefined
  return { ...container, compose: container.compose, dataDirectory }
}

function isStoppedSigner(home: Home, replica: DesiredReplica): boolean {
  if (!isStopped(home, replica.name) || isStoppedOutside(home, replica.name)) return false
  const set = readDesiredSets(home).find(({ replicas }) => replicas.some(({ name }) => name === replica.name))
  return set !== undefined && !holdsNoKey(home, set.id, replica)
}

async function takeName({ runtime, name }: Container, id: string): Promise<boolean> {
  return (await askRuntimeLater(runtime, ['rename', id, name])) !== undefined
}

/** Returns the ID of the reservation. `forId` is the container whose replacement it prevents. */
function createReservation(node: GuardedNode, reserves: string, forId: string | undefined) {
  const { runtime, name, owner, compose, dataDirectory } = node
  const { anonymous } = readVolumeRecord(dataDirectory)
  // Without a mount, the engine would create a volume for each path that the image declares.
  const paths = new Set([...compose.mounts.map(({ target }) => target), ...Object.keys(anonymous)])
  // Docker does not count a volume as used if it comes only from `--volumes-from`.
  const named = compose.mounts.flatMap((one) => (one.kind === 'volume' && one.name ? [[one.target, one.name]] : []))
  const volumes = Object.entries({ ...anonymous, ...Object.fromEntries(named) }).map(
    ([path, volume]) => `--volume=${volume}:${path}:nocopy`,
  )
  const mounts =
    forId && reserves === name ? [`--volumes-from=${forId}`, ...volumes] : [...paths].map((path) => `--tmpfs=${path}`)
  return askRuntimeLater(runtime, [
    'create',
    '--network=none',
    `--entrypoint=${entryPoint}`,
    `--label=${ownerLabel}=${owner}`,
    `--label=${reservationLabel}=${reserves}`,
    ...(forId ? [`--name=${forId}_${name}`] : []),
    ...mounts,
    compose.imageId ?? compose.image,
  ])
}

function listOwn(container: Container) {
  return list(container, [`${ownerLabel}=${container.owner}`])
}

/** Lists the containers that have all of these labels. Their IDs are short, as compose uses them. */
async function list({ runtime }: Container, labels: readonly string[]) {
  const reserves = runtime === 'docker' ? `.Label "${reservationLabel}"` : `index .Labels "${reservationLabel}"`
  const filters = labels.map((label) => `--filter=label=${label}`)
  const table = await askRuntimeLater(runtime, [
    'ps',
    '--all',
    `--format={{.ID}} {{.Names}} {{${reserves}}}`,
    ...filters,
  ])
  const rows = table ? table.split('\n').map((row) => row.split(' ')) : []
  return rows.map(([id = '', name = '', reserves = '']) => ({ id, name, reserves }))
}
